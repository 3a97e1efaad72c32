/**
 * The values that the scheduled checks of this node have measured, in memory only.
 *
 * Invariants:
 * - It holds at most `VALUES_MAX` values. A check whose value finds no room is marked, so that the web UI says so.
 * - It reads only the performance data of redacted results, which every role may see.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import { utf8Length } from "../../../base/utf8.ts";
import type { CheckResult, Outcome } from "../../../model/check.ts";
import { findGraphUnit, parsePerformance } from "../../../model/performance.ts";
import { parseThresholds, type ValueThreshold } from "../../../model/thresholds.ts";
import { RETENTION_MS, type Segment, TimeSeries } from "./time_series.ts";

/** Maximum number of values of one node. They take 1.6 MB, of which their samples take 1.3. */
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
  /** Whether the last run has measured it. */
  isCurrent: boolean;
}

interface CheckEntry {
  /** By `encodeValueName`. */
  readonly values: Map<string, ValueEntry>;
  status: Outcome["status"];
  isFull: boolean;
}

/** A key for a value. Unlike a label, it is no slice of the performance data, which it would keep in memory. */
export function encodeValueName({ label, unit }: ValueName): string {
  return JSON.stringify([label, unit]);
}

/** Parses the JSON of a unit's factor, a warning range and a critical range. An absent range is `null`. */
function readThresholds(ranges: string): ValueThreshold[] {
  const [factor, warning, critical] = JSON.parse(ranges) as [number, string | null, string | null];
  return parseThresholds({ label: "", warning: warning ?? "", critical: critical ?? "" }, factor);
}

/** The measured values of this node since the start of its daemon. */
export class ValueStore {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #startMs: number;
  /** By schedule, and then by check. */
  readonly #schedules = new Map<string, Map<string, CheckEntry>>();
  #size = 0;
  /** When values were last evicted to make room. */
  #evictedMs = -Infinity;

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
    entry.status = outcome.status;
    entry.isFull = false;
    for (const item of parsePerformance(performance ?? "")) {
      const { unit, factor } = findGraphUnit(item.unit);
      const number = Number(((item.value ?? NaN) * factor).toPrecision(15));
      if (!Number.isFinite(number)) continue;
      const value = this.#findOrAdd(entry, { label: item.label, unit });
      entry.isFull ||= value === undefined;
      if (value === undefined || measured.has(value)) continue;
      const followsGap = !value.isCurrent || nowMs - value.series.latestMs > gapMs;
      value.series.add(nowMs, number, { followsGap });
      // Replacing equal ranges in each run would fill the old generation of the heap with garbage.
      const ranges = JSON.stringify([factor, item.warning, item.critical]);
      if (ranges !== value.ranges) value.ranges = ranges;
      value.isCurrent = true;
      measured.add(value);
    }
    for (const value of entry.values.values()) value.isCurrent = measured.has(value);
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
      .map(([key, { series, ranges, isCurrent }]): StoredValue => {
        const [label, unit] = JSON.parse(key) as [string, string];
        const latest = isCurrent ? series.latest : undefined;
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

  /** Undefined if there is no room for the value. */
  #findOrAdd({ values }: CheckEntry, name: ValueName): ValueEntry | undefined {
    const key = encodeValueName(name);
    const known = values.get(key);
    if (known !== undefined) return known;
    if (Math.max(utf8Length(name.label), utf8Length(name.unit)) > LABEL_MAX_BYTES) return undefined;
    if (this.#size === VALUES_MAX) this.#evict();
    if (this.#size === VALUES_MAX) return undefined;
    const added = { series: new TimeSeries(), ranges: "", isCurrent: false };
    values.set(key, added);
    this.#size++;
    return added;
  }

  /**
   * Evicts the values that have expired, and those that a check has replaced by others, such as an unmounted
   * disk. A check that measures nothing at present keeps its values, which show how its outage began.
   */
  #evict(): void {
    const nowMs = this.#readClock();
    // This reads all values, so a run with many values that find no room does it only once.
    if (nowMs - this.#evictedMs < 1_000) return;
    this.#evictedMs = nowMs;
    for (const { values } of this.#schedules.values().flatMap((checks) => checks.values())) {
      const isMeasuring = values.values().some(({ isCurrent }) => isCurrent);
      for (const [key, { series, isCurrent }] of values) {
        const isReplaced = isMeasuring && !isCurrent;
        if (!isReplaced && nowMs - series.latestMs <= RETENTION_MS) continue;
        values.delete(key);
        this.#size--;
      }
    }
  }
}
