/**
 * Detects that the process was stopped or the machine was suspended. The sender then has an old status and an
 * old log: its own runs look overdue, and other senders may have sent its pending messages. So it skips
 * rounds for a while.
 * @module
 */
import type { Clock, Timers } from "../../runtime/runtime.ts";
import { SuspendClock } from "../../runtime/suspend_clock.ts";

/** The process counts as paused if it has not run for this long. It then skips rounds for the same time. */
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

  /** Waits for some work. The wait does not count as a pause, however long it takes. */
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

  /** Whether to skip this round. Further pauses do not extend the skipping, so that it always ends. */
  mustRest(): boolean {
    this.#noteAwake();
    if (this.#awakeMs! >= (this.#restUntilMs ?? 0)) this.#restUntilMs = undefined;
    return this.#restUntilMs !== undefined;
  }

  /** Call this when rounds stop, so that the idle time does not count as a pause. */
  reset(): void {
    this.#awakeMs = this.#restUntilMs = undefined;
  }

  #noteAwake(): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs - (this.#awakeMs ?? nowMs) >= PAUSE_MS) this.#restUntilMs ??= nowMs + PAUSE_MS;
    this.#awakeMs = nowMs;
  }
}
