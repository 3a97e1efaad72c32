/**
 * The time of samples, which goes on across restarts. It is the Unix time, so that the time in which the daemon
 * was stopped or suspended counts. But a wrong system clock must neither reorder samples nor expire them all: if
 * that clock goes back, or jumps ahead by more than samples are kept, this one goes on without a jump.
 *
 * If such a jump happens between two sessions, the host may really have been off for that long. The earlier samples
 * are then kept but hidden, until the system clock returns to a plausible time.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";

/** How long a sample is kept on disk. */
export const RETENTION_MS: number = 30 * 24 * 3_600_000;
/** The system clock may lag this much behind the monotonic one between two readings. */
const TOLERANCE_MS = 2_000;

/** What a `GraphClock` needs to go on in the next session. */
export interface ClockState {
  readonly lastMs: number;
  /** How far it is ahead of the system clock. */
  readonly skewMs: number;
  /** The samples before this time are hidden. */
  readonly shownFromMs?: number | undefined;
}

/** A clock that never goes back. */
export class GraphClock {
  readonly #clock: Clock;
  #lastMs: number;
  #skewMs = 0;
  #shownFromMs: number | undefined;
  /** The monotonic time of `#lastMs`. */
  #readMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lastMs = clock.wallMs();
    this.#readMs = clock.nowMs();
  }

  /** The state as of the last reading. */
  get state(): ClockState {
    return { lastMs: this.#lastMs, skewMs: this.#skewMs, shownFromMs: this.#shownFromMs };
  }

  /** Goes on from the last session. Only the system clock can say how long ago that was. */
  resume({ lastMs, skewMs, shownFromMs }: ClockState): void {
    const isExpired = this.#clock.wallMs() + skewMs > lastMs + RETENTION_MS;
    this.#lastMs = isExpired ? lastMs + TOLERANCE_MS : lastMs;
    this.#shownFromMs = isExpired ? this.#lastMs : shownFromMs;
    this.#skewMs = skewMs;
    this.#readMs = this.#clock.nowMs();
  }

  /** The time from which a graph of the last `spanMs` shows samples and marks. */
  findStartMs(spanMs: number): number {
    return Math.max(this.read() - spanMs, this.#shownFromMs ?? -Infinity);
  }

  /** The present time in milliseconds. */
  read(): number {
    const wallMs = this.#clock.wallMs();
    const nowMs = this.#clock.nowMs();
    const expectedMs = this.#lastMs + nowMs - this.#readMs;
    const isPlausible = (skewMs: number) =>
      wallMs + skewMs >= expectedMs - TOLERANCE_MS && wallMs + skewMs <= expectedMs + RETENTION_MS;
    if (isPlausible(0)) {
      this.#skewMs = 0;
      this.#shownFromMs = undefined;
    } else if (!isPlausible(this.#skewMs)) this.#skewMs = expectedMs - wallMs;
    this.#readMs = nowMs;
    this.#lastMs = Math.max(this.#lastMs, wallMs + this.#skewMs);
    return this.#lastMs;
  }
}
