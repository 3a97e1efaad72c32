/**
 * Runs a check again after its action, until it passes or its time is over.
 * @module
 */
import { type Failure, isSettled, type Outcome } from "../../model/check.ts";
import { formatDuration } from "../../base/duration.ts";
import { RECHECK_FIRST_PAUSE_MS, RECHECK_PAUSE_MAX_MS } from "../../base/limits.ts";
import { abortReason, pause } from "../../base/platform/on_abort.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import { reasonWithCodes } from "../../model/outcome_code.ts";
import { deriveReason } from "../../model/private_span.ts";

export interface RecheckOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** For how long the check runs again, from the end of the action. */
  readonly periodMs: number;
  /** When the action ended, by `clock`. */
  readonly sinceMs: number;
  /** What the check found before its action. */
  readonly failure: Failure;
  /** What the check found right after the action; `undefined` if it was cancelled before that. */
  readonly found: Outcome | undefined;
  /** Runs the check once; `undefined` if it was cancelled before it was decided. */
  readonly probe: () => Promise<Outcome | undefined>;
  /** If it aborts, the check runs at most once more, and the result quotes the abort reason. */
  readonly stopping: AbortSignal;
}

/**
 * Decides the outcome of a check whose action has exited with 0. The delay between attempts doubles, and the
 * last attempt is at the end of the period. The outcome is `repaired` if the check passes, and otherwise its
 * last failure. If the batch is cancelled or the node stops first, the reason says so.
 */
export async function recheck(options: RecheckOptions): Promise<Outcome> {
  const { clock, timers, sinceMs, periodMs, probe, stopping } = options;
  let found = options.found;
  let pauseMs = RECHECK_FIRST_PAUSE_MS;
  while (found !== undefined && !isSettled(found)) {
    const leftMs = sinceMs + periodMs - clock.nowMs();
    if (leftMs <= 0 || stopping.aborted) break;
    await pause(Math.min(pauseMs, leftMs), timers, stopping);
    pauseMs = Math.min(2 * pauseMs, RECHECK_PAUSE_MAX_MS);
    const next = await probe();
    if (next === undefined) break;
    found = next;
  }
  return outcomeOf(found, options);
}

/** Builds the final outcome from the last attempt. */
function outcomeOf(found: Outcome | undefined, options: RecheckOptions): Outcome {
  const { failure, periodMs, stopping } = options;
  const { status, reason } = failure;
  switch (found?.status) {
    case "pass":
      return { status: "repaired", ...reasonWithCodes(failure) };
    case "warning":
    case "fail": {
      if (isSettled(found)) return found;
      const when = stopping.aborted
        ? `after the action, and ${abortReason(stopping)}`
        : `${formatDuration(periodMs)} after the action`;
      return { ...found, reason: `still failing ${when}: ${found.reason}` };
    }
    case "error":
      return { ...found, reason: `cannot determine whether the action helped: ${found.reason}` };
    default: {
      const why = `not checked again after the action: ${abortReason(stopping)}`;
      return { status, ...deriveReason(failure, `${reason}; ${why}`) };
    }
  }
}
