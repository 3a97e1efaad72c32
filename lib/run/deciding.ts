/**
 * The first steps of a check: authorize, and look. They lead to its result, to what a dry run shows of
 * its change, or to that change.
 * @module
 */
import { validateExpressions } from "../checks/matching/comparison.ts";
import { errorOutcome, refusedAction, withShortReason } from "../checks/outcomes.ts";
import type { Probe } from "../checks/probe.ts";
import { findType } from "../checks/registry.ts";
import {
  findRepair,
  followingAction,
  isUpgradeStep,
  renewsLists,
} from "../checks/repairs/traits.ts";
import { type Check, type CheckResult, isSettled, type Outcome, resultOf } from "../model/check.ts";
import { abortReason } from "../runtime/on_abort.ts";
import { endAction, runDetachedCommand } from "./acting.ts";
import { actionRefusal, checkProblem } from "./authorize.ts";
import { changeAlone } from "./change/single.ts";
import { withUnfinished } from "./change/unfinished.ts";
import { withDifferences } from "./file_texts.ts";
import { hasRecentLists, renewSharedLists } from "./package_lists.ts";
import { resolvePlan } from "./package_preview.ts";
import { makePlan, previewAction } from "./planning.ts";
import { type Dependencies, unmetCondition } from "./preconditions.ts";
import type { SharedCalls } from "./shared_calls.ts";
import { hasFailed, makeProbe, type Task } from "./task.ts";
import type { Run } from "./types.ts";

/** What the checks of one run share. */
export interface SharedByRun {
  readonly mode: Run["mode"];
  readonly dependencies: Dependencies;
  readonly calls: SharedCalls;
}

/** Resolves with the result of a check; with `undefined` if that is left to the next session. Never rejects. */
export async function decide(task: Task, parts: SharedByRun): Promise<CheckResult | undefined> {
  const { mode, dependencies } = parts;
  const { found, hasLooked } = await examine(task, parts);
  if (!hasLooked) return found;
  const waiting = withAwaited(task, found);
  if (waiting !== found) return waiting;
  if (mode === "look" || !mayAct(task)) return withUnfinished(task, found);
  const refused = findRefusal(task);
  if (mode === "dry_run") {
    if (refused !== undefined) return { ...found, action: refusedAction(refused) };
    using slot = task.pipeline.checkSlots.slot(task.run.schedule);
    return withUnfinished(
      task,
      await preview(task, makeProbe(task, slot), { found, dependencies }),
    );
  }
  if (!hasFailed(found)) return found;
  if (refused !== undefined) return endAction(task, found, refusedAction(refused));
  task.run.onRepair?.(found);
  return await changeAlone(task, found);
}

/** Authorizes a check, waits for those that `order` names, and looks. Never rejects. */
export async function examine(
  task: Task,
  { mode, dependencies, calls }: SharedByRun,
  order: Check = task.check,
): Promise<Looked> {
  const { check, claims } = task;
  const unmet = await findProblem(task) ?? await dependencies.unmet(order);
  if (unmet !== undefined) return { found: notRun(task, unmet) };
  if (!await claims.awaitEarlier()) return { found: notRun(task, stopped(task)) };
  const isAlone = !!check.detach || check.serial !== undefined || !!check.isFollowed;
  const shares = findRepair(check)?.usesPackageManager &&
    (mode === "dry_run" ? !isUpgradeStep(check) : mode === "repair" && !isAlone);
  task.share = shares ? calls.enter({ isAlone }) : undefined;
  using slot = task.pipeline.checkSlots.slot(task.run.schedule);
  return await look(task, makeProbe(task, slot), mode);
}

/** Runs a check out of its turn, and leaves its task as it is. Never rejects. */
export async function lookOnly(original: Task): Promise<Outcome> {
  const task = { ...original };
  using slot = task.pipeline.checkSlots.slot(task.run.schedule);
  return await findProblem(task) ??
    (await look(task, makeProbe(task, slot), "look")).found!.outcome;
}

/** A check that cannot be expected to pass before the change of another one is skipped until then. */
function withAwaited(task: Task, found: CheckResult): CheckResult {
  const awaited = isSettled(found.outcome) ? undefined : task.findAwaited?.();
  if (awaited === undefined) return found;
  const reason = `it waits for the change of ${JSON.stringify(awaited)}: ${found.outcome.reason}`;
  return { ...found, outcome: withShortReason({ status: "skipped", reason }) };
}

/** The outcome of a check that is not valid, or that the node's policy does not allow. */
async function findProblem({ pipeline, revealed, stopping }: Task): Promise<Outcome | undefined> {
  const { host, policy } = pipeline;
  try {
    await validateExpressions(revealed.real, host, stopping);
    const reason = await host.pace(() => checkProblem(revealed, policy));
    return reason === undefined ? undefined : revealed.outcome({ status: "error", reason });
  } catch (error) {
    // Every node has the checks of a schedule: one that breaks a parser must not end them all.
    return revealed.outcome(errorOutcome(error));
  }
}

/** What a check has found. */
export type Looked =
  | { readonly hasLooked: true; readonly found: CheckResult }
  /** Its result is final. */
  | { readonly hasLooked?: undefined; readonly found: CheckResult | undefined };

/** Runs a check after its `only_if`. A command that changes the host counts as a change meanwhile. */
async function look(task: Task, probe: Probe, mode: Run["mode"]): Promise<Looked> {
  const { pipeline: { prober, self }, check, claims, stopping } = task;
  const ended = (outcome: Outcome) => ({ found: notRun(task, outcome) });
  const isChange = mode === "repair" && isChangingCommand(check);
  using turn = isChange ? claims.newTurn() : undefined;
  const blocked = turn && await turn.take();
  if (blocked !== undefined) return ended({ status: "skipped", reason: blocked });
  if (!await probe.slot.take(stopping)) return ended(stopped(task));
  const excluded = await unmetCondition(probe, prober, self);
  if (excluded !== undefined) return ended(excluded);
  if (turn && check.detach && check.action === undefined) {
    return { found: await runDetachedCommand(task, probe) };
  }
  if (mode === "repair" && mayAct(task)) claims.watch();
  if (mode !== "look" && mayAct(task) && renewsLists(check) && !hasRecentLists(task, probe)) {
    const failure = await renewListsFirst(task, probe);
    if (failure !== undefined) return ended(failure);
    if (!await probe.slot.take(stopping)) return ended(stopped(task));
  }
  task.hasRunCommand = false;
  const found = await prober.look(probe);
  if (found.outcome.status !== "skipped" || !task.hasRunCommand) return { hasLooked: true, found };
  const reason = `interrupted after its command had started: ${found.outcome.reason}`;
  return { found: { ...found, outcome: { status: "error", reason } } };
}

/** Resolves with the outcome of a check that has no new lists: by the old ones, it must not pass. */
async function renewListsFirst(task: Task, probe: Probe): Promise<Outcome | undefined> {
  probe.slot.release();
  using turn = task.claims.newTurn();
  const refusal = findRefusal(task);
  const reason = refusal === undefined
    ? await turn.wait()
    : `cannot refresh the package index: ${refusal}`;
  if (reason === undefined) return await renewSharedLists(task, probe);
  return withShortReason({ status: task.stopping.aborted ? "skipped" : "error", reason });
}

/** The result of a dry run: what would be done after the changes before it. */
async function preview(
  task: Task,
  probe: Probe,
  { found, dependencies }: { readonly found: CheckResult; readonly dependencies: Dependencies },
): Promise<CheckResult> {
  const { check } = task;
  if (check.action === undefined) return found;
  const before = dependencies.forecastBefore(check);
  if (
    found.outcome.status === "error" &&
    (before.projection.isOpen || before.projection.expected.length > 0)
  ) {
    // Such as the home of a user that is yet to be made.
    dependencies.wouldChange(check.name, before);
    const reason = `it can be planned only after the changes before it: ${found.outcome.reason}`;
    return { ...found, outcome: withShortReason({ status: "skipped", reason }) };
  }
  if (!hasFailed(found)) return found;
  task.projection = before.projection;
  const { plan: own, result } = await makePlan(task, probe, { found });
  if (result !== undefined) return result;
  const plan = own && await resolvePlan(task, probe, { plan: own, before: before.projection });
  if (typeof plan === "string") {
    return { ...found, action: refusedAction(task.revealed.reason(plan)) };
  }
  dependencies.wouldChange(check.name, {
    projection: {
      ...task.projection,
      isOpen: task.projection.isOpen || !plan || !!followingAction(check),
    },
    assumed: plan ? before.assumed : [...before.assumed, check.name],
  });
  const action = previewAction(task, plan, before.assumed);
  if (!plan || !task.run.showsFiles) return { ...found, action };
  return { ...found, action: await withDifferences(task, plan, action) };
}

/** Whether the command of a check is meant to change the host, so that it must not run twice. */
export function isChangingCommand(check: Check): boolean {
  return !check.isOutputUnasked && !!findType(check)?.changesHost?.(check.fields);
}

function mayAct({ check }: Task): boolean {
  return check.action !== undefined || findRepair(check)?.endCommand !== undefined;
}

/** Why the action of a check may not start. A command has had its permission before it looked. */
export function findRefusal(
  { pipeline: { policy, detached }, run, check }: Task,
): string | undefined {
  if (check.action === undefined) return undefined;
  return actionRefusal(check, policy) ?? run.refusal ?? detached.refusal(check);
}

function stopped({ stopping }: Task): Outcome {
  return { status: "skipped", reason: abortReason(stopping) };
}

function notRun({ check }: Task, outcome: Outcome): CheckResult {
  return resultOf(check, { outcome, durationMs: 0 });
}
