/**
 * The default settings of a schedule. The flags of `gcheck` need them at each start, so this file imports nothing.
 * @module
 */

/** The values of the flags that are not given. */
export const SCHEDULE_DEFAULTS = {
  timeZone: "UTC",
  maxRepairs: 3,
  repairWindowMs: 3_600_000,
} as const;
