/**
 * Prepares the repair of one check: makes its plan, and fetches the artifacts that the plan needs. After a
 * wait, the check runs again first, because another change may have repaired it in the meantime.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../../base/limits.ts";
import { requireArtifacts } from "../../artifact_access.ts";
import { messageOf, refusedAction, withShortReason } from "../../outcomes.ts";
import type { Probe } from "../../probe.ts";
import type { RepairPlan } from "../../repairs/repair.ts";
import { findRepair } from "../../repairs/traits.ts";
import type { ActionObstacle, CheckResult } from "../../../model/check.ts";
import { embedReason } from "../../../model/private_span.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import { endAction } from "../actions/acting.ts";
import { renewSharedLists } from "../package_lists.ts";
import { makePlan } from "../planning.ts";
import { type FailedResult, hasFailed, makeProbe, type Task } from "../task.ts";
import { START_POLL_MS } from "./services.ts";

/** Either a failure with the plan of its repair, or the final result of a check that is not repaired. */
export type Prepared =
  | {
    readonly found: FailedResult;
    readonly plan?: RepairPlan | undefined;
    readonly result?: undefined;
  }
  | { readonly found?: undefined; readonly plan?: undefined; readonly result: CheckResult };

/** Plans the repair of one check of a group and fetches its artifacts, before the change takes its locks. */
export async function planAhead(task: Task, found: FailedResult): Promise<Prepared> {
  using slot = task.locks.slot;
  await slot.take(task.stopping);
  return await prepare(task, makeProbe(task, slot), found, false);
}

/** Runs one check of a group again and plans its repair, when the change has reached that check. */
export async function planAgain(task: Task): Promise<Prepared> {
  using slot = task.locks.slot;
  await slot.take(task.stopping);
  const probe = makeProbe(task, slot);
  const found = await probeAfterStart(task, probe);
  if (!hasFailed(found)) return { result: found };
  const blocked = await task.locks.awaitHost(found);
  if (blocked !== undefined) return { result: endBlocked(task, found, blocked) };
  const prepared = await prepare(task, probe, found, false);
  return prepared.plan?.needsNewLists ? await planWithNewLists(task, probe, found) : prepared;
}

/** Plans a repair and fetches its artifacts. With `probesAgain`, the check runs again first. */
export async function prepare(
  task: Task,
  probe: Probe,
  first: FailedResult,
  probesAgain: boolean,
): Promise<Prepared> {
  const { locks, stopping } = task;
  const stopped = () => ({ result: endAction(task, first, refusedAction(locks.notStarted())) });
  const found = probesAgain ? await probeAfterStart(task, probe) : first;
  if (found.outcome.status === "skipped") return stopped();
  if (!hasFailed(found)) return { result: found };
  const refusal = task.isStarting
    ? "not started: the service is still starting"
    : await locks.findRefusal();
  if (refusal !== undefined) return { result: endBlocked(task, found, refusal) };
  const prepared = await planRepair(task, probe, { found });
  if (prepared.result) return prepared;
  const why = await fetchArtifacts(task, prepared.plan);
  if (stopping.aborted) return stopped();
  if (why === undefined) return prepared;
  task.run.onUnfetched?.(task.check);
  const reason = task.revealed.reason(
    task.check.action === undefined
      ? `not started: ${why}`
      : `cannot repair it: ${why}; ${embedReason(found.outcome)}`,
  );
  return { result: { ...found, outcome: withShortReason({ status: "error", reason }) } };
}

async function planRepair(
  task: Task,
  probe: Probe,
  options: { readonly found: FailedResult; readonly hasNewLists?: boolean },
): Promise<Prepared> {
  const { plan, result } = await makePlan(task, probe, options);
  if (result === undefined) return { found: options.found, plan };
  return { result: result.action ? endAction(task, result, result.action) : result };
}

/**
 * Fetches the artifacts of a plan, and releases the action slot meanwhile. Resolves with the reason if the
 * fetch fails.
 */
async function fetchArtifacts(
  task: Task,
  plan: RepairPlan | undefined,
): Promise<string | undefined> {
  const { pipeline, locks: { slot }, stopping } = task;
  const pulls = plan?.operations.flatMap(({ pulls }) => pulls ?? []) ?? [];
  if (pulls.length > 0) {
    task.run.gate?.noteDownload();
    slot.release();
  }
  try {
    for (const pull of pulls) await requireArtifacts(pipeline).pull(pull, stopping);
  } catch (error) {
    return messageOf(error);
  }
  await slot.take(stopping);
  return undefined;
}

/**
 * Refreshes the package index, and then plans the repair. A failed refresh is not fatal, because the
 * unreachable repository may not be the one with the package. It is only added to the reason if no plan can
 * be made.
 */
export async function planWithNewLists(
  task: Task,
  probe: Probe,
  failed: FailedResult,
): Promise<Prepared> {
  probe.slot.release();
  const failure = await renewSharedLists(task, probe);
  await probe.slot.take(task.stopping);
  const reason = task.revealed.reason(`${failed.outcome.reason}; ${failure?.reason}`);
  const found = failure ? { ...failed, outcome: { ...failed.outcome, reason } } : failed;
  const prepared = await planRepair(task, probe, { found, hasNewLists: true });
  return prepared.result ? prepared : { ...prepared, found: failed };
}

/** Runs a check. While the check finds its service still starting, repeats it until the check's timeout. */
async function probeAfterStart(task: Task, probe: Probe): Promise<CheckResult> {
  const { clock, timers, prober } = task.pipeline;
  const untilMs = clock.nowMs() + (task.check.timeoutMs ?? CHECK_TIMEOUT_MS);
  for (;;) {
    task.isStarting = false;
    const found = await prober.probe({ ...probe, options: { ...probe.options, seen: task.seen } });
    if (!task.isStarting || !hasFailed(found) || clock.nowMs() >= untilMs) return found;
    probe.slot.release();
    await pause(START_POLL_MS, timers, task.stopping);
    await probe.slot.take(task.stopping);
  }
}

/** Builds the result of a check whose repair is blocked. A blocked repair is not written to the audit log. */
export function endBlocked(task: Task, found: CheckResult, why: ActionObstacle): CheckResult {
  const action = refusedAction(why);
  return findRepair(task.check)?.endCommand ? endAction(task, found, action) : { ...found, action };
}
