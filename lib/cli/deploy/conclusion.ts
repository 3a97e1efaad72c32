/**
 * Finds the result of a deployment that is committed, or that had nothing to do.
 * @module
 */
import type { DeployRecord } from "../../model/views/records/plan_records.ts";
import { hasChanges } from "../../operations/deployments/record.ts";
import { printNextRuns } from "../commands/schedules/next_runs.ts";
import { describeRepairs, printProgress } from "./deploy_output.ts";
import { awaitFinalRuns } from "./ending.ts";
import { findResult, hasFilesToPurge, makeFinalPlan, withFinalPlan } from "./final_plan.ts";
import { listForeignSteps } from "./foreign_secrets.ts";
import { withLastingDamage } from "./lasting_damage.ts";
import type { SchedulePreview } from "./preview.ts";
import type { RunningDeployment } from "./schedule_step.ts";
import { readOpenDeployments } from "./session.ts";
import type { DeployTransaction } from "./transaction.ts";
import { warnOfLongDown } from "../commands/members/long_down.ts";

type Result = DeployRecord["result"];

/** Without any work there is no deployment. Sending the schedules again finds the members that lack them. */
export async function resend(transaction: DeployTransaction): Promise<Result> {
  const { context, steps } = transaction;
  await transaction.secrets?.set();
  // No schedule changes, so their order does not matter, and all share one round trip.
  const [known, ends] = await Promise.all([
    steps.length > 0 ? readOpenDeployments(context, { all: true }) : [],
    Promise.allSettled(steps.map(({ entry }) => entry.store())),
  ]);
  transaction.history = known.map((view) => view.deployment);
  for (const [index, end] of ends.entries()) {
    transaction.turn = index;
    if (end.status === "rejected") return transaction.report(end.reason);
    transaction.pass(steps[index]!);
  }
  return conclude(transaction, steps.map(({ preview }) => preview));
}

/** Removes what waits for the commit, and makes the final plan. Rejects as the judge does. */
export async function verify(
  transaction: DeployTransaction,
  running: RunningDeployment,
): Promise<Result> {
  const { context, compared, steps } = transaction;
  await transaction.secrets?.prune();
  await awaitFinalRuns(running.session, steps);
  await printNextRuns(context, steps.map(({ plan }) => plan.change));
  const previews = await makeFinalPlan(context, compared, steps);
  if (!previews.some(hasFilesToPurge)) return conclude(transaction, previews);
  // Only now does no schedule manage these files any more.
  for (const [index, step] of steps.entries()) {
    if (!hasFilesToPurge(previews[index]!)) continue;
    transaction.turn = index;
    await step.runAgain(running, previews[index]!.steps);
    transaction.pass(step);
  }
  return conclude(transaction, await makeFinalPlan(context, compared, steps));
}

async function conclude(
  transaction: DeployTransaction,
  previews: readonly SchedulePreview[],
): Promise<Result> {
  const { context, compared, steps, deployment, history } = transaction;
  // An outage that the deployment has neither caused nor touched does not fail its changes.
  const ignoresDrift = deployment !== undefined && hasChanges(deployment);
  const foreign = await listForeignSteps(context, previews, transaction.foreignSecrets);
  const records = steps.map((step, at) =>
    withFinalPlan(step, previews[at]!, [...ignoresDrift ? step.drift : [], ...foreign[at]!])
  );
  for (const [at, record] of records.entries()) {
    const line = describeRepairs(record, previews[at]!);
    if (line !== undefined) printProgress(context, line);
  }
  transaction.finalRecords = await withLastingDamage(context, compared, { records, history });
  if (deployment !== undefined) await compared.secrets?.refresh();
  warnOfLongDown(context, records.flatMap((it) => it.left_out), compared.facts.members);
  return findResult(transaction.finalRecords, compared);
}
