/**
 * Keeps an upgrade from changing hosts when a new release corrects the verdict of a check.
 *
 * A new release may fail a check that the previous release passed. If the schedule was sent with the earlier
 * release, that failure is reported as a warning: no repair or action runs, and the member stays healthy.
 * Once the operator sends the schedule again, it is an ordinary failure.
 *
 * A new release may also pass a check that the previous release failed. The checks that use it in `only_if`
 * or `depends_on` then stay skipped until the schedule is sent again.
 *
 * A new release may also give `error` for a check that the previous release passed. That is a warning too, if the
 * check has a repair or an action. Only then may an error have `correctedIn`: see `new_errors.ts`.
 *
 * A new release may also fail a check that the previous release could not decide (`wasError`). If the check has an
 * action, it stays an error: a failure would start the action, and a warning would end the alert of a real problem.
 *
 * To correct a type, set `correctedIn` on the outcome, but only if the earlier release had a different
 * verdict. To correct a fact, add a row to `FACT_CORRECTIONS` in `probes/facts.ts`. If only the repair was refused
 * before, the check must keep failing: ask `isSentBefore` in the probe, and refuse in the plan.
 * @module
 */
import { isOlder } from "../base/features.ts";
import { type Check, isFailure, type Outcome } from "../model/check.ts";
import { readTemplateText } from "../model/artifact.ts";
import type { FactCorrection } from "../model/facts.ts";
import { matchesTarget, type Target, type TargetedMember } from "../model/target.ts";
import { deriveReason } from "../model/private_span.ts";
import { listNamedFacts } from "./named_facts.ts";
import { withClause } from "./outcomes.ts";
import type { ProbeOutcome } from "./probe_context.ts";

/** Marks a check with the release that sent its schedule, and with any corrected fact that changes it on this member. */
export function withSentRelease(
  check: Check,
  { release, target, member }: {
    readonly release: string;
    /** The target of the schedule. */
    readonly target: Target;
    readonly member: TargetedMember;
  },
): Check {
  const corrected = check.action === undefined
    ? undefined
    : member.facts?.corrections?.find((each) =>
      isOlder(release, each.since) && isChangedBy(each, check, target, member)
    );
  return { ...check, sentWith: { release, ...corrected && { correctedFact: corrected } } };
}

/** Whether a check did not apply to the member with the earlier value of a fact, or uses that value. */
function isChangedBy(
  { fact, before }: FactCorrection,
  check: Check,
  target: Target,
  member: TargetedMember,
): boolean {
  const earlier = { ...member, facts: new Map(member.facts).set(fact, before) };
  const { onlyIf, ...unconditional } = check;
  const hasTarget = onlyIf?.type === "target";
  if (!matchesTarget(target, earlier)) return true;
  if (hasTarget && !matchesTarget(onlyIf.target, earlier)) return true;
  // The text of a large template is not available here, so assume that it uses every fact.
  return readTemplateText(check.fields.content) !== undefined ||
    listNamedFacts(hasTarget ? unconditional : check).includes(fact);
}

/**
 * Downgrades a failure or an error to a warning without an action, if it is caused only by a correction that is newer
 * than the schedule. A corrected pass is marked with `awaits_resend`.
 */
export function deferCorrection(
  { action, sentWith }: Check,
  outcome: Outcome,
  { correctedIn, wasError }: Pick<ProbeOutcome, "correctedIn" | "wasError">,
): Outcome {
  if (sentWith?.hasFirstRendering && outcome.status === "pass") {
    const reason = "it has the template as release 0.5.0 rendered it; the present rendering " +
      "applies when the schedule is sent again";
    return { status: "pass", reason };
  }
  if (sentWith === undefined) return outcome;
  const { release, correctedFact } = sentWith;
  const isCorrected = correctedIn !== undefined && isOlder(release, correctedIn);
  if (isCorrected && outcome.status === "pass") {
    const text = "what depends on it waits until the schedule is sent again";
    const reason = `only release ${correctedIn} passes this, so ${text}`;
    return { status: "pass", reason, codes: [{ type: "awaits_resend", text }] };
  }
  if (isCorrected && outcome.status === "error") {
    const text = `it passed before release ${correctedIn}`;
    const marked = withClause(outcome, { type: "awaits_resend", text });
    return action === undefined
      ? marked
      : postpone(`only release ${correctedIn} doubts this`, outcome);
  }
  if (action === undefined || !isFailure(outcome)) return outcome;
  const cause = isCorrected
    ? `only release ${correctedIn} finds this`
    : correctedFact && `release ${correctedFact.since} corrected the fact ${correctedFact.fact}`;
  if (cause === undefined) return outcome;
  const staysError = isCorrected && wasError && outcome.status === "fail";
  if (staysError) return { status: "error", ...describeWait(cause, outcome) };
  return postpone(cause, outcome);
}

/** The outcome of a check whose `only_if` is an error. It warns if that condition passed in the schedule's release. */
export function deferUndecided({ action }: Check, undecided: Outcome): Outcome {
  const isNew = undecided.codes?.some(({ type }) => type === "awaits_resend");
  if (action === undefined || !isNew) return undecided;
  return postpone("only a newer release doubts its condition", undecided);
}

function postpone(cause: string, outcome: Outcome): Outcome {
  return { status: "warning", ...describeWait(cause, outcome), noAction: true };
}

function describeWait(
  cause: string,
  outcome: Outcome,
): Pick<Outcome, "codes"> & { reason: string } {
  // The advice comes first, since a long reason is cut at its end.
  const text = "the repair waits until the schedule is sent again";
  const reason = `${cause}, so ${text}: ${outcome.reason}`;
  return { ...deriveReason(outcome, reason), codes: [{ type: "awaits_resend", text }] };
}

/** Skips a check whose condition passes only because of a correction. Otherwise returns `undefined`. */
export function deferDependent(condition: string, passed: Outcome): Outcome | undefined {
  if (passed.status !== "pass" || !passed.codes?.some(({ type }) => type === "awaits_resend")) {
    return undefined;
  }
  const reason = `${condition}: ${passed.reason}`;
  return { status: "skipped", reason, codes: passed.codes, planned: true };
}
