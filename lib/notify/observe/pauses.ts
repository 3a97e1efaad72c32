/**
 * A process that was stopped, or whose machine was suspended, wakes with an old status and an old log.
 * Its own runs are overdue, and other senders have told what it was about to tell. So it rests first.
 * @module
 */
import type { Clock, Timers } from "../../runtime/runtime.ts";
import { SuspendClock } from "../../runtime/suspend_clock.ts";

/** A process was paused if it has not run for this time. It then rests for as long. */
const PAUSE_MS = 10_000;
const TICK_MS = 2_000;

/** Notices the pauses of one sender. */
export class Pauses {
  readonly #clock: Clock;
  readonly #timers: Timers;
  #awakeMs: number | undefined;
  /** Present from a pause until the first round after its rest. */
  #restUntilMs: number | undefined;

  constructor(clock: Clock, timers: Timers) {
    this.#clock = new SuspendClock(clock);
    this.#timers = timers;
  }

  /** Waits for some work, which is no pause however long it takes. */
  async watch<Result>(work: Promise<Result>): Promise<Result> {
    const tick = () => {
      this.#noteAwake();
      cancel = this.#timers.after(TICK_MS, tick);
    };
    let cancel = () => {};
    tick();
    try {
      return await work;
    } finally {
      cancel();
    }
  }

  /** Whether a round must be left out. Further pauses do not prolong a rest, so that it ends. */
  mustRest(): boolean {
    this.#noteAwake();
    if (this.#awakeMs! >= (this.#restUntilMs ?? 0)) this.#restUntilMs = undefined;
    return this.#restUntilMs !== undefined;
  }

  /** To be called when there are no rounds, which is no pause either. */
  reset(): void {
    this.#awakeMs = this.#restUntilMs = undefined;
  }

  #noteAwake(): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs - (this.#awakeMs ?? nowMs) >= PAUSE_MS) this.#restUntilMs ??= nowMs + PAUSE_MS;
    this.#awakeMs = nowMs;
  }
}
