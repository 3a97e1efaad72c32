/**
 * What becomes of the versions that an unfinished deployment has left, when something fails in the next one. If
 * that deployment has caused the failure, only its own changes are rolled back. If those versions have, they are.
 * @module
 */
import type { DeployFailure } from "../../operations/deployments/judge/situation.ts";
import { isReversibleHarm } from "../../operations/deployments/judge/fixed_members.ts";
import { describeCause } from "../../operations/deployments/cause.ts";
import { listRolledBack } from "../../operations/deployments/record.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { warn } from "../safety_checks.ts";
import { type AbortOrder, describeOutcome } from "./abort.ts";
import { printFailures } from "./deploy_output.ts";
import { listNames } from "./plan_output.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import { recordStop } from "./stop.ts";
import {
  findUnrecovered,
  recordRecovery,
  toFailureRecords,
  withUnrecovered,
} from "./verified_rollback.ts";

/** `turn` is the index of the step in progress. */
type Transaction = RunningDeployment & { readonly turn: number };

/**
 * Returns the members that a failed deployment has changed to the versions that they had, and leaves it unfinished.
 * Resolves with false if it must be aborted: no member has a version to keep, or the failure lasts with those.
 */
export async function returnToUnfinished(
  running: Transaction,
  order: AbortOrder,
): Promise<boolean> {
  const { session, judge, steps, turn } = running;
  const { deployment } = await session.read();
  const select = (from: number) => {
    const names = listRolledBack(deployment, from);
    return steps.filter(({ plan }) => names.includes(plan.name));
  };
  let undone = select(order.from);
  const hasVersions = undone.some((step) => step.inherited.length > 0);
  if (deployment.state !== "running" || !judge.mayReturn || !hasVersions) return false;
  const { failures = [] } = order;
  if (failures.length > 0 && isAsItWas(undone, failures)) return false;

  const recoveries = new Map<string, Recovery>();
  const changed = new Set<string>();
  const rollBack = async () => {
    for (const node of undone.flatMap((step) => step.changed)) changed.add(node);
    {
      using _lookout = judge.startLookout([...changed]);
      for (const step of undone) {
        const recovery = await step.withdraw(running, step.changed);
        if (recovery) recoveries.set(step.plan.name, recovery);
      }
    }
    return await findUnrecovered(running, recoveries, { step: turn, changed: [...changed] });
  };
  let unrecovered = await rollBack();
  // As in an abort, a failure of another schedule that has outlasted the rollback is blamed on the earlier steps.
  const blamesEarlier = unrecovered.some(({ schedule = "" }) =>
    !recoveries.has(schedule) && failures.some((each) => each.schedule === schedule)
  );
  const first = Math.min(order.from, steps.findLastIndex((step) => step.hasFixed) + 1);
  if (blamesEarlier && select(first).some((step) => step.changed.length > 0)) {
    undone = select(first);
    unrecovered = await rollBack();
  }
  const isHarm = (failure: DeployFailure) =>
    !changed.has(failure.node) && !judge.hasFailedAtStart(failure) &&
    isReversibleHarm(failure, deployment);
  if (unrecovered.some(isHarm)) return false;

  const ends = withUnrecovered(recoveries, unrecovered);
  await recordStop(running, order, { turn: steps.indexOf(undone[0]!), hasReturned: true });
  await recordRecovery(session, ends);
  for (const step of undone.filter(({ plan }) => hasNewDefinition(plan))) {
    const { inherited } = step;
    step.outcome = {
      ...describeOutcome(step, ends.get(step.plan.name)),
      ...inherited.length > 0 && { unfinished_on: inherited },
    };
  }
  return true;
}

/**
 * Rolls back the versions of the unfinished deployment if they have caused `failures`, as its members would without
 * a client. A member keeps a version that has fixed it. Resolves with whether any member has rolled back.
 */
export async function dropFailingVersions(
  running: Transaction,
  failures: readonly DeployFailure[],
): Promise<boolean> {
  const { session: { context }, judge, steps, turn } = running;
  const holding = steps.filter((step) => step.waiting.length > 0);
  if (holding.length === 0 || !isCausedByKept(steps, failures)) return false;
  const nodes = [...new Set(holding.flatMap((step) => step.waiting))];
  warn(
    context,
    `the unfinished deployment is rolled back on ${listNames(nodes, context)} first, because ${
      describeCause(failures)
    }`,
  );
  await judge.forbidReturn();
  const recoveries = new Map<string, Recovery>();
  for (const step of holding) recoveries.set(step.plan.name, await step.dropKept(running));
  const unrecovered = await findUnrecovered(running, recoveries, { step: turn, changed: [] });
  printFailures(context, "not recovered", [
    ...recoveries.values().flatMap((recovery) => recovery.failures),
    ...toFailureRecords(unrecovered, ""),
  ]);
  // The deployment has not changed them, so it must not wait for one that is down.
  const reached = new Set(steps.flatMap((step) => [...step.changed, ...step.inherited]));
  for (const node of nodes) if (!reached.has(node)) judge.changed.delete(node);
  return true;
}

/** Whether the deployment has changed nothing in these steps, and their versions fail all the same. */
function isAsItWas(steps: readonly ScheduleStep[], failures: readonly DeployFailure[]): boolean {
  const inherited = new Set(steps.flatMap((step) => step.inherited));
  return steps.every((step) => step.changed.length === 0) &&
    failures.some(({ node, check }) => check !== undefined || inherited.has(node));
}

/** Whether the deployment has changed only schedules whose earlier version all failing members still run. */
function isCausedByKept(
  steps: readonly ScheduleStep[],
  failures: readonly DeployFailure[],
): boolean {
  return steps.filter((step) => step.changed.length > 0)
    .every(({ waiting }) => failures.every(({ node }) => waiting.includes(node)));
}
