/**
 * Measures for how long this process did not run, because it was stopped, swapped out, throttled or busy.
 * @module
 */
import type { Runtime } from "./runtime.ts";

const TICK_MS = 250;
/** A timer may be this late on a healthy host. */
const TOLERANCE_MS = 100;

/** Adds up the delays of one timer, which runs only during measurements. */
export class StallMeter {
  readonly #runtime: Pick<Runtime, "clock" | "timers">;
  #measurements = 0;
  #totalMs = 0;
  #dueMs = Infinity;
  #cancelTimer = () => {};

  constructor(runtime: Pick<Runtime, "clock" | "timers">) {
    this.#runtime = runtime;
  }

  /** Runs `work`. Resolves with its result, and with the time for which the process stalled meanwhile. */
  async measure<T>(work: () => Promise<T>): Promise<{ result: T; stalledMs: number }> {
    if (this.#measurements++ === 0) this.#tickLater();
    const beforeMs = this.#readMs();
    try {
      return { result: await work(), stalledMs: this.#readMs() - beforeMs };
    } finally {
      if (--this.#measurements === 0) this.#cancelTimer();
    }
  }

  /** Includes the delay of the pending timer: after a stall, the work may end before that timer fires. */
  #readMs(): number {
    return this.#totalMs + Math.max(0, this.#runtime.clock.nowMs() - this.#dueMs - TOLERANCE_MS);
  }

  #tickLater(): void {
    this.#dueMs = this.#runtime.clock.nowMs() + TICK_MS;
    this.#cancelTimer = this.#runtime.timers.after(TICK_MS, () => {
      this.#totalMs = this.#readMs();
      this.#tickLater();
    });
  }
}
