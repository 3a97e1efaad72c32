/**
 * The course of a deployment, from its record to its final plan. `docs/design/deploys.md` explains the steps.
 *
 * Invariants:
 * - The record is stored, and the members have their baselines, before any schedule or secret changes.
 * - Each member gets the schedules in the order of the file. After a failure, no later schedule is sent.
 * - The record says how the deployment ends before any stage is closed, so any client can close it.
 * - A secret's new value becomes current only if all schedules of the file that use it stay deployed. If no
 *   member can compare the value with the current one, it is set at once.
 * - If someone else changes a schedule meanwhile, that change is neither overwritten nor rolled back.
 * - After any change, the result is `deployed` only if a new plan finds nothing left to do.
 * @module
 */
import type { DeployRecord } from "../../model/views/records/plan_records.ts";
import { summarizeCommit, UNVERIFIED } from "../../operations/deployments/commit_end.ts";
import { closeDeployment } from "./closing.ts";
import { resend, verify } from "./conclusion.ts";
import { rollBack } from "./failure.ts";
import { keepVersions } from "./kept_versions.ts";
import { begin, prepareRecord, takeOver } from "./opening.ts";
import { DeploymentSession } from "./session.ts";
import { storeVersions } from "./stored_versions.ts";
import type { DeployTransaction } from "./transaction.ts";
import { runSteps } from "./turns.ts";

/** Deploys the schedules and secrets of a file. Rejects with `DeploymentCollision` and `Overtaken`. */
export async function runDeployment(
  transaction: DeployTransaction,
): Promise<DeployRecord["result"]> {
  const { context, compared, steps } = transaction;
  if (!transaction.hasWork) return await resend(transaction);

  const prepared = await prepareRecord(transaction);
  if (prepared === undefined) return "incomplete";
  const { deployment, deployment: { isRollback }, changing, victims } = prepared;
  await using session = new DeploymentSession(context, compared.signer, deployment);
  const running = await begin(transaction, session, victims);
  const { judge, history } = running;

  try {
    await storeVersions(session, compared, history[0]); // for "gcheck rollback"
    await takeOver(running); // the stages of an unfinished deployment
    await judge.prepare(changing); // the baselines
    await keepVersions(running); // of that deployment, unless they fail
    await compared.secrets?.set(); // only stages a changed value
    await runSteps(transaction, running); // each schedule: a canary, and then stages
    judge.requireOwn(await session.read());
    const commitEnd = isRollback ? UNVERIFIED : undefined;
    await session.write({ state: "committed", turn: steps.length, commitEnd });
  } catch (error) {
    return await rollBack(transaction, running, error);
  }

  // All members now run the new versions, even if this client dies. A failure is only reported.
  transaction.noteUnfixed(judge.unfixed);
  judge.entries.clear();
  const result = await closeDeployment(session, transaction)
    .then(() => verify(transaction, running))
    .catch((error) => transaction.report(error));
  const commitEnd = summarizeCommit(result, transaction.records);
  if (commitEnd || isRollback) await session.write({ commitEnd });
  return result;
}
