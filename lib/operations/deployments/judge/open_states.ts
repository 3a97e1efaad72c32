/**
 * The states of an open failure, and the tables of its transitions. `open_failures.ts` reads their facts.
 *
 * An _open failure_ is a check that one step of a deployment has broken, and that a later step may fix. For example,
 * step 0 moves an application to a new port, and the proxy's check fails until step 1 reconfigures the proxy. Its
 * _span_ is `{ since: 0, until: 1 }`, and "its step" below is `until`.
 *
 * ```text
 *            opens              its step begins           that step ends
 * (none) ───────────► waiting ──────────────────► due ──────────────────► past
 *                        │                         │
 *                        └────── fix proven ◄──────┘
 * ```
 *
 * No entry is ever removed from the list, since a request through a load balancer may pass by luck.
 * @module
 */
import type { FailureSpan } from "../open_failure.ts";

/**
 * Where an open failure stands, seen from the step in progress.
 * - `ahead`: a later step has caused it, in an earlier try of the deployment.
 * - `waiting`: the step that must end it is still to come.
 * - `due`: the step in progress must end it.
 * - `past`: that step is over, so the check must pass. The entry still ties the steps together for a rollback.
 *
 * With `isFixProven`, a due or past failure has ended on a member that got the step `until`.
 */
export type OpenState = "ahead" | "waiting" | "due" | "past";

/** The state of an open failure while a step is in progress. */
export function readOpenState({ since, until }: FailureSpan, step: number): OpenState {
  if (until < step) return "past";
  if (step < since) return "ahead";
  return step === until ? "due" : "waiting";
}

/**
 * What a failing check changes in the list of open failures.
 * - `none`: it is not open, and counts.
 * - `opens`: it gets an entry.
 * - `moves`: its entry gets the new span, and the further members.
 * - `spreads`: its entry only gets the further members.
 */
export type OpenChange = "none" | "opens" | "moves" | "spreads";

/** What is known of a check that fails in an inspection. */
export interface OpenFacts {
  /** It has an entry that is not past. */
  readonly isOpen: boolean;
  /** The step in progress has opened that entry. */
  readonly isOpenedByStep: boolean;
  /** The check belongs to the schedule of the step in progress. */
  readonly isOfStep: boolean;
  /** A step that may end it is still to come, or must first reach all its members. */
  readonly hasSpan: boolean;
  /** It fails on a member that already has the later step, and no other member can be the cause. */
  readonly followsFix: boolean;
}

/** Whether the step in progress is taken for the cause of a failure, so that it may wait for a later one. */
export function isCausedByStep(facts: Omit<OpenFacts, "hasSpan" | "followsFix">): boolean {
  // A step must pass its own checks.
  return facts.isOpen ? facts.isOpenedByStep : !facts.isOfStep;
}

/** The change that a failing check makes. */
export function judgeOpenChange(facts: OpenFacts): OpenChange {
  const getsSpan = facts.hasSpan && isCausedByStep(facts);
  if (facts.isOpen) return getsSpan ? "moves" : "spreads";
  return getsSpan && !facts.followsFix ? "opens" : "none";
}

/** What an inspection shows of one open failure. */
export interface ProofFacts {
  readonly state: OpenState;
  /** It has ended on a member that the step in progress has repaired. */
  readonly hasEnded: boolean;
  /** One of the waiting and due failures has ended, and none still fails anywhere. */
  readonly isCompleteFix: boolean;
  /** It has ended on a member that the step `until` has repaired, as in an earlier try of the deployment. */
  readonly hasEndedWithFix: boolean;
}

/**
 * Whether an inspection proves which step is the fix of an open failure.
 * - `early`: the step in progress, although a later one was expected to be.
 * - `in time`: the expected one.
 */
export function judgeProof(facts: ProofFacts): "unproven" | "early" | "in time" {
  if (facts.state === "waiting" && facts.isCompleteFix) return "early";
  if (facts.state === "waiting" && facts.hasEndedWithFix) return "in time";
  if (facts.state === "due" && (facts.hasEnded || facts.isCompleteFix)) return "in time";
  return "unproven";
}
