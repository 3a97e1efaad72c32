/**
 * The measured values of a member as they are stored on its disk.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
import {
  bytes,
  count,
  type Decoded,
  list,
  malformed,
  mapped,
  number,
  oneOf,
  optional,
  row,
  text,
  trailing,
} from "../../../base/msgpack_codec.ts";
import { SCHEDULE_NAME } from "../../../model/schedule_codec.ts";
import { type ClockCorrection, type ClockState, CORRECTIONS_MAX } from "./graph_clock.ts";
import { MARK_KINDS, type TimeMark } from "./marks.ts";
import type { Sample } from "./samples.ts";
import { TICK_MS } from "./time_series.ts";

/** The time of the first sample, as a 64-bit float. */
const HEAD_BYTES = 8;
/** The ticks since the first sample in 32 bits, the value as a 64-bit float, and a byte that is 1 after a gap. */
const SAMPLE_BYTES = 13;
/** Larger than any name or range that the store accepts, even if JSON escapes all its characters. */
const TEXT_MAX_BYTES = 4_096;

/** Encodes samples, which are ordered by time. */
export function packSamples(samples: readonly Sample[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(HEAD_BYTES + SAMPLE_BYTES * samples.length));
  const firstMs = samples[0]?.atMs ?? 0;
  view.setFloat64(0, firstMs);
  samples.forEach(({ atMs, value, followsGap }, index) => {
    const offset = HEAD_BYTES + SAMPLE_BYTES * index;
    view.setUint32(offset, (atMs - firstMs) / TICK_MS);
    view.setFloat64(offset + 4, value);
    view.setUint8(offset + 12, Number(followsGap));
  });
  return new Uint8Array(view.buffer);
}

/** Decodes the result of `packSamples`. Raises `WireError`. */
export function unpackSamples(packed: Uint8Array, at = "samples"): Sample[] {
  if (packed.length % SAMPLE_BYTES !== HEAD_BYTES) throw malformed(at, "whole samples");
  const view = new DataView(packed.buffer, packed.byteOffset, packed.length);
  const samples: Sample[] = [];
  for (let offset = HEAD_BYTES; offset < packed.length; offset += SAMPLE_BYTES) {
    const atMs = view.getFloat64(0) + view.getUint32(offset) * TICK_MS;
    const value = view.getFloat64(offset + 4);
    const isInOrder = Number.isSafeInteger(atMs) && atMs > (samples.at(-1)?.atMs ?? -1);
    if (!isInOrder || !Number.isFinite(value)) throw malformed(at, "numbers in the order of time");
    samples.push({ atMs, value, followsGap: view.getUint8(offset + 12) === 1 });
  }
  return samples;
}

/** The encoding of samples. */
export const SAMPLES = mapped<readonly Sample[], Uint8Array>(bytes({ max: Infinity }), {
  write: packSamples,
  read: unpackSamples,
});

/** The encoding of marks. */
export const TIME_MARKS = list(row<TimeMark>({
  kind: oneOf(MARK_KINDS),
  fromMs: number,
  toMs: number,
  schedule: optional(SCHEDULE_NAME),
  count: trailing(count()),
}));

/** A check that has run. The fields are those of the store's entry. */
export type SavedCheck = Decoded<typeof SAVED_CHECK>;
const SAVED_CHECK = row({
  schedule: SCHEDULE_NAME,
  check: text({ max: CHECK_NAME_MAX_BYTES }),
  severity: count(),
  ranMs: number,
  run: count(),
  measuringRun: count(),
  failures: TIME_MARKS,
  /** A value that has new samples. */
  values: list(row({
    id: count(),
    key: text({ max: TEXT_MAX_BYTES }),
    ranges: text({ max: TEXT_MAX_BYTES }),
    run: count(),
    samples: SAMPLES,
  })),
});

/** What has changed in a `ValueStore` since some time. */
export type SavedValues = Decoded<typeof SAVED_VALUES>;
/** One row of the log of changes. */
export const SAVED_VALUES = row({
  clock: row<ClockState>({
    lastMs: number,
    skewMs: number,
    shownFromMs: optional(number),
    corrections: trailing(
      list(row<ClockCorrection>({ fromMs: number, aheadMs: number }), CORRECTIONS_MAX),
    ),
  }),
  bootId: optional(text({ max: TEXT_MAX_BYTES })),
  /** The id of the next new value. */
  nextId: count(),
  marks: TIME_MARKS,
  droppedIds: list(count()),
  checks: list(SAVED_CHECK),
});
