/**
 * Names the setting that gives a release more time to start.
 * @module
 */
import { checkType } from "../../../checks/registry.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import type { NewFailure } from "../report.ts";

/**
 * Adds that advice to the first failed check that asks a service, unless a service has answered with status 500. What
 * the change has started must be running.
 */
export function adviseSlowStart(
  { definition: { checks, guard } }: Schedule,
  failures: readonly NewFailure[],
): NewFailure[] {
  if (failures.some(({ isServerError }) => isServerError)) return [...failures];
  const asking = checks.filter(({ type, action }) => checkType(type)?.seesOtherHosts && !action);
  const first = failures.find(({ check }) => asking.some(({ name }) => name === check));
  // A drained member does not wait for a check that depends on a service.
  const remedy = guard && !first?.isOfOwnService
    ? "raise -healthy-timeout"
    : 'give this check more attempts in "retry"';
  const advice = `if the release is only slow to start, ${remedy}`;
  return failures.map((it) => it === first ? { ...it, reason: `${it.reason}; ${advice}` } : it);
}
