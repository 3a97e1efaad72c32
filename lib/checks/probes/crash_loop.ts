/**
 * The definition of a crash loop, for units of systemd and for containers. `service`, `compose` and the watch of a
 * deployment share it.
 * @module
 */

/** Two automatic restarts within this time are a crash loop. */
const PERIOD_MAX_MS = 60_000;

/** A crash loop is over after a run of this time, or of twice its period if that is longer. */
export const LOOP_OVER_MS = 10_000;

/** Whether a run of this time may be part of a crash loop, so that the history is worth reading. */
export function mayBeInCrashLoop(ranMs: number): boolean {
  return ranMs < 2 * PERIOD_MAX_MS;
}

/** The time between the last two of some ends or restarts; `undefined` if there are fewer. */
export function findPeriodMs(events: readonly { readonly atMs: number }[]): number | undefined {
  const [before, last] = events.slice(-2);
  return before && last && last.atMs - before.atMs;
}

/** Whether a program is in a crash loop, from the period of its restarts and the time since the last one. */
export function isCrashLoop(periodMs: number, ranMs: number): boolean {
  return periodMs <= PERIOD_MAX_MS && ranMs < Math.max(LOOP_OVER_MS, 2 * periodMs);
}
