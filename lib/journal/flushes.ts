/**
 * Group commit: decides when the journal writes the records that wait. A commit and a timer each cost more
 * than a record.
 * @module
 */
import type { Timers } from "../runtime.ts";

/** When a record is written at the latest: in a microtask, after this turn of the event loop, or after 5 s. */
export type Urgency = "now" | "turn" | "later";

const DELAY_MS: Readonly<Record<Urgency, number>> = { now: -1, turn: 0, later: 5_000 };

/** Calls back once for any number of requests, as early as the most urgent one asks for. */
export class Flushes {
  readonly #timers: Timers;
  readonly #flush: () => void;
  #next: { readonly delayMs: number; readonly cancel?: () => void } | undefined;
  #closed = false;

  /** Calls nothing before `request`. */
  constructor(timers: Timers, flush: () => void) {
    this.#timers = timers;
    this.#flush = flush;
  }

  /** Whether `close` was called. */
  get closed(): boolean {
    return this.#closed;
  }

  /** Asks for a flush; it never happens inside this call. */
  request(urgency: Urgency): void {
    const delayMs = DELAY_MS[urgency];
    if (this.#closed || delayMs >= (this.#next?.delayMs ?? Infinity)) return;
    this.#next?.cancel?.();
    const flush = () => {
      this.#next = undefined;
      if (!this.#closed) this.#flush();
    };
    if (urgency === "now") {
      this.#next = { delayMs };
      void Promise.resolve().then(flush);
    } else this.#next = { delayMs, cancel: this.#timers.after(delayMs, flush) };
  }

  /** Calls back no more. */
  close(): void {
    this.#closed = true;
    this.#next?.cancel?.();
  }
}
