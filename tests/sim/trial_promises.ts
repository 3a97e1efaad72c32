/**
 * Derives from the evidence of a trial which assertions of the judge had something to judge.
 * @module
 */
import { type Evidence, type Failure, overlaps } from "../drill/judge/evidence.ts";
import { Truth } from "../drill/judge/truth.ts";

/** Whether a trial has met the precondition of an assertion. */
type Precondition = (evidence: Evidence, truth: Truth) => boolean;

/** The promises that every simulation with a judge must test. */
export const JUDGED_PROMISES: Readonly<Record<string, Precondition>> = {
  "a lasting failure is in each status, and has an alert": ({ calms, failures }, truth) =>
    calms.some(({ atMs, views }) =>
      views.length > 0 &&
      failures.some((each) =>
        overlaps(each, atMs) && !truth.isUnknown(toCase(each), atMs) &&
        !truth.mayBeHeld(toCase(each), "alerts", atMs)
      )
    ),
  "an alert ends, and only after its problem": ({ notices, calms }) =>
    notices.some(({ state, atMs }) => state === "resolved" && atMs < calms.at(-1)!.atMs),
  "a forgotten member is in no status": ({ members, calms }) =>
    members.some(({ untilMs = Infinity }) => untilMs < calms.at(-1)!.atMs),
  "a needed repair runs": ({ failures, calms }) =>
    failures.some(({ repairable, fromMs }) => repairable && fromMs < calms.at(-1)!.atMs),
  "-max-repairing holds while more members need a repair": ({ bounds, actions, failures }) =>
    bounds.some(({ schedule, maxRepairing = Infinity }) =>
      actions.filter(({ name }) => name.startsWith(`${schedule}/`)).some(({ name, startMs }) =>
        failures.filter((it) => it.check === name && overlaps(it, startMs - 1)).length >
        maxRepairing
      )
    ),
};

/** The further promises of a simulation with silences, batches, reminders and lasting faults. */
export const OPERATED_PROMISES: Readonly<Record<string, Precondition>> = {
  "a member that stays down has an alert": ({ calms }, truth) =>
    calms.some(({ atMs }) =>
      truth.members(atMs).some((node) =>
        truth.absence(node, atMs) === "down" &&
        !truth.mayBeHeld({ kind: "member", about: "", node }, "alerts", atMs)
      )
    ),
  "a failure under a silence raises no alert": ({ failures }, truth) =>
    failures.some((each) =>
      truth.holds(toCase(each), "alerts")
        .some(({ confirmed }) => confirmed && overlaps(confirmed, each.fromMs))
    ),
  "a failure under a silence is not repaired": ({ failures }, truth) =>
    failures.some((each) =>
      each.repairable && truth.holds(toCase(each), "repairs")
        .some(({ confirmed }) => confirmed && overlaps(each, confirmed.fromMs, confirmed.untilMs!))
    ),
  "a lasting failure has reminders": ({ notices }) =>
    notices.some(({ state, kind }) => state === "reminder" && kind === "check"),
  "a batch runs at most once": ({ actions }) => actions.some(({ kind }) => kind === "batch"),
};

/** The names of the promises that a trial has tested. */
export function listTested(
  promises: Readonly<Record<string, Precondition>>,
  evidence: Evidence,
): string[] {
  const truth = new Truth(evidence);
  return Object.keys(promises).filter((name) => promises[name]!(evidence, truth));
}

function toCase({ node, check }: Failure) {
  return { kind: "check", about: check, node };
}
