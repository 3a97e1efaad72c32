/**
 * Measures the age of batches on a machine that may be suspended, in a process that may be stopped for a
 * while. The operating system's monotonic clock stands still during a suspend, and messages that arrived
 * before a pause are read only after it. Without a correction, an old batch would look new.
 * @module
 */
import { CLOCK_STEP_MIN_MS } from "../base/limits.ts";
import type { Clock } from "./runtime.ts";

/**
 * If `awake` is not called for this long, the process was paused: stopped by a signal, frozen or suspended.
 */
const PAUSE_MIN_MS = 2_000;
/** For how long after a pause messages from before it may still come. */
const BACKLOG_MS = 10_000;

/**
 * A monotonic clock that includes suspends. If the wall clock has gained more than `CLOCK_STEP_MIN_MS` on the
 * monotonic clock since the last reading, the machine counts as suspended for that time. This also detects a
 * paused virtual machine.
 *
 * Setting the wall clock ahead looks the same, and makes batches expire early on this node. Setting it back
 * has no effect.
 */
export class SuspendClock implements Clock {
  readonly #clock: Clock;
  #aheadMs: number;
  #suspendedMs = 0;
  #awakeMs: number | undefined;
  #pause = { ms: 0, endMs: -Infinity };

  /** Begins with no suspension. */
  constructor(clock: Clock) {
    this.#clock = clock;
    this.#aheadMs = clock.wallMs() - clock.nowMs();
  }

  /** Monotonic milliseconds, with those of suspensions since the first reading. */
  nowMs(): number {
    const nowMs = this.#clock.nowMs();
    const aheadMs = this.#clock.wallMs() - nowMs;
    const stepMs = aheadMs - this.#aheadMs;
    this.#aheadMs = aheadMs;
    if (stepMs > CLOCK_STEP_MIN_MS) this.#suspendedMs += stepMs;
    return nowMs + this.#suspendedMs;
  }

  /** Milliseconds since the Unix epoch. */
  wallMs(): number {
    return this.#clock.wallMs();
  }

  /** Notes that this process runs. To be called at least once a second. */
  awake(): void {
    const nowMs = this.nowMs();
    const ms = nowMs - (this.#awakeMs ?? nowMs);
    // Add the previous pause: a message that waited during it may have waited during this pause too.
    if (ms >= PAUSE_MIN_MS) this.#pause = { ms: this.#lastPauseMs(nowMs - ms) + ms, endMs: nowMs };
    this.#awakeMs = nowMs;
  }

  /**
   * How long a message that is read now may have waited for this process: its last pause, if that has
   * just ended; 0 before the first call of `awake`.
   */
  waitedMs(): number {
    if (this.#awakeMs === undefined) return 0;
    this.awake();
    return this.#lastPauseMs(this.nowMs());
  }

  #lastPauseMs(nowMs: number): number {
    const { ms, endMs } = this.#pause;
    return nowMs - endMs < BACKLOG_MS ? ms : 0;
  }
}
