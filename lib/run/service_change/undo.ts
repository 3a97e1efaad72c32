/**
 * Takes back a service's change after one of its steps has failed, and says what has become of it.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { messageOf } from "../../checks/outcomes.ts";
import { abortReason, pause } from "../../runtime/on_abort.ts";
import { isClosed, type Task } from "../task.ts";
import type { FailureKind } from "../types.ts";
import type { ChangeRecord } from "./records.ts";
import type { Witnesses } from "./witnesses.ts";

/** `systemctl` succeeds once a simple service is forked, and before a reload has taken effect. */
export const SETTLE_MS = 3_000;

/** Why a change has failed, and what has become of it. */
export interface ChangeFailure {
  readonly cause: string;
  readonly state: "undone" | "left" | "broken";
  /** In the state `broken`: why the undo has not worked. */
  readonly undoProblem?: string | undefined;
  /** The steps that no undo takes back. */
  readonly lasting: readonly string[];
  readonly kind: FailureKind;
  /** What the failed step has written, or the last lines of a service that has died. */
  readonly output: string;
}

/** The failure of a step. */
export class StepError extends HostError {
  /** What the step has written. */
  output = "";
  /** Whether `validate` has refused the files. */
  isRefused = false;
}

/** A change at the time of its failure. */
export interface FailedChange {
  /** The first followed check, under whose name the undo is audited. */
  readonly first: Task;
  readonly record: ChangeRecord;
  /** The followed checks that it has repaired, or tried to. */
  readonly changed: readonly Task[];
  readonly lasting: ChangeFailure["lasting"];
  /** Whether it has failed because no other member could connect any more. */
  readonly isLockedOut: boolean;
  readonly witnesses: Witnesses;
  readonly canGoBack: boolean;
  readonly recheckMs: number;
}

/** Undoes a change, or leaves its files in place if there is no state to go back to. */
export async function undoChange(error: unknown, change: FailedChange): Promise<ChangeFailure> {
  const { first, record, changed, lasting, witnesses } = change;
  const { pipeline: { changes, timers }, run, check, stopping } = first;
  const { output = "", isRefused = false } = error instanceof StepError ? error : {};
  const cause = stopping.aborted ? `interrupted: ${abortReason(stopping)}` : messageOf(error);
  const hasRestarted = record.restarted.length > 0;
  const failure = { cause, output, lasting };
  let kind: FailureKind = hasRestarted ? "harmful" : isRefused ? "refused" : "unplaced";
  if (!change.canGoBack) {
    const reason = `it is in place, but its service has not started with it: ${cause}`;
    await changes.setDebt("unstarted", changed.map((each) => each.check), reason);
    await changes.endOrPostpone(record);
    return { ...failure, kind, state: "left" };
  }
  let undoProblem = await changes.undo(record);
  const outcome = undoProblem ?? "exit 0";
  run.audit?.after({ event: "action_ended", check: check.name, command: "undo", outcome });
  // A machine that shuts down starts no service, so the next session has to.
  if (undoProblem === undefined || !isClosed(first)) await changes.endOrPostpone(record);
  if (hasRestarted && !stopping.aborted) {
    await pause(SETTLE_MS, timers, stopping);
    const regression = await witnesses.askAfterUndo(change.recheckMs);
    // If the old state is not reached either, the peers are down.
    if (change.isLockedOut && regression?.isLockout) kind = "unreached";
    if (!regression?.isLockout && !stopping.aborted) undoProblem ??= regression?.reason;
  }
  return { ...failure, kind, state: undoProblem === undefined ? "undone" : "broken", undoProblem };
}
