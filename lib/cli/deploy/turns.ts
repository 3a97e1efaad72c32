/**
 * Gives the steps of a deployment their turns, in the order of the file. If a step needs a later one, the two take
 * turns, and each member still gets them in order. So does a member that joins or returns before the commit.
 * @module
 */
import { waive } from "../safety_checks.ts";
import type { LaterStep } from "../../operations/deployments/judge/situation.ts";
import { describeResult, printProgress } from "./deploy_output.ts";
import { previewAgain } from "./file_comparison.ts";
import { describeLaterStep } from "./later_step.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { RunningDeployment } from "./schedule_step.ts";
import type { DeployTransaction } from "./transaction.ts";
import { canAwaitCommit, findFirstSuccessor } from "./untested_steps.ts";

/** The deployment has stopped at a new version, or a changed check, that no member could test. */
export class DeploymentUntested extends Error {}

/** Runs the steps until none has a member that is due. Rejects with `DeploymentUntested`, and as the judge does. */
export async function runSteps(
  transaction: DeployTransaction,
  running: RunningDeployment,
): Promise<void> {
  const { steps, judge } = running;
  do {
    for (let index = 0; index < steps.length;) {
      if (!steps[index]!.isDone) await runStep(transaction, running, index);
      const postponed = steps.findIndex(({ isPostponed }) => isPostponed);
      const goesBack = postponed >= 0 &&
        index >= Math.max(steps[postponed]!.awaitedStep, judge.findAwaitedStep(index));
      index = goesBack ? postponed : index + 1;
    }
    transaction.turn = Math.max(0, steps.findLastIndex(({ record }) => record.reached.length > 0));
    await inspectAll(running, transaction.turn);
    await running.rollCall.take(running);
  } while (steps.some(({ isPostponed }) => isPostponed));
}

/** The new versions that some members are still to get. */
export function listOpenSteps({ steps, turn }: DeployTransaction): LaterStep[] {
  return steps.flatMap((step, index) => {
    const { plan, preview } = step;
    // Before its first stage, the step in progress is still to come for a repeated inspection of an earlier one.
    const isOpen = index === turn || !step.isDone;
    if (!isOpen || !hasNewDefinition(plan) || !preview.hasStages) return [];
    const reached = new Set([...step.record.reached, ...step.holders.changed]);
    return { ...describeLaterStep(index, preview), reached };
  });
}

/** Judges what the stages have put off. */
async function inspectAll({ judge, steps }: RunningDeployment, turn: number): Promise<void> {
  const end = { step: turn, ends: "deployment" } as const;
  if (judge.needsLastInspection) await judge.inspect({ ...end, nodes: [] }, { withWarnings: true });
  for (const step of steps) await step.finishWatch(end);
  const unjudged = await judge.awaitChanged(turn);
  for (const step of steps) step.leaveOutUnjudged(unjudged);
}

async function runStep(
  transaction: DeployTransaction,
  running: RunningDeployment,
  index: number,
): Promise<void> {
  const { context, steps } = transaction;
  const step = steps[index]!;
  transaction.turn = index;
  if (step.hasWork && !step.hasHadTurn) await beginStep(transaction, running, index);
  const hasPassed = await step.run(running);
  if (step.isPostponed) return;
  const { hasStages, targeted } = step.preview;
  const needsTest = hasNewDefinition(step.plan) && hasStages && targeted.length > 0;
  const gap = needsTest &&
    (hasPassed ? step.describeUntested() : describeResult(step.record));
  if (gap && !waive(context, `schedule ${step.plan.name} has a change that no member has tested`)) {
    printProgress(context, gap);
    throw new DeploymentUntested("no member could test a schedule");
  }
  if (step.entry.state === "unsent") await sendUntested(running, index);
  // The stage that it has taken over may have another version.
  else if (step.entry.state === "staged" && !hasPassed) await step.stageForCommit(running);
  if (step.entry.state !== "unsent") transaction.pass(step);
}

async function sendUntested(running: RunningDeployment, index: number): Promise<void> {
  const step = running.steps[index]!;
  const later = running.steps.slice(index + 1).map(({ preview }) => preview);
  if (canAwaitCommit(step.preview, later)) return await step.stageForCommit(running);
  // A removal, and a version that names a staged secret, wait for the commit unless a later step needs them.
  const awaitsCommit = step.preview.draft
    ? running.session.deployment.steps[index]!.secrets.length > 0
    : later.every(({ draft }) => !draft);
  if (awaitsCommit) return;
  await step.entry.store();
  running.judge.entries.delete(step.plan.name);
}

/** Plans a step again, since earlier changes may affect it, and records which steps have passed. */
async function beginStep(
  { context, compared, steps }: DeployTransaction,
  { session, judge }: RunningDeployment,
  index: number,
): Promise<void> {
  const step = steps[index]!;
  const earlier = steps.slice(0, index);
  const hasChanged = compared.secrets?.isUnchanged === false ||
    earlier.some(({ outcome }) => outcome.result !== "unchanged");
  if (hasChanged && step.preview.results.size > 0) {
    const part = { ...compared, edits: [compared.edits[index]!] };
    step.replan((await previewAgain(context, part, { hasSecrets: false }))[0]!);
  }
  const successor = findFirstSuccessor(steps.map(({ preview }) => preview));
  const turn = Math.min(judge.findTurn(index), successor);
  if (session.deployment.turn >= turn || earlier.some(({ isPostponed }) => isPostponed)) return;
  judge.requireOwn(await session.read());
  await session.write({ turn });
}
