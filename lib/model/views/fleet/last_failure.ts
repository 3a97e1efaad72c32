/**
 * The latest failure of a check that flaps. Its alert stays open while it passes, and must still give a cause.
 * @module
 */
import { isSuccess, type Outcome } from "../../check.ts";
import type { CheckState } from "../fleet_model.ts";
import { criticalSeries, isCritical } from "../outcomes.ts";

/** The next state of a check, with the `lastFailure` that follows from the state before. */
export function withLastFailure(state: CheckState, before: CheckState | undefined): CheckState {
  const { flapping, result: { outcome } } = state;
  // The run after a skipped one may be the one with which the check begins to flap.
  const isNeeded = flapping || (outcome.status === "skipped" && !isSuccess(outcome));
  if (before === undefined || !isNeeded || isCause(outcome, state)) return state;
  const last = before.result.outcome;
  const lastFailure = isCause(last, state) ? last : before.lastFailure;
  return lastFailure ? { ...state, lastFailure } : state;
}

/** The latest failure of a check that flaps, if its last run is not that failure. */
export function findEarlierFailure(state: CheckState | undefined): Outcome | undefined {
  return state?.flapping && !isCause(state.result.outcome, state) ? state.lastFailure : undefined;
}

/** A warning does not explain a check that flaps as critical. */
function isCause(outcome: Outcome, state: CheckState): boolean {
  return isCritical(outcome) || (outcome.status === "warning" && !criticalSeries(state).flapping);
}
