/**
 * The values that the scheduled checks of this node have measured in the last 24 hours, and the marks of their
 * graphs, in memory. `value_archive.ts` saves them, and has the older samples.
 *
 * Invariants:
 * - A check whose value finds no room in the `ValueIndex` is marked, so that the web UI says so.
 * - It reads only the performance data of redacted results, which every role may see.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import { utf8Length } from "../../../base/utf8.ts";
import type { CheckResult } from "../../../model/check.ts";
import { findGraphUnit, parsePerformance } from "../../../model/performance.ts";
import type { ValueThreshold } from "../../../model/thresholds.ts";
import { GraphClock } from "./graph_clock.ts";
import { addFailure, MemberEvents, type TimeMark } from "./marks.ts";
import type { SavedValues } from "./saved_values.ts";
import { listChangedChecks, restoreChecks } from "./value_changes.ts";
import {
  type CheckEntry,
  decodeValueName,
  encodeValueName,
  type GraphedCheck,
  readThresholds,
  type StoreWatcher,
  type ValueEntry,
  ValueIndex,
  type ValueName,
  type ValueSeries,
} from "./value_index.ts";

/** Maximum size of the label of a value, and of its unit. */
export const LABEL_MAX_BYTES = 255;
/** A longer range of a plugin is no threshold. */
const RANGE_MAX_LENGTH = 100;
/** How bad an outcome is. All others count as 0. */
const SEVERITIES: Readonly<Record<string, number>> = { warning: 1, error: 2, fail: 3 };
/** From this severity on, a run is marked as a failure. */
const FAILING = 2;

/** A value of a check, as it is now. */
export interface StoredValue extends ValueName, ValueSeries {
  /** Undefined if the last run has not measured it. */
  readonly latest: number | undefined;
  /** The thresholds that its plugin has printed last. */
  readonly thresholds: readonly ValueThreshold[];
}

/** What the store has of one check. */
export interface MeasuredCheck {
  /** Of its last outcome; higher is worse. */
  readonly severity: number;
  readonly values: readonly StoredValue[];
  /** Whether a value of its last run has found no room. */
  readonly isFull: boolean;
  /** Whether a value of its last run has a label or a unit beyond `LABEL_MAX_BYTES`. */
  readonly hasLongLabel: boolean;
}

function limitRange(range: string | undefined): string | undefined {
  return range !== undefined && range.length <= RANGE_MAX_LENGTH ? range : undefined;
}

/** The measured values of this node. */
export class ValueStore {
  readonly #bootId: string | undefined;
  readonly #index = new ValueIndex();
  readonly #events = new MemberEvents();
  #nextId = 0;

  readonly clock: GraphClock;

  /** `bootId`: the kernel's id of this boot, if it is known. */
  constructor(clock: Clock, bootId?: string) {
    this.clock = new GraphClock(clock);
    this.#bootId = bootId;
  }

  /** Reports all further changes. */
  watch(watcher: StoreWatcher): void {
    this.#index.watcher = watcher;
  }

  /**
   * Adds the values of a result. A line has a gap if its last sample is more than `gapMs` old. Returns false if the
   * check has never measured anything.
   */
  record(schedule: string, { check, outcome, performance }: CheckResult, gapMs: number): boolean {
    if (performance === undefined && !this.#index.findCheck({ schedule, check })) return false;
    const entry = this.#index.openCheck({ schedule, check });
    const nowMs = this.clock.read();
    const severity = SEVERITIES[outcome.status] ?? 0;
    const isInTime = nowMs - entry.ranMs <= gapMs;
    const wasFailing = isInTime && entry.severity >= FAILING;
    if (wasFailing || severity >= FAILING) {
      const fromMs = wasFailing ? entry.ranMs : nowMs;
      addFailure(entry.failures, { kind: "failure", fromMs, toMs: nowMs });
    }
    entry.severity = severity;
    entry.ranMs = nowMs;
    entry.dueMs = nowMs + gapMs;
    entry.run++;
    entry.isScheduled = true;
    entry.isFull = false;
    entry.hasLongLabel = false;
    this.#addSamples(entry, performance ?? "", isInTime);
    this.#index.watcher.onChange();
    return true;
  }

  /** Marks the present time in all graphs of this member. */
  mark(kind: Exclude<TimeMark["kind"], "failure">, schedule?: string): void {
    const nowMs = this.clock.read();
    this.#events.add({ kind, fromMs: nowMs, toMs: nowMs, schedule });
    this.#index.watcher.onChange();
  }

  /** Marks a repair of a deploy, unless that deploy has just been marked. */
  markRepair(schedule: string): void {
    this.#events.addRepair(schedule, this.clock.read());
    this.#index.watcher.onChange();
  }

  /**
   * Drops the values that have expired, and those of `secret` checks. The values of a `removed` check stay while
   * there is room, because a rollback may bring it back.
   */
  review(judge: (check: GraphedCheck) => "scheduled" | "removed" | "secret"): void {
    const oldestMs = this.clock.read() - this.#index.watcher.retentionMs;
    for (const entry of this.#index.listChecks()) {
      const verdict = judge(entry);
      entry.isScheduled = verdict === "scheduled";
      for (const [key, { series }] of entry.values) {
        if (verdict === "secret" || series.latestMs < oldestMs) this.#index.drop(entry, key);
      }
      if (entry.values.size === 0 && !entry.isScheduled) this.#index.removeCheck(entry);
    }
  }

  /** The values of a check that have samples from `fromMs` on; undefined if it has never measured one. */
  read(check: GraphedCheck, fromMs: number): MeasuredCheck | undefined {
    const entry = this.#index.findCheck(check);
    if (entry === undefined) return undefined;
    const values = [...entry.values]
      .filter(([, { series }]) => series.latestMs >= fromMs)
      .map(([key, { id, series, ranges, run }]): StoredValue => ({
        ...decodeValueName(key),
        id,
        series,
        latest: run === entry.run ? series.latest : undefined,
        thresholds: readThresholds(ranges),
      }));
    const { severity, isFull, hasLongLabel } = entry;
    return { severity, values, isFull, hasLongLabel };
  }

  /** The failures of a check and the marks of this member, from `fromMs` on. */
  listMarks(check: GraphedCheck, fromMs: number): TimeMark[] {
    const entry = this.#index.findCheck(check);
    const failures = [...entry?.failures ?? []];
    const nowMs = this.clock.read();
    // A failure lasts until the next run.
    if (entry !== undefined && entry.severity >= FAILING && nowMs <= entry.dueMs) {
      addFailure(failures, { kind: "failure", fromMs: entry.ranMs, toMs: nowMs });
    }
    return [...failures.filter(({ toMs }) => toMs >= fromMs), ...this.#events.list(fromMs)];
  }

  /** The samples of all values. */
  listSeries(): ValueSeries[] {
    return this.#index.listChecks().flatMap(({ values }) => [...values.values()]);
  }

  /** What has changed from `sinceMs` on. It may repeat a little of what came before. */
  listChanges(sinceMs = -Infinity): Omit<SavedValues, "droppedIds"> {
    const checks = listChangedChecks(this.#index, sinceMs);
    const marks = this.#events.list(sinceMs);
    return { clock: this.clock.state, bootId: this.#bootId, nextId: this.#nextId, marks, checks };
  }

  /**
   * Applies the changes that earlier sessions have saved, in their order. Returns whether they were of an earlier
   * boot. Raises `SyntaxError` if they are damaged.
   */
  restore(changes: Iterable<SavedValues>): { isReboot: boolean } {
    let bootId: string | undefined;
    for (const saved of changes) {
      bootId = saved.bootId;
      this.clock.resume(saved.clock);
      this.#nextId = saved.nextId;
      for (const mark of saved.marks) this.#events.add(mark);
      restoreChecks(this.#index, saved);
    }
    return { isReboot: bootId !== undefined && (this.#bootId ?? bootId) !== bootId };
  }

  #addSamples(entry: CheckEntry, performance: string, isInTime: boolean): void {
    const add = (value: ValueEntry, number: number, ranges: string) => {
      if (value.run === entry.run) return;
      const followsGap = !isInTime || value.run !== entry.run - 1;
      value.series.add(entry.ranMs, number, { followsGap });
      // Replacing equal ranges in each run would fill the old generation of the heap with garbage.
      if (ranges !== value.ranges) value.ranges = ranges;
      value.run = entry.run;
    };
    const unknown: { key: string; number: number; ranges: string }[] = [];
    for (const item of parsePerformance(performance)) {
      const { unit, factor } = findGraphUnit(item.unit);
      const number = Number(((item.value ?? NaN) * factor).toPrecision(15));
      if (!Number.isFinite(number)) continue;
      entry.measuringRun = entry.run;
      const key = encodeValueName({ label: item.label, unit });
      const ranges = JSON.stringify([factor, limitRange(item.warning), limitRange(item.critical)]);
      const value = entry.values.get(key);
      if (value !== undefined) add(value, number, ranges);
      else if (Math.max(utf8Length(item.label), utf8Length(unit)) > LABEL_MAX_BYTES) {
        entry.hasLongLabel = true;
      } else unknown.push({ key, number, ranges });
    }
    // New values come last, so that they can take the room of those that this run has made obsolete.
    for (const { key, number, ranges } of unknown) {
      if (entry.values.has(key)) continue;
      this.#index.makeRoom(entry.ranMs);
      const value = this.#index.addValue(entry, key, this.#nextId);
      entry.isFull = value === undefined;
      if (value === undefined) return;
      this.#nextId++;
      add(value, number, ranges);
    }
  }
}
