/**
 * Counts the runs of a check on this node, for `-alert-after` and for flapping. Pure functions.
 * @module
 */
import { type CheckResult, isSuccess, type Outcome } from "../../model/check.ts";
import type { CheckState, Series } from "../../model/views/fleet_model.ts";
import { criticalSeries, isCritical } from "../../model/views/outcomes.ts";
import type { ScheduleInfo } from "../../model/views/schedule_model.ts";

/** The runs that decide whether a check flaps. */
const RECENT_RUNS = 20;
/**
 * A check starts flapping at this many changes in the recent runs, and stops at `STEADY_CHANGES` or fewer.
 */
const FLAPPING_CHANGES = 6;
const STEADY_CHANGES = 1;
/** A gap of this length is long, even if it has fewer than `RECENT_RUNS` intervals. */
const LONG_GAP_MS = 10 * 60_000;

/** Whether a result continues the successes or the failures of a check. */
export function hasSameVerdict(before: CheckState, { outcome }: CheckResult): boolean {
  return verdictOf(outcome) === verdictOf(before.result.outcome);
}

/** Updates the counts of a check after a run, both with and without its warnings. */
export function countRun(
  before: CheckState | undefined,
  result: CheckResult,
): Series & Pick<CheckState, "critical"> {
  const verdict = verdictOf(result.outcome);
  const advance = (series: Series | undefined, isBad: boolean) => {
    // The first run counts as if all earlier runs had the same outcome.
    const earlier = series?.recent ?? (isBad ? -1 : 0);
    const shifted = verdict === "unknown" ? earlier : earlier << 1 | Number(isBad);
    const recent = shifted & (2 ** RECENT_RUNS - 1);
    const changes = changesIn(recent);
    const flapping = series?.flapping ? changes > STEADY_CHANGES : changes >= FLAPPING_CHANGES;
    return { recent, flapping };
  };
  const last = before && criticalSeries(before);
  const fails = isCritical(result.outcome);
  const critical = { runs: fails ? (last?.runs ?? 0) + 1 : 0, ...advance(last, fails) };
  const { recent, flapping } = advance(before, verdict === "failure");
  const runs = before && hasSameVerdict(before, result) ? before.runs + 1 : 1;
  const all = { runs, recent, flapping: flapping || critical.flapping };
  const usual = criticalSeries({ ...all, result });
  const isUsual = usual.runs === critical.runs && usual.recent === critical.recent &&
    usual.flapping === critical.flapping;
  return isUsual ? all : { ...all, critical };
}

/**
 * Like `countRun`, for a check that has found lines in its log. Lines are events, so they do not count as
 * flapping when they appear and expire. They count as at least `leastRuns` runs.
 */
export function countLines(
  before: CheckState | undefined,
  result: CheckResult,
  leastRuns: number,
): ReturnType<typeof countRun> {
  const { runs, critical } = countRun(before, result);
  const steady = (runs: number) => ({
    runs: runs && Math.max(runs, leastRuns),
    recent: 0,
    flapping: false,
  });
  return { ...steady(runs), ...(critical && { critical: steady(critical.runs) }) };
}

function changesIn(recent: number): number {
  let changes = 0;
  for (let run = 1; run < RECENT_RUNS; run++) changes += (recent >> run ^ recent >> run - 1) & 1;
  return changes;
}

/** A series without the failures in its last `runs`. */
export function forgetFailures(series: Series, runs: number): Omit<Series, "runs"> {
  const bits = Math.min(runs, RECENT_RUNS);
  const recent = series.recent >> bits << bits;
  const isSteady = recent !== series.recent && changesIn(recent) < FLAPPING_CHANGES;
  return { recent, flapping: series.flapping && !isSteady };
}

/** If a run is overdue and follows a gap longer than this, the earlier runs do not count towards flapping. */
export function findLongGapMs({ timing }: ScheduleInfo): number {
  const recentMs = timing.type === "every" ? RECENT_RUNS * timing.everyMs : Infinity;
  return Math.min(recentMs, LONG_GAP_MS);
}

/** The state of a check as if all its recent runs had had the outcome of the last one. */
export function forgetChanges(state: CheckState): CheckState {
  const steady = ({ runs, recent }: Series): Series => (
    { runs, recent: recent & 1 ? 2 ** RECENT_RUNS - 1 : 0, flapping: false }
  );
  const { critical } = state;
  return { ...state, ...steady(state), ...(critical && { critical: steady(critical) }) };
}

/** A check that was skipped for its dependency has neither succeeded nor failed. */
function verdictOf(outcome: Outcome): "success" | "failure" | "unknown" {
  return isSuccess(outcome) ? "success" : outcome.status === "skipped" ? "unknown" : "failure";
}
