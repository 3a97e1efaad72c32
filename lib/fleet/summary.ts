/**
 * The summary of a node's state: what does not pass, in a bounded size.
 * @module
 */
import { isSuccess } from "../model/check.ts";
import type { CheckState, OwnState } from "../status/fleet_model.ts";
import { CHECK_STATE, fitting, RECEIVER, REPAIR } from "./codec.ts";

/** These shares, and the counts and names of 100 schedules, fit in `SUMMARY_MAX_BYTES`. */
const CHECKS_MAX_BYTES = 20 * 1024;
const LIST_MAX_BYTES = 6 * 1024;

/** The summary of a state. If not all checks fit, those that do not succeed come first. */
export function summaryOf(state: OwnState): OwnState {
  const isListed = ({ result, flapping }: CheckState) =>
    flapping || result.outcome.status !== "pass";
  const listed = state.runs.map(({ checks }) => checks.filter(isListed).map(withoutValues));
  const byUrgency = listed.flat()
    .sort((a, b) => Number(isSuccess(a.result.outcome)) - Number(isSuccess(b.result.outcome)));
  const kept = new Set(fitting(byUrgency, CHECK_STATE, CHECKS_MAX_BYTES));
  return {
    ...state,
    runs: state.runs.map((run, index) => {
      const checks = listed[index]!.filter((check) => kept.has(check));
      const omitted = listed[index]!.length - checks.length;
      return { ...run, checks, ...(omitted > 0 && { omitted }) };
    }),
    repairing: fitting(state.repairing, REPAIR, LIST_MAX_BYTES),
    repairs: fitting(state.repairs.toReversed(), REPAIR, LIST_MAX_BYTES).reverse(),
    receivers: fitting(state.receivers, RECEIVER, LIST_MAX_BYTES),
  };
}

/**
 * A text that differs if collectors must get a summary at once. Times and durations do not count,
 * nor runs beyond the number that a schedule alerts after.
 */
export function fingerprintOf(
  { runs, ...rest }: OwnState,
  alertAfter: (schedule: string) => number,
): string {
  const outcomes = runs.map(({ schedule, version, counts, checks }) => [
    schedule,
    version.hash,
    counts,
    checks.map(({ result: { check, outcome }, runs, flapping, held }) => [
      check,
      outcome,
      Math.min(runs, alertAfter(schedule)),
      flapping,
      held,
    ]),
  ]);
  return JSON.stringify([outcomes, rest]);
}

function withoutValues(state: CheckState): CheckState {
  const { performance: _performance, output: _output, ...result } = state.result;
  return { ...state, result };
}
