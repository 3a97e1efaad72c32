/**
 * Divides the limited capacity of a notification log. A schedule that fails everywhere must leave room for
 * other schedules, and its warnings must leave room for its critical alerts.
 * @module
 */
import type { Severity } from "../../../model/check.ts";

/** One schedule and severity may use at most this many times the capacity that remains free. */
const SHARE = 4;

/** The alerts that have one share. */
export interface ShareHolder {
  readonly schedule?: string | undefined;
  readonly severity: Severity;
}

/** How much of the capacity each schedule and severity uses. */
export class Shares {
  readonly #taken = new Map<string, number>();
  #free: number;

  constructor(room: number) {
    this.#free = room;
  }

  /** How much more a holder may take. */
  roomFor(holder: ShareHolder): number {
    return Math.max(0, Math.ceil((SHARE * this.#free - this.#takenBy(holder)) / (SHARE + 1)));
  }

  /** Records usage, even if it exceeds what the holder may take now. */
  take(holder: ShareHolder, amount: number): void {
    this.#taken.set(keyOf(holder), this.#takenBy(holder) + amount);
    this.#free -= amount;
  }

  #takenBy(holder: ShareHolder): number {
    return this.#taken.get(keyOf(holder)) ?? 0;
  }
}

function keyOf({ schedule, severity }: ShareHolder): string {
  return `${schedule} ${severity}`;
}
