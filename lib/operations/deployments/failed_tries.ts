/**
 * What a deployment inherits from the failed tries of the same change, so that repeating a command is safe.
 * @module
 */
import type { DeploymentRemarkRecord } from "../../model/views/records/deployment_records.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { findStep } from "./lineage.ts";
import { mayOutlastRollback, nameCheck, type OpenFailure } from "./open_failure.ts";
import {
  type Deployment,
  type DeploymentStep,
  findStepIndex,
  isDeployed,
  isLockOut,
} from "./record.ts";

/**
 * The tries that have reached a member since the same change last succeeded. A change is the same if it makes the
 * same version, or touches one of the same checks or secrets. Like `all`, the result has the newest first.
 */
export function listFailedTries(all: readonly Deployment[], step: DeploymentStep): Deployment[] {
  const tries: Deployment[] = [];
  for (const deployment of step.isChanged ? all : []) {
    const tried = findStep(deployment, step.schedule);
    if (!tried?.isChanged) continue;
    const isSame = tried.to === step.to ||
      tried.secrets.some((name) => step.secrets.includes(name)) ||
      tried.changedChecks?.some((check) => step.changedChecks?.includes(check));
    if (!isSame) continue;
    if (isDeployed(deployment, step.schedule)) break;
    if (tried.stages !== undefined) tries.push(deployment);
  }
  return tries;
}

/** A rollback is no further try of the deploy that it follows, nor is a deploy one of a rollback. */
function isSameCommand(one: Deployment, other: Deployment): boolean {
  return !one.isRollback === !other.isRollback;
}

/** The deployment that has ended the stages of a try: the last one to continue it, or else the try itself. */
function findLast(all: readonly Deployment[], tried: Deployment): Deployment {
  return all.find(({ continues }) => continues.includes(tried.id)) ?? tried;
}

/** Whether a deployment brings no other version than an `earlier` one. */
export function repeats({ steps }: Deployment, earlier: Deployment): boolean {
  return steps.every(({ isChanged, schedule, newKey }) =>
    !isChanged || findStep(earlier, schedule)?.newKey === newKey
  );
}

/** The members that the failed tries of a step have reached: the latest first, and of one try those that have failed. */
export function listHitMembers(
  all: readonly Deployment[],
  deployment: Deployment,
  index: number,
  { hasDamage = false } = {},
): string[] {
  const step = deployment.steps[index]!;
  const tries = listFailedTries(all, step).filter((tried) => isSameCommand(tried, deployment))
    .filter((tried) => !hasDamage || listDamage(findLast(all, tried)).length > 0);
  const hit = tries.flatMap((tried) => {
    const nodes = findStep(tried, step.schedule)!.stages!.toReversed().flatMap((it) => it.nodes);
    return [...nodes.filter((node) => tried.failing?.includes(node)), ...nodes];
  });
  return [...new Set(hit)];
}

/**
 * The members whose last change was a try of the very versions that `deployment` brings, if those were never
 * committed. Each has failed in that try, or was not seen to roll back.
 */
export function listVictims(all: readonly Deployment[], deployment: Deployment): string[] {
  const isRepeated = ({ schedule, newKey, oldKey }: DeploymentStep) =>
    newKey !== oldKey && findStep(deployment, schedule)?.newKey === newKey &&
    !all.some((it) => isDeployed(it, schedule) && findStep(it, schedule)!.newKey === newKey);
  const seen = new Set<string>();
  const victims: string[] = [];
  for (const tried of deployment.isRollback ? [] : all) {
    const { failing = [], rollbackEnd } = findLast(all, tried);
    const missed = (rollbackEnd?.failures ?? []).filter(({ check }) => check === undefined);
    const reached = tried.steps.flatMap((step) => {
      const lost = tried.rollbackEnd ? missed.filter((it) => it.schedule === step.schedule) : [];
      return [...step.stages ?? [], ...lost].flatMap(({ nodes }) => nodes)
        .map((node) => ({ node, step }));
    });
    for (const [node, own] of Map.groupBy(reached, (it) => it.node)) {
      const open = own.map(({ step }) => step)
        .filter(({ isChanged, schedule }) => isChanged && !isDeployed(tried, schedule));
      const isHit = rollbackEnd === undefined || failing.includes(node) ||
        missed.some(({ nodes }) => nodes.includes(node));
      if (!seen.has(node) && isHit && open.length > 0 && open.every(isRepeated)) victims.push(node);
      seen.add(node);
    }
  }
  return victims;
}

/** The changes that the last failed try has left on the members. A retry does not make them again. */
export function listLeftovers(
  all: readonly Deployment[],
  step: DeploymentStep,
): StageFailureRecord[] {
  const [last] = listFailedTries(all, step);
  if (last?.recoveredAtMs !== undefined) return [];
  return listLasting(last)
    .flatMap(({ schedule, ...change }) => schedule === step.schedule ? change : []);
}

/** The changes that the rollback of a deployment has left on the members. */
export function listLasting(tried: Deployment | undefined): StageFailureRecord[] {
  const { lasting = [] } = tried?.rollbackEnd ?? {};
  return lasting.flatMap(({ schedule, nodes, check, reason = "an earlier try has changed it" }) =>
    nodes.map((node) => ({ node, schedule, ...check && { check }, reason }))
  );
}

/** What a command does to one schedule. */
export type StepDigests = Pick<DeploymentStep, "schedule" | "from" | "to" | "isChanged">;

/** The failures that the rollback of a deployment has left, unless their end is recorded. */
export function listDamage(tried: Deployment | undefined): readonly DeploymentRemarkRecord[] {
  if (tried?.recoveredAtMs !== undefined) return [];
  return tried?.rollbackEnd?.failures ?? [];
}

/**
 * The failed deploys with damage, the newest first, for which `changes` have a suspected schedule as it was before.
 * Only a whole file shows that it lacks a schedule which such a deploy has added.
 */
export function listRevertedTries(
  all: readonly Deployment[],
  changes: readonly StepDigests[],
  { isWholeFile }: { readonly isWholeFile: boolean },
): Deployment[] {
  const reverted: Deployment[] = [];
  const replaced = new Set<string>();
  for (const tried of all) {
    const changed = tried.steps.filter(({ isChanged }) => isChanged);
    const isSameFile = isWholeFile && changes.some(({ schedule }) => findStep(tried, schedule));
    const isAsBefore = ({ schedule, from }: DeploymentStep) => {
      const now = changes.find((each) => each.schedule === schedule);
      return now ? now.to === from : isSameFile && from === undefined;
    };
    const suspects = changed.filter(({ schedule, stages }) =>
      stages !== undefined && tried.rolledBack.includes(schedule) && !replaced.has(schedule)
    );
    const hasDamage = !tried.isRollback && listDamage(tried).length > 0;
    if (hasDamage && suspects.some(isAsBefore)) reverted.push(tried);
    for (const { schedule } of changed) if (isDeployed(tried, schedule)) replaced.add(schedule);
  }
  return reverted;
}

/** Whether `changes` do nothing but revert a failed deployment. */
export function bringsNothingNew(changes: readonly StepDigests[], tried: Deployment): boolean {
  return changes.every((it) => !it.isChanged || revertsStep(it, tried));
}

/** Whether a change reverts a step that a failed deployment has left deployed. */
function revertsStep({ schedule, from, to }: StepDigests, tried: Deployment): boolean {
  const step = findStep(tried, schedule);
  return from !== to && step !== undefined && step.to === from && step.from === to;
}

/** The failures that a new deployment must end: the damage of its last try, and those of one that it continues. */
export function inheritFailures(all: readonly Deployment[], deployment: Deployment): OpenFailure[] {
  const continued = all.find(({ id }) => deployment.continues.includes(id));
  const inherited = continued ? moveOpenFailures(continued, deployment) : [];
  const byCheck = new Map(inherited.map((failure) => [nameCheck(failure), failure]));
  for (const [index, step] of deployment.steps.entries()) {
    const last = listFailedTries(all, step)
      .find((it) => it.rollbackEnd && isSameCommand(it, deployment));
    for (const { schedule, check, nodes } of listDamage(last)) {
      if (check === undefined) continue;
      const name = nameCheck({ schedule, check });
      // The members that have its fix must keep it in a retry too.
      if (byCheck.get(name)?.isFixProven) continue;
      const { since = index, until = index } = byCheck.get(name) ?? {};
      const span = { since, until: Math.max(until, index), isIrreversible: true };
      byCheck.set(name, { schedule, check, nodes, ...span });
    }
  }
  return [...byCheck.values()];
}

/** The steps of two deployments may have other indexes. Other versions must prove anew that they are the fix. */
function moveOpenFailures(from: Deployment, to: Deployment): OpenFailure[] {
  const move = (index: number) => findStepIndex(to, from.steps[index]?.schedule ?? "");
  const proof = !repeats(to, from) && { isFixProven: undefined };
  return (from.open ?? [])
    .map((each) => ({ ...each, ...proof, since: move(each.since), until: move(each.until) }))
    .filter(({ since, until }) => since >= 0 && since <= until)
    .filter((failure) => !isEndedLockOut(failure, to));
}

/** Whether a failure has waited for a secret that all members have by now. */
function isEndedLockOut(failure: OpenFailure, deployment: Deployment): boolean {
  const { steps, settledSecrets = [] } = deployment;
  return isLockOut(failure, deployment) &&
    steps[failure.since]!.secrets.every((name) => settledSecrets.includes(name));
}

/** Whether a deployment that `deployment` continues has made a change that needs its version of a schedule. */
export function needsUnfinishedVersion(
  all: readonly Deployment[],
  { continues }: Deployment,
  schedule: string,
): boolean {
  return all.filter(({ id }) => continues.includes(id)).some(({ open = [], steps }) =>
    open.some((it) =>
      mayOutlastRollback(it) && it.isFixProven && steps[it.until]?.schedule === schedule
    )
  );
}
