/**
 * The values that the scheduled checks of this node have measured, in memory only.
 *
 * Invariants:
 * - It holds at most `VALUES_MAX` values. A check whose value finds no room is marked, so that the web UI says so.
 * - To make room, it evicts only values that have expired, or that their check no longer prints.
 * - It reads only the performance data of redacted results, which every role may see.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import { utf8Length } from "../../../base/utf8.ts";
import type { CheckResult, Outcome } from "../../../model/check.ts";
import { findGraphUnit, parsePerformance } from "../../../model/performance.ts";
import { parseThresholds, type ValueThreshold } from "../../../model/thresholds.ts";
import { RETENTION_MS, type Segment, TimeSeries } from "./time_series.ts";

/** Maximum number of values of one node. They take 1.3 MB, of which their samples take 1.0. */
export const VALUES_MAX = 250;
/** Maximum size of the label of a value, and of its unit. */
export const LABEL_MAX_BYTES = 255;

/** Identifies a value among those of its check. */
export interface ValueName {
  readonly label: string;
  /** As `findGraphUnit` gives it. */
  readonly unit: string;
}

/** A value of a check, as it is now. */
export interface StoredValue extends ValueName {
  /** Undefined if the last run has not measured it. */
  readonly latest: number | undefined;
  /** The thresholds that its plugin has printed last. */
  readonly thresholds: readonly ValueThreshold[];
  listSegments(): Segment[];
}

/** What the store has of one check. */
export interface MeasuredCheck {
  readonly status: Outcome["status"];
  readonly values: readonly StoredValue[];
  /** Whether a value of its last run has found no room. */
  readonly isFull: boolean;
}

interface ValueEntry {
  readonly series: TimeSeries;
  /** For `readThresholds`. One short string takes less memory than the parsed thresholds. */
  ranges: string;
  /**
   * - `current`: the last run has measured it.
   * - `unknown`: the last run has printed it as `U`, or has measured nothing. Its samples show how an outage began.
   * - `replaced`: its check has measured others without it, as for an unmounted disk.
   */
  state: "current" | "unknown" | "replaced";
}

interface CheckEntry {
  /** By `encodeValueName`. */
  readonly values: Map<string, ValueEntry>;
  status: Outcome["status"];
  isFull: boolean;
}

/** The first sample of a value. */
interface Sample {
  readonly number: number;
  readonly ranges: string;
}

/** A key for a value. Unlike a label, it is no slice of the performance data, which it would keep in memory. */
export function encodeValueName({ label, unit }: ValueName): string {
  return JSON.stringify([label, unit]);
}

/** How the keys of a label begin, whatever their unit. */
function encodeLabel(label: string): string {
  return `[${JSON.stringify(label)},`;
}

/** Parses the JSON of a unit's factor, a warning range and a critical range. An absent range is `null`. */
function readThresholds(ranges: string): ValueThreshold[] {
  const [factor, warning, critical] = JSON.parse(ranges) as [number, string | null, string | null];
  return parseThresholds({ label: "", warning: warning ?? "", critical: critical ?? "" }, factor);
}

/** Sets the state of the values that a run has not measured. `U` has no unit, so only its label is compared. */
function markMissing(
  { values }: CheckEntry,
  { measured, unknownLabels, isMeasuring }: {
    readonly measured: ReadonlySet<ValueEntry>;
    /** By `encodeLabel`. */
    readonly unknownLabels: readonly string[] | undefined;
    readonly isMeasuring: boolean;
  },
): void {
  const isUnknown = (key: string) => unknownLabels!.some((label) => key.startsWith(label));
  for (const key of values.keys()) {
    const value = values.get(key)!;
    if (measured.has(value)) continue;
    if (unknownLabels !== undefined && isUnknown(key)) value.state = "unknown";
    else if (isMeasuring) value.state = "replaced";
    else if (value.state === "current") value.state = "unknown";
  }
}

/** The number of replaced or expired values of a check, and the key of the oldest of them. */
function findEvictable({ values }: CheckEntry, nowMs: number): { count: number; key: string } {
  const found = { count: 0, key: "" };
  let oldestMs = Infinity;
  for (const key of values.keys()) {
    const { series: { latestMs }, state } = values.get(key)!;
    if (state !== "replaced" && nowMs - latestMs <= RETENTION_MS) continue;
    found.count++;
    if (latestMs >= oldestMs) continue;
    oldestMs = latestMs;
    found.key = key;
  }
  return found;
}

/** The measured values of this node since the start of its daemon. */
export class ValueStore {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #startMs: number;
  /** By schedule, and then by check. */
  readonly #schedules = new Map<string, Map<string, CheckEntry>>();
  #size = 0;
  /** When a search of all checks has last found nothing to evict. */
  #fullMs = -Infinity;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
    this.#startMs = clock.nowMs();
  }

  /** Adds the values of a result. A line has a gap if its last sample is more than `gapMs` old. */
  record(schedule: string, { check, outcome, performance }: CheckResult, gapMs: number): void {
    const known = this.#schedules.get(schedule)?.get(check);
    if (known === undefined && performance === undefined) return;
    const entry = known ?? this.#addCheck(schedule, check);
    const nowMs = this.#readClock();
    const measured = new Set<ValueEntry>();
    let unknownLabels: string[] | undefined;
    let newSamples: Map<string, Sample> | undefined;
    entry.status = outcome.status;
    entry.isFull = false;
    for (const item of parsePerformance(performance ?? "")) {
      const { unit, factor } = findGraphUnit(item.unit);
      const number = Number(((item.value ?? NaN) * factor).toPrecision(15));
      if (!Number.isFinite(number)) {
        unknownLabels ??= [];
        unknownLabels.push(encodeLabel(item.label));
        continue;
      }
      const key = encodeValueName({ label: item.label, unit });
      const ranges = JSON.stringify([factor, item.warning, item.critical]);
      const value = entry.values.get(key);
      if (value === undefined) {
        newSamples ??= new Map();
        if (Math.max(utf8Length(item.label), utf8Length(unit)) > LABEL_MAX_BYTES) {
          entry.isFull = true;
        } else if (!newSamples.has(key)) newSamples.set(key, { number, ranges });
      } else if (!measured.has(value)) {
        const followsGap = value.state !== "current" || nowMs - value.series.latestMs > gapMs;
        value.series.add(nowMs, number, { followsGap });
        // Replacing equal ranges in each run would fill the old generation of the heap with garbage.
        if (ranges !== value.ranges) value.ranges = ranges;
        value.state = "current";
        measured.add(value);
      }
    }
    const isMeasuring = measured.size > 0 || newSamples !== undefined;
    if (measured.size < entry.values.size) {
      markMissing(entry, { measured, unknownLabels, isMeasuring });
    }
    // New values come last, so that they can take the room of those that this run has replaced.
    if (newSamples !== undefined) this.#addValues(entry, newSamples, nowMs);
  }

  /** Drops the values of all checks that `listKept` does not give for their schedule. */
  retain(listKept: (schedule: string) => { has(check: string): boolean }): void {
    for (const [schedule, checks] of this.#schedules) {
      const kept = listKept(schedule);
      for (const [check, { values }] of checks) {
        if (kept.has(check)) continue;
        checks.delete(check);
        this.#size -= values.size;
      }
      if (checks.size === 0) this.#schedules.delete(schedule);
    }
  }

  /** The values of a check that have samples in the last 24 hours; undefined if it has never measured one. */
  read(schedule: string, check: string): MeasuredCheck | undefined {
    const entry = this.#schedules.get(schedule)?.get(check);
    if (entry === undefined) return undefined;
    const nowMs = this.#readClock();
    const values = [...entry.values]
      .filter(([, { series }]) => nowMs - series.latestMs <= RETENTION_MS)
      .map(([key, { series, ranges, state }]): StoredValue => {
        const [label, unit] = JSON.parse(key) as [string, string];
        const latest = state === "current" ? series.latest : undefined;
        const thresholds = readThresholds(ranges);
        return { label, unit, latest, thresholds, listSegments: () => series.listSegments(nowMs) };
      });
    return { status: entry.status, values, isFull: entry.isFull };
  }

  #readClock(): number {
    return this.#clock.nowMs() - this.#startMs;
  }

  #addCheck(schedule: string, check: string): CheckEntry {
    const entry: CheckEntry = { values: new Map(), status: "pass", isFull: false };
    const checks = this.#schedules.get(schedule) ?? new Map<string, CheckEntry>();
    this.#schedules.set(schedule, checks.set(check, entry));
    return entry;
  }

  #addValues(entry: CheckEntry, samples: ReadonlyMap<string, Sample>, nowMs: number): void {
    for (const [key, { number, ranges }] of samples) {
      if (this.#size === VALUES_MAX) this.#evict(entry, nowMs);
      if (this.#size === VALUES_MAX) {
        entry.isFull = true;
        return;
      }
      const series = new TimeSeries();
      series.add(nowMs, number, { followsGap: true });
      entry.values.set(key, { series, ranges, state: "current" });
      this.#size++;
    }
  }

  /**
   * Evicts the oldest replaced or expired value of the check that needs room. If it has none, the check that has
   * the most of them loses one.
   */
  #evict(needing: CheckEntry, nowMs: number): void {
    let loser = needing;
    let evictable = findEvictable(needing, nowMs);
    // This reads all values, so a run with many checks that find no room does it only once.
    if (evictable.count === 0 && nowMs - this.#fullMs >= 1_000) {
      for (const entry of this.#schedules.values().flatMap((checks) => checks.values())) {
        const other = findEvictable(entry, nowMs);
        if (other.count > evictable.count) [loser, evictable] = [entry, other];
      }
      if (evictable.count === 0) this.#fullMs = nowMs;
    }
    if (loser.values.delete(evictable.key)) this.#size--;
  }
}
