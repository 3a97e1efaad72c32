/**
 * Keeps the list of open failures: finds the later step that can end a new failure, and notes when it has.
 * @module
 */
import {
  type FailureSpan,
  nameCheck,
  type OpenFailure,
  type ScheduleCheck,
  spansStep,
} from "../open_failure.ts";
import { type Deployment, isJudged } from "../record.ts";
import { findProgress } from "../report.ts";
import { hasVersion, mayProveFix, weigh } from "./findings.ts";
import type { LaterStep, Participant, ReportedFailure, Situation } from "./situation.ts";

/** An open failure names this many members. */
const NODES_MAX = 100;

/** A span, and the check for which it was found. That of a secret has none. */
type CheckSpan = FailureSpan & Partial<ScheduleCheck>;

/**
 * The open failures after an inspection. The failures of one moment share one span, since one cause has many
 * symptoms. None is ever dropped or dated anew: a request through a load balancer may pass by luck.
 */
export function trackOpenFailures(
  deployment: Deployment,
  situation: Situation,
  found: readonly ReportedFailure[],
): readonly OpenFailure[] {
  const { step, round, ends } = situation;
  const open = [...deployment.open ?? []];
  if (round === undefined || (ends !== "stage" && ends !== "step")) return open;
  const findIndex = (failure: ReportedFailure) =>
    open.findIndex((each) => nameCheck(each) === nameCheck(failure) && step <= each.until);
  const caused = found.filter((failure) => {
    const known = open[findIndex(failure)];
    // A step must pass its own checks.
    return known ? known.since === step : failure.schedule !== deployment.steps[step]?.schedule;
  });
  const spans = listSpans(deployment, situation, caused);
  for (const same of Map.groupBy(found, nameCheck).values()) {
    const failure = same[0]!;
    const { schedule, check } = failure;
    const span = findSpan(failure, spans, situation);
    const index = findIndex(failure);
    const known = open[index];
    const all = new Set([...known?.nodes ?? [], ...same.map(({ node }) => node)]);
    const nodes = [...all].slice(-NODES_MAX);
    if (span && caused.includes(failure)) {
      // The members that have the fix need it also while the next one waits for it.
      const proof = known?.isFixProven && { until: known.until, isFixProven: true };
      open[known ? index : open.length] = { schedule, check, nodes, ...span, ...proof };
    } else if (known) open[index] = { ...known, nodes };
  }
  const { schedule } = deployment.steps[step] ?? {};
  const fixed = situation.members.filter((member) => mayProveFix(member, schedule));
  const running = open.filter((each) => spansStep(each, step));
  const ended = running.filter((each) => fixed.some((it) => hasRecovered(it, each, round)));
  // Several steps may have been worth a try. The first one after which nothing fails is the fix.
  const isFix = !found.some((failure) => findIndex(failure) >= 0) &&
    ended.length > 0 && running.every(({ since, isShared }) => since < step && !isShared);
  return open.map((each) => {
    const isProven = isFix ? running.includes(each) : ended.includes(each) && step === each.until;
    return isProven ? { ...each, until: step, isFixProven: true } : each;
  });
}

/** Whether an open failure was seen on a member, and is absent from its inspection `round`. */
export function hasRecovered(
  { node, report }: Participant,
  failure: OpenFailure,
  round: number | undefined,
): boolean {
  if (round === undefined || report?.round !== round) return false;
  const failing = [...report.regressions, ...report.schedules.flatMap((it) => it.failures)];
  return failure.nodes.includes(node) && !failing.map(nameCheck).includes(nameCheck(failure));
}

/** From the first to the last step that share a new secret, if `step` is among or between them. */
export function findSecretSpan({ steps }: Deployment, step: number): FailureSpan | undefined {
  const spans = [...new Set(steps.flatMap(({ secrets }) => secrets))].map((name) => ({
    since: steps.findIndex(({ secrets }) => secrets.includes(name)),
    until: steps.findLastIndex(({ secrets }) => secrets.includes(name)),
    isShared: true,
  }));
  return joinSpans(spans.filter((span) => span.since < span.until && spansStep(span, step)));
}

/** Whether the step in progress must reach all its members before the later step that its failures wait for. */
export function finishesFirst(deployment: Deployment, step: number): boolean {
  const shared = deployment.open?.filter((it) => it.isShared && spansStep(it, step)) ?? [];
  const { since = step } = findSecretSpan(deployment, step) ?? {};
  // The secret of an earlier step hides what a migration breaks, so one member must first work again.
  const isUntested = since < step && shared.some((it) => it.isIrreversible) &&
    !shared.some(({ isFixProven }) => isFixProven);
  return shared.length > 0 && !isUntested;
}

/** The later steps whose repairs are worth a try for the failure of another schedule than their own. */
export function listPossibleFixes(deployment: Deployment, situation: Situation): LaterStep[] {
  const repairing = situation.later?.filter(({ repaired }) => repaired.size > 0) ?? [];
  if (isIrreversible(deployment, situation)) return repairing;
  // A rollback would end the failure, so the try must be short and must leave that way open.
  return repairing.slice(0, 1).filter((step) => !step.isIrreversible);
}

/** The span of a failure, if one of the `spans` of its moment ends with a step that may end it. */
function findSpan(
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
function listSpans(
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
  return [...own, ...running ?? [], ...secret ? [secret] : []]
    .map((span) => isLasting ? { ...span, isIrreversible: true } : span);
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
  // If no rollback can end the failure, a repair on any member is worth a try, as long as it can be undone.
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
