/**
 * What one failure means for a deployment. `readFacts` classifies it, and `judgeFailure` is the table.
 * @module
 */
import { nameCheck, selectOpen } from "../open_failure.ts";
import { type Deployment, findStepIndex, isLockOut } from "../record.ts";
import { findProgress, type NewFailure } from "../report.ts";
import { hasVersion } from "./findings.ts";
import type { Participant, ReportedFailure, Situation } from "./situation.ts";

/** Only `counts` can stop a deployment. */
export type FailureVerdict =
  | "old version"
  | "awaits step"
  | "awaits members"
  | "unfixed"
  | "counts";

/** What is known of one failure. */
export interface FailureFacts {
  /** The member still runs a version of the check that the deployment has replaced elsewhere. */
  readonly isOfOldVersion: boolean;
  /** It is open, and a step that may end it is still to come. */
  readonly hasLaterStep: boolean;
  /** It is open, the step in progress must end it, and members that may cause it still lack that step. */
  readonly hasUnfixedMembers: boolean;
  /** Its member has returned, and is still to get the steps that it has missed. */
  readonly isOfLateMember: boolean;
  /** Its member has the fix, and no open failure has ended anywhere. */
  readonly refutesFix: boolean;
  /** Its member was broken, and the failure may have a local cause. */
  readonly mayBeLocal: boolean;
  /** The deployment goes on past such a member. */
  readonly goesForward: boolean;
}

/** The verdict on a failure. */
export function judgeFailure(facts: FailureFacts): FailureVerdict {
  if (facts.isOfOldVersion) return "old version";
  if (facts.hasLaterStep) return "awaits step";
  if (facts.isOfLateMember) return "awaits members";
  if (facts.hasUnfixedMembers && !facts.refutesFix) return "awaits members";
  if (facts.mayBeLocal && facts.goesForward) return "unfixed";
  return "counts";
}

/** Returns the function that classifies the failures of one moment. */
export function readFacts(
  deployment: Deployment,
  situation: Situation,
): (failure: ReportedFailure) => FailureFacts {
  const { step, ends, members, awaited, later = [], pending = [] } = situation;
  const { broken = new Set(), behind = new Set() } = situation;
  const { steps, open = [], isRollback = false } = deployment;
  const schedule = steps[step]?.schedule;
  const due = open.filter(({ until }) => until === step);
  const hit = new Set(due.flatMap(({ nodes }) => nodes));
  const hasBrokenLeft = pending.some((node) => broken.has(node) || hit.has(node));
  const isFixProven = due.some((each) => each.isFixProven);
  const hasFixed = members.some((member) => findProgress(member, schedule)?.fixed?.length);
  // Only the inspection after a stage shows which of its members are fixed.
  const goesForward = isRollback || awaited !== undefined || (hasFixed && hasBrokenLeft);
  const awaitsStep = (member: Participant, failure: NewFailure) =>
    selectOpen(deployment, failure).some(({ until }) =>
      later.some(({ index }) => index <= until) ||
      (until === step && pending.length > 0 && !hasVersion(member, schedule))
    );
  const regressed = members.filter((member) =>
    member.report?.regressions.some((it) => !it.isNew && !awaitsStep(member, it))
  );
  const hasOthers = pending.length > 0 ||
    members.filter((it) => hasVersion(it, schedule)).length > 1;
  // One broken member does not refute a fix that others can try.
  const trustsFix = hasFixed || (regressed.length <= 1 && hasOthers);
  return (failure) => {
    const { node, member, isNew } = failure;
    const index = findStepIndex(deployment, failure.schedule);
    const entry = selectOpen(deployment, failure).find(({ until }) => step <= until);
    const isReplaced = ends !== "rollback" && index <= step && !!steps[index]?.isChanged;
    // Without a client, no further member gets the secret or the step that it lacks.
    const staysBehind = ends === "abandoned" &&
      (!!steps[index]?.secrets.length || entry !== undefined);
    // A member with the new secret is no longer locked out, and a rollback would end the failure of the others.
    const outlastsLockOut = entry?.until === step && isLockOut(entry, deployment) &&
      index === step && !!failure.isOfOwnService && hasVersion(member, schedule);
    const needsAll = !!entry?.isShared && index !== step;
    const hasRegressed = !isNew &&
      member.report!.regressions.map(nameCheck).includes(nameCheck(failure));
    // A health check that passed until the change is harm, also on a broken member.
    const isUnfinishedFix = failure.hasRepair || entry !== undefined;
    return {
      isOfOldVersion: isReplaced && !staysBehind && !hasVersion(member, failure.schedule),
      isOfLateMember: behind.has(node) && !hasVersion(member, failure.schedule),
      hasLaterStep: entry !== undefined && later.some((each) => each.index <= entry.until),
      hasUnfixedMembers: !outlastsLockOut && entry?.until === step &&
        (needsAll ? pending.length > 0 : hasBrokenLeft),
      refutesFix: hasVersion(member, schedule) && !isFixProven && !needsAll,
      mayBeLocal: !outlastsLockOut && broken.has(node) && member.part !== "observer" &&
        (!hasRegressed || (trustsFix && isUnfinishedFix)),
      goesForward,
    };
  };
}
