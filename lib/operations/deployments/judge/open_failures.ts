/**
 * Updates the list of open failures after an inspection, by the tables of `open_states.ts`, which also explains
 * the terms. New failures are added first, and then the entries that the step in progress has fixed are marked.
 * @module
 */
import { type FailureSpan, nameCheck, type OpenFailure, spansStep } from "../open_failure.ts";
import { type Deployment, findStepIndex } from "../record.ts";
import { findSecretSpan, findSpan, listSpans } from "./failure_spans.ts";
import { hasVersion, mayProveFix } from "./findings.ts";
import { isCausedByStep, judgeOpenChange, judgeProof, readOpenState } from "./open_states.ts";
import type { Participant, ReportedFailure, Situation } from "./situation.ts";

/** An open failure names this many members. */
const NODES_MAX = 100;

/** The open failures after an inspection in which the checks `failing` have failed. */
export function trackOpenFailures(
  deployment: Deployment,
  situation: Situation,
  failing: readonly ReportedFailure[],
): readonly OpenFailure[] {
  const { round, ends } = situation;
  const isAfterStage = round !== undefined && (ends === "stage" || ends === "step");
  if (!isAfterStage) return deployment.open ?? [];
  // A member that lacks an earlier step waits for that one. A later span would hide how that step fails there.
  const lacksOwnStep = ({ member, schedule }: ReportedFailure) => {
    const index = findStepIndex(deployment, schedule);
    return index < situation.step && deployment.steps[index]?.isChanged &&
      !hasVersion(member, schedule);
  };
  const open = addFailures(deployment, situation, failing.filter((it) => !lacksOwnStep(it)));
  return markProvenFixes({ ...deployment, open }, situation, failing);
}

/** Opens the failures that a later step may end. Those of one moment share one span, since one cause has many symptoms. */
function addFailures(
  deployment: Deployment,
  situation: Situation,
  failing: readonly ReportedFailure[],
): OpenFailure[] {
  const { step } = situation;
  const open = [...deployment.open ?? []];
  const readFacts = (failure: ReportedFailure) => {
    const entry = findEntry(open, failure, step);
    const isOfStep = failure.schedule === deployment.steps[step]?.schedule;
    return { isOpen: entry !== undefined, isOpenedByStep: entry?.since === step, isOfStep };
  };
  const caused = failing.filter((failure) => isCausedByStep(readFacts(failure)));
  const spans = listSpans(deployment, situation, caused);

  for (const reports of Map.groupBy(failing, nameCheck).values()) {
    const failure = reports[0]!;
    const { schedule, check } = failure;
    const entry = findEntry(open, failure, step);
    const span = findSpan(failure, spans, situation);
    const seenOn = new Set([...entry?.nodes ?? [], ...reports.map(({ node }) => node)]);
    const nodes = [...seenOn].slice(-NODES_MAX);
    const hasSpan = span !== undefined;
    const followsFix = hasSpan && reports.some((it) => isAfterFix(it, span, deployment, situation));
    const isMasked = entry?.isMasked || findSecretSpan(deployment, step) !== undefined;
    const seen = { schedule, check, nodes, ...isMasked && { isMasked } };
    switch (judgeOpenChange({ ...readFacts(failure), hasSpan, followsFix })) {
      case "opens":
        open.push({ ...seen, ...span! });
        break;
      case "moves": {
        // The members that have the fix need it also while the next one waits for it.
        const provenFix = entry!.isFixProven && { until: entry!.until, isFixProven: true };
        open[open.indexOf(entry!)] = { ...seen, ...span!, ...provenFix };
        break;
      }
      case "spreads":
        open[open.indexOf(entry!)] = { ...entry!, nodes };
    }
  }
  return open;
}

/**
 * Whether a member fails although it already has the later step that should help. That can happen when the
 * deployment has gone back to an earlier step for the remaining members.
 */
function isAfterFix(
  { member, schedule, hasRepair, isOfOwnService }: ReportedFailure,
  { since, until }: FailureSpan,
  deployment: Deployment,
  { members, later = [] }: Situation,
): boolean {
  // A stage that was taken over from an earlier deployment may have another version, so `hasVersion` is not enough.
  const hasHad = ({ node }: Participant, step: number) =>
    later.some(({ index, reached }) => index === step && reached?.has(node));
  const isLocal = hasRepair || isOfOwnService;
  if (isLocal && hasHad(member, findStepIndex(deployment, schedule))) return true;
  // Any other check may reach a member that is between the two steps.
  const cause = deployment.steps[since]!.schedule;
  const isAnyBetween = members.some((each) => hasVersion(each, cause) && !hasHad(each, until));
  return hasHad(member, until) && !isAnyBetween;
}

/** Marks the open failures whose fix the step in progress has proved to be. */
function markProvenFixes(
  { steps, open = [] }: Deployment,
  { step, round, members }: Situation,
  failing: readonly ReportedFailure[],
): OpenFailure[] {
  const repaired = members.filter((member) => mayProveFix(member, steps[step]?.schedule));
  const hasEnded = (entry: OpenFailure) => repaired.some((it) => hasRecovered(it, entry, round));
  const current = open.filter((entry) => spansStep(entry, step));
  const stillFails = failing.some((failure) => findEntry(open, failure, step) !== undefined);
  // One member proves nothing about a step that has caused a failure, or that works only once all members have it.
  const isProvable = current.every(({ since, isShared }) => since < step && !isShared);
  // Several steps may have been worth a try. The first one after which nothing fails is the fix.
  const isCompleteFix = isProvable && !stillFails && current.some(hasEnded);
  return open.map((entry) => {
    const state = readOpenState(entry, step);
    const hasEndedWithFix = members.some((it) =>
      mayProveFix(it, steps[entry.until]?.schedule) && hasRecovered(it, entry, round)
    );
    const proof = judgeProof({ state, hasEnded: hasEnded(entry), isCompleteFix, hasEndedWithFix });
    const until = proof === "early" ? step : entry.until;
    return proof === "unproven" ? entry : { ...entry, until, isFixProven: true };
  });
}

/** The entry of a failing check, unless it is past. */
function findEntry(
  open: readonly OpenFailure[],
  failure: ReportedFailure,
  step: number,
): OpenFailure | undefined {
  return open.find((it) =>
    nameCheck(it) === nameCheck(failure) && readOpenState(it, step) !== "past"
  );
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

/**
 * Whether the step in progress must reach all its members before the later step that its failures wait for. That is
 * so if the later step serves all members at once (`isShared`), as a load balancer does.
 */
export function finishesFirst(deployment: Deployment, step: number): boolean {
  const shared = deployment.open?.filter((it) => it.isShared && spansStep(it, step)) ?? [];
  // While an earlier step's new secret makes the checks fail, they cannot show what an irreversible change, such as
  // a migration, has broken. So one member must work again before the others get that change.
  const { since = step } = findSecretSpan(deployment, step) ?? {};
  const isUntested = since < step && shared.some((it) => it.isIrreversible) &&
    !shared.some(({ isFixProven }) => isFixProven);
  return shared.length > 0 && !isUntested;
}
