/**
 * The command of `gcheck run`. It is the probe of its check, but shares three things with an action:
 *
 * - It starts only after its start is durable in the journal, so it runs at most once.
 * - Its processes have the id of an action, by which the next session kills them after a crash.
 * - A stop of the daemon gives it time to finish. Only the signal of its run kills it.
 * @module
 */
import { withShortReason } from "../../outcomes.ts";
import type { Probe } from "../../probe.ts";
import { actionId, type CheckResult, resultOf } from "../../../model/check.ts";
import { abortReason } from "../../../base/platform/on_abort.ts";
import type { Task } from "../task.ts";

/** Records and runs a command of a batch. In any other run, it is an ordinary probe. Never rejects. */
export async function runRecordedCommand(task: Task, probe: Probe): Promise<CheckResult> {
  const { pipeline: { prober }, run: { journal, signal }, check, locks } = task;
  if (journal?.commandStarting === undefined) return await prober.probe(probe);
  const reason = await journal.commandStarting(check);
  if (signal?.aborted) {
    const outcome = { status: "skipped", reason: abortReason(signal) } as const;
    return resultOf(check, { outcome, durationMs: 0 });
  }
  if (reason !== undefined) {
    return resultOf(check, {
      outcome: withShortReason({ status: "error", reason }),
      durationMs: 0,
    });
  }
  /** Resolves when no process of the command runs any more. Absent while no shell runs. */
  let running: Promise<void> | undefined;
  const onShell = (ended: Promise<unknown>) => {
    const forget = () => {
      running = undefined;
    };
    running = ended.then(forget, forget);
  };
  const recorded = { id: actionId({ ...probe.options, check: check.name }), onShell };
  const options = { ...probe.options, recorded };
  const result = await prober.probe({ ...probe, options, ...signal && { killing: signal } });
  if (signal?.aborted) await running;
  // After a timeout, the result does not wait for the kill: the sender may be about to give up.
  else if (running !== undefined) locks.blockBatchesUntil(running);
  return result;
}
