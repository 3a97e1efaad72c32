/**
 * Compares a directory on the host with an artifact that the members distribute.
 * @module
 */
import { HostError, UsageError } from "../../base/errors.ts";
import { findExclusionProblem } from "../../base/path_patterns.ts";
import { isWithin } from "../../base/paths.ts";
import { quote } from "../../base/quote.ts";
import {
  type ArtifactName,
  joinEntryPath,
  readArtifactName,
  splitEntryPath,
} from "../../model/artifact.ts";
import type { ProbeContext } from "../check_type.ts";
import { type FolderFindings, requireArtifacts } from "../artifact_access.ts";
import type { Kind } from "../fields/kinds.ts";
import { findLinkEnd } from "../repairs/whole_file.ts";

/** Stands for an account that does not exist yet. No file has this id. */
const NO_ID = -1;

/** The value of the field `content` of a folder. */
export const ARTIFACT: Kind<ArtifactName> = {
  name: "object",
  schema: {
    type: "object",
    properties: { list: { type: "string" }, size: { type: "integer" } },
    required: ["list", "size"],
    additionalProperties: false,
  },
  read(value) {
    const artifact = readArtifactName(value);
    if (artifact !== undefined) return artifact;
    throw new UsageError('is written by gcheck; give "source" in its place');
  },
};

/** The desired state of a directory, from the fields of `directory_equals`. */
export interface SourcedFolder {
  readonly path: string;
  readonly content: ArtifactName | undefined;
  readonly exclude: readonly string[] | undefined;
  readonly delete: boolean;
  readonly owner: string | undefined;
  readonly group: string | undefined;
  readonly repair: boolean;
}

/** The result of comparing a directory with its artifact. */
export type SeenFolder =
  /** Why it cannot be compared. */
  | { readonly obstacle: string }
  | {
    readonly realPath: string;
    readonly found: FolderFindings;
    /** The chunks that store the artifact's file list. */
    readonly parts: readonly string[];
    /** Describes a missing prerequisite: the parent directory, the owner or the group. */
    readonly lack?: string | undefined;
  };

/** Compares a directory with its artifact. Rejects with `HostError`. */
export async function probeFolder(
  fields: SourcedFolder,
  context: ProbeContext,
): Promise<SeenFolder> {
  const { host, isConfined = false, readsContents, signal } = context;
  const { content: artifact, exclude = [], delete: deletes, repair: isRepaired } = fields;
  if (artifact === undefined) throw new HostError("gcheck has not read the source of this check");
  // Reasons quote `fields.path` unchanged, because a shortened secret in it would not be redacted.
  const path = withoutLastSlash(fields.path);
  const status = await host.fileStatus(path, { ...context, follow: false });
  if (status?.type === "symlink") {
    const end = await findLinkEnd(path, status, context);
    return { obstacle: `${fields.path} is a symbolic link to ${end}: name that directory` };
  }
  if (status && status.type !== "directory") {
    return { obstacle: `${fields.path} is a ${status.type}, expected a directory` };
  }
  const slash = path.lastIndexOf("/");
  const real = await host.realPath(status ? path : path.slice(0, slash) || "/", context);
  if (real === "/" && status) {
    throw new HostError(`${fields.path} is the root directory: name a directory in it`);
  }
  const realPath = status ? real! : real ? real.replace(/^\/$/, "") + path.slice(slash) : path;
  let lack = real ? undefined : `the parent directory of ${fields.path} does not exist`;
  const findId = async (kind: "user" | "group", name: string | undefined) => {
    if (name === undefined || /^\d+$/.test(name)) return name === undefined ? name : Number(name);
    const id = (await host.accounts[kind](name, context))?.id;
    if (id === undefined) lack ??= `no such ${kind}: ${quote(name)}`;
    return id ?? NO_ID;
  };
  const owner = {
    userId: await findId("user", fields.owner),
    groupId: await findId("group", fields.group),
  };
  // Only the node knows where the links in the path lead.
  const problem = findExclusionProblem(exclude, [realPath]);
  if (problem !== undefined) throw new HostError(`exclude ${problem}`);
  const { managed, uncertainty } = deletes ? listManaged(context) : { managed: [] };
  const spared = await findSpared([path, realPath], managed, context);
  const artifacts = requireArtifacts(context);
  const request = { content: artifact, path: realPath, exclude, deletes, spared, owner };
  const found = await artifacts.compareFolder(
    { ...request, isRepaired, isConfined, readsContents },
    signal,
  );
  if (uncertainty && found.counts.remove > 0) throw uncertainty;
  return {
    realPath,
    found,
    lack,
    parts: found.changes ? await artifacts.listParts(artifact, signal) : [],
  };
}

/** The paths that other checks manage, and why those of the other schedules are missing. */
function listManaged(context: ProbeContext): { managed: string[]; uncertainty?: HostError } {
  const own = context.managedPaths?.() ?? [];
  try {
    return { managed: [...new Set([...own, ...context.scheduledPaths?.() ?? []])] };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return { managed: [...own], uncertainty: error };
  }
}

/** The managed paths that are in a directory, relative to it, including through a link such as `current`. */
async function findSpared(
  tops: readonly string[],
  paths: readonly string[],
  context: ProbeContext,
): Promise<string[]> {
  const { wholeHost = context.host } = context;
  const byFolder = Map.groupBy(paths, (path) => splitEntryPath(path).folder);
  const all = await Promise.all(Array.from(byFolder, async ([folder, inside]) => {
    const real = await wholeHost.realPath(folder || "/", context).catch(() => undefined);
    if (real === undefined) return inside;
    return [...inside, ...inside.map((path) => joinEntryPath(real, splitEntryPath(path).name))];
  }));
  return all.flat().flatMap((managed) =>
    tops.flatMap((top) => (isWithin(managed, top) && managed.slice(top.length + 1)) || [])
  );
}

/** The path of a folder without `/` or `/.` at its end. */
export function withoutLastSlash(path: string): string {
  return path.replace(/(?<=.)(?:\/\.?)+$/, "");
}
