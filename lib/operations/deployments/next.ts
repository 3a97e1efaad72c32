/**
 * Decides the next step of a deployment from the reports of its members. The client uses it after each stage,
 * and the members use it once the client is gone. `docs/reference/deploys.md` states its guarantees.
 *
 * A member reports only the checks that its baseline does not exempt, and that consecutive runs have confirmed.
 * The decision then has four parts, each with its file in `judge/`:
 * 1. Which reports can be judged (`member_states.ts`), and what they say (`findings.ts`).
 * 2. Which failures a later step may end (`open_failures.ts`).
 * 3. Which failures count (`verdict.ts`), and which reports an abort must wait for (`abort_delay.ts`).
 * 4. If one does, which members must keep their version (`fixed_members.ts`).
 * @module
 */
import { describeAbsence } from "./absences.ts";
import { findAbortDelay } from "./judge/abort_delay.ts";
import { hasVersion, listFailures, listWarnings, weigh } from "./judge/findings.ts";
import {
  findMissingEvidence,
  listUntargeted,
  readState,
  type ReportState,
} from "./judge/member_states.ts";
import { findFixedMembers } from "./judge/fixed_members.ts";
import { finishesFirst, trackOpenFailures } from "./judge/open_failures.ts";
import type {
  DeployDecision,
  DeployFailure,
  Participant,
  ReportedFailure,
  Situation,
} from "./judge/situation.ts";
import { judgeFailure, readFacts } from "./judge/verdict.ts";
import { selectOpen, spansStep } from "./open_failure.ts";
import { type Deployment, findStepIndex, isJudged } from "./record.ts";

/** How long the system has to recover after a fix or a rollback, for example until a load balancer has noticed. */
export const RECOVERY_MS = 15_000;

/** Decides the next step. */
export function next(recorded: Deployment, situation: Situation): DeployDecision {
  const { members, step, ends, round } = situation;
  const schedule = recorded.steps[step]?.schedule;
  const states = new Map(members.map((each) => [each, readState(each, schedule, situation)]));
  const select = (...types: ReportState["type"][]) =>
    members.filter((each) => types.includes(states.get(each)!.type));
  const describe = ({ node, lost }: Participant) => ({ node, schedule, reason: lost! });
  const reporting = select("done", "busy", "lost");
  const found = reporting.flatMap((member) => listFailures(member, schedule, situation));

  const deployment = { ...recorded, open: trackOpenFailures(recorded, situation, found) };
  const classify = readFacts(deployment, situation);
  const verdicts = Object.groupBy(found, (failure) => judgeFailure(classify(failure)));
  const { certain, unconfirmed } = weigh(verdicts.counts ?? [], deployment, situation);
  const isInFile = (failure: ReportedFailure) => isJudged(deployment, failure.schedule);
  const counting = certain.filter(isInFile);

  const lost = select("lost");
  const awaited = members.filter((each) => states.get(each)!.activity !== undefined);
  const mayRecover = round !== undefined && lost.length === 0 &&
    counting.every((failure) => selectOpen(deployment, failure).length > 0);
  const isFinal = counting.length > 0 &&
    !awaited.some((it) => mayRecover || findAbortDelay(it, counting, deployment, situation));
  if (lost.length > 0 || isFinal) {
    const losses = lost.map((member) => (
      { ...describe(member), ...!member.report && { summary: describeAbsence(member) } }
    ));
    const failures = [...losses, ...counting.map(withoutMember)];
    const from = Math.min(
      step,
      ...lost.map(({ lastStep = step }) => lastStep),
      ...new Set(counting.flatMap((failure) => listSuspectedSteps(failure, deployment, step))),
    );
    const fixed = findFixedMembers(deployment, situation, { failures, from });
    return { type: "abort", failures, from, fixed, mayRecover };
  }

  const missing = findMissingEvidence(deployment, situation);
  const waits = awaited.map((it) => ({ node: it.node, activity: states.get(it)!.activity! }));
  if (waits.length > 0) return { type: "wait", waits };
  if (missing.waits.length > 0) return { type: "wait", waits: missing.waits };
  if (missing.losses.length > 0) {
    const fixed = findFixedMembers(deployment, situation, { failures: [], from: step });
    return { type: "unverified", failures: missing.losses, fixed };
  }

  const running = deployment.open.filter((each) => spansStep(each, step));
  const deferred = (verdicts["awaits step"] ?? [])
    .filter((failure) => isInFile(failure) && selectOpen({ open: running }, failure).length > 0);
  const between = found.filter((failure) => selectOpen({ open: running }, failure).length > 0);
  // Between two states, a warning is to be expected. The last inspection names those that stay.
  const isSettled = (member: Participant) => {
    if (ends === "deployment") return true;
    if (running.some(({ until }) => step < until)) return false;
    if (!hasVersion(member, schedule)) return between.length === 0;
    return !between.some(({ node }) => node === member.node);
  };
  const warnings = reporting.filter(isSettled).flatMap((it) => listWarnings(it, situation));
  return {
    type: ends === "deployment" ? "commit" : "advance",
    untried: select("untried").map(({ node }) => node),
    unjudged: [...select("unjudged").map(describe), ...listUntargeted(select("done"), situation)],
    deferred: finishesFirst(deployment, step) ? [] : deferred.map(withoutMember),
    warnings: warnings.map(withoutMember),
    outside: certain.map(withoutMember),
    unconfirmed: unconfirmed.map(withoutMember),
    unfixed: (verdicts.unfixed ?? []).filter(isInFile).map(withoutMember),
    open: deployment.open,
  };
}

/** The earlier steps that may have caused a failure. */
function listSuspectedSteps(
  failure: ReportedFailure,
  deployment: Deployment,
  step: number,
): number[] {
  const { member, schedule } = failure;
  const open = selectOpen(deployment, failure).filter(({ until }) => step <= until);
  const own = hasVersion(member, schedule) ? [findStepIndex(deployment, schedule)] : [];
  return [...own, ...open.map(({ since }) => since)];
}

function withoutMember({ member: _, ...failure }: ReportedFailure): DeployFailure {
  return failure;
}
