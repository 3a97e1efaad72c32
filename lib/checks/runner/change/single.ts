/**
 * Repairs a check that no service subscribes to, as a change with a single part. The steps are: take the
 * locks, plan, fetch, ask the repair limits, act, and run the check again.
 *
 * The check's action serves as the verification. It may restart the daemon, so the new files stay after a
 * crash. If the action fails, the writer process makes the first attempt of the rollback. If that attempt
 * fails too, `changes.ts` retries the rollback as it does for any other change.
 * @module
 */
import { refusedAction } from "../../outcomes.ts";
import { isProgram } from "../../repairs/repair.ts";
import { findRepair } from "../../repairs/traits.ts";
import type { CheckResult } from "../../../model/check.ts";
import { act, endAction, sweep } from "../actions/acting.ts";
import { type EndedAction, hasSucceeded } from "../actions/ended_action.ts";
import { judge } from "../judging.ts";
import { hashSubject } from "../actions/owed.ts";
import { rebootOptions, staysUpFor } from "../actions/reboots.ts";
import { type FailedResult, makeProbe, type Task } from "../task.ts";
import type { Change } from "./changes.ts";
import { endBlocked, planWithNewLists, prepare } from "./preparing.ts";

/** A plan that changes files is made again if it is older than this, as after a long fetch or a drain. */
const PLAN_MAX_AGE_MS = 5_000;

/**
 * Repairs a check, and resolves with its result; with `undefined` if the next session must decide it. Never
 * rejects.
 */
export async function changeAlone(
  task: Task,
  first: FailedResult,
): Promise<CheckResult | undefined> {
  const { pipeline: { clock, host }, run, check, locks, stopping } = task;
  const refusal = await locks.take(first);
  if (refusal !== undefined) return endAction(task, first, refusedAction(refusal));
  const probe = makeProbe(task, locks.slot);
  const plannedAtMs = clock.nowMs();
  let prepared = await prepare(task, probe, first, locks.hasWaited || !!task.isStarting);
  if (prepared.result) return prepared.result;

  const beforeAction = () => run.beforeAction?.(check);
  let held = await locks.begin(beforeAction);
  const { plan, found: planned } = prepared;
  const isOld = clock.nowMs() - plannedAtMs > PLAN_MAX_AGE_MS &&
    plan?.operations.some((each) => !isProgram(each));
  if (held === undefined && (isOld || plan?.needsNewLists)) {
    prepared = plan?.needsNewLists
      ? await planWithNewLists(task, probe, planned)
      : await prepare(task, probe, planned, true);
    if (prepared.result) return prepared.result;
    // Planning again took time, so extend the lease.
    held = await beforeAction();
  }
  if (held !== undefined) return endBlocked(task, prepared.found, held);

  // The probe may have released the slot while a file system was not responding.
  await locks.slot.take(stopping);
  const change = await beginAlone(task);
  const action = await act(task, probe, prepared);
  if (action !== undefined) await endAlone(task, change, action);
  task.share?.[Symbol.dispose]();
  locks.endAction();
  // A reboot command returns before the shutdown. In doubt, other changes wait until the check is decided.
  if (rebootOptions(check) && await staysUpFor(host, check.actionTimeoutMs)) {
    locks.releaseHost();
  }
  return action && await judge(task, probe, endAction(task, prepared.found, action));
}

/** Ends the change of a detached action that an earlier session has started. Never rejects. */
export async function resumeAlone(task: Task, action: EndedAction): Promise<void> {
  await endAlone(task, await beginAlone(task), action);
}

/** Records the start of the change, which supersedes pending rollbacks of the same subject. Never rejects. */
function beginAlone({ pipeline: { changes }, check }: Task): Promise<Change> {
  const subject = hashSubject(check);
  const earlier = changes.listUnended().map(({ record }) => record)
    .filter(({ isAlone, subjects }) => isAlone && subjects?.includes(subject));
  return changes.begin({
    id: crypto.randomUUID(),
    state: "open",
    isAlone: true,
    subjects: [subject],
    supersedes: earlier.map(({ id }) => id),
    services: [],
    restarts: [],
    changesUnits: false,
    timeoutMs: check.actionTimeoutMs,
  });
}

/** Records the end of the change. If the action has failed, it stays owed (`owed.ts`). Never rejects. */
async function endAlone(
  { pipeline, check }: Task,
  change: Change,
  action: EndedAction,
): Promise<void> {
  const { changes, owed } = pipeline;
  if (hasSucceeded(action)) {
    await owed.settle(check);
    return await changes.commit(change);
  }
  const { unrestored } = action.answer ?? {};
  await changes.fail(
    change,
    unrestored ? { type: "failed", cause: "its action has failed", unrestored } : { type: "kept" },
  );
  if (findRepair(check) && action.end.type !== "refused") void sweep(pipeline);
}
