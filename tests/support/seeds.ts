/**
 * Which seeds and inputs the tests try.
 * @module
 */

/**
 * The percentage of `count` that the variable `SIM_SEEDS` gives, and at least 1. `.ci/run` sets 10,
 * and `.ci/run all` 100.
 */
export function scaleCount(count: number): number {
  const percent = Number(Deno.env.get("SIM_SEEDS") ?? 100);
  return Math.max(1, Math.round(count * percent / 100));
}

/** Whether tests try all their inputs. */
export function isFullRun(): boolean {
  return scaleCount(100) >= 100;
}

/** That share of the seeds from 1 to `count`. */
export function seeds(count: number): number[] {
  return Array.from({ length: scaleCount(count) }, (_, index) => index + 1);
}

/** The same share of a list of inputs, but at least `least` of them, spread evenly. */
export function sample<T>(inputs: readonly T[], least = 1): T[] {
  const length = Math.min(inputs.length, Math.max(least, scaleCount(inputs.length)));
  return inputs.filter((_, index) => index * length % inputs.length < length);
}
