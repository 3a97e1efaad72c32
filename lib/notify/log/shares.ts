/**
 * Shares a limited room of a notification log, so that a schedule which fails everywhere leaves some
 * of it to the others, and its warnings some to its critical alerts.
 * @module
 */
import type { Severity } from "../../model/check.ts";

/** One schedule and severity takes at most this many times the room that stays free. */
const SHARE = 4;

/** The alerts that have one share. */
export interface ShareHolder {
  readonly schedule?: string | undefined;
  readonly severity: Severity;
}

/** How much of a room each schedule and severity has taken. */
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

  /** Counts what a holder has, also if that is more than it may take now. */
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
