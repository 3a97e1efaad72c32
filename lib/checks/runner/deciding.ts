/**
 * The first step of the pipeline: authorize a check, and run its probe. What follows is the result
 * of the check, the preview of its repair in a dry run, or the repair itself.
 * @module
 */
import type { CheckType } from "../check_type.ts";
import { validateExpressions } from "../matching/comparison.ts";
import { errorOutcome, refusedAction, withShortReason } from "../outcomes.ts";
import type { Probe } from "../probe.ts";
import { isChangingCommand, isRecordedCommand, runsCommand } from "../effects.ts";
import { findType } from "../registry.ts";
import { findRepair, followingAction, isUpgradeStep, renewsLists } from "../repairs/traits.ts";
import {
  type Check,
  type CheckResult,
  isSettled,
  type Outcome,
  resultOf,
} from "../../model/check.ts";
import { isUnsynced } from "../../model/start_phase.ts";
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import { abortReason, untilAborted, within } from "../../base/platform/on_abort.ts";
import { endAction, runDetachedCommand } from "./actions/acting.ts";
import { runRecordedCommand } from "./actions/recorded_command.ts";
import { actionRefusal, checkProblem } from "./authorize.ts";
import { findUnfinished, withUnfinished } from "./change/unfinished.ts";
import { withDifferences } from "./file_texts.ts";
import type { Haste } from "./known_failures.ts";
import { hasRecentLists, renewSharedLists } from "./package_lists.ts";
import { resolvePlan } from "./package_preview.ts";
import { makePlan, previewAction } from "./planning.ts";
import { type Dependencies, unmetCondition } from "./preconditions.ts";
import { awaitReplacements } from "./purge_wait.ts";
import type { SharedCalls } from "./shared_calls.ts";
import { type FailedResult, hasFailed, hashFingerprint, makeProbe, type Task } from "./task.ts";
import type { Run } from "./types.ts";
import { isSubscriber } from "../../model/change_groups.ts";
import { deriveReason } from "../../model/private_span.ts";

/** What the checks of one run share. */
export interface SharedByRun {
  readonly mode: Run["mode"];
  readonly checks: readonly Check[];
  readonly dependencies: Dependencies;
  readonly calls: SharedCalls;
}

/** A failure to repair, or else the final result. That is `undefined` if the next session must decide the check. */
export type ProbeDecision =
  | { readonly failure: FailedResult; readonly result?: undefined }
  | { readonly failure?: undefined; readonly result: CheckResult | undefined };

/** Runs the probe of a check, and decides whether its repair follows. Never rejects. */
export async function decide(task: Task, parts: SharedByRun): Promise<ProbeDecision> {
  const { mode, dependencies } = parts;
  const { found, hasProbed } = await examine(task, parts);
  if (!hasProbed) return { result: found };
  const waiting = withAwaited(task, found);
  if (waiting !== found) return { result: waiting };
  if (mode === "probe" || !mayAct(task)) return { result: withUnfinished(task, found) };
  const refused = findRefusal(task);
  if (mode === "dry_run") {
    if (refused !== undefined) return { result: { ...found, action: refusedAction(refused) } };
    using slot = task.pipeline.checkSlots.slot(task.run);
    const previewed = await preview(task, makeProbe(task, slot), { found, dependencies });
    return { result: withUnfinished(task, previewed) };
  }
  if (!hasFailed(found)) return { result: found };
  if (refused !== undefined) return { result: endAction(task, found, refusedAction(refused)) };
  task.run.onRepair?.(found);
  const missing = await awaitReplacements(task, found, parts);
  if (missing !== undefined) return { result: { ...found, action: refusedAction(missing) } };
  return { failure: found };
}

/** Authorizes a check, waits for the dependencies of `order`, and runs the probe. Never rejects. */
export async function examine(
  task: Task,
  parts: SharedByRun,
  order: Check = task.check,
): Promise<ProbeAttempt> {
  const attempt = await attemptProbe(task, parts, order);
  const outcome = attempt.found?.outcome;
  const fingerprint = () => hashFingerprint(task);
  if (outcome) {
    const seen = attempt.hasProbed ? task.seen : undefined;
    task.run.onExamined?.(task.check.name, { outcome, isDown: task.isDown, seen, fingerprint });
  }
  return attempt;
}

async function attemptProbe(
  task: Task,
  { mode, dependencies, calls }: SharedByRun,
  order: Check,
): Promise<ProbeAttempt> {
  const { check, locks } = task;
  const unmet = await findProblem(task) ?? await dependencies.unmet(order);
  if (unmet !== undefined) return { found: notRun(task, unmet) };
  if (!await locks.awaitEarlier()) return { found: notRun(task, stopped(task)) };
  const isAlone = !!check.detach || check.serial !== undefined || !!check.isFollowed;
  const shares = findRepair(check)?.usesPackageManager &&
    (mode === "dry_run" ? !isUpgradeStep(check) : mode === "repair" && !isAlone);
  task.share = shares ? calls.enter({ isAlone }) : undefined;
  using slot = task.pipeline.checkSlots.slot(task.run);
  const probe = makeProbe(task, slot, withWitness(task));
  // This probe renews the fingerprints, so the later ones of the task may trust them.
  const options = { ...probe.options, readsContents: !task.run.usesWitnesses };
  return await runProbe(task, { ...probe, options }, mode);
}

/** The type of a check, which uses witnesses if its run does. */
function withWitness(task: Task): CheckType {
  const { pipeline: { owed, witnesses }, check, run } = task;
  const type = findType(check)!;
  // Such a check fails although its probe passes, and its plan needs what the probe has seen.
  const needsSeen = () => owed.has(check) || findUnfinished(task) !== undefined;
  return run.usesWitnesses ? witnesses.wrap(type, needsSeen) : type;
}

/** Runs only the probe of a check, without waiting for dependencies or changing the task. Never rejects. */
export async function probeOnly(
  original: Task,
  haste?: Haste,
  endsRetries?: Probe["endsRetries"],
): Promise<Outcome> {
  const task = { ...original, run: { ...original.run, haste, overtaken: undefined } };
  using slot = task.pipeline.checkSlots.slot(task.run);
  const probe = {
    ...makeProbe(task, slot),
    mayRepeat: !isChangingCommand(task.check),
    endsRetries,
  };
  return await findProblem(task) ?? (await runProbe(task, probe, "probe")).found!.outcome;
}

/** Skips a failing check if it cannot be expected to pass until another check is repaired. */
function withAwaited(task: Task, found: CheckResult): CheckResult {
  const awaited = isSettled(found.outcome) ? undefined : task.findAwaited?.();
  if (awaited === undefined) return found;
  const reason = `it waits for the change of ${JSON.stringify(awaited)}: ${found.outcome.reason}`;
  return {
    ...found,
    outcome: withShortReason({ status: "skipped", ...deriveReason(found.outcome, reason) }),
  };
}

/** The outcome of a check that is not valid, or that the node's policy does not allow. */
async function findProblem({ pipeline, revealed, stopping }: Task): Promise<Outcome | undefined> {
  const { host, policy } = pipeline;
  try {
    await validateExpressions(revealed.real, host, stopping);
    const reason = await host.pace(() => checkProblem(revealed, policy));
    if (reason === undefined) return undefined;
    const { problem, problemFacts } = revealed.check;
    return revealed.outcome({
      status: "error",
      reason,
      ...problem && reason.includes(problem) && problemFacts,
    });
  } catch (error) {
    // Catch everything: a check that crashes a parser must not crash every node that has its schedule.
    return revealed.outcome(errorOutcome(error));
  }
}

/** The result of a probe. */
export type ProbeAttempt =
  | { readonly hasProbed: true; readonly found: CheckResult }
  /** The result is final, and no repair follows. */
  | { readonly hasProbed?: undefined; readonly found: CheckResult | undefined };

/**
 * Evaluates `only_if`, and runs the probe. A command that changes the host takes the host's lock meanwhile.
 */
async function runProbe(task: Task, probe: Probe, mode: Run["mode"]): Promise<ProbeAttempt> {
  const { pipeline: { prober, self }, check, locks, stopping } = task;
  const ended = (outcome: Outcome) => ({ found: notRun(task, outcome) });
  const isChange = mode === "repair" && isChangingCommand(check);
  using turn = isChange ? locks.newTurn() : undefined;
  const blocked = turn && await turn.take();
  if (blocked !== undefined) return ended({ status: "skipped", reason: blocked });
  if (!await locks.takeSlot(probe.slot)) return ended(stopped(task));
  const witnesses = task.run.usesWitnesses ? task.pipeline.witnesses : undefined;
  const excluded = await unmetCondition(probe, prober, self, witnesses);
  if (excluded !== undefined) return ended(excluded);
  if (turn && locks.passGate() !== undefined) return ended(stopped(task));
  // The command of a check with an action is only a test, which is repeated after each wait anyway.
  const runsOnce = isChange || (runsCommand(check) && !mayAct(task));
  const refusal = runsOnce ? await locks.beginRun() : undefined;
  if (refusal !== undefined) {
    return ended(stopping.aborted ? stopped(task) : { status: "error", reason: refusal });
  }
  if (turn && check.detach && check.action === undefined) {
    return { found: await runDetachedCommand(task, probe) };
  }
  if (mode === "repair" && mayAct(task)) locks.watch();
  if (mode !== "probe" && mayAct(task) && renewsLists(check) && !hasRecentLists(task, probe)) {
    const failure = await renewListsFirst(task, probe);
    if (failure !== undefined) return ended(failure);
    if (!await probe.slot.take(stopping)) return ended(stopped(task));
  }
  task.hasRunCommand = false;
  // A repair or its preview needs a probe of its own.
  const mayHurry = !isChange && (mode === "probe" || !mayAct(task));
  const found = turn && isRecordedCommand(check)
    ? await runRecordedCommand(task, probe)
    : await probeCaughtUp(task, probe, mayHurry);
  if (found.outcome.status !== "skipped" || !task.hasRunCommand) return { hasProbed: true, found };
  const reason = `interrupted after its command had started: ${found.outcome.reason}`;
  return { found: { ...found, outcome: { status: "error", reason } } };
}

/**
 * Runs a probe. If a check of a batch needs the schedules, and this member has only just started, it waits for them
 * up to its timeout. A schedule does not wait, since it runs the check again after the catch-up.
 */
async function probeCaughtUp(task: Task, probe: Probe, mayHurry: boolean): Promise<CheckResult> {
  const { pipeline: { failures, startPhase, timers }, run, check, stopping } = task;
  const probeOnce = () => failures.probe(probe, mayHurry ? run : {});
  const found = await probeOnce();
  if (run.schedule !== undefined || !isUnsynced(found.outcome)) return found;
  probe.slot.release();
  const catchUp = untilAborted(startPhase?.pending ?? Promise.resolve(), stopping);
  const isInTime = await within(catchUp, check.timeoutMs ?? CHECK_TIMEOUT_MS, timers);
  return await probe.slot.take(stopping) && isInTime ? await probeOnce() : found;
}

/**
 * Refreshes the package index before a probe. If that fails, resolves with the outcome of the check, which
 * must not pass on the basis of a stale index.
 */
async function renewListsFirst(task: Task, probe: Probe): Promise<Outcome | undefined> {
  probe.slot.release();
  using turn = task.locks.newTurn();
  const refusal = findRefusal(task);
  const reason = refusal === undefined
    ? await turn.wait()
    : `cannot refresh the package index: ${refusal}`;
  if (reason === undefined) return await renewSharedLists(task, probe);
  return withShortReason({ status: task.stopping.aborted ? "skipped" : "error", reason });
}

/** Builds the result of a dry run: what the repair would do after the earlier repairs of the run. */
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
    // An earlier repair may fix the error, for example by creating the user whose home is missing.
    dependencies.wouldChange(check.name, before);
    const reason = `it can be planned only after the changes before it: ${found.outcome.reason}`;
    return {
      ...found,
      outcome: withShortReason({ status: "skipped", ...deriveReason(found.outcome, reason) }),
    };
  }
  if (!hasFailed(found)) return found;
  task.projection = before.projection;
  task.followsChange = isSubscriber(check) && dependencies.followsChange(check);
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
  const action = await previewAction(task, plan, before.assumed);
  if (!plan || !task.run.showsFiles) return { ...found, action };
  return { ...found, action: await withDifferences(task, plan, action) };
}

function mayAct({ check }: Task): boolean {
  return check.action !== undefined || findRepair(check)?.endCommand !== undefined;
}

/**
 * Returns why the action of a check is not allowed. A check's own command is authorized earlier, before it
 * runs.
 */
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
