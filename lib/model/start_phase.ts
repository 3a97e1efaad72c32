/**
 * The phase of a daemon's start in which it catches up with its cluster. Until the end of that phase, its
 * schedules, its members and its notification logs may be outdated.
 * @module
 */
import type { Outcome } from "./check.ts";
import { ReasonError } from "./private_span.ts";
import { findCode } from "./outcome_code.ts";

/** Why a member cannot list the schedules. */
export const UNSYNCED_SCHEDULES =
  "this member has not caught up with the schedules of its cluster yet";

/** How far a daemon has caught up. `daemon/catch_up_phase.ts` has the rules. */
export interface StartPhase {
  /** Present until the daemon has caught up or has given that up, and resolves then. */
  readonly pending: Promise<void> | undefined;
  /**
   * Whether it has caught up at least with most members. That is enough to send notifications, but not to
   * change a host.
   */
  readonly hasMajority: boolean;
  /**
   * Waits for a catch-up that takes only seconds. All callers share one deadline, since a catch-up that misses
   * it takes minutes. Never rejects.
   */
  waitBriefly(): Promise<void>;
}

/** The error of a check that needs the schedules or the members of the cluster, before this member has them. */
export class UnsyncedError extends ReasonError {
  constructor(text = UNSYNCED_SCHEDULES) {
    super(text, { codes: [{ type: "transient", text, unsynced: true }] });
  }
}

/** Whether an outcome comes from an `UnsyncedError`, so that its check must run again after the phase. */
export function isUnsynced(outcome: Outcome): boolean {
  return findCode(outcome, "transient")?.unsynced === true;
}
