/**
 * Ends a failed deployment after its rollback, whether all members have rolled back or only some.
 * @module
 */
import { listLeftovers } from "../../operations/deployments/failed_tries.ts";
import { isStopped, listRolledBack, promotesSecret } from "../../operations/deployments/record.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { sortNames } from "../../model/views/name_list.ts";
import { warn } from "../safety_checks.ts";
import { listUnrestorable } from "./adoption.ts";
import { printFailures, printProgress } from "./deploy_output.ts";
import { closeStages } from "./ending.ts";
import type { FileComparison } from "./file_comparison.ts";
import { endOwnHalt } from "./halts.ts";
import { listNames } from "./plan_output.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import type { UnwoundDeployment } from "./unwind.ts";
import { recordRecovery } from "./verified_rollback.ts";

/** What the end needs of its transaction. */
export interface FailedTransaction extends RunningDeployment, Pick<FileComparison, "secrets"> {
  /** Gives the final versions of these steps to all members. */
  store(steps: readonly ScheduleStep[]): Promise<void>;
}

/**
 * Records the recovery, writes the withdrawal into the entries, closes the secrets, and ends or names the halts. It
 * sets the outcome of each step, from which the command's last lines follow. The secrets of a stopped deployment stay
 * staged, since its remaining stages use them.
 */
export async function finish(
  transaction: FailedTransaction,
  { recoveries: reported, fixHolders }: UnwoundDeployment,
): Promise<void> {
  const { session, steps, secrets } = transaction;
  const stops = isStopped(session.deployment);
  const { rolledBack, turn } = session.deployment;
  const names = stops ? listRolledBack(session.deployment, turn) : rolledBack;
  const failed = steps.filter(({ plan }) => names.includes(plan.name));
  const recoveries = new Map<string, Recovery>();
  for (const step of failed.filter(({ plan }) => hasNewDefinition(plan))) {
    const found = reported.get(step.plan.name);
    const own = stops ? found : await completeRollback(step, found);
    const recovery = own && withLeftovers(transaction, step, own);
    if (recovery) recoveries.set(step.plan.name, recovery);
    step.outcome = describeOutcome(step, recovery);
    if (stops) noteVersions(transaction, step, fixHolders[steps.indexOf(step)]!);
  }
  await recordRecovery(session, new Map([...reported, ...recoveries]));
  await closeStages(session);
  if (!stops) {
    await transaction.store(
      steps.filter((it) => !failed.includes(it) && it.entry.state === "unsent"),
    );
    const staged = session.deployment.secrets.map(({ name }) => name);
    await secrets?.drop(staged.filter((name) => !promotesSecret(session.deployment, name)));
    await secrets?.promote();
  }
  for (const { plan, preview } of failed) {
    if (recoveries.has(plan.name)) await endOwnHalt(session, preview);
  }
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
  step: ScheduleStep,
  reported: Recovery | undefined,
): Promise<Recovery | undefined> {
  const isRestored = step.entry.state === "stored" && await step.entry.restore();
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
