/**
 * The samples of one measured value in the last 24 hours, in a fixed amount of memory. When the buffer is full,
 * it is downsampled: the latest samples stay, and of the others the peaks of every 15 minutes.
 * @module
 */
import { downsample, type Sample } from "./samples.ts";

/** How long a sample is kept in memory. */
export const DAY_MS: number = 24 * 3_600_000;
/** Maximum number of samples. Each takes 13 bytes. */
export const SAMPLES_MAX = 300;
/** The unit of the stored times. 32 bits of it last for 13 years. */
export const TICK_MS = 100;
/** The latest samples, which are not downsampled. */
const RECENT_SAMPLES = 60;
const STEP_MS = 15 * 60_000;
/** Downsampling frees at least this many places, so that it is rare. */
const FREED_MIN = 20;

/** One value over time. All times are by the `GraphClock`. */
export class TimeSeries {
  readonly #values = new Float64Array(SAMPLES_MAX);
  /** Since `#firstTick`. */
  readonly #ticks = new Uint32Array(SAMPLES_MAX);
  /** 1 for a sample that follows a gap. */
  readonly #gaps = new Uint8Array(SAMPLES_MAX);
  #firstTick = 0;
  #length = 0;

  /** Whether the value is a total that only rises, and whose rate is of interest. */
  readonly isCounter: boolean;

  constructor({ isCounter }: { readonly isCounter: boolean }) {
    this.isCounter = isCounter;
  }

  /** The value of the latest sample. */
  get latest(): number {
    return this.#values[this.#length - 1] ?? NaN;
  }

  /** The time of the latest sample. */
  get latestMs(): number {
    return this.#length === 0 ? -Infinity : this.#readTime(this.#length - 1);
  }

  /** Adds a sample. A counter that was reset gets a gap. */
  add(atMs: number, value: number, { followsGap }: { readonly followsGap: boolean }): void {
    const tick = Math.floor(Math.max(atMs, this.latestMs + TICK_MS) / TICK_MS);
    const isReset = this.isCounter && value < this.latest;
    if (this.#length === SAMPLES_MAX) this.#downsample(atMs);
    this.#append(tick, value, followsGap || isReset);
  }

  /** The samples from `fromMs` on, the oldest first. */
  list(fromMs = -Infinity): Sample[] {
    let first = this.#length;
    while (first > 0 && this.#readTime(first - 1) >= fromMs) first--;
    const samples: Sample[] = [];
    for (let index = first; index < this.#length; index++) {
      const followsGap = this.#gaps[index] === 1;
      samples.push({ atMs: this.#readTime(index), value: this.#values[index]!, followsGap });
    }
    return samples;
  }

  #readTime(index: number): number {
    return (this.#firstTick + this.#ticks[index]!) * TICK_MS;
  }

  #append(tick: number, value: number, followsGap: boolean): void {
    if (this.#length === 0) this.#firstTick = tick;
    this.#values[this.#length] = value;
    this.#ticks[this.#length] = tick - this.#firstTick;
    // Whatever came before the first sample is gone.
    this.#gaps[this.#length] = Number(followsGap || this.#length === 0);
    this.#length++;
  }

  #downsample(nowMs: number): void {
    const fromMs = Math.min(nowMs - DAY_MS, this.#readTime(this.#length - RECENT_SAMPLES));
    const kept = downsample(this.list(fromMs), {
      stepMs: STEP_MS,
      max: SAMPLES_MAX - FREED_MIN,
      recent: RECENT_SAMPLES,
      isCounter: this.isCounter,
    });
    this.#length = 0;
    for (const { atMs, value, followsGap } of kept) this.#append(atMs / TICK_MS, value, followsGap);
  }
}
