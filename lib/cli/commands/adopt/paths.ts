/**
 * Lists the paths that `add -repair file` takes: the named ones, and with `-recursive` the entries of folders
 * and the targets of named links.
 * @module
 */
import { join, resolve } from "@std/path";
import { bytesText } from "../../../base/byte_size.ts";
import { HostError, UsageError } from "../../../base/errors.ts";
import { CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
import { compileExclusions, findExclusionProblem } from "../../../base/path_patterns.ts";
import { escapedPath, literalPath, unexpandedPart } from "../../../base/paths.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { ARTIFACT_DEFAULT_MAX_BYTES } from "../../../model/artifact.ts";
import {
  type AskedMember,
  describeThings,
  requireDescribed,
  type ThingDescription,
} from "./member.ts";

/** Each path becomes a check, and a role must remain readable. */
const PATHS_MAX = 500;

/** A path to describe. */
interface WantedPath {
  /** Absolute and normalized. */
  readonly path: string;
  /** As a check file has it. */
  readonly written: string;
  /** The path below its named folder; empty for a named path and for its target. */
  readonly inner: string;
  readonly isNamed: boolean;
}

/** A path that can be adopted. */
export interface AdoptedPath extends WantedPath, ThingDescription {}

/** Converts a path of a check or of the command line to its normal form. */
export function normalizePath(written: string): string {
  return resolve("/", literalPath(written));
}

/**
 * Describes the paths, one level of folders at a time. `leftOut` maps other paths to the reason. Raises
 * `HostError` if a named path cannot be adopted, and `UsageError`.
 */
export async function findEntries(
  member: AskedMember,
  named: readonly string[],
): Promise<{ entries: AdoptedPath[]; leftOut: Map<string, string> }> {
  const { addsRecursively, excluded = [] } = member.context.settings;
  const problem = findExclusionProblem(excluded, named.map(normalizePath));
  if (problem !== undefined) throw new UsageError(`flag -exclude: ${problem}`);
  const isExcluded = compileExclusions(excluded);
  const entries: AdoptedPath[] = [];
  const leftOut = new Map<string, string>();
  const seen = new Set<string>();
  const isNew = ({ path }: WantedPath) => !seen.has(path) && Boolean(seen.add(path));
  let level: WantedPath[] = named
    .map((written) => ({ path: normalizePath(written), written, inner: "", isNamed: true })).filter(
      isNew,
    );
  while (level.length > 0) {
    const things = level.map(({ written }) => ({ word: "file", named: written }));
    const described = await describeThings(member, things);
    const next: WantedPath[] = [];
    for (const entry of level.map((wanted, at) => ({ ...wanted, ...described[at]! }))) {
      requireDescribed(member, entry);
      const obstacle = findObstacle(entry);
      if (obstacle === undefined) entries.push(entry);
      else if (entry.isNamed) throw new HostError(`cannot add ${entry.name}: ${obstacle}`);
      else leftOut.set(entry.path, obstacle);
      for (const each of addsRecursively ? listFurther(entry).filter(isNew) : []) {
        const reason = each.inner !== "" && isExcluded(each.inner)
          ? "-exclude matches it"
          : refuseName(each);
        if (reason === undefined) next.push(each);
        else leftOut.set(each.path, reason);
      }
    }
    if (next.length > 0 && entries.length + next.length > PATHS_MAX) {
      throw new UsageError(
        `flag -recursive finds over ${PATHS_MAX} paths: give -exclude, or get the folder with ` +
          '"gcheck fetch" and make it the source of a directory_equals check',
      );
    }
    level = next;
  }
  if (addsRecursively) entries.sort((a, b) => a.path < b.path ? -1 : 1);
  return { entries, leftOut };
}

function findObstacle(
  { fields: { filetype }, details: { sizeBytes = 0 } }: AdoptedPath,
): string | undefined {
  if (!["file", "directory", "symlink"].includes(String(filetype))) return `it is a ${filetype}`;
  if (sizeBytes <= ARTIFACT_DEFAULT_MAX_BYTES) return undefined;
  return `it is ${sizeBytes} bytes long; maximum ${bytesText(ARTIFACT_DEFAULT_MAX_BYTES)}: ` +
    'use "gcheck fetch" and "gcheck copy" with -max-size';
}

function refuseName({ path, written }: WantedPath): string | undefined {
  if (path.endsWith("/.git")) return "git cannot store it";
  const isValid = !/\p{Cc}|\{\{|\s$/u.test(path) &&
    utf8Length(`file ${written}`) <= CHECK_NAME_MAX_BYTES;
  return isValid ? undefined : "its path cannot be the name of a check";
}

/** A link inside a folder is not followed, since it often leads to logs or to the files of a package. */
function listFurther({ path, inner, details }: AdoptedPath): WantedPath[] {
  const { names = [], target, isDangling } = details;
  if (target !== undefined) {
    return inner === "" && !isDangling ? [makeWanted(resolve("/", target), "")] : [];
  }
  if (names.some((name) => /^\.{0,2}$|\//.test(name))) {
    throw new HostError(`cannot add ${path}: the member has listed a name that leaves the folder`);
  }
  return names.map((name) => makeWanted(join(path, name), join(inner, name)));
}

function makeWanted(path: string, inner: string): WantedPath {
  const isPlain = unexpandedPart(path) === undefined && literalPath(path) === path;
  return { path, written: isPlain ? path : escapedPath(path), inner, isNamed: false };
}
