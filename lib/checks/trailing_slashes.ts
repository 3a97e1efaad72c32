/**
 * The path of a file that is written as `FILE/`. The slash is ignored, with a warning. Release 0.10.0 found nothing
 * at such a path and refused its repair, so the present verdicts are corrections (see `corrections.ts`).
 * @module
 */
import { ignoreHostError } from "../base/errors.ts";
import { literalPath, trimDirectorySuffix } from "../base/paths.ts";
import type { FieldValues, ProbeContext, ProbeOutcome } from "./probe_context.ts";

/** The release that ignores the slash again. */
export const SLASHES_CORRECTED_IN = "0.11.0";

/** The path without its slash, if it has one and something other than a directory is there. Rejects with `HostError`. */
export async function findFileBeforeSlash(
  path: string,
  context: ProbeContext,
): Promise<string | undefined> {
  const named = trimDirectorySuffix(path);
  if (named === path) return undefined;
  const own = await context.host.fileStatus(named, { ...context, follow: false });
  const file = own?.type === "symlink" ? await context.host.fileStatus(named, context) : own;
  return own === undefined || file?.type === "directory" ? undefined : named;
}

/** The values of the fields with these names that end with a slash. */
export function listSlashedPaths(fields: FieldValues, names: readonly string[]): string[] {
  return names.map((name) => fields[name]).filter((path) => typeof path === "string")
    .filter((path) => trimDirectorySuffix(path) !== path).map(literalPath);
}

/** Marks the outcome of a check whose `paths` must be files, if release 0.10.0 would have acted differently. */
export async function markSlashCorrection(
  outcome: ProbeOutcome,
  { paths, fields }: { readonly paths: readonly string[]; readonly fields: FieldValues },
  context: ProbeContext,
): Promise<ProbeOutcome> {
  const corrected = { ...outcome, correctedIn: SLASHES_CORRECTED_IN } as const;
  if (outcome.status === "fail" && fields.repair === true) return corrected;
  // What is absent from a file was also absent from the missing file that the release saw.
  if (outcome.status === "pass" && fields.absent === true) return outcome;
  for (const path of paths) {
    if (await ignoreHostError(findFileBeforeSlash(path, context))) return corrected;
  }
  return outcome;
}
