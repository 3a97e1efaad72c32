/**
 * Finds the members that a failed deployment must not roll back, because their old version is known to fail.
 * @module
 */
import { mayOutlastRollback, selectOpen } from "../open_failure.ts";
import { type Deployment, listRolledBack, mayFix } from "../record.ts";
import { findProgress } from "../report.ts";
import { hasVersion, mayProveFix } from "./findings.ts";
import { hasRecovered } from "./open_failures.ts";
import type { DeployFailure, FixedMembers, Participant, Situation } from "./situation.ts";

/** Whether a rollback can end a failure: the check has passed before, and nothing irreversible has broken it. */
export function isReversibleHarm(failure: DeployFailure, deployment: Deployment): boolean {
  return !failure.isNew && !selectOpen(deployment, failure).some((it) => it.isIrreversible);
}

/**
 * The last step that has fixed any member, among the steps that an abort would withdraw, and the members that must
 * keep their version of it. One that an earlier version has fixed returns to that.
 */
export function findFixedMembers(
  deployment: Deployment,
  { members, round }: Situation,
  { failures, from }: { readonly failures: readonly DeployFailure[]; readonly from: number },
): FixedMembers | undefined {
  const names = deployment.steps.map(({ schedule }) => schedule);
  const harms = failures.filter((failure) => isReversibleHarm(failure, deployment));
  const harmed = new Set(harms.map(({ node }) => node));
  for (const schedule of listRolledBack(deployment, from).toReversed()) {
    const step = names.indexOf(schedule);
    // A version does not work where a service fails with it, or where the stage that has failed has brought it.
    const { nodes: last = [] } = deployment.steps[step]!.stages?.at(-1) ?? {};
    const isDown = ({ node }: Participant) =>
      failures.some((it) =>
        it.node === node && !it.isNew &&
        (it.isOfOwnService || (last.includes(node) && it.schedule === schedule))
      );
    const fixed = new Set(
      members.filter((it) => !harmed.has(it.node) && isFixed(it, deployment, { step, round }))
        .filter((it) => hasEndedOldFailure(it, deployment, step) || !isDown(it)),
    );
    if (fixed.size === 0) continue;
    const hasOtherSuspect = members.some((it) => it.part !== "observer" && !fixed.has(it));
    // Otherwise the fixed members themselves cause what the observers see.
    if (harms.length > 0 && !hasOtherSuspect) return undefined;
    const keepers = [...fixed].filter((it) => !mayReturnToFix(it, names.slice(0, step + 1)));
    const hasEnded = [...fixed].some((it) => hasEndedOldFailure(it, deployment, step));
    return { step, nodes: keepers.map(({ node }) => node), hasEndedOldFailure: hasEnded };
  }
  return undefined;
}

/** Whether a member had a fix of the last of these schedules before, and the others have changed nothing for good. */
function mayReturnToFix(member: Participant, schedules: readonly string[]): boolean {
  const progress = schedules.map((schedule) => findProgress(member, schedule));
  return !!progress.pop()?.hasEarlierFix && !progress.some((it) => it?.isIrreversible);
}

function isFixed(
  member: Participant,
  deployment: Deployment,
  { step, round }: Pick<Situation, "step" | "round">,
): boolean {
  const { steps, open = [] } = deployment;
  const { schedule } = steps[step]!;
  if (!mayProveFix(member, schedule)) return false;
  const lasting = open.filter((it) =>
    mayOutlastRollback(it) && it.since < step && step <= it.until
  );
  if (hasEndedOldFailure(member, deployment, step)) return true;
  if (lasting.some((it) => it.isFixProven && it.until === step)) return true;
  // A recovery in this inspection is the work of the member's last step.
  const isLast = !steps.slice(step + 1).some((it) => hasVersion(member, it.schedule));
  return isLast && lasting.some((it) => hasRecovered(member, it, round));
}

function hasEndedOldFailure(member: Participant, deployment: Deployment, step: number): boolean {
  const { fixed = [] } = findProgress(member, deployment.steps[step]!.schedule)!;
  return fixed.some((name) => mayFix(deployment, step, name.split("/")[0]!));
}
