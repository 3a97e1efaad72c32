/**
 * The values that the scheduled checks of this node have measured in the last 24 hours, and the marks of their
 * graphs, in memory. `value_archive.ts` saves them, and has the older samples.
 *
 * Invariants:
 * - It holds at most `VALUES_MAX` values. A check whose value finds no room is marked, so that the web UI says so.
 * - To make room, it evicts only obsolete values: they have expired, their check has since measured others
 *   without them, or it no longer runs here. The values of a check that measures nothing show how an outage began.
 * - It reads only the performance data of redacted results, which every role may see.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import { utf8Length } from "../../../base/utf8.ts";
import type { CheckResult } from "../../../model/check.ts";
import { COUNTER_UNIT, findGraphUnit, parsePerformance } from "../../../model/performance.ts";
import { parseThresholds, type ValueThreshold } from "../../../model/thresholds.ts";
import { GraphClock } from "./graph_clock.ts";
import { addFailure, addMemberMark, type TimeMark } from "./marks.ts";
import type { SavedCheck, SavedValues } from "./saved_values.ts";
import { DAY_MS, TICK_MS, TimeSeries } from "./time_series.ts";

/** Maximum number of values of one node. They take 1.3 MB, of which their samples take 1.0. */
export const VALUES_MAX = 250;
/** Maximum size of the label of a value, and of its unit. */
export const LABEL_MAX_BYTES = 255;
/** A longer range of a plugin is no threshold. */
const RANGE_MAX_LENGTH = 100;
/** The repairs within this time of a deploy's mark belong to it. */
const SAME_DEPLOY_MS = 60_000;
/** How bad an outcome is. All others count as 0. */
const SEVERITIES: Readonly<Record<string, number>> = { warning: 1, error: 2, fail: 3 };
/** From this severity on, a run is marked as a failure. */
const FAILING = 2;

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

/** The store's link to a disk. */
export interface StoreWatcher {
  /** How long the disk keeps a value without new samples. */
  readonly retentionMs: number;
  onChange(): void;
  onDrop(id: number): void;
}

interface ValueEntry extends ValueSeries {
  /** For `readThresholds`. One short string takes less memory than the parsed thresholds. */
  ranges: string;
  /** The number of the last run that has measured it. */
  run: number;
}

interface CheckEntry extends GraphedCheck {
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
function readThresholds(ranges: string): ValueThreshold[] {
  const [factor, warning, critical] = JSON.parse(ranges) as [number, string | null, string | null];
  return parseThresholds({ label: "", warning: warning ?? "", critical: critical ?? "" }, factor);
}

function limitRange(range: string | undefined): string | undefined {
  return range !== undefined && range.length <= RANGE_MAX_LENGTH ? range : undefined;
}

/** The measured values of this node. */
export class ValueStore {
  readonly #bootId: string | undefined;
  /** By schedule, and then by check. */
  readonly #schedules = new Map<string, Map<string, CheckEntry>>();
  readonly #marks: TimeMark[] = [];
  #watcher: StoreWatcher = { retentionMs: DAY_MS, onChange() {}, onDrop() {} };
  #size = 0;
  #nextId = 0;
  /** When a search of all checks has last found nothing to evict. */
  #fullMs = -Infinity;

  readonly clock: GraphClock;

  /** `bootId`: the kernel's id of this boot, if it is known. */
  constructor(clock: Clock, bootId?: string) {
    this.clock = new GraphClock(clock);
    this.#bootId = bootId;
  }

  /** Reports all further changes. */
  watch(watcher: StoreWatcher): void {
    this.#watcher = watcher;
  }

  /** Adds the values of a result. A line has a gap if its last sample is more than `gapMs` old. */
  record(schedule: string, { check, outcome, performance }: CheckResult, gapMs: number): void {
    if (performance === undefined && !this.#schedules.get(schedule)?.has(check)) return;
    const entry = this.#openCheck({ schedule, check });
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
    this.#watcher.onChange();
  }

  /** Marks the present time in all graphs of this member. */
  mark(kind: Exclude<TimeMark["kind"], "failure">, schedule?: string): void {
    const nowMs = this.clock.read();
    addMemberMark(this.#marks, { kind, fromMs: nowMs, toMs: nowMs, schedule });
    this.#watcher.onChange();
  }

  /** Marks a repair of a deploy, unless that deploy has just been marked. */
  markRepair(schedule: string): void {
    const last = this.#marks.findLast((mark) => mark.schedule === schedule);
    if (last?.kind === "deploy" && this.clock.read() - last.fromMs <= SAME_DEPLOY_MS) return;
    this.mark("deploy", schedule);
  }

  /**
   * Drops the values that have expired, and those of `secret` checks. The values of a `removed` check stay while
   * there is room, because a rollback may bring it back.
   */
  review(judge: (check: GraphedCheck) => "scheduled" | "removed" | "secret"): void {
    const oldestMs = this.clock.read() - this.#watcher.retentionMs;
    for (const entry of this.#listChecks()) {
      const verdict = judge(entry);
      entry.isScheduled = verdict === "scheduled";
      for (const [key, { series }] of entry.values) {
        if (verdict === "secret" || series.latestMs < oldestMs) this.#drop(entry, key);
      }
      if (entry.values.size > 0 || entry.isScheduled) continue;
      const checks = this.#schedules.get(entry.schedule)!;
      checks.delete(entry.check);
      if (checks.size === 0) this.#schedules.delete(entry.schedule);
    }
  }

  /** The values of a check that have samples from `fromMs` on; undefined if it has never measured one. */
  read({ schedule, check }: GraphedCheck, fromMs: number): MeasuredCheck | undefined {
    const entry = this.#schedules.get(schedule)?.get(check);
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
  listMarks({ schedule, check }: GraphedCheck, fromMs: number): TimeMark[] {
    const entry = this.#schedules.get(schedule)?.get(check);
    const failures = [...entry?.failures ?? []];
    const nowMs = this.clock.read();
    // A failure lasts until the next run.
    if (entry !== undefined && entry.severity >= FAILING && nowMs <= entry.dueMs) {
      addFailure(failures, { kind: "failure", fromMs: entry.ranMs, toMs: nowMs });
    }
    return [...failures, ...this.#marks].filter(({ toMs }) => toMs >= fromMs);
  }

  /** The samples of all values. */
  listSeries(): ValueSeries[] {
    return this.#listChecks().flatMap(({ values }) => [...values.values()]);
  }

  /** What has changed from `sinceMs` on. It may repeat a little of what came before. */
  listChanges(sinceMs = -Infinity): Omit<SavedValues, "droppedIds"> {
    const isNew = ({ toMs }: TimeMark) => toMs >= sinceMs;
    const checks = this.#listChecks()
      .filter(({ ranMs, values }) => ranMs >= sinceMs && values.size > 0)
      .map((entry): SavedCheck => ({
        ...entry,
        failures: entry.failures.filter(isNew),
        values: Array.from(entry.values, ([key, { id, series, ranges, run }]) => (
          { id, key, ranges, run, samples: series.list(sinceMs - TICK_MS) }
        )).filter(({ samples }) => samples.length > 0),
      }));
    const marks = this.#marks.filter(isNew);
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
      for (const mark of saved.marks) addMemberMark(this.#marks, mark);
      const dropped = new Set(saved.droppedIds);
      for (const entry of dropped.size > 0 ? this.#listChecks() : []) {
        for (const [key, { id }] of entry.values) if (dropped.has(id)) this.#drop(entry, key);
      }
      for (const check of saved.checks) this.#restoreCheck(check);
    }
    return { isReboot: bootId !== undefined && (this.#bootId ?? bootId) !== bootId };
  }

  #restoreCheck({ failures, values, ...state }: SavedCheck): void {
    const entry = Object.assign(this.#openCheck(state), state);
    for (const failure of failures) addFailure(entry.failures, failure);
    for (const { id, key, ranges, run, samples } of values) {
      // Damage must show now, when the database can be replaced, and not in each read.
      readThresholds(ranges);
      const value = entry.values.get(key) ?? this.#addValue(entry, key, id);
      if (value === undefined) continue;
      value.ranges = ranges;
      value.run = run;
      for (const sample of samples) {
        if (sample.atMs > value.series.latestMs) {
          value.series.add(sample.atMs, sample.value, sample);
        }
      }
    }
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
      if (this.#size === VALUES_MAX) this.#evict(entry.ranMs);
      const value = this.#addValue(entry, key, this.#nextId);
      entry.isFull = value === undefined;
      if (value === undefined) return;
      this.#nextId++;
      add(value, number, ranges);
    }
  }

  #listChecks(): CheckEntry[] {
    return [...this.#schedules.values()].flatMap((checks) => [...checks.values()]);
  }

  #openCheck({ schedule, check }: GraphedCheck): CheckEntry {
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
  #addValue(entry: CheckEntry, key: string, id: number): ValueEntry | undefined {
    if (this.#size === VALUES_MAX) return undefined;
    const series = new TimeSeries({ isCounter: decodeValueName(key).unit === COUNTER_UNIT });
    const value = { id, series, ranges: "", run: 0 };
    entry.values.set(key, value);
    this.#size++;
    return value;
  }

  #drop(entry: CheckEntry, key: string): void {
    this.#watcher.onDrop(entry.values.get(key)!.id);
    entry.values.delete(key);
    this.#size--;
  }

  /** The check with the most obsolete values loses its oldest one, so changing labels cost only their own. */
  #evict(nowMs: number): void {
    // This reads all values, so a run with many checks that find no room does it only once.
    if (nowMs - this.#fullMs < 1_000) return;
    let loser: { entry: CheckEntry; key: string; count: number } | undefined;
    for (const entry of this.#listChecks()) {
      let [oldest, oldestRun, count] = ["", Infinity, 0];
      entry.values.forEach(({ run, series }, key) => {
        const isExpired = nowMs - series.latestMs > this.#watcher.retentionMs;
        if (entry.isScheduled && run === entry.measuringRun && !isExpired) return;
        count++;
        if (run < oldestRun) [oldest, oldestRun] = [key, run];
      });
      if (count > (loser?.count ?? 0)) loser = { entry, key: oldest, count };
    }
    if (loser === undefined) this.#fullMs = nowMs;
    else this.#drop(loser.entry, loser.key);
  }
}
