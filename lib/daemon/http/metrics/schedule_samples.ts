/**
 * The samples of schedules and their checks, and the bounds on their number.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { isAccepted, isSuccess } from "../../../model/check.ts";
import { measurementsOf } from "../../../model/performance.ts";
import { lacksMajority } from "../../../model/views/schedule_model.ts";
import type { AddSample } from "./families.ts";
import { type OwnCheck, type OwnSchedule, SCHEDULE_STATES } from "./own_schedules.ts";

/**
 * Maximum number of checks that get their own series. Failing checks take priority. A scrape blocks the event
 * loop, and these limits keep that far below the timeout of a gossip probe.
 */
export const CHECKS_EXPORTED_MAX = 1_000;
/** Measured values of one check. */
export const VALUES_PER_CHECK_MAX = 64;
/** Measured values of all checks. */
export const VALUES_MAX = 2_000;
/** The name and the unit of a value, in UTF-8. */
export const VALUE_LABEL_MAX_BYTES = 128;

const OUTCOMES = ["pass", "repaired", "warning", "fail", "error", "skipped", "unknown"] as const;

/** Whether a silence covers a check on this node. */
export type IsSilenced = (labels: { schedule: string; check: string }) => boolean;

interface Listed {
  readonly schedule: OwnSchedule;
  readonly check: OwnCheck;
}

/** Adds the samples of the schedules that target this node. */
export function addSchedules(
  add: AddSample,
  schedules: readonly OwnSchedule[],
  isSilenced: IsSilenced,
): void {
  for (const schedule of schedules) addSchedule(add, schedule);
  const all = schedules.flatMap((schedule) =>
    schedule.checks.map((check) => ({ schedule, check }))
  );
  const rank = ({ check: { result } }: Listed) => result ? isSuccess(result.outcome) ? 2 : 0 : 1;
  if (all.length > CHECKS_EXPORTED_MAX) all.sort((a, b) => rank(a) - rank(b));
  const listed = all.slice(0, CHECKS_EXPORTED_MAX);
  for (const each of listed) addCheck(add, each, isSilenced);
  add("metrics_omitted", { kind: "checks" }, all.length - listed.length);
  add("metrics_omitted", { kind: "values" }, addValues(add, listed));
}

function addSchedule(add: AddSample, { info, state, run, checks, isHealthy }: OwnSchedule): void {
  const labels = { schedule: info.name };
  for (const each of SCHEDULE_STATES) {
    add("schedule_state", { ...labels, state: each }, each === state);
  }
  add("schedule_healthy", labels, isHealthy);
  const byOutcome = Object.groupBy(checks, outcomeOf);
  for (const outcome of OUTCOMES) {
    add("schedule_checks", { ...labels, outcome }, byOutcome[outcome]?.length ?? 0);
  }
  add("schedule_version", labels, info.version.counter);
  add("schedule_repairs_halted", labels, info.haltedBy !== undefined);
  add("schedule_repairs_blocked", labels, lacksMajority(info));
  if (run === undefined) return;
  add("schedule_last_run_timestamp_seconds", labels, run.atMs / 1_000);
  add("schedule_last_run_duration_seconds", labels, run.durationMs / 1_000);
}

function addCheck(add: AddSample, listed: Listed, isSilenced: IsSilenced): void {
  const { schedule: { info, state }, check } = listed;
  const { result, last } = check;
  const labels = labelsOf(listed);
  add("check_outcome", { ...labels, outcome: outcomeOf(check) }, 1);
  if (isSilenced({ schedule: info.name, check: check.name })) add("check_silenced", labels, 1);
  if (check.isRepairing) add("check_repairing", labels, 1);
  // Export the counter from 0, so that `increase` sees the first repair.
  if (check.hasAction) {
    add("repairs_total", { ...labels, outcome: "repaired" }, last?.repairs ?? 0);
    add("repairs_total", { ...labels, outcome: "failed" }, last?.failedRepairs ?? 0);
  }
  if (state === "overdue") add("check_success", labels, 0);
  if (result === undefined || last === undefined) return;
  add("check_success", labels, isSuccess(result.outcome));
  add("check_duration_seconds", labels, result.durationMs / 1_000);
  if (isAccepted(result.outcome)) add("check_accepted", labels, 1);
  if (last.flapping) add("check_flapping", labels, 1);
  if (isSuccess(result.outcome)) return;
  const severity = result.outcome.status === "warning" ? "warning" : check.severity;
  add("check_failing", { ...labels, severity }, 1);
  if (isSuccess(last.result.outcome)) return;
  add("check_failing_since_timestamp_seconds", labels, last.sinceMs / 1_000);
  if (last.held) add("check_repair_held", { ...labels, reason: last.held }, 1);
}

/** Returns the number of values that were left out. */
function addValues(add: AddSample, checks: readonly Listed[]): number {
  const short = (text: string) => truncateUtf8(printable(text), VALUE_LABEL_MAX_BYTES).text;
  let room = VALUES_MAX;
  let omitted = 0;
  for (const listed of checks) {
    const values = measurementsOf(listed.check.result?.performance ?? "");
    const kept = values.slice(0, Math.min(room, VALUES_PER_CHECK_MAX));
    for (const { name, unit, value } of kept) {
      add("check_value", { ...labelsOf(listed), name: short(name), unit: short(unit) }, value);
    }
    room -= kept.length;
    omitted += values.length - kept.length;
  }
  return omitted;
}

function labelsOf({ schedule, check }: Listed): { schedule: string; check: string } {
  return { schedule: schedule.info.name, check: printable(check.name) };
}

function outcomeOf({ result }: OwnCheck): typeof OUTCOMES[number] {
  return result?.outcome.status ?? "unknown";
}
