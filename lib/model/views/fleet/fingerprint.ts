/**
 * Detects whether a member's state has really changed, or was only reported again.
 * @module
 */
import {
  findLatestRunMs,
  type MemberStatus,
  type OwnState,
  REPAIR_NEWS_MS,
} from "../fleet_model.ts";
import { criticalSeries } from "../outcomes.ts";

/**
 * A string that changes when a summary changes, ignoring times and durations. Consecutive runs are counted
 * only up to the schedule's `-alert-after`.
 */
export function fingerprintOf(
  state: OwnState | MemberStatus,
  alertAfter: (schedule: string) => number,
): string {
  const runs = state.runs.map(({ schedule, version, counts, checks, outcomes, ...run }) => [
    schedule,
    version.hash,
    run.provisional,
    run.isRestored,
    run.compared?.map(({ key, value, vote, settling }) => [key, value, vote, settling > 0]),
    run.jobSinceS,
    run.firstPasses,
    run.improved,
    run.unaccepted,
    counts,
    outcomes?.toBase64(),
    run.criticals?.toBase64(),
    checks.map((state) => [
      state.result.check,
      state.result.outcome,
      state.held,
      state.news,
      ...[state, criticalSeries(state)]
        .map(({ runs, flapping }) => [Math.min(runs, alertAfter(schedule)), flapping]),
    ]),
  ]);
  const latestMs = findLatestRunMs(state);
  return JSON.stringify({
    ...state,
    runs,
    // There may be thousands of notes, and each new one has a new time.
    repairNotes: state.repairNotes?.reduce((sum, { atMs }) => sum + atMs + 1, 0),
    // All senders must drop a repair together, or one reports it again when another has closed its record.
    news: state.repairs.filter(({ atMs }) => latestMs - atMs < REPAIR_NEWS_MS).length,
    heardAtMs: undefined,
    failedAtMs: undefined,
    stamp: undefined,
  });
}
