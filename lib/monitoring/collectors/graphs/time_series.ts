/**
 * The samples of one measured value in the last 24 hours, in a fixed amount of memory.
 *
 * When the buffer is full, it is downsampled: the latest samples stay, and of the others the lowest and the
 * highest of each step.
 *
 * Invariants:
 * - Every sample was measured, at its time. Nothing is averaged or interpolated.
 * - The lowest and the highest sample of each step stay for 24 hours.
 * - Downsampling may widen a gap, but never closes one.
 * @module
 */

/** How long a sample is kept. */
export const RETENTION_MS: number = 24 * 3_600_000;
/** Maximum number of samples. Each takes 13 bytes. */
export const SAMPLES_MAX = 300;
/** The latest samples, which are not downsampled. */
const RECENT_SAMPLES = 60;
/** The unit of the stored times. 32 bits of it last for 13 years. */
const TICK_MS = 100;
const STEP_TICKS = 15 * 60_000 / TICK_MS;
/** Downsampling frees at least this many places, so that it is rare. */
const FREED_MIN = 20;

/** Samples without a gap between them, the oldest first. */
export interface Segment {
  readonly agesMs: readonly number[];
  readonly values: readonly number[];
}

/** One value over time. All times are milliseconds since a fixed start, by the monotonic clock. */
export class TimeSeries {
  readonly #values = new Float64Array(SAMPLES_MAX);
  readonly #ticks = new Uint32Array(SAMPLES_MAX);
  /** 1 for a sample that follows a gap. */
  readonly #gaps = new Uint8Array(SAMPLES_MAX);
  #length = 0;

  /** The value of the latest sample. */
  get latest(): number {
    return this.#values[this.#length - 1] ?? NaN;
  }

  /** The time of the latest sample. */
  get latestMs(): number {
    return (this.#ticks[this.#length - 1] ?? -Infinity) * TICK_MS;
  }

  /** Adds a sample. */
  add(atMs: number, value: number, { followsGap }: { readonly followsGap: boolean }): void {
    const tick = Math.floor(Math.max(atMs, this.latestMs + TICK_MS) / TICK_MS);
    if (this.#length === SAMPLES_MAX) {
      this.#downsample(atMs, { keepsEdges: true });
      if (this.#length > SAMPLES_MAX - FREED_MIN) this.#downsample(atMs, { keepsEdges: false });
    }
    this.#values[this.#length] = value;
    this.#ticks[this.#length] = tick;
    this.#gaps[this.#length] = Number(followsGap);
    this.#length++;
  }

  /** The samples of the 24 hours before `nowMs`. */
  listSegments(nowMs: number): Segment[] {
    const segments: { agesMs: number[]; values: number[] }[] = [];
    for (let index = this.#findFirst(nowMs); index < this.#length; index++) {
      if (segments.length === 0 || this.#gaps[index]) segments.push({ agesMs: [], values: [] });
      const { agesMs, values } = segments.at(-1)!;
      agesMs.push(Math.max(0, Math.floor(nowMs - this.#ticks[index]! * TICK_MS)));
      values.push(this.#values[index]!);
    }
    return segments;
  }

  /** The index of the first sample that has not expired. */
  #findFirst(nowMs: number): number {
    let index = 0;
    while (index < this.#length && nowMs - this.#ticks[index]! * TICK_MS > RETENTION_MS) index++;
    return index;
  }

  /** With `keepsEdges`, the samples on both sides of each gap stay too. */
  #downsample(nowMs: number, { keepsEdges }: { readonly keepsEdges: boolean }): void {
    const first = this.#findFirst(nowMs);
    const recent = this.#length - RECENT_SAMPLES;
    const extremes = this.#findExtremes(first, recent);
    let length = 0;
    let gap = 0;
    for (let index = first; index < this.#length; index++) {
      gap |= this.#gaps[index]!;
      const isEdge = index === first || this.#gaps[index] || this.#gaps[index + 1];
      if (index < recent && !extremes.has(index) && !(keepsEdges && isEdge)) continue;
      this.#values[length] = this.#values[index]!;
      this.#ticks[length] = this.#ticks[index]!;
      this.#gaps[length] = gap;
      gap = 0;
      length++;
    }
    this.#length = length;
  }

  /** The indexes of the lowest and the highest sample of each step, among those from `start` to before `end`. */
  #findExtremes(start: number, end: number): Set<number> {
    const extremes = new Set<number>();
    const values = this.#values;
    const findStep = (index: number) => Math.floor(this.#ticks[index]! / STEP_TICKS);
    for (let index = start; index < end;) {
      const step = findStep(index);
      let lowest = index;
      let highest = index;
      for (; index < end && findStep(index) === step; index++) {
        if (values[index]! < values[lowest]!) lowest = index;
        if (values[index]! > values[highest]!) highest = index;
      }
      extremes.add(lowest).add(highest);
    }
    return extremes;
  }
}
