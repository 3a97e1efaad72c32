/**
 * The settings that a stored schedule keeps if the flags of `schedule add` or of a role omit them.
 * @module
 */
import type { Target } from "../../../model/target.ts";
import type { Definition } from "../../../operations/schedules/definition.ts";

/** Whether a target has a condition or names. */
export function hasTarget({ where, nodes }: Target): boolean {
  return (where ?? nodes) !== undefined;
}

/** Fills in an omitted target, drain and repair limits from a stored schedule, and omitted `others`. */
export function keepOmitted<Settings extends { readonly target: Target }>(
  given: Settings,
  { target, brakes: limits, guard }: Definition,
  others: Partial<Settings> = {},
): Settings {
  const kept = {
    maxRepairing: limits.maxRepairing,
    maxRepairs: limits.maxRepairs,
    repairWindowMs: limits.repairWindowMs,
    haltAfter: limits.maxFailures,
    drainMs: guard?.drainMs,
    healthy: guard?.schedule,
    healthyTimeoutMs: guard?.timeoutMs,
    ...others,
  };
  const missing = Object.entries(kept).filter(([field, value]) =>
    value !== undefined && given[field as keyof Settings] === undefined
  );
  return { ...given, ...Object.fromEntries(missing), ...!hasTarget(given.target) && { target } };
}
