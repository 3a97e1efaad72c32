/**
 * The measured values of this node by schedule, check and name, within a fixed room.
 *
 * Invariants:
 * - It holds at most `VALUES_MAX` values.
 * - To make room, it evicts only obsolete values: they have expired, their check has since measured others
 *   without them, or it no longer runs here. The values of a check that measures nothing show how an outage began.
 * @module
 */
import { COUNTER_UNIT } from "../../../model/performance.ts";
import { parseThresholds, type ValueThreshold } from "../../../model/thresholds.ts";
import type { TimeMark } from "./marks.ts";
import { DAY_MS, TimeSeries } from "./time_series.ts";

/** Maximum number of values of one node. They take 1.3 MB, of which their samples take 1.0. */
export const VALUES_MAX = 250;

/** One check of a schedule. */
export interface GraphedCheck {
  readonly schedule: string;
  readonly check: string;
}

/** Identifies a value among those of its check. */
export interface ValueName {
  readonly label: string;
  /** As `findGraphUnit` gives it. */
  readonly unit: string;
}

/** The samples of a value in memory. Its `id` is never used for another value. */
export interface ValueSeries {
  readonly id: number;
  readonly series: TimeSeries;
}

/** The store's link to a disk. */
export interface StoreWatcher {
  /** How long the disk keeps a value without new samples. */
  readonly retentionMs: number;
  onChange(): void;
  onDrop(id: number): void;
}

/** A value in the index. */
export interface ValueEntry extends ValueSeries {
  /** For `readThresholds`. One short string takes less memory than the parsed thresholds. */
  ranges: string;
  /** The number of the last run that has measured it. */
  run: number;
}

/** A check in the index. */
export interface CheckEntry extends GraphedCheck {
  /** By `encodeValueName`. */
  readonly values: Map<string, ValueEntry>;
  readonly failures: TimeMark[];
  severity: number;
  /** The time and the number of its last run. */
  ranMs: number;
  run: number;
  /** The number of its last run that has measured anything. */
  measuringRun: number;
  /** The next run is missed after this time. */
  dueMs: number;
  isScheduled: boolean;
  isFull: boolean;
  hasLongLabel: boolean;
}

/** A key for a value. Unlike a label, it is no slice of the performance data, which it would keep in memory. */
export function encodeValueName({ label, unit }: ValueName): string {
  return JSON.stringify([label, unit]);
}

/** The reverse of `encodeValueName`. Raises `SyntaxError`. */
export function decodeValueName(key: string): ValueName {
  const [label, unit] = JSON.parse(key) as [string, string];
  return { label, unit };
}

/** Parses the JSON of a unit's factor, a warning range and a critical range. An absent range is `null`. */
export function readThresholds(ranges: string): ValueThreshold[] {
  const [factor, warning, critical] = JSON.parse(ranges) as [number, string | null, string | null];
  return parseThresholds({ label: "", warning: warning ?? "", critical: critical ?? "" }, factor);
}

/** The checks that have measured something, with their values. */
export class ValueIndex {
  /** By schedule, and then by check. */
  readonly #schedules = new Map<string, Map<string, CheckEntry>>();
  #size = 0;
  /** When a search of all checks has last found nothing to evict. */
  #fullMs = -Infinity;

  watcher: StoreWatcher = { retentionMs: DAY_MS, onChange() {}, onDrop() {} };

  listChecks(): CheckEntry[] {
    return [...this.#schedules.values()].flatMap((checks) => [...checks.values()]);
  }

  findCheck({ schedule, check }: GraphedCheck): CheckEntry | undefined {
    return this.#schedules.get(schedule)?.get(check);
  }

  /** Removes a check that has no values. */
  removeCheck({ schedule, check }: GraphedCheck): void {
    const checks = this.#schedules.get(schedule)!;
    checks.delete(check);
    if (checks.size === 0) this.#schedules.delete(schedule);
  }

  /** The entry of a check, which is added if it is new. */
  openCheck({ schedule, check }: GraphedCheck): CheckEntry {
    const checks = this.#schedules.get(schedule) ?? new Map<string, CheckEntry>();
    const entry = checks.get(check) ?? {
      schedule,
      check,
      values: new Map(),
      failures: [],
      severity: 0,
      ranMs: 0,
      run: 0,
      measuringRun: 0,
      dueMs: 0,
      isScheduled: true,
      isFull: false,
      hasLongLabel: false,
    };
    this.#schedules.set(schedule, checks.set(check, entry));
    return entry;
  }

  /** Undefined if there is no room. */
  addValue(entry: CheckEntry, key: string, id: number): ValueEntry | undefined {
    if (this.#size === VALUES_MAX) return undefined;
    const series = new TimeSeries({ isCounter: decodeValueName(key).unit === COUNTER_UNIT });
    const value = { id, series, ranges: "", run: 0 };
    entry.values.set(key, value);
    this.#size++;
    return value;
  }

  /** Drops a value, also from the disk. */
  drop(entry: CheckEntry, key: string): void {
    this.watcher.onDrop(entry.values.get(key)!.id);
    entry.values.delete(key);
    this.#size--;
  }

  /**
   * Evicts a value if the index is full. The check with the most obsolete values loses its oldest one, so changing
   * labels cost only their own.
   */
  makeRoom(nowMs: number): void {
    if (this.#size < VALUES_MAX) return;
    // This reads all values, so a run with many checks that find no room does it only once.
    if (nowMs - this.#fullMs < 1_000) return;
    let loser: { entry: CheckEntry; key: string; count: number } | undefined;
    for (const entry of this.listChecks()) {
      let [oldest, oldestRun, count] = ["", Infinity, 0];
      entry.values.forEach(({ run, series }, key) => {
        const isExpired = nowMs - series.latestMs > this.watcher.retentionMs;
        if (entry.isScheduled && run === entry.measuringRun && !isExpired) return;
        count++;
        if (run < oldestRun) [oldest, oldestRun] = [key, run];
      });
      if (count > (loser?.count ?? 0)) loser = { entry, key: oldest, count };
    }
    if (loser === undefined) this.#fullMs = nowMs;
    else this.drop(loser.entry, loser.key);
  }
}
