/**
 * Builds the chunks of this node's own copy from its measured values and its events.
 * @module
 */
import { truncateUtf8 } from "../../../base/utf8.ts";
import { GAUGE_PATH_MAX_BYTES } from "../../../model/gauge.ts";
import { COUNTER_UNIT } from "../../../model/performance.ts";
import { type ServedValues, THRESHOLDS_MAX } from "../graphs/calls.ts";
import { downsample, type Sample } from "../graphs/samples.ts";
import type { SavedCheck } from "../graphs/saved_values.ts";
import { decodeValueName } from "../graphs/value_index.ts";
import { type ChunkCheck, type CopyChunk, LAST_HOUR_MS, type ValueDefinition } from "./methods.ts";
import type { RecentEvents } from "./recent_events.ts";

/** Beyond this number of samples in the first chunk and in a further one, only the peaks are sent. */
const SAMPLES_MAX = { first: 15_000, further: 1_000 };
/** The newest failures of one check in a chunk. */
const FAILURES_MAX = 20;

/** What the chunks are made from. */
export interface CopySource extends Pick<ServedValues, "store" | "findMeanings"> {
  readonly events: RecentEvents;
  /** Whether the values of a check may leave this member. */
  readonly isShared: (check: Pick<SavedCheck, "schedule" | "check">) => boolean;
}

/** What a copy has, so that the next chunk can leave it out. */
export interface CopyContent {
  /** By the `GraphClock`. */
  readonly untilMs: number;
  readonly nextEvent: number;
  /** By the id of each value that it defines: the ranges of its plugin. */
  readonly ranges: ReadonlyMap<number, string>;
}

/** The chunk that continues a copy. Without `before`, it is the first one, and has the whole last hour. */
export function buildChunk(
  source: CopySource,
  before: CopyContent | undefined,
): { readonly chunk: CopyChunk; readonly content: CopyContent } {
  const { store, events, isShared } = source;
  const atMs = store.clock.read();
  const fromMs = before?.untilMs ?? store.clock.findStartMs(LAST_HOUR_MS);
  // A check that runs less often than hourly has a last value too.
  const changes = store.listChanges(before?.untilMs ?? store.clock.findStartMs(Infinity));
  const shared = changes.checks.filter(isShared);
  const total = shared.reduce((sum, { values }) => sum + values.length, 0);
  const max = Math.floor((before ? SAMPLES_MAX.further : SAMPLES_MAX.first) / total);
  const ranges = new Map(before?.ranges);
  const checks = shared.map((saved): ChunkCheck => {
    const isNew = saved.values.some((value) => ranges.get(value.id) !== value.ranges);
    const definitions = isNew ? defineValues(source, saved) : undefined;
    const values = saved.values.flatMap(({ id, key, run, ranges: own, samples: all }) => {
      const isCurrent = run === saved.run;
      const recent = before ? all : all.filter((sample) => sample.atMs >= fromMs);
      const samples = recent.length === 0 && run === saved.measuringRun ? all.slice(-1) : recent;
      if (samples.length === 0) return [];
      const definition = ranges.get(id) === own ? undefined : definitions?.get(id);
      ranges.set(id, own);
      return { id, isCurrent, samples: limitSamples(samples, key, max), definition };
    });
    const { schedule, check, severity } = saved;
    const failures = saved.failures.filter(({ toMs }) => toMs >= fromMs).slice(-FAILURES_MAX);
    return { schedule, check, severity, failures, values };
  });
  const marks = changes.marks.filter(({ toMs }) => toMs >= fromMs);
  return {
    chunk: { atMs, checks, marks, events: events.encode(before?.nextEvent ?? 0) },
    content: { untilMs: atMs, nextEvent: events.next, ranges },
  };
}

function defineValues(
  { store, findMeanings }: CopySource,
  check: SavedCheck,
): Map<number, ValueDefinition> {
  const explain = findMeanings(check)!;
  return new Map(store.read(check, -Infinity)!.values.map((value) => {
    const { thresholds, description, gauge } = explain(value);
    return [value.id, {
      label: value.label,
      unit: value.unit,
      thresholds: thresholds.slice(0, THRESHOLDS_MAX),
      description,
      gauge: gauge && { ...gauge, path: truncateUtf8(gauge.path, GAUGE_PATH_MAX_BYTES).text },
    }];
  }));
}

/** Keeps the last sample, and about `max` peaks. */
function limitSamples(samples: readonly Sample[], key: string, max: number): readonly Sample[] {
  if (samples.length <= max) return samples;
  const stepMs = 2 * (samples.at(-1)!.atMs - samples[0]!.atMs) / max;
  const isCounter = decodeValueName(key).unit === COUNTER_UNIT;
  return downsample(samples, { stepMs, max, isCounter });
}
