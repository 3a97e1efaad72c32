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
 * A new release may also give `error` for a check that the previous release passed. That is a warning too, with or
 * without an action. Only then may an error have `correctedIn`: see `new_errors.ts`.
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
import { reasonWithCodes } from "../model/outcome_code.ts";
import { deriveReason } from "../model/private_span.ts";
import { listNamedFacts } from "./named_facts.ts";
import type { ProbeOutcome } from "./probe_context.ts";

const REPAIR_WAITS = "the repair waits until the schedule is sent again";
const ERROR_WAITS = "it is a warning until the schedule is sent again";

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
    const text = action === undefined ? ERROR_WAITS : REPAIR_WAITS;
    return postpone(`only release ${correctedIn} doubts this`, outcome, text);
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

/**
 * The outcome of a check whose `only_if` has passed in the schedule's release, and is an error only in a newer one.
 * Otherwise returns `undefined`.
 */
export function deferUndecided(condition: Outcome): Outcome | undefined {
  const isNew = condition.codes?.some(({ type }) => type === "awaits_resend");
  if (condition.status !== "warning" || !isNew) return undefined;
  const reason = `cannot decide only_if: ${condition.reason}`;
  return { status: "warning", ...reasonWithCodes(condition), reason, noAction: true };
}

function postpone(cause: string, outcome: Outcome, text = REPAIR_WAITS): Outcome {
  return { status: "warning", ...describeWait(cause, outcome, text), noAction: true };
}

function describeWait(
  cause: string,
  outcome: Outcome,
  text = REPAIR_WAITS,
): Pick<Outcome, "codes"> & { reason: string } {
  // The advice comes first, since a long reason is cut at its end.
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
