/**
 * Repairs a check that no service subscribes to, as a change with a single part. These are steps 2 to 4 of
 * `pipeline.ts`.
 *
 * The check's action serves as the verification. It may restart the daemon, so the new files stay after a
 * crash. If the action fails, the writer process makes the first attempt of the rollback. If that attempt
 * fails too, `changes.ts` retries the rollback as it does for any other change.
 * @module
 */
import { ignoreHostError } from "../../../base/errors.ts";
import { refusedAction } from "../../outcomes.ts";
import type { Probe } from "../../probe.ts";
import { isProgram, type RepairPlan } from "../../repairs/repair.ts";
import { findRepair, hasOwnAction } from "../../repairs/traits.ts";
import type { CheckResult } from "../../../model/check.ts";
import { act, endAction, sweep } from "../actions/acting.ts";
import { type EndedAction, hasSucceeded } from "../actions/ended_action.ts";
import { hashSubject } from "../actions/owed.ts";
import { rebootOptions, staysUpFor } from "../actions/reboots.ts";
import { type FailedResult, makeProbe, type Task } from "../task.ts";
import type { Change } from "./changes.ts";
import { endBlocked, planWithNewLists, prepare } from "./preparing.ts";
import { announceAction, announceRefusal } from "./retained.ts";

/** A plan that changes files is made again if it is older than this, as after a long fetch or a drain. */
const PLAN_MAX_AGE_MS = 5_000;

/** A failure with the plan of its repair. */
interface PlannedRepair {
  readonly found: FailedResult;
  readonly plan?: RepairPlan | undefined;
  readonly probe: Probe;
  readonly plannedAtMs: number;
  readonly result?: undefined;
}

/** The final result of a check whose repair does not start. */
interface NoRepair {
  readonly result: CheckResult;
}

/** Takes the locks of a failed check, plans its repair, and fetches the artifacts. Never rejects. */
export async function planAlone(
  task: Task,
  first: FailedResult,
): Promise<PlannedRepair | NoRepair> {
  const { pipeline: { clock }, locks } = task;
  const refusal = await locks.take(first);
  if (refusal !== undefined) return { result: endAction(task, first, refusedAction(refusal)) };
  const probe = makeProbe(task, locks.slot);
  const plannedAtMs = clock.nowMs();
  const prepared = await prepare(task, probe, first, locks.hasWaited || !!task.isStarting);
  return prepared.result ? prepared : { ...prepared, probe, plannedAtMs };
}

/** Waits for the repair limits and the drain. Plans again if the plan is outdated by then. Never rejects. */
export async function prepareAlone(
  task: Task,
  planned: PlannedRepair,
): Promise<PlannedRepair | NoRepair> {
  const { pipeline: { clock }, run, check, locks } = task;
  const { found, plan, probe, plannedAtMs } = planned;
  const beforeAction = () => run.beforeAction?.(check);
  const blocked = await locks.begin(beforeAction);
  if (blocked !== undefined) return { result: endBlocked(task, found, blocked) };
  const isOld = clock.nowMs() - plannedAtMs > PLAN_MAX_AGE_MS &&
    plan?.operations.some((each) => !isProgram(each));
  if (!isOld && !plan?.needsNewLists) return planned;

  const again = plan?.needsNewLists
    ? await planWithNewLists(task, probe, found)
    : await prepare(task, probe, found, true);
  if (again.result) return again;
  // Planning again took time, so extend the lease.
  const blockedNow = await beforeAction();
  if (blockedNow !== undefined) return { result: endBlocked(task, again.found, blockedNow) };
  return { ...again, probe, plannedAtMs: clock.nowMs() };
}

/**
 * Runs the plan and the action. Resolves with the failure and the end of its action; with `undefined` if the next
 * session must wait for that end. Never rejects.
 */
export async function actAlone(
  task: Task,
  { found, plan, probe }: PlannedRepair,
): Promise<CheckResult | undefined> {
  const { pipeline: { host }, check, locks, stopping } = task;
  // The probe may have released the slot while a file system was not responding.
  await locks.slot.take(stopping);
  const change = await beginAlone(task);
  const action = await act(task, probe, { found, plan });
  // The action has run with files that are gone again, so the rollback of a deployment must run the old one.
  if (action?.answer?.isRestored && hasOwnAction(check)) {
    await ignoreHostError(announceAction(task));
  }
  if (action?.answer?.refusal) await ignoreHostError(announceRefusal(task));
  if (action !== undefined) await endAlone(task, change, action);
  task.share?.[Symbol.dispose]();
  locks.endAction();
  // A reboot command returns before the shutdown. In doubt, other changes wait until the check is decided.
  if (rebootOptions(check) && await staysUpFor(host, check.actionTimeoutMs)) {
    locks.releaseHost();
  }
  return action && endAction(task, found, action);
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
