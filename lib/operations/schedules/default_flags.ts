/**
 * Finds the settings of a schedule that have their defaults. A stored definition does not say which were given.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { HEALTHY_TIMEOUT_MS } from "../../model/guard.ts";
import { SCHEDULE_DEFAULTS } from "../../model/schedule_defaults.ts";
import { type Definition, hasNamedVoters } from "./definition.ts";
import { settingValues } from "./difference.ts";
import { defaultAlertAfter } from "./timing.ts";

/** The flags whose values a schedule would also have if nobody had given them. */
export function listDefaultFlags(name: string, definition: Definition): Set<string> {
  const { timing, job, isAlertAfterGiven } = definition;
  const values = settingValues(definition);
  const defaults = {
    "time-zone": SCHEDULE_DEFAULTS.timeZone,
    "max-repairs": String(SCHEDULE_DEFAULTS.maxRepairs),
    "repair-window": formatDuration(SCHEDULE_DEFAULTS.repairWindowMs),
    healthy: name,
    "healthy-timeout": formatDuration(HEALTHY_TIMEOUT_MS),
    ...!isAlertAfterGiven && { "alert-after": String(defaultAlertAfter(timing, job)) },
    ...!hasNamedVoters(definition) && { arbiters: values.get("arbiters") },
  };
  const unchanged = Object.entries(defaults).filter(([flag, text]) => values.get(flag) === text);
  return new Set(unchanged.map(([flag]) => flag));
}
