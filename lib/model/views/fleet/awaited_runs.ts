/**
 * The schedules of which a member has no current run.
 * @module
 */
import type { OwnState } from "../fleet_model.ts";
import type { ScheduleInfo } from "../schedule_model.ts";

/**
 * The names of the schedules that have no recent run of their current version. Paused schedules and jobs are
 * excluded.
 */
export function listAwaited(
  { runs, waiting }: OwnState,
  schedules: readonly ScheduleInfo[],
): string[] {
  return schedules.filter(({ name, version, paused, job }) =>
    !paused && !job && (waiting.includes(name) ||
      !runs.some((run) => run.schedule === name && run.version.hash === version.hash))
  ).map(({ name }) => name);
}

/** Why a member is overdue with some schedules. */
export function describeOverdue(schedules: readonly string[]): string {
  return `it has not run ${schedules.join(", ")} in time`;
}
