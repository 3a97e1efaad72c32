/**
 * How many seeds tests in virtual time try.
 * @module
 */

/**
 * The seeds from 1 to `count`, or of these the share in percent that the variable `SIM_SEEDS` says, at
 * least one: `deno task test` tries a tenth, `deno task test:long` all. That task finds the short
 * test files with seeds by their import of this file.
 */
export function seeds(count: number): number[] {
  const percent = Number(Deno.env.get("SIM_SEEDS") ?? 100);
  const length = Math.max(1, Math.round(count * percent / 100));
  return Array.from({ length }, (_, index) => index + 1);
}
