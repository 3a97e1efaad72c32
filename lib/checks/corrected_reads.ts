/**
 * Finds the outcomes that differ because releases before 0.10.0 read files differently (see `corrections.ts`).
 * They simplified `..` and a trailing slash in the text of a path, and lacked the reads that ask
 * `HostCall.allowsNewRead`.
 * @module
 */
import { resolve } from "@std/path";
import { ignoreHostError } from "../base/errors.ts";
import { literalPath, needsLookup, splitAtLastParent, trimDirectorySuffix } from "../base/paths.ts";
import type { Check } from "../model/check.ts";
import { markNewError } from "./new_errors.ts";
import type { ProbeContext, ProbeOutcome } from "./probe_context.ts";

/** The release that corrected the reads. */
export const READS_CORRECTED_IN = "0.10.0";

/** A check type, as this module needs it. */
export interface ReadingType {
  readonly probe: (fields: Check["fields"], context: ProbeContext) => Promise<ProbeOutcome>;
  /** The names of the fields that are paths. */
  readonly pathFields: readonly string[];
  /** Whether a second probe has no effect. If not, each outcome about another file counts as corrected. */
  readonly isRepeatable: boolean;
}

/** Runs a probe, and sets `correctedIn` if needed. Rejects with `HostError`. */
export async function probeWithCorrection(
  { probe, pathFields, isRepeatable }: ReadingType,
  fields: Check["fields"],
  context: ProbeContext,
): Promise<ProbeOutcome> {
  const paths = pathFields.flatMap((name) => {
    const path = fields[name];
    return typeof path === "string" && needsLookup(path) ? [{ name, path }] : [];
  });
  const probeEarlier = () => {
    const simplified = paths.map(({ name, path }) => [name, simplify(path, context)]);
    return ignoreHostError(probe(
      { ...fields, ...Object.fromEntries(simplified) },
      { ...context, seen: undefined, keepSeen: () => {}, allowsNewRead: () => false },
    ));
  };
  let hasNewRead = false;
  const allowsNewRead = () => {
    hasNewRead = true;
    return true;
  };
  const findPassingRelease = async () => {
    const mayDiffer = isRepeatable && (paths.length > 0 || hasNewRead);
    return mayDiffer && (await probeEarlier())?.status === "pass" ? READS_CORRECTED_IN : undefined;
  };
  const outcome = await probe(fields, { ...context, allowsNewRead })
    .catch((error) => markNewError(error, findPassingRelease));
  if (outcome.status === "error") return outcome;
  if (paths.length === 0 && !hasNewRead) return outcome;
  const corrected = { ...outcome, correctedIn: READS_CORRECTED_IN } as const;
  // A repair must not turn to another file, even if the check has failed before.
  if (!isRepeatable || (fields.repair === true && outcome.status === "fail")) {
    for (const { path } of paths) {
      if (await namesOtherFile(literalPath(path), context)) return corrected;
    }
  }
  if (!isRepeatable) return hasNewRead ? corrected : outcome;
  const earlier = await probeEarlier();
  return earlier?.status === outcome.status ? outcome : corrected;
}

/** The path that earlier releases examined. A confined host has always resolved `..` itself. */
function simplify(path: string, { isConfined }: ProbeContext): string {
  return isConfined ? trimDirectorySuffix(path) : resolve("/", path);
}

async function namesOtherFile(path: string, context: ProbeContext): Promise<boolean> {
  const identify = async (each: string) =>
    (await ignoreHostError(context.host.fileStatus(each, context)))?.identity;
  // The directory also counts, since the rest of the path may be missing or a pattern.
  const parts = splitAtLastParent(path);
  for (const each of parts ? [path, `${parts.before}/..`] : [path]) {
    if (await identify(each) !== await identify(simplify(each, context))) return true;
  }
  return false;
}
