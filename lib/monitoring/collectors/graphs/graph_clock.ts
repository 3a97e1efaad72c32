/**
 * The time of samples, which goes on across restarts. It is the Unix time, so that the time in which the daemon
 * was stopped or suspended counts. But a wrong system clock must neither reorder samples nor expire them all: if
 * that clock goes back, or jumps ahead by more than samples are kept, this one goes on without a jump.
 *
 * If such a jump happens between two sessions, the host may really have been off for that long. The earlier samples
 * are then kept but hidden, until the system clock returns to a plausible time.
 *
 * A smaller jump ahead may be a suspension, so this clock follows it. If the system clock soon goes back, the jump
 * was an error. The stored times stay, and a `ClockCorrection` takes the jump out of their ages.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";

/** How long a sample is kept on disk. */
export const RETENTION_MS: number = 30 * 24 * 3_600_000;
/** The system clock may lag this much behind the monotonic one between two readings. */
const TOLERANCE_MS = 2_000;

/** For this long after a jump ahead, a jump back corrects it. */
const CORRECTION_MS = 3_600_000;
/** Maximum number of corrections. The samples before the oldest one are shown too early. */
export const CORRECTIONS_MAX = 16;

/** From `fromMs` on, the times of a `GraphClock` are `aheadMs` ahead of the true time. */
export interface ClockCorrection {
  readonly fromMs: number;
  readonly aheadMs: number;
}

/** What a `GraphClock` needs to go on in the next session. */
export interface ClockState {
  readonly lastMs: number;
  /** How far it is ahead of the system clock. */
  readonly skewMs: number;
  /** The samples before this time are hidden. */
  readonly shownFromMs?: number | undefined;
  /** The oldest first. */
  readonly corrections?: readonly ClockCorrection[] | undefined;
}

/** A clock that never goes back. */
export class GraphClock {
  readonly #clock: Clock;
  #lastMs: number;
  #skewMs = 0;
  #shownFromMs: number | undefined;
  /** The monotonic time of `#lastMs`. */
  #readMs: number;
  #corrections: readonly ClockCorrection[] | undefined;
  /** The last jump ahead in this session. */
  #jump: { readonly toMs: number; readonly lengthMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lastMs = clock.wallMs();
    this.#readMs = clock.nowMs();
  }

  /** The state as of the last reading. */
  get state(): ClockState {
    return {
      lastMs: this.#lastMs,
      skewMs: this.#skewMs,
      shownFromMs: this.#shownFromMs,
      corrections: this.#corrections,
    };
  }

  /** Goes on from the last session. Only the system clock can say how long ago that was. */
  resume({ lastMs, skewMs, shownFromMs, corrections }: ClockState): void {
    const isExpired = this.#clock.wallMs() + skewMs > lastMs + RETENTION_MS;
    this.#lastMs = isExpired ? lastMs + TOLERANCE_MS : lastMs;
    this.#shownFromMs = isExpired ? this.#lastMs : shownFromMs;
    this.#skewMs = skewMs;
    this.#corrections = corrections;
    this.#readMs = this.#clock.nowMs();
  }

  /** The time from which a graph of the last `spanMs` shows samples and marks. */
  findStartMs(spanMs: number): number {
    const startMs = this.correct(this.read()) - spanMs;
    const aheadMs = this.#findAheadMs(({ fromMs, aheadMs }) => fromMs - aheadMs <= startMs);
    return Math.max(startMs + aheadMs, this.#shownFromMs ?? -Infinity);
  }

  /** A time of this clock without the jumps that were errors. The difference of two results is a true duration. */
  correct(timeMs: number): number {
    return timeMs - this.#findAheadMs(({ fromMs }) => fromMs <= timeMs);
  }

  /** The present time in milliseconds. */
  read(): number {
    const wallMs = this.#clock.wallMs();
    const nowMs = this.#clock.nowMs();
    const expectedMs = this.#lastMs + nowMs - this.#readMs;
    const isPlausible = (skewMs: number) =>
      wallMs + skewMs >= expectedMs - TOLERANCE_MS && wallMs + skewMs <= expectedMs + RETENTION_MS;
    const aheadMs = this.#corrections?.at(-1)?.aheadMs ?? 0;
    if (isPlausible(aheadMs)) {
      this.#skewMs = aheadMs;
      this.#shownFromMs = undefined;
    } else if (!isPlausible(this.#skewMs)) {
      this.#takeBackJump(expectedMs - wallMs - this.#skewMs, aheadMs);
      this.#skewMs = expectedMs - wallMs;
    }
    this.#readMs = nowMs;
    this.#lastMs = Math.max(this.#lastMs, wallMs + this.#skewMs);
    const lengthMs = this.#lastMs - expectedMs;
    if (lengthMs > TOLERANCE_MS) this.#jump = { toMs: this.#lastMs, lengthMs };
    return this.#lastMs;
  }

  #findAheadMs(hasBegun: (correction: ClockCorrection) => boolean): number {
    return (this.#corrections?.findLast(hasBegun) ?? this.#corrections?.[0])?.aheadMs ?? 0;
  }

  /** Corrects the last jump ahead, if that explains why the system clock has gone back by `backMs`. */
  #takeBackJump(backMs: number, aheadMs: number): void {
    if (this.#jump === undefined || backMs <= 0) return;
    const { toMs, lengthMs } = this.#jump;
    if (this.#lastMs - toMs > CORRECTION_MS || backMs > lengthMs * 1.01 + TOLERANCE_MS) return;
    this.#jump = undefined;
    this.#corrections = [
      ...this.#corrections ?? [{ fromMs: 0, aheadMs: 0 }],
      // The times of samples are rounded down.
      { fromMs: toMs - TOLERANCE_MS / 2, aheadMs: aheadMs + Math.min(backMs, lengthMs) },
    ].slice(-CORRECTIONS_MAX);
  }
}
