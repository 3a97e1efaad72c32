/**
 * The repair of `file_exists`: directories, links, permissions and owners.
 * @module
 */
import { dirname, join } from "@std/path";
import type { FileStatus } from "../../../base/platform/host.ts";
import type { FieldValues, ProbeContext } from "../../check_type.ts";
import type { FieldProblem } from "../../fields/fields.ts";
import { overlapsOwnFiles } from "../../repairs/own_files.ts";
import { findOtherOwner, type WantedOwners } from "../../probes/owners_below.ts";
import {
  findUnmanagedFiles,
  PURGE_PATTERNS,
  type UnmanagedFile,
} from "../../probes/unmanaged_files.ts";
import { planPurge } from "./purge.ts";
import { isSystemFolder } from "../../repairs/system_folders.ts";
import {
  type Operation,
  type Prerequisite,
  RepairRefusal,
  type RepairType,
} from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";
import {
  ACCOUNT_ID,
  managedAt,
  textRule,
  unrepairable,
  valueProblems,
  wantedText,
} from "../../repairs/wanted.ts";

const OWNER = textRule("one name; for an id, use uid or gid", /^(?!\d+$)[^\p{Cc}:-][^\p{Cc}:]*$/u);

const SET_ID_BITS = 0o6000;

const RULES = {
  path: textRule("a path without control characters", /^\P{Cc}+$/u),
  filetype: textRule(
    'one type, such as "directory"',
    /^(?:file|directory|symlink|pipe|socket|(?:character|block)-device)$/,
  ),
  mode: textRule('one mode, such as "0755"', /^[0-7]{3,4}$/),
  owner: OWNER,
  group: OWNER,
  uid: ACCOUNT_ID,
  gid: ACCOUNT_ID,
  linked_to: textRule("one path", /^\P{Cc}+$/u),
};

/**
 * What the check found at its path. The repair reuses this, and reads only the additional state that it
 * needs.
 */
export type FoundPath = Pick<SeenPath, "path" | "own">;

/** A path as its repair sees it. */
export interface SeenPath {
  /** Includes the home directory, and has no trailing slash. */
  readonly path: string;
  /**
   * `own` is the status of the path itself. `file` is the status of its target if it is a link that is
   * followed.
   */
  readonly own: FileStatus | undefined;
  readonly file: FileStatus | undefined;
  /** The names of the owner and the group of `file`. */
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
  /** With `recursive`: the real path of the directory, if something below it has another owner or group. */
  readonly mixedFolder?: string | undefined;
  /** Whether `mixedFolder` contains files of the daemon. */
  readonly hasOwnFiles?: boolean;
  /** For `absent`: the entries of the directory, and whether the file is gossipcheck's executable. */
  readonly names?: readonly string[] | undefined;
  readonly isOwnProgram?: boolean;
  /** For a file that `replace_file` replaces: the path to which the link will lead, and what is there. */
  readonly linkEnd?: { readonly path: string; readonly state: "missing" | "same file" | "other" };
  /** For `purge`: the files to remove, and the directory in which they are backed up. */
  readonly unmanaged?: readonly UnmanagedFile[] | undefined;
  readonly archive?: string | undefined;
}

/** The repair of `file_exists`. */
export const FILE_EXISTS_REPAIR: RepairType<SeenPath> = {
  detach: "allowed",
  ownFields: ["create", "replace_file"],
  problems: (fields, given) => [
    ...valueProblems(fields, RULES),
    ...unrepairable(given, ["newest", "age", "size", "content", "md5", "sha256", "sha512"]),
    ...contradictions(fields, given),
  ],
  subject: ({ home = "", path }) => `${home}${path}`,
  manages: (fields) =>
    "home" in fields ? undefined : managedAt(fields, {
      extent: fields.absent ? "absence" : "attributes",
      ...isLink(fields) && { link: { replacesFile: fields.replace_file === true } },
    }),
  async probe(fields, context) {
    const { host } = context;
    const judged = context.seen as FoundPath;
    const path = judged.path.replace(/(?<=.)\/+$/, "");
    // If the path had a trailing slash, the check saw the target of a link, so read the link itself now.
    const own = path === judged.path
      ? judged.own
      : await host.fileStatus(path, { ...context, follow: false });
    if (fields.absent === true) {
      return own?.type === "directory"
        ? { path, own, file: own, names: await host.list(path, context) }
        : { path, own, file: own, isOwnProgram: await isOwnProgram(path, context) };
    }
    if (fields.replace_file === true && own?.type === "file") {
      return { path, own, file: own, linkEnd: await findLinkEnd(path, fields, context) };
    }
    const isFollowed = follows(fields) && own?.type === "symlink";
    const file = isFollowed ? await host.fileStatus(path, context) : own;
    const owner = file && (await host.accounts.user(file.userId, context))?.name;
    const group = file && (await host.accounts.group(file.groupId, context))?.name;
    const isMixed = fields.recursive === true && file?.type === "directory" &&
      await findOtherOwner(path, wantedOwners(fields), context) !== undefined;
    const mixedFolder = isMixed ? await host.realPath(path, context) : undefined;
    const hasOwnFiles = mixedFolder !== undefined &&
      await overlapsOwnFiles(mixedFolder, context.ownPaths?.() ?? [], context);
    const found = "purge" in fields && file?.type === "directory"
      ? await findUnmanagedFiles(path, PURGE_PATTERNS.read(fields.purge!), context)
      : undefined;
    const purged = found && found.uncertainty === undefined &&
      { unmanaged: found.files, archive: context.findPurgeScope?.().archive };
    return { path, own, file, owner, group, mixedFolder, hasOwnFiles, ...purged };
  },
  plan(fields, seen) {
    const { path, own, file, mixedFolder } = seen;
    if (fields.absent === true) return { operations: own ? [removal(seen, own)] : [] };
    const made = seen.linkEnd
      ? replacement(path, fields, seen.linkEnd)
      : creation(path, fields, own);
    if (own !== undefined && file === undefined && made === undefined) {
      throw new RepairRefusal(`${path} is a dangling symbolic link`);
    }
    if (mixedFolder !== undefined && isSystemFolder(mixedFolder)) {
      throw new RepairRefusal(
        `${mixedFolder} is a system directory, whose owners a repair does not change`,
      );
    }
    if (seen.hasOwnFiles) {
      throw new RepairRefusal(
        `${mixedFolder} contains files of the daemon, whose owners a repair does not change`,
      );
    }
    const changes = attributeChanges(fields, made ? { ...seen, file: undefined } : seen);
    const refusal =
      'a repair creates only with "filetype: directory", "linked_to" or "create: true"';
    const lacks: Prerequisite[] = own || made ? [] : [{ kind: "path", name: path, refusal }];
    const purges = planPurge(path, seen.unmanaged ?? [], seen.archive);
    if (changes.length === 0) {
      if (lacks.length > 0) throw new RepairRefusal(refusal);
      return { operations: made ? [made] : purges };
    }
    if (!made && file?.type === "file" && file.mode & SET_ID_BITS && !("mode" in fields)) {
      throw new RepairRefusal(
        `${path} has the mode ${file.mode.toString(8)}, and a new owner or group would clear ` +
          'its set-ID bits; add the "mode" that it must have',
      );
    }
    const mode = "mode" in fields ? parseInt(String(fields.mode), 8) : undefined;
    const set: Operation = {
      kind: "attributes",
      ...wording(
        "set",
        `${changes.join(" and ")} of ${path}${mixedFolder ? ", and the owners below it" : ""}`,
      ),
      path,
      follow: follows(fields),
      set: { ...wantedOwners(fields), mode },
      ...mixedFolder && { isRecursive: true },
      ...lacks.length > 0 && { lacks },
    };
    return { operations: [...made ? [made] : [], set, ...purges] };
  },
};

/** The owner and the group that the check asks for. The fields must be valid. */
export function wantedOwners(fields: FieldValues): WantedOwners {
  const { owner = fields.uid, group = fields.gid } = fields;
  return { owner: wantedText(owner), group: wantedText(group) };
}

function follows(fields: FieldValues): boolean {
  return !isLink(fields) && fields.follow !== false;
}

function isLink({ filetype, linked_to }: FieldValues): boolean {
  return filetype === "symlink" || linked_to !== undefined;
}

function wantedMode({ mode }: FieldValues): string | undefined {
  return wantedText(mode)?.padStart(4, "0");
}

function contradictions(fields: FieldValues, given: ReadonlySet<string>): FieldProblem[] {
  const problems: FieldProblem[] = [];
  const refuse = (field: string, message: string) => {
    if (given.has(field)) problems.push({ field, message });
  };
  if (fields.absent === true) {
    // Reject these fields: the user may think that they restrict what is removed.
    for (
      const field of [...Object.keys(RULES), "create", "recursive", "replace_file"].filter((name) =>
        name !== "path"
      )
    ) {
      refuse(field, 'does not limit what "absent" removes; leave it out');
    }
    return problems;
  }
  if (given.has("owner")) refuse("uid", 'cannot be given with "owner" and "repair"');
  if (given.has("group")) refuse("gid", 'cannot be given with "group" and "repair"');
  if (fields.create === true && (isLink(fields) || (fields.filetype ?? "file") !== "file")) {
    refuse("create", "makes an empty file; a directory or a link needs no such field");
  }
  if (fields.replace_file === true && !given.has("linked_to")) {
    refuse("replace_file", 'needs "linked_to"');
  }
  if (!isLink(fields)) return problems;
  if ((fields.filetype ?? "symlink") !== "symlink") {
    refuse("filetype", 'must be "symlink" with "linked_to"');
  }
  refuse("mode", "cannot be set for a link; give its target a check of its own");
  if (fields.follow ?? !given.has("follow")) {
    for (const field of ["owner", "group", "uid", "gid"]) {
      refuse(
        field,
        'applies to the link\'s target; add "follow: false" to set it on the link itself',
      );
    }
  }
  return problems;
}

/**
 * The operation that creates the directory, the link or the empty file. Returns `undefined` if the path
 * already exists, or if the check does not ask to create anything.
 */
function creation(
  path: string,
  fields: FieldValues,
  own: FileStatus | undefined,
): Operation | undefined {
  const target = wantedText(fields.linked_to);
  const type = isLink(fields) ? "symlink" : fields.filetype;
  const isInTheWay = own !== undefined && own.type !== (type ?? own.type);
  const advice = own?.type === "file" && target ? ', or add "replace_file: true"' : "";
  const refusal = `${path} is a ${own?.type}, which a repair does not replace; remove it${advice}`;
  const lacks: Prerequisite[] = [{ kind: "removal", name: path, refusal }];
  const common = { path, createsParents: true, ...isInTheWay && { lacks } };
  if (target !== undefined && target !== own?.linkTarget) {
    return { kind: "link", ...wording("link", `${path} to ${target}`), ...common, target };
  }
  if (type === "directory" && own?.type !== type) {
    // Keep the directory private until its final mode is set.
    const ifNew = "mode" in fields && { ifNew: { mode: 0o700 } };
    return {
      kind: "directory",
      ...wording("create", `the directory ${path}`),
      ...common,
      ...ifNew,
    };
  }
  if (fields.create === true && own === undefined) {
    // An empty edit does not truncate a file that another program has created in the meantime.
    const content = { dropped: [], added: [] };
    const ifNew = "mode" in fields && { ifNew: { mode: 0o600 } };
    return {
      kind: "write",
      ...wording("create", `the empty file ${path}`),
      ...common,
      content,
      ...ifNew,
    };
  }
  if (isInTheWay) throw new RepairRefusal(refusal);
  return undefined;
}

/** Finds out where the link that replaces the file at a path will lead. Rejects with `HostError`. */
async function findLinkEnd(
  path: string,
  fields: FieldValues,
  context: ProbeContext,
): Promise<Required<SeenPath>["linkEnd"]> {
  const target = String(fields.linked_to);
  const end = target.startsWith("/") ? target : `${dirname(path)}/${target}`;
  const real = await context.host.realPath(end, context);
  if (real === undefined) return { path: end, state: "missing" };
  return {
    path: end,
    state: real === await context.host.realPath(path, context) ? "same file" : "other",
  };
}

/** The operation that replaces a file by a link. A working file is not given up for a link that leads nowhere. */
function replacement(
  path: string,
  fields: FieldValues,
  end: Required<SeenPath>["linkEnd"],
): Operation {
  const target = String(fields.linked_to);
  if (end.state === "same file") {
    throw new RepairRefusal(`${target} leads to ${path}, so the link would point to itself`);
  }
  const refusal = `${target} does not exist, so the file ${path} is not replaced; ` +
    'if that is intended, add "follow: false"';
  const lacks: Prerequisite[] = [{ kind: "path", name: join(end.path), refusal }];
  return {
    kind: "link",
    ...wording("link", `${path} to ${target} in place of its file`),
    path,
    target,
    replacesFile: true,
    ...end.state === "missing" && fields.follow !== false && { lacks },
  };
}

/** The attributes that differ, such as `mode 0750`. For a new file, all the wanted attributes. */
function attributeChanges(
  fields: FieldValues,
  { file, owner, group, mixedFolder }: SeenPath,
): string[] {
  const found: Readonly<Record<string, string | undefined>> = file === undefined ? {} : {
    mode: file.mode.toString(8).padStart(4, "0"),
    owner,
    uid: String(file.userId),
    group,
    gid: String(file.groupId),
  };
  return ["mode", "owner", "uid", "group", "gid"].flatMap((name) => {
    const wanted = name === "mode" ? wantedMode(fields) : wantedText(fields[name]);
    const isRight = wanted === found[name] && (name === "mode" || mixedFolder === undefined);
    return wanted === undefined || isRight ? [] : [`${name} ${wanted}`];
  });
}

function removal({ path, names = [], isOwnProgram }: SeenPath, { type }: FileStatus): Operation {
  if (isOwnProgram) throw new RepairRefusal("a repair never removes gossipcheck");
  const refusal = `${path} is not empty, and a repair removes only empty directories`;
  const lacks = names.map((name): Prerequisite => ({
    kind: "removal",
    name: `${path}/${name}`,
    refusal,
  }));
  const words = wording("remove", `the ${type} ${path}`);
  return { kind: "remove", ...words, path, ...lacks.length > 0 && { lacks } };
}

/** Whether a path refers to gossipcheck's own executable, compared by inode. */
async function isOwnProgram(path: string, context: ProbeContext): Promise<boolean> {
  const { host } = context;
  const { processes, ownPid } = await host.processes(context);
  const executable = processes.find(({ pid }) => pid === ownPid)?.executable;
  if (executable === undefined) return false;
  const identity = (each: string) =>
    host.fileStatus(each, context).then((file) => file?.identity, () => undefined);
  const own = await identity(executable.replace(/ \(deleted\)$/, ""));
  return own !== undefined && own === await identity(path);
}
