/**
 * Lengthens the timeouts of a process that lacks CPU time. Such a process reads its answers late. With its
 * normal timeouts it would blame its peers, and spend the little time that it has on retries.
 * @module
 */
import type { Clock, Timers } from "./runtime.ts";

/** The lag is the delay that `LATE_SAMPLES` of the last `WINDOW_SAMPLES` timers had at least. */
const LATE_SAMPLES = 4;
const WINDOW_SAMPLES = 50;
/** Above this lag, timeouts grow in proportion to it. */
const NORMAL_LAG_MS = 150;
const FACTOR_MAX = 6;
/** A process that has saved work may look healthy for a while, although it has no more CPU time. */
const RECOVERY_MS = 120_000;

/** Measures the lag of the event loop on timers that exist anyway. */
export class Slowdown {
  readonly #clock: Pick<Clock, "nowMs">;
  #delaysMs: number[] = [];
  #sampledMs = -Infinity;
  #factor = 1;
  /** The factors that no later one has reached, the highest first. */
  #peaks: { readonly factor: number; readonly untilMs: number }[] = [];

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** By how much to multiply a timeout: 1 on a healthy host, also after one freeze of any length. */
  get factor(): number {
    return this.#factor;
  }

  /** The highest factor within `RECOVERY_MS`. */
  get recentFactor(): number {
    return this.#peaks.find(({ untilMs }) => this.#clock.nowMs() < untilMs)?.factor ?? 1;
  }

  /** Whether the factor has been above 1 lately, so that optional work should wait. */
  get isSlow(): boolean {
    return this.recentFactor > 1;
  }

  /** Returns timers whose delays are measured. */
  watch(timers: Timers): Timers {
    return {
      after: (delayMs, callback) => {
        const dueMs = this.#clock.nowMs() + delayMs;
        return timers.after(delayMs, () => {
          this.#sample(dueMs);
          callback();
        });
      },
    };
  }

  #sample(dueMs: number): void {
    // All timers that one stall has delayed count once.
    if (dueMs <= this.#sampledMs) return;
    this.#sampledMs = this.#clock.nowMs();
    const delayMs = this.#sampledMs - dueMs;
    if (this.#delaysMs.push(delayMs) > WINDOW_SAMPLES) this.#delaysMs.shift();
    if (this.#factor === 1 && delayMs <= NORMAL_LAG_MS) return;
    const lagMs = this.#delaysMs.toSorted((a, b) => b - a)[LATE_SAMPLES - 1] ?? 0;
    this.#factor = Math.min(FACTOR_MAX, Math.max(1, lagMs / NORMAL_LAG_MS));
    this.#peaks = this.#peaks.filter((it) =>
      it.factor > this.#factor && it.untilMs > this.#sampledMs
    );
    this.#peaks.push({ factor: this.#factor, untilMs: this.#sampledMs + RECOVERY_MS });
  }
}
