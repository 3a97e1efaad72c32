/**
 * Begins a deployment: makes and stores its record, and takes over what unfinished deployments have left.
 * @module
 */
import { waive } from "../safety_checks.ts";
import { printable } from "../../base/printable.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { listVictims } from "../../operations/deployments/failed_tries.ts";
import { CAUSE_MAX_BYTES, type Deployment } from "../../operations/deployments/record.ts";
import { readForeignSecrets } from "./foreign_secrets.ts";
import { DeploymentJudge } from "./judge.ts";
import { describeLostVictims, listLostVictims } from "./lost_canaries.ts";
import { listOldFailures, makeDeployment } from "./new_record.ts";
import { findRunning } from "./other_deployments.ts";
import { RollCall } from "./roll_call.ts";
import type { RunningDeployment } from "./schedule_step.ts";
import { type DeploymentSession, readOpenDeployments, writeDeployment } from "./session.ts";
import type { DeployTransaction } from "./transaction.ts";
import { listOpenSteps } from "./turns.ts";
import { verifyRecord } from "./verified_record.ts";

/** Another client has begun to deploy the same schedules at the same time. Nothing was changed. */
export class DeploymentCollision extends Error {}

/** Makes the record. Resolves with undefined, and says why, if a member that an earlier try has reached is down. */
export async function prepareRecord(
  transaction: DeployTransaction,
): Promise<{ deployment: Deployment; changing: string[]; victims: string[] } | undefined> {
  const { context, context: { settings }, compared, steps } = transaction;
  const changing = new Set(steps.flatMap(({ members }) => members.due));
  const previews = steps.map(({ preview }) => preview);
  const [known, foreignSecrets, oldFailures] = await Promise.all([
    readOpenDeployments(context, { all: true }),
    readForeignSecrets(context, compared),
    listOldFailures(context, compared),
  ]);
  const history = known.map((view) => view.deployment);
  transaction.history = history;
  transaction.foreignSecrets = foreignSecrets;
  const facts = { previews, changing, history, oldFailures };
  const deployment = makeDeployment(context, compared, facts);
  const victims = listVictims(history, deployment);
  const lost = listLostVictims(victims, compared.facts.members, previews);
  const isForced = settings.forces && !settings.keepsCanary;
  if (isForced && lost.length > 0) {
    waive(context, "a member that an earlier try has reached cannot be the canary again");
  }
  if (isForced || lost.length === 0) {
    return { deployment, changing: [...changing], victims: isForced ? [] : victims };
  }
  context.printError(`gcheck: ${printable(describeLostVictims(lost, context))}\n`);
  return undefined;
}

/** Stores the record. Of two clients that begin at once, at least one sees the record of the other, and gives way. */
export async function begin(
  transaction: DeployTransaction,
  session: DeploymentSession,
  victims: readonly string[],
): Promise<RunningDeployment> {
  const { context, compared, steps, history } = transaction;
  const judge = new DeploymentJudge(session, () => listOpenSteps(transaction));
  const rollCall = new RollCall(context, compared);
  transaction.running = { session, steps, judge, rollCall, history, victims };
  await session.write();
  const names = steps.map(({ plan }) => plan.name);
  const other = findRunning(await readOpenDeployments(context), names, session.deployment.id);
  if (other === undefined) return transaction.running;
  await recordRefusal(session, "another deploy came first", { hasGivenWay: true });
  throw new DeploymentCollision();
}

/** Ends a deployment that has changed no schedule, so that it does not count as interrupted. */
export async function recordRefusal(
  session: DeploymentSession,
  cause: string,
  more: { readonly hasGivenWay?: true } = {},
): Promise<void> {
  const { steps } = session.deployment;
  await session.write({
    ...more,
    state: "aborted",
    cause: truncateUtf8(cause, CAUSE_MAX_BYTES).text,
    // A stage is noted before it is sent.
    steps: steps.map((step) => ({ ...step, stages: undefined })),
    rolledBack: steps.map(({ schedule }) => schedule),
  });
}

/** Adopts the stages of the unfinished deployments, and marks those as continued that have no stage left. */
export async function takeOver(running: RunningDeployment): Promise<void> {
  const { steps, session: { context, signer, deployment: { continues } } } = running;
  const earlier = continues.length > 0 ? await readOpenDeployments(context) : [];
  for (const step of steps) await step.holders.adopt(running);
  for (const { deployment, entries } of earlier) {
    const isTaken = continues.includes(deployment.id) &&
      entries.every((it) => !it.hasStage || steps.some(({ plan }) => plan.name === it.schedule));
    if (!isTaken) continue;
    const verified = await verifyRecord(context, deployment);
    await writeDeployment(context, { ...verified, state: "continued" }, signer);
  }
}
