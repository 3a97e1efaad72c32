/**
 * How many seeds tests in virtual time try.
 * @module
 */

/**
 * The seeds from 1 to `count`, or of these the share in percent that the variable `SIM_SEEDS` says, at
 * least one. `deno task test` tries a tenth.
 */
export function seeds(count: number): number[] {
  const percent = Number(Deno.env.get("SIM_SEEDS") ?? 100);
  const length = Math.max(1, Math.round(count * percent / 100));
  return Array.from({ length }, (_, index) => index + 1);
}

/** The same share of a list of inputs, spread evenly. */
export function sample<T>(inputs: readonly T[]): T[] {
  const { length } = seeds(inputs.length);
  return inputs.filter((_, index) => index * length % inputs.length < length);
}
