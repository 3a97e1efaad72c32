/**
 * Tells a broken release from a slow one. A release that has passed its own health check, and then keeps answering
 * with status 500, is not starting any more. Each further retry would only prolong the outage.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import type { Outcome } from "../../../model/check.ts";
import { findCode } from "../../../model/outcome_code.ts";

/** For how long a release may answer with status 500, for example while it reconnects to its database. */
const TOLERATED_MS = 5_000;

/** The checks of one verification that get the status 500. */
export class ServerErrors {
  readonly #clock: Clock;
  readonly #required: readonly string[];
  /** By check: when its unbroken series of that status began. */
  readonly #sinceMs = new Map<string, number>();
  #lasting: string | undefined;

  /** Only the `required` checks count. */
  constructor(clock: Clock, required: readonly string[]) {
    this.#clock = clock;
    this.#required = required;
  }

  /** The first check that has got the status for too long. */
  get lasting(): string | undefined {
    return this.#lasting;
  }

  /** Records an attempt of a check. Returns whether the verification has failed, by this check or by another. */
  note(check: string, outcome: Outcome): boolean {
    if (outcome.status === "fail" && isServerError(outcome) && this.#required.includes(check)) {
      const nowMs = this.#clock.nowMs();
      const sinceMs = this.#sinceMs.get(check) ?? nowMs;
      this.#sinceMs.set(check, sinceMs);
      if (nowMs - sinceMs >= TOLERATED_MS) this.#lasting ??= check;
    } else this.#sinceMs.delete(check);
    return this.#lasting !== undefined;
  }
}

/** Whether an `http` check has not passed because of the status 500. */
export function isServerError(outcome: Outcome | undefined): boolean {
  return outcome !== undefined && findCode(outcome, "server_error") !== undefined;
}
