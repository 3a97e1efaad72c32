/**
 * How long ago batches were issued, on a machine that may be suspended and in a process that may be
 * stopped for a while. The operating system's monotonic clock stands still while a machine is
 * suspended, and what came before a pause is read only after it: an old batch would pass for a new one.
 * @module
 */
import { CLOCK_STEP_MIN_MS } from "../base/limits.ts";
import type { Clock } from "./runtime.ts";

/** A process that says less often that it runs was paused: stopped by a signal, frozen or suspended. */
const PAUSE_MIN_MS = 2_000;
/** For how long after a pause messages from before it may still come. */
const BACKLOG_MS = 10_000;

/**
 * Compares the wall clock with the monotonic one: if it is ahead by more than `CLOCK_STEP_MIN_MS` since
 * the last reading, the machine was suspended. This also finds a virtual machine that was paused. A
 * clock that an operator sets ahead looks the same, and a batch then expires early on this node. A
 * wall clock that is set back changes nothing.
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
    // What waited during the last pause may have waited during this one too.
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
