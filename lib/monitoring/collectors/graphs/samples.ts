/**
 * The samples of a measured value, and their downsampling.
 *
 * Invariants:
 * - Every sample was measured, at its time. Nothing is averaged or interpolated.
 * - The lowest and the highest sample of each step stay. Of a counter, both ends of the steepest rise stay.
 * - Downsampling may widen a gap, but never closes one.
 * @module
 */

/** One measurement. Its time is by the `GraphClock`. */
export interface Sample {
  readonly atMs: number;
  readonly value: number;
  /** Whether no line leads to it from the sample before. */
  readonly followsGap: boolean;
}

/** Samples without a gap between them, the oldest first. */
export interface Segment {
  readonly agesMs: readonly number[];
  readonly values: readonly number[];
}

/** How coarse the result of `downsample` is. */
export interface SampleResolution {
  /** Each step keeps two samples. */
  readonly stepMs: number;
  /** The samples on both sides of each gap stay too, unless the result would be longer than this. */
  readonly max: number;
  /** The number of latest samples that all stay. Default: 1. */
  readonly recent?: number;
  readonly isCounter: boolean;
}

/** Reduces samples, which are ordered by time, to the peaks of each step. */
export function downsample(samples: readonly Sample[], resolution: SampleResolution): Sample[] {
  const { stepMs, max, recent = 1, isCounter } = resolution;
  const end = samples.length - recent;
  const peaks = new Set<number>();
  const findStep = (index: number) => Math.floor(samples[index]!.atMs / stepMs);
  for (let start = 0, next = 0; start < end; start = next) {
    while (next < end && findStep(next) === findStep(start)) next++;
    const [one, other] = (isCounter ? findSteepestRise : findExtremes)(samples, start, next);
    peaks.add(one).add(other);
  }
  const isPeak = (index: number) => index >= end || peaks.has(index);
  const isEdge = (index: number) =>
    index === 0 || samples[index]!.followsGap || samples[index + 1]!.followsGap;
  const withEdges = select(samples, (index) => isPeak(index) || isEdge(index));
  return withEdges.length <= max ? withEdges : select(samples, isPeak);
}

/** Splits samples at their gaps, and gives each its age at `nowMs`. */
export function listSegments(samples: readonly Sample[], nowMs: number): Segment[] {
  const segments: { agesMs: number[]; values: number[] }[] = [];
  for (const { atMs, value, followsGap } of samples) {
    if (segments.length === 0 || followsGap) segments.push({ agesMs: [], values: [] });
    segments.at(-1)!.agesMs.push(Math.max(0, Math.floor(nowMs - atMs)));
    segments.at(-1)!.values.push(value);
  }
  return segments;
}

/** A gap before a dropped sample moves to the next one that stays. */
function select(samples: readonly Sample[], isKept: (index: number) => boolean): Sample[] {
  const kept: Sample[] = [];
  let followsGap = false;
  samples.forEach((sample, index) => {
    followsGap ||= sample.followsGap;
    if (!isKept(index)) return;
    kept.push(followsGap === sample.followsGap ? sample : { ...sample, followsGap });
    followsGap = false;
  });
  return kept;
}

/** The indexes of the lowest and the highest sample from `start` to before `end`. */
function findExtremes(samples: readonly Sample[], start: number, end: number): [number, number] {
  let lowest = start;
  let highest = start;
  for (let index = start; index < end; index++) {
    if (samples[index]!.value < samples[lowest]!.value) lowest = index;
    if (samples[index]!.value > samples[highest]!.value) highest = index;
  }
  return [lowest, highest];
}

/** The indexes of both ends of the steepest rise that ends from `start` to before `end`. */
function findSteepestRise(
  samples: readonly Sample[],
  start: number,
  end: number,
): [number, number] {
  let found: [number, number] = [start, start];
  let highestRate = -Infinity;
  for (let index = Math.max(1, start); index < end; index++) {
    const before = samples[index - 1]!;
    const { atMs, value, followsGap } = samples[index]!;
    const rate = (value - before.value) / (atMs - before.atMs);
    if (followsGap || rate <= highestRate) continue;
    highestRate = rate;
    found = [index - 1, index];
  }
  return found;
}
