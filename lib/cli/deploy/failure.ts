/**
 * Ends a failed deployment: rolls it back on all members or on some, records how that has gone, and closes it.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { describeCause } from "../../operations/deployments/cause.ts";
import { listLeftovers } from "../../operations/deployments/failed_tries.ts";
import { isStopped, listRolledBack } from "../../operations/deployments/record.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { sortNames } from "../../model/views/name_list.ts";
import { Forbidden } from "../commands/daemon_replies.ts";
import { warn } from "../safety_checks.ts";
import { listUnrestorable } from "./adoption.ts";
import { closeDeployment } from "./closing.ts";
import { printFailures, printProgress } from "./deploy_output.ts";
import { awaitFinalRuns } from "./ending.ts";
import { closeHalt } from "./halts.ts";
import { DeploymentFailed, DeploymentUnverified } from "./judge.ts";
import { recordRefusal } from "./opening.ts";
import { listNames } from "./member_names.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import { EndedElsewhere, Overtaken } from "./session.ts";
import type { DeployTransaction } from "./transaction.ts";
import { DeploymentUntested } from "./turns.ts";
import { type AbortOrder, unwind, type UnwoundDeployment } from "./unwind.ts";
import { inspectAfterClose, recordRecovery } from "./verified_rollback.ts";

/** Handles an error from before the commit. Raises it again if the command can be repeated to continue. */
export async function rollBack(
  transaction: DeployTransaction,
  running: RunningDeployment,
  error: unknown,
): Promise<"failed" | "incomplete"> {
  const { session, judge, steps } = running;
  const { context, turn } = transaction;
  let order: AbortOrder;
  if (error instanceof DeploymentFailed) {
    transaction.report(error);
    const failing = new Set(error.failures.map(({ node }) => node));
    transaction.noteUnfixed(judge.unfixed.filter(({ node }) => !failing.has(node)));
    order = { ...error, cause: describeCause(error.failures) };
  } else if (error instanceof DeploymentUntested) order = { from: turn, cause: error.message };
  else if (error instanceof EndedElsewhere || (error instanceof Overtaken && !error.isPaused)) {
    context.printError(`gcheck: ${printable(error.message)}\n`);
    if (session.deployment.state === "continued") return "failed";
    order = { from: turn, cause: error.message };
  } else {
    const isIdle = session.deployment.state === "running" && !steps.some((it) => it.hasStarted);
    if (isIdle && [UsageError, Forbidden, Overtaken].some((kind) => error instanceof kind)) {
      // The record may be refused for the same reason, which is the one to report.
      await recordRefusal(session, (error as Error).message)
        .then(() => closeDeployment(session, transaction)).catch(() => {});
    }
    throw error;
  }
  const unwound = await unwind({ ...running, turn }, order);
  await noteOutcomes(running, unwound);
  await closeDeployment(session, transaction);
  await awaitFinalRuns(session, steps);
  await inspectAfterClose(running, unwound.unrecovered ?? []);
  const isUnproven = error instanceof DeploymentUnverified || error instanceof DeploymentUntested;
  return isUnproven ? "incomplete" : "failed";
}

/** Records the recovery, and sets the outcome of each step, from which the command's last lines follow. */
async function noteOutcomes(
  running: RunningDeployment,
  { recoveries: reported, fixHolders }: UnwoundDeployment,
): Promise<void> {
  const { session, steps } = running;
  const stops = isStopped(session.deployment);
  const { rolledBack, turn } = session.deployment;
  const names = stops ? listRolledBack(session.deployment, turn) : rolledBack;
  const recoveries = new Map(reported);
  for (const [index, step] of steps.entries()) {
    if (!names.includes(step.plan.name) || !hasNewDefinition(step.plan)) continue;
    const found = reported.get(step.plan.name);
    const own = stops ? found : await completeRollback(running, step, found);
    const recovery = own && withLeftovers(running, step, own);
    if (recovery) recoveries.set(step.plan.name, recovery);
    step.outcome = describeOutcome(step, recovery);
    if (stops) noteVersions(running, step, fixHolders[index]!);
  }
  await recordRecovery(session, recoveries);
}

/** Says which members of a stopped deployment have which version of a step. */
function noteVersions(
  { session: { context, deployment } }: RunningDeployment,
  step: ScheduleStep,
  fixHolders: readonly string[],
): void {
  const { holders, plan: { name } } = step;
  const { changed, inherited } = holders.listRemaining(deployment);
  if (inherited.length > 0) step.outcome = { ...step.outcome, unfinished_on: inherited };
  const isRolledBack = step.outcome.result === "rolled_back";
  if (deployment.hasReturned && changed.length === 0) return;
  if (!isRolledBack && changed.length + fixHolders.length === 0) return;
  step.outcome = { ...step.outcome, result: "failed" };
  printFailures(context, "not recovered", step.outcome.rollback_failures ?? []);
  const list = (nodes: readonly string[]) => listNames(sortNames(nodes), context);
  const others = changed.filter((node) => !fixHolders.includes(node));
  if (others.length > 0) {
    printProgress(context, `schedule ${name} keeps its new version on ${list(others)}`);
  }
  if (fixHolders.length === 0) return;
  const version = holders.fixed.length > 0 ? "a fixed version" : "this version";
  warn(
    context,
    `${version} of ${name} stays on ${list(fixHolders)}, where the one before it fails: ` +
      "remove the cause and repeat the command, or deploy a corrected version",
  );
}

/** Covers what the members cannot roll back: a version that was stored without stages, and an adopted stage. Adds what `drop` has left. */
async function completeRollback(
  { session }: RunningDeployment,
  step: ScheduleStep,
  reported: Recovery | undefined,
): Promise<Recovery | undefined> {
  const isRestored = step.entry.state === "stored" && await step.entry.restore();
  // `closeDeployment` touches only the schedules that have a stage.
  if (isRestored && !step.preview.isHalted) await closeHalt(session, step.plan.name, "end halt");
  const recovery = isRestored ? { failures: [], lasting: [] } : reported;
  if (recovery === undefined) return undefined;
  const lasting = [
    ...step.holders.leftBehind,
    ...recovery.lasting,
    ...listUnrestorable(step.plan.versions),
  ];
  return { ...recovery, lasting };
}

/** If members have not recovered, what an earlier try has left may be the reason. */
function withLeftovers(
  { session, steps, history }: RunningDeployment,
  step: ScheduleStep,
  recovery: Recovery,
): Recovery {
  const { failures, lasting } = recovery;
  if (failures.length === 0) return recovery;
  const earlier = listLeftovers(history, session.deployment.steps[steps.indexOf(step)]!)
    .filter(({ node, check }) => !lasting.some((it) => it.node === node && it.check === check));
  return { failures, lasting: [...lasting, ...earlier] };
}

/** The outcome of a step after its rollback. Without a `recovery`, no member had its version. */
function describeOutcome(
  { outcome }: ScheduleStep,
  recovery: Recovery | undefined,
): ScheduleStep["outcome"] {
  if (recovery === undefined) {
    return { ...outcome, result: outcome.result === "failed" ? "failed" : "skipped" };
  }
  return {
    ...outcome,
    result: "rolled_back",
    rollback_failures: recovery.failures,
    not_rolled_back: recovery.lasting,
  };
}
