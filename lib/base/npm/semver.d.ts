/**
 * Types of what the project uses of `@std/semver`: the npm package `deno-std` ships no types.
 * @module
 */
export interface SemVer {
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
  readonly prerelease?: readonly (string | number)[];
}
/** The parsed version, or `undefined` if `text` is none. */
export function tryParse(text: string): SemVer | undefined;
/** Below 0 if `one` precedes `other`, 0 if they are equal, above 0 otherwise. */
export function compare(one: SemVer, other: SemVer): -1 | 0 | 1;
