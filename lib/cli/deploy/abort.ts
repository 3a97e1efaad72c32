/**
 * Aborts the deployment that this client runs.
 * @module
 */
import { listFailing, quoteCulprit } from "../../operations/deployments/cause.ts";
import { listLeftovers } from "../../operations/deployments/failed_tries.ts";
import type { DeployFailure } from "../../operations/deployments/judge/situation.ts";
import { promotesSecret } from "../../operations/deployments/record.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { listUnrestorable } from "./adoption.ts";
import { printProgress } from "./deploy_output.ts";
import { abortDeployment, closeStages } from "./ending.ts";
import type { FileComparison } from "./file_comparison.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import { findUnrecovered, recordRecovery, withUnrecovered } from "./verified_rollback.ts";

/** Why a deployment is aborted. */
export interface AbortOrder {
  /** The index of the first step to roll back. */
  readonly from: number;
  readonly cause: string;
  readonly failures?: readonly DeployFailure[];
}

/** What an abort needs of its transaction. */
export interface AbortedTransaction extends RunningDeployment, Pick<FileComparison, "secrets"> {
  /** The index of the step in progress. */
  readonly turn: number;
  /** Gives the final versions of these steps to all members. */
  store(steps: readonly ScheduleStep[]): Promise<void>;
}

/** Rolls back, records how that has ended, and completes the steps and secrets that stay. */
export async function abortTransaction(
  transaction: AbortedTransaction,
  order: AbortOrder,
): Promise<void> {
  const { session, steps, secrets } = transaction;
  const recoveries = await rollBack(transaction, order);
  const kept = listKept(transaction);
  const toRollBack = steps.filter((step) => !kept.includes(step) && hasNewDefinition(step.plan));
  for (const step of toRollBack) {
    const own = await completeRollback(step, recoveries.get(step.plan.name));
    const recovery = own && withLeftovers(transaction, step, own);
    if (recovery) recoveries.set(step.plan.name, recovery);
    step.outcome = describeOutcome(step, recovery);
  }
  await recordRecovery(session, recoveries);
  await closeStages(session);
  await transaction.store(kept.filter(({ entry: { state } }) => state === "unsent"));
  const staged = session.deployment.secrets.map(({ name }) => name);
  await secrets?.drop(staged.filter((name) => !promotesSecret(session.deployment, name)));
  await secrets?.promote();
}

async function rollBack(
  transaction: AbortedTransaction,
  { from, cause, failures = [] }: AbortOrder,
): Promise<Map<string, Recovery>> {
  const { session, judge, steps, turn } = transaction;
  const reach = { step: turn, changed: steps.flatMap(({ record }) => record.reached) };
  const quotes = quoteCulprit(failures);
  for (const line of quotes.log ?? []) printProgress(session.context, `  | ${line}`);
  const abort: typeof abortDeployment = async (...order) => {
    using _lookout = judge.startLookout(reach.changed);
    return await abortDeployment(...order);
  };
  const recoveries = await abort(session, {
    from,
    cause,
    quotes,
    failing: listFailing(failures),
  });
  const unrecovered = await findUnrecovered(transaction, recoveries, reach);
  // If the rollback has not ended the failure of another schedule, an earlier step has caused it.
  const blamesEarlier = unrecovered.some(({ schedule = "" }) =>
    !recoveries.has(schedule) && failures.some((each) => each.schedule === schedule)
  );
  // A step that has fixed a member stays, with those before it.
  const first = steps.findLastIndex((step) => step.hasFixed) + 1;
  const hasEarlier = listKept(transaction).some((it) =>
    it.entry.state === "staged" && steps.indexOf(it) >= first
  );
  if (!blamesEarlier || !hasEarlier) return withUnrecovered(recoveries, unrecovered);
  const all = await abort(session, { from: first, cause }, recoveries);
  return withUnrecovered(all, await findUnrecovered(transaction, all, reach));
}

function listKept({ session, steps }: RunningDeployment): ScheduleStep[] {
  return steps.filter(({ plan }) => !session.deployment.rolledBack.includes(plan.name));
}

/** Covers what the members cannot roll back: a version that was stored without stages, and an adopted stage. Adds what an earlier withdrawal has left. */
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
export function describeOutcome(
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
