/**
 * What an upgrade from the last release may change. Anything else that is stricter or different needs a
 * new field, or is a warning of `gcheck`.
 * @module
 */

/** An intended difference. Even a correction changes no host: see `lib/operations/schedules/upgrade_holds.ts`. */
export interface Exception {
  /** Matches the difference, as a failing test prints it. */
  readonly difference: RegExp;
  /** The only two reasons that count: the old result was demonstrably false, or it leaked something. */
  readonly reason: "false" | "leak";
  /** What was false, or what leaked. */
  readonly proof: string;
}

/** The exceptions for the upgrade to this version. A new release begins with none. */
export const EXCEPTIONS: readonly Exception[] = [];

/** Lists the values of `before` that `after` lacks or has changed, and that no exception covers. */
export function listDifferences(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): string[] {
  return [...before].filter(([key, value]) => after.get(key) !== value)
    .map(([key, value]) => `${key}: ${value} -> ${after.get(key)}`)
    .filter((line) => !EXCEPTIONS.some(({ difference }) => difference.test(line)));
}
