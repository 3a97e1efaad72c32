/**
 * Builds the summary of a node's state: every outcome, and as many details of the failures as fit.
 * @module
 */
import { isSuccess } from "../../model/check.ts";
import { carriedCodes } from "../../model/outcome_code.ts";
import {
  CHECK_STATE,
  type CheckState,
  type OwnState,
  REPAIR,
  REPAIR_NOTE,
  type RunState,
} from "../../model/views/fleet_model.ts";
import { encodeCriticals, encodeOutcomes, isFinding } from "../../model/views/outcomes.ts";
import { countsLines, type ScheduleInfo } from "../../model/views/schedule_model.ts";
import { fitting, RECEIVER } from "./codec.ts";
import { memoize } from "../../base/memoize.ts";

/** Maximum size of the details of checks in one summary. */
export const DETAILS_MAX_BYTES: number = 20 * 1024;
/** The size of the details that all members together send to a collector. */
const FLEET_DETAILS_BYTES = 512 * 1024;
/** With `isSlow`, a run that does not fit has warnings only among this many of its first details. */
const SLOW_DETAILS = 3;
/** The further room for passing checks that another host has answered, as a share of that for details. */
const OTHER_HOSTS_SHARE = 0.25;
const LIST_MAX_BYTES = 6 * 1024;
const NOTES_MAX_BYTES = 96 * 1024;

/** The bytes for details in each summary, for a cluster of this size. */
export function detailsBytes(members: number): number {
  return Math.min(DETAILS_MAX_BYTES, FLEET_DETAILS_BYTES / members);
}

/**
 * Builds the summary of a state. Details are added from the schedules in turn, until `maxBytes` is reached.
 * Readers fetch a run that does not fit anyway, so a node that `isSlow` sends few of its warnings.
 */
export function summaryOf(
  state: OwnState,
  schedules: ReadonlyMap<string, ScheduleInfo>,
  maxBytes: number,
  { isSlow = false } = {},
): OwnState {
  const repairing = fitting(state.repairing, REPAIR, LIST_MAX_BYTES);
  const listed = state.runs.map(({ checks }) => checks.filter(isFinding).map(summarizeCheck));
  const inTurns = state.runs
    .flatMap(({ schedule }, index) => {
      const all = byUrgency(listed[index]!, schedules.get(schedule));
      const isCut = isSlow && fitting(all, CHECK_STATE, maxBytes).length < all.length;
      return (isCut ? dropMostWarnings(all, schedules.get(schedule)) : all).map((check, turn) => ({
        check,
        turn,
      }));
    })
    .sort((a, b) => a.turn - b.turn).map(({ check }) => check);
  const kept = new Set(fitting(inTurns, CHECK_STATE, maxBytes));
  const redirected = state.runs.map(({ checks }) =>
    checks.filter(passesOnOtherHost).map(summarizeCheck)
  );
  const noted = new Set(fitting(redirected.flat(), CHECK_STATE, maxBytes * OTHER_HOSTS_SHARE));
  const summarize = (run: RunState, index: number): RunState => {
    // A reader compares a running repair with the last result of its check.
    const isRepairing = ({ result: { check } }: CheckState) =>
      repairing.some(({ schedule, result }) => schedule === run.schedule && result.check === check);
    const checks = listed[index]!.filter((check) => kept.has(check) || isRepairing(check));
    const omitted = listed[index]!.length - checks.length;
    const notes = redirected[index]!.filter((check) => noted.has(check));
    if (omitted === 0) return { ...run, checks: [...checks, ...notes] };
    const alertAfter = schedules.get(run.schedule)?.alertAfter ?? 1;
    const outcomes = encodeOutcomes(run.checks, alertAfter);
    const criticals = encodeCriticals(run.checks, alertAfter);
    return { ...run, checks, omitted, outcomes, ...(criticals && { criticals }) };
  };
  const repairs = fitting(state.repairs.toReversed(), REPAIR, LIST_MAX_BYTES).reverse();
  const { repairNotes = [], ...rest } = state;
  const notes = repairNotes.filter(({ schedule, check }) =>
    !repairs.some((each) => each.schedule === schedule && each.result.check === check)
  );
  return {
    ...rest,
    runs: state.runs.map(summarize),
    repairing,
    repairs,
    ...(notes.length > 0 &&
      { repairNotes: fitting(notes.reverse(), REPAIR_NOTE, NOTES_MAX_BYTES) }),
    receivers: fitting(state.receivers, RECEIVER, LIST_MAX_BYTES),
  };
}

/** Whether a check passes, but with the response of another host, such as a login page. */
export function passesOnOtherHost(state: CheckState): boolean {
  const codes = isFinding(state) ? undefined : carriedCodes(state.result.outcome);
  return codes?.some(({ type }) => type === "other_host") ?? false;
}

/** The state of a check without its measured values, its parts and the output of its command. */
export function withoutValues({ parts: _parts, ...state }: CheckState): CheckState {
  const { performance: _performance, output: _output, ...result } = state.result;
  return { ...state, result };
}

/** The same object for the same state, whose size `fitting` then knows. */
const summarizeCheck = memoize(withoutValues);

/** Warnings whose changes are notified stay, such as log lines. */
function dropMostWarnings(
  checks: readonly CheckState[],
  info: ScheduleInfo | undefined,
): CheckState[] {
  const logs = new Set(info?.checks.filter(countsLines).map(({ name }) => name));
  return checks.filter(({ result: { check, outcome }, news }, turn) =>
    turn < SLOW_DETAILS || outcome.status !== "warning" || news !== undefined || logs.has(check)
  );
}

/** Sorts critical failures first, then warnings, then the rest. Within each, the newest come first. */
function byUrgency(checks: readonly CheckState[], info: ScheduleInfo | undefined): CheckState[] {
  if (checks.length < 2) return [...checks];
  const minor = new Set(
    info?.checks.filter(({ severity }) => severity === "warning").map(({ name }) => name),
  );
  const rank = ({ result: { check, outcome } }: CheckState) =>
    isSuccess(outcome) || outcome.status === "skipped"
      ? 2
      : Number(outcome.status === "warning" || minor.has(check));
  return checks.toSorted((a, b) => rank(a) - rank(b) || b.sinceMs - a.sinceMs);
}
