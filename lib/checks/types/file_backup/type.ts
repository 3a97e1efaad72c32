/**
 * The internal check type with which a client of 0.8.0 backs up the files that a new version is about to
 * manage. It also restores them in a rollback, and discards the copies. Check files cannot use it.
 *
 * The copies never leave the member. Each schedule has a directory below `backups` in the state directory. A
 * backup is a list of entries in that directory. The list is written after the copies that it refers to.
 * @module
 */
import { dirname } from "@std/path";
import { HostError, UsageError } from "../../../base/errors.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { joinEntryPath } from "../../../model/artifact.ts";
import {
  type CheckType,
  optional,
  type ProbeContext,
  type ReadFields,
  required,
  withDefault,
} from "../../check_type.ts";
import { ACCOUNT } from "../../fields/file_kinds.ts";
import { BOOLEAN, choice, type Kind, listOf, PATH, TEXT } from "../../fields/kinds.ts";
import { smallFile } from "../../probes/small_file.ts";
import { ARTIFACT, probeFolder } from "../../probes/source_folder.ts";
import { findUnmanagedFiles, PURGE_PATTERNS } from "../../probes/unmanaged_files.ts";
import { defineRepairedType } from "../../repairs/define.ts";
import type { Operation } from "../../repairs/repair.ts";
import { managedAt } from "../../repairs/wanted.ts";
import { type BackupEntry, planRestore, toSaved } from "./entries.ts";

/** The maximum total size of the files in one backup. */
const BACKUP_MAX_MIB = 256;

const ID: Kind<string> = {
  name: "id",
  schema: { type: "string" },
  read(value) {
    if (typeof value === "string" && /^[0-9a-f]{16}$/.test(value)) return value;
    throw new UsageError(`is ${JSON.stringify(value)}; expected 16 hexadecimal digits`);
  },
};

const FIELDS = {
  state: required(choice("saved", "restored", "discarded"), ""),
  folder: required(ID, "Stands for the schedule."),
  id: optional(ID, "Stands for the backup. Without it, `discarded` is about the whole folder."),
  path: optional(PATH, "With `content`, all is saved that `directory_equals` would change there."),
  attributes: optional(BOOLEAN, "If true, the content of a file is not saved."),
  follow: optional(BOOLEAN, "With `attributes`: whether a link at the path is followed."),
  purge: optional(PURGE_PATTERNS, "The unmanaged files that match are saved too."),
  content: optional(ARTIFACT, "As in `directory_equals`, and so are the next four."),
  exclude: optional(listOf(TEXT), ""),
  delete: withDefault(BOOLEAN, { default: false, summary: "" }),
  owner: optional(ACCOUNT, ""),
  group: optional(ACCOUNT, ""),
  repair: withDefault(BOOLEAN, { default: false, summary: "" }),
};

type Fields = ReadFields<typeof FIELDS>;

/** A path to save. */
type Wanted = Omit<BackupEntry, "status" | "copy">;

/** The definition of `file_backup`. The check fails until the backup has reached the requested `state`. */
export const FILE_BACKUP: CheckType = defineRepairedType({
  name: "file_backup",
  summary: "",
  fields: FIELDS,
  example: {},
  readsFiles: () => true,
  privateFields: () => ["content"],
  probe: listOperations,
  judge: ({ path = "the backup", state }, operations) =>
    operations.length === 0
      ? { status: "pass" }
      : { status: "fail", reason: `${path} is not ${state} yet` },
  plan: (_fields, operations) => ({ operations }),
  repair: {
    provesItself: true,
    subject: ({ path }) => `the backup of ${path}`,
    // Not the extent "file": the restored file may contain an old secret, so it must not count as completely
    // rewritten.
    manages: (fields) =>
      fields.state === "restored" ? managedAt(fields, { extent: "attributes" }) : undefined,
    owes: false,
  },
});

async function listOperations(fields: Fields, context: ProbeContext): Promise<Operation[]> {
  const { host, backups } = context;
  const { state, id, path } = fields;
  if (backups === undefined) throw new HostError("this daemon has no state directory");
  const folder = `${backups}/${fields.folder}`;
  const list = id === undefined ? folder : `${folder}/${id}.json`;
  const exists = await host.fileStatus(list, { ...context, follow: false }) !== undefined;
  if (state === "discarded") {
    return exists ? [{ kind: "remove", words: `remove ${list}`, path: list, withFiles: true }] : [];
  }
  if (id === undefined || path === undefined) throw new HostError('a backup needs "id" and "path"');
  if (state === "saved") return exists ? [] : await planSave({ ...fields, path }, list, context);
  if (!exists) throw new HostError(`the backup of ${path} is gone`);
  return await planRestore(
    JSON.parse(new TextDecoder().decode(await smallFile(list, context))),
    context,
  );
}

/** Plans the operations that save a path; none if the path does not exist. */
async function planSave(
  fields: Fields & { readonly path: string },
  list: string,
  context: ProbeContext,
): Promise<Operation[]> {
  const { attributes, content, follow = false } = fields;
  const top = fields.path.replace(/(?<=.)\/+$/, "");
  const status = await context.host.fileStatus(top, { ...context, follow });
  if (status === undefined) return [];
  const entries: BackupEntry[] = [];
  const below = status.type === "directory" ? await listBelow(fields, context) : [];
  for (const wanted of [...content ? [] : [{ path: top, follow }], ...below]) {
    const found = await context.host.fileStatus(wanted.path, {
      ...context,
      follow: !!wanted.follow,
    });
    const isCopied = found?.type === "file" && !(attributes && wanted.path === top);
    entries.push({
      ...wanted,
      status: found && toSaved(found),
      ...isCopied && { copy: `${list}.${entries.length}` },
    });
  }
  const copied = entries.filter(({ copy }) => copy !== undefined);
  if (copied.reduce((sum, each) => sum + each.status!.sizeBytes, 0) > BACKUP_MAX_MIB * 2 ** 20) {
    throw new HostError(`${fields.path} has more than ${BACKUP_MAX_MIB} MiB to save`);
  }
  return [
    ...[dirname(dirname(list)), dirname(list)].map((path): Operation => (
      { kind: "directory", path, ifNew: { mode: 0o700 } }
    )),
    ...copied.map(({ path, copy }): Operation => (
      { kind: "write", path: copy!, content: { copy: path } }
    )),
    {
      kind: "write",
      words: `save ${fields.path}`,
      report: `saved ${fields.path}`,
      path: list,
      content: { base64: encodeUtf8(JSON.stringify(entries)).toBase64() },
    },
  ];
}

/** The paths in a directory that the new version would change. */
async function listBelow(
  fields: Fields & { readonly path: string },
  context: ProbeContext,
): Promise<Wanted[]> {
  const { path, purge, content } = fields;
  if (purge !== undefined) {
    const { files } = await findUnmanagedFiles(path, purge, context);
    return files.map(({ name }) => ({ path: `${path}/${name}`, ifMissing: true }));
  }
  if (content === undefined) return [];
  const seen = await probeFolder({ ...fields, repair: false }, context);
  if ("obstacle" in seen) throw new HostError(seen.obstacle);
  const { lines, counts: { add, change, remove } } = seen.found;
  if (lines.length < add + change + remove) {
    throw new HostError(`${path} has ${add + change + remove} paths to save, which are too many`);
  }
  const byPath = Map.groupBy(lines, (line) => line.path.replace(/\/$/, ""));
  return Array.from(byPath, ([name, same]) => ({
    path: name === "." ? seen.realPath : joinEntryPath(seen.realPath, name),
    ifMissing: same.every(({ step }) => step === "remove"),
  }));
}
