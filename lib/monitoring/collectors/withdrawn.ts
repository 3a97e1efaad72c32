/**
 * After a rollback, the failures that the withdrawn version has found do not count.
 * @module
 */
import type { RunState } from "../../model/views/fleet_model.ts";
import { isStagedVersion, type ScheduleInfo } from "../../model/views/schedule_model.ts";

/** Whether a run is from before the rollback that restored the current version of its schedule. */
export function isWithdrawn({ version }: RunState, info: ScheduleInfo | undefined): boolean {
  if (info?.isRollback !== true) return false;
  if (version.counter === info.version.counter) return isStagedVersion(version);
  return version.counter < info.version.counter;
}

/**
 * Drops the withdrawn runs that have failures. A withdrawn run that has passed stays until the next run.
 * Otherwise a rollback would take all members out of their load balancer at once.
 */
export function dropWithdrawn(
  runs: readonly RunState[],
  schedules: readonly ScheduleInfo[],
): readonly RunState[] {
  return schedules.filter(({ isRollback }) => isRollback).reduce(
    (kept, info) =>
      kept.filter((run) => {
        const { fail, warning, error } = run.counts;
        return run.schedule !== info.name || !isWithdrawn(run, info) ||
          fail + warning + error === 0;
      }),
    runs,
  );
}
