/**
 * A clock for a machine that may be suspended. The operating system's monotonic clock stands still during a
 * suspend. Without a correction, an old batch would look new.
 * @module
 */
import { CLOCK_STEP_MIN_MS } from "../limits.ts";
import type { Clock } from "./runtime.ts";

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
}
