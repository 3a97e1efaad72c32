/**
 * Notices when many checks start in quick succession. A helper process then waits for their requests, since
 * it costs as much as dozens of checks.
 * @module
 */
import type { Clock, Timers } from "../../platform/runtime.ts";

/** A burst is this many steps within `WINDOW_MS`. A check has about three, so a few checks are not delayed. */
const BURST_STEPS = 64;
const WINDOW_MS = 250;
const WAIT_MAX_MS = 100;
/** A burst has ended if no step starts for this time. */
const GAP_MS = 4;

/** The recent steps of checks on a host. */
export class CheckBurst {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #timers: Timers;
  /** A ring with the times of the last starts. */
  readonly #startsMs = new Float64Array(BURST_STEPS).fill(-Infinity);
  #count = 0;

  constructor(clock: Pick<Clock, "nowMs">, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** To be called when a step of a check starts. */
  noteStart(): void {
    this.#startsMs[this.#count++ % BURST_STEPS] = this.#clock.nowMs();
  }

  /** Resolves when the burst has ended, or after `maxMs`. Without a burst, it resolves at once. */
  async awaitEnd({ maxMs = WAIT_MAX_MS, gapMs = GAP_MS } = {}): Promise<void> {
    const beginMs = this.#clock.nowMs();
    if (beginMs - this.#startsMs[this.#count % BURST_STEPS]! > WINDOW_MS) return;
    for (let seen = 0; seen < this.#count && this.#clock.nowMs() - beginMs < maxMs;) {
      seen = this.#count;
      await new Promise<void>((resolve) => this.#timers.after(gapMs, resolve));
    }
  }
}
