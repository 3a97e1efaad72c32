/**
 * Ends a failed deployment that has followed an unfinished one. An abort would take the versions of both from all
 * members, so only its own changes are rolled back.
 * @module
 */
import type { DeployFailure } from "../../operations/deployments/judge/situation.ts";
import { isReversibleHarm } from "../../operations/deployments/judge/fixed_members.ts";
import { listRolledBack } from "../../operations/deployments/record.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { type AbortOrder, describeOutcome } from "./abort.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import { noteUnfinished, recordStop } from "./stop.ts";
import { findUnrecovered, recordRecovery, withUnrecovered } from "./verified_rollback.ts";

/**
 * Returns the members that a failed deployment has changed to the versions that they had, and leaves it unfinished.
 * Resolves with false if it must be aborted: no member has a version to keep, or the failure lasts with those.
 * `turn` is the index of the step in progress.
 */
export async function returnToUnfinished(
  running: RunningDeployment & { readonly turn: number },
  order: AbortOrder,
): Promise<boolean> {
  const { session, judge, steps, turn } = running;
  const { deployment } = await session.read();
  const select = (from: number) => {
    const names = listRolledBack(deployment, from);
    return steps.filter(({ plan }) => names.includes(plan.name));
  };
  let toRollBack = select(order.from);
  const hasVersions = toRollBack.some((step) => step.holders.inherited.length > 0);
  if (deployment.state !== "running" || !judge.mayReturn || !hasVersions) return false;
  const { failures = [] } = order;
  if (failures.length > 0 && isAsItWas(toRollBack, failures)) return false;

  const recoveries = new Map<string, Recovery>();
  const changed = new Set<string>();
  const rollBack = async () => {
    for (const node of toRollBack.flatMap((step) => step.holders.changed)) changed.add(node);
    {
      using _lookout = judge.startLookout([...changed]);
      for (const step of toRollBack) {
        const recovery = await step.holders.withdraw(running, step.holders.changed);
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
  if (blamesEarlier && select(first).some((step) => step.holders.changed.length > 0)) {
    toRollBack = select(first);
    unrecovered = await rollBack();
  }
  const isHarm = (failure: DeployFailure) =>
    !changed.has(failure.node) && !judge.hasFailedAtStart(failure) &&
    isReversibleHarm(failure, deployment);
  if (unrecovered.some(isHarm)) return false;

  const ends = withUnrecovered(recoveries, unrecovered);
  await recordStop(running, order, { turn: steps.indexOf(toRollBack[0]!), hasReturned: true });
  await recordRecovery(session, ends);
  for (const step of toRollBack.filter(({ plan }) => hasNewDefinition(plan))) {
    step.outcome = describeOutcome(step, ends.get(step.plan.name));
  }
  noteUnfinished(toRollBack);
  return true;
}

/** Whether the deployment has changed nothing in these steps, and their versions fail all the same. */
function isAsItWas(steps: readonly ScheduleStep[], failures: readonly DeployFailure[]): boolean {
  const inherited = new Set(steps.flatMap((step) => step.holders.inherited));
  return steps.every((step) => step.holders.changed.length === 0) &&
    failures.some(({ node, check }) => check !== undefined || inherited.has(node));
}
