/**
 * The last steps of the pipeline: run the check again to see whether its action has helped ("judge"), and
 * report the result.
 *
 * An action may take its host down. If the machine is shutting down, or the daemon stops before the check
 * passes, the next session judges the check after the boot.
 * @module
 */
import { withShortReason } from "../outcomes.ts";
import type { Probe } from "../probe.ts";
import {
  actionText,
  findManagedPath,
  findRepair,
  followingAction,
  installsUpdates,
  isRechecked,
} from "../repairs/traits.ts";
import { type CheckResult, isFailure, isSettled } from "../../model/check.ts";
import { isUnsynced } from "../../model/start_phase.ts";
import { pause, untilAborted } from "../../base/platform/on_abort.ts";
import { hasSucceeded } from "./actions/ended_action.ts";
import { goesDownWithin } from "./actions/reboots.ts";
import { recheck } from "./recheck.ts";
import { isClosed, type Task } from "./task.ts";
import type { RedactedResult } from "./types.ts";
import { reasonWithCodes } from "../../model/outcome_code.ts";

/** The signal of a run that nothing cancels. */
const NEVER: AbortSignal = new AbortController().signal;

/**
 * Runs a check again after its action. Resolves with the result; with `undefined` if the next session must
 * decide it.
 */
export async function judge(
  task: Task,
  probe: Probe,
  acted: CheckResult,
): Promise<CheckResult | undefined> {
  const { run: { journal }, check, stopping, hasRebooted } = task;
  const { boot, host, timers } = task.pipeline;
  if (!check.recheckMs || acted.action?.end.type === "refused") return acted;
  const { outcome, action } = acted;
  const isProven = findRepair(check)?.provesItself && !followingAction(check) && !hasRebooted;
  if (isProven && action && hasSucceeded(action) && isFailure(outcome)) {
    return { ...acted, outcome: { status: "repaired", ...reasonWithCodes(outcome) } };
  }
  const isDetached = task.pipeline.detached.runs(check);
  if (!isDetached) journal?.actionEnded?.(check, task.redactor.result(task, acted));
  const mayHaveHelped = isRechecked(check, acted.action, hasRebooted);
  const result = mayHaveHelped ? await probeUntilRepaired(task, probe, acted) : acted;
  probe.slot.release();
  if (!isDetached && !journal?.actionEnded) return result;
  // A reboot command returns before the daemon is stopped, and the check may pass meanwhile.
  const mayReboot = followingAction(check) !== undefined || findManagedPath(check) === undefined;
  const goesDown = boot && mayReboot && !hasRebooted && !installsUpdates(check) &&
    await goesDownWithin(host, check.actionTimeoutMs);
  if (goesDown && !stopping.aborted) await pause(check.actionTimeoutMs, timers, stopping);
  const isOpen = result.outcome.status !== "repaired" && (mayHaveHelped || journal?.resumesAll);
  return (goesDown || isOpen) && isClosed(task) ? undefined : result;
}

/**
 * Runs the check at once, and then repeats it until it passes or its `recheck` time is over. The repeats use
 * check slots instead of the slot of `probe`.
 */
export async function probeUntilRepaired(
  task: Task,
  probe: Probe,
  acted: CheckResult,
): Promise<CheckResult> {
  const { run, check, stopping } = task;
  const { outcome: failure } = acted;
  if (!isFailure(failure)) return acted;
  // A stopping node waits for running actions, so only a cancellation aborts these probes.
  const cancelled = run.signal ?? NEVER;
  let measured: Pick<CheckResult, "performance"> = {};
  let notes: string | undefined;
  const probeOnce = async (slot: Probe["slot"], followsAction = false) => {
    const { outcome, performance, output } = await task.pipeline.prober.find({
      ...probe,
      options: { ...probe.options, followsAction },
      slot,
      stopping: cancelled,
    });
    if (performance !== undefined) measured = { performance };
    if (findRepair(check)?.addsNotes && isSettled(outcome)) notes = output?.text;
    return outcome.status === "skipped" ? undefined : outcome;
  };
  const { clock, timers } = task.pipeline;
  const catchUp = task.pipeline.startPhase?.pending;
  let sinceMs = clock.nowMs();
  let found = await probeOnce(probe.slot, true);
  probe.slot.release();
  const probeAgain = async () => {
    using slot = task.pipeline.checkSlots.slot(run);
    return await slot.take(cancelled) ? await probeOnce(slot) : undefined;
  };
  // The action may have restarted the daemon.
  if (catchUp && found && isUnsynced(found)) {
    await untilAborted(catchUp, stopping);
    sinceMs = clock.nowMs();
    found = await probeAgain();
  }
  const periodMs = check.recheckMs ?? 0;
  const outcome = await recheck({
    clock,
    timers,
    periodMs,
    sinceMs,
    failure,
    found,
    probe: probeAgain,
    stopping,
  });
  const text = [acted.output?.text, notes].filter(Boolean).join("\n");
  const noted = notes && { output: { droppedBytes: 0, ...acted.output, text } };
  return { ...acted, ...measured, ...noted, outcome: withShortReason(outcome) };
}

/** Passes on the result of a repair that may still be rolled back. It counts if the daemon goes down now. */
export function reportProvisional(task: Task, whole: CheckResult): void {
  const { run, check } = task;
  const result = task.redactor.result(task, whole);
  if (!check.isFollowed) run.journal?.actionEnded?.(check, result);
  run.journal?.keep(result);
  run.onProvisional?.(result);
}

/** Redacts a result, audits its recheck, and passes it to the journal and to the caller. Returns it. */
export function report(task: Task, whole: CheckResult): RedactedResult {
  const { pipeline, run, check, hasRebooted } = task;
  const result = task.redactor.result(task, whole);
  void pipeline.replaced?.settle(task, result);
  void pipeline.marks?.settle(task, result);
  if (isRechecked(check, result.action, hasRebooted)) {
    const { status, reason } = result.outcome;
    run.audit?.after({
      event: "recheck_ended",
      check: check.name,
      command: actionText(check) ?? "",
      outcome: status === "pass" || status === "repaired" ? status : `${status}: ${reason}`,
    });
  }
  run.journal?.keep(result);
  run.onResult?.(result);
  return result;
}
