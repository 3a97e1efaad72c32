/**
 * Finds the span of a new failure: from the step that has caused it to the last step that may end it.
 * @module
 */
import { type FailureSpan, nameCheck, type ScheduleCheck, spansStep } from "../open_failure.ts";
import { type Deployment, isJudged } from "../record.ts";
import { findProgress } from "../report.ts";
import { hasVersion, weigh } from "./findings.ts";
import type { LaterStep, ReportedFailure, Situation } from "./situation.ts";

/** A span, and the check for which it was found. That of a secret has none. */
export type CheckSpan = FailureSpan & Partial<ScheduleCheck>;

/** From the first to the last step that share a new secret, if `step` is among or between them. */
export function findSecretSpan(
  { steps, settledSecrets }: Deployment,
  step: number,
): FailureSpan | undefined {
  const names = new Set(steps.flatMap(({ secrets }) => secrets));
  const spans = [...names.difference(new Set(settledSecrets))].map((name) => ({
    since: steps.findIndex(({ secrets }) => secrets.includes(name)),
    until: steps.findLastIndex(({ secrets }) => secrets.includes(name)),
    isShared: true,
  }));
  return joinSpans(spans.filter((span) => span.since < span.until && spansStep(span, step)));
}

/** The later steps whose repairs are worth a try for the failure of another schedule than their own. */
export function listPossibleFixes(deployment: Deployment, situation: Situation): LaterStep[] {
  const repairing = situation.later?.filter(({ repaired }) => repaired.size > 0) ?? [];
  if (isIrreversible(deployment, situation)) return repairing;
  // A rollback would end the failure, so the try must be short and must leave that way open.
  return repairing.slice(0, 1).filter((step) => !step.isIrreversible);
}

/** The span of a failure, if one of the `spans` of its moment ends with a step that may end it. */
export function findSpan(
  failure: ScheduleCheck,
  spans: readonly CheckSpan[],
  { later = [] }: Situation,
): FailureSpan | undefined {
  const usable = spans.filter((span) => {
    const onlyWatches = later.find(({ index }) => index === span.until)?.repaired.size === 0;
    // A step without a repair can end only the failure of a check that it changes.
    return !onlyWatches || span.check === undefined || nameCheck(span) === nameCheck(failure);
  });
  const until = joinSpans(usable)?.until;
  return until === undefined ? undefined : { ...joinSpans(spans)!, until };
}

/** The spans of the failures that the step in progress has `caused`, and those that it is within. */
export function listSpans(
  deployment: Deployment,
  situation: Situation,
  caused: readonly ReportedFailure[],
): CheckSpan[] {
  const { step } = situation;
  const { certain } = weigh(caused, deployment, situation);
  const fixes = listPossibleFixes(deployment, situation);
  const own = certain.filter(({ schedule }) => isJudged(deployment, schedule))
    .flatMap((failure) => listRemedies(failure, fixes, deployment, situation));
  // What a fix breaks is its own fault, unless it works only once all its members have it.
  const running = deployment.open?.filter((it) =>
    spansStep(it, step) && (step < it.until || it.isShared)
  );
  const secret = findSecretSpan(deployment, step);
  const isLasting = isIrreversible(deployment, situation);
  // The step that must end a failure is not its cause.
  return [...own, ...running ?? [], ...secret ? [secret] : []]
    .map((span) => isLasting && step < span.until ? { ...span, isIrreversible: true } : span);
}

/** A span for each later step that may end a failure. */
function listRemedies(
  { node, member, schedule, check }: ReportedFailure,
  fixes: readonly LaterStep[],
  deployment: Deployment,
  situation: Situation,
): CheckSpan[] {
  const { steps } = deployment;
  const { step: since, later = [], pending = [], members } = situation;
  // What a member without the version sees, the members of the stage have caused.
  const isObserved = !hasVersion(member, steps[since]!.schedule);
  const stage = members.filter(({ part }) => part === "stage").map((each) => each.node);
  const suspects = isObserved ? [node, ...stage] : [node];
  const isLasting = isIrreversible(deployment, situation);
  // If no rollback can end the failure, a repair on any member is worth a try, as long as it can be rolled back.
  const mayHelp = (fix: LaterStep) =>
    suspects.some((each) => fix.repaired.has(each)) || (isLasting && !fix.isIrreversible);
  const spans = fixes.filter(mayHelp).map(({ index }) => ({ since, until: index }));
  const own = later.find(({ index }) => steps[index]!.schedule === schedule);
  if (!own?.repaired.has(node) && !own?.handled.has(check)) return spans;
  // The check sees the changed members from outside, so its step cannot follow them one by one.
  const isOutside = isObserved && stage.some((each) => !own.members.has(each));
  const isShared = isOutside && pending.length > 0;
  return [...spans, { schedule, check, since, until: own.index, isShared }];
}

function isIrreversible({ steps, open = [] }: Deployment, { members, step }: Situation): boolean {
  return open.some((each) => each.since === step && each.isIrreversible) ||
    members.some((member) => findProgress(member, steps[step]?.schedule)?.isIrreversible);
}

function joinSpans(spans: readonly FailureSpan[]): FailureSpan | undefined {
  if (spans.length === 0) return undefined;
  return {
    since: Math.min(...new Set(spans.map(({ since }) => since))),
    until: Math.max(...new Set(spans.map(({ until }) => until))),
    isShared: spans.some(({ isShared }) => isShared),
    isIrreversible: spans.some(({ isIrreversible }) => isIrreversible),
  };
}
