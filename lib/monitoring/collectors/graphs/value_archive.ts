/**
 * Saves the measured values of this node in a database of their own, and keeps them there for 30 days.
 *
 * Invariants:
 * - A sample is on the disk within a minute. There is at most one write in `SAVE_MS`, and none while nothing
 *   is measured.
 * - No error of the database leaves this file. While it cannot be written, the last 24 hours are still in memory,
 *   and the next successful write has them. A damaged database is replaced by an empty one.
 * - Its size is bounded by `VALUES_MAX`, `LOG_MAX_BYTES` and the size of a row of its history.
 * @module
 */
import {
  DamagedStoreError,
  errorText,
  StoreError,
  StoreFlushError,
  WireError,
} from "../../../base/errors.ts";
import type { OpenGraphStore, Runtime, Store } from "../../../base/platform/runtime.ts";
import { TimerSet } from "../../../base/platform/timer_set.ts";
import { COUNTER_UNIT } from "../../../model/performance.ts";
import { RETENTION_MS } from "./graph_clock.ts";
import { downsample, type Sample } from "./samples.ts";
import type { SavedValues } from "./saved_values.ts";
import { DAY_MS } from "./time_series.ts";
import { decodeValueName, type ValueSeries } from "./value_index.ts";
import type { ValueStore } from "./value_store.ts";
import {
  compact,
  readChanges,
  readHistory,
  VALUES_LAYOUT,
  VALUES_SCHEMA,
  writeChange,
} from "./value_tables.ts";

/** Maximum number of samples of a value in a span of more than a day. */
export const LONG_SAMPLES_MAX = 800;
/** The time between two writes. It leaves the disk five seconds of the minute. */
const SAVE_MS = 55_000;
/** A write waits this long for the other results of the same run. */
const GATHER_MS = 1_000;
/** The log is compacted this long after its first row, or at this size. */
const COMPACT_MS = 3 * 3_600_000;
const LOG_MAX_BYTES = 8 * 1024 * 1024;
/** A row of the log with more samples, which would wear the disk, has only the peaks of each `ROW_STEP_MS`. */
const ROW_SAMPLES_MAX = 2_500;
const ROW_STEP_MS = 20_000;
/** A long span is read in at most this many steps of whole hours. */
const READ_STEPS = 240;
const HOUR_MS = 3_600_000;

export interface ValueArchiveOptions extends Pick<Runtime, "clock" | "timers" | "log"> {
  /** An empty store, which gets the values of the last session. */
  readonly store: ValueStore;
  /** Absent without a state directory: the values are then only in memory. */
  readonly open?: OpenGraphStore | undefined;
}

/** The values on the disk. */
export class ValueArchive {
  readonly #options: ValueArchiveOptions;
  readonly #timers: TimerSet;
  #database: Store | undefined;
  /** The changes before this time, by the `GraphClock`, are saved. */
  #savedMs = -Infinity;
  /** The values below this id may be on the disk. */
  #savedId = 0;
  #droppedIds: number[] = [];
  #logBytes = 0;
  #needsCompaction = false;
  #cancelCompaction: (() => void) | undefined;
  /** The monotonic time of the last write. */
  #wroteMs = -Infinity;
  #isSaveDue = false;
  #isFailing = false;
  /** What the next write must do first. */
  #repair: "reopen" | "replace" | undefined;
  #saving: Promise<void> = Promise.resolve();

  /** Opens the database, and restores the store from it. */
  constructor(options: ValueArchiveOptions) {
    const { store, timers } = options;
    this.#options = options;
    this.#timers = new TimerSet(timers);
    let isReboot = false;
    try {
      this.#open({ isReplaced: false });
      if (this.#database === undefined) return;
      ({ isReboot } = store.restore(this.#readLog(this.#database)));
    } catch (error) {
      this.#fail(error);
      if (this.#repair !== "replace") {
        // A write would replace values that the next session may be able to read.
        this.#timers.close();
        void this.#closeDatabase();
        return;
      }
    }
    this.#savedMs = store.clock.read();
    this.#savedId = store.listChanges(Infinity).nextId;
    store.watch({
      retentionMs: RETENTION_MS,
      onChange: () => this.#planSave(),
      onDrop: (id) => {
        if (id >= this.#savedId) return;
        this.#droppedIds.push(id);
        this.#planSave();
        this.#planCompaction();
      },
    });
    // After a crash, the log has samples that the history lacks. They may be about to expire in memory.
    if (this.#needsCompaction) this.#save();
    if (isReboot) store.mark("reboot");
  }

  /** Whether samples are kept for more than 24 hours. */
  get isStored(): boolean {
    return this.#database !== undefined && !this.#isFailing;
  }

  /** The samples of a value in the last `spanMs`. Of more than a day, only the peaks of one or more hours. */
  listSamples({ id, series }: ValueSeries, spanMs: number): Sample[] {
    const fromMs = this.#options.store.clock.findStartMs(spanMs);
    if (spanMs <= DAY_MS) return series.list(fromMs);
    let older: Sample[] = [];
    try {
      if (this.#database !== undefined) older = readHistory(this.#database, id, fromMs);
    } catch (error) {
      this.#fail(error);
    }
    const newer = series.list(fromMs);
    // Memory has more detail. The two overlap by one sample, since only the history knows of a gap before it.
    const seamMs = older.find(({ atMs }) => atMs >= (newer[0]?.atMs ?? Infinity))?.atMs ??
      older.at(-1)?.atMs ?? -Infinity;
    const all = [
      ...older.filter(({ atMs }) => atMs <= seamMs),
      ...newer.filter(({ atMs }) => atMs > seamMs),
    ];
    // A young value has few samples, and would have no shape in steps of hours.
    if (all.length <= LONG_SAMPLES_MAX / 2) return all;
    const stepMs = Math.ceil(spanMs / READ_STEPS / HOUR_MS) * HOUR_MS;
    return downsample(all, { stepMs, max: LONG_SAMPLES_MAX, isCounter: series.isCounter });
  }

  /** Saves what is new, and closes the database. Never rejects. */
  async close(): Promise<void> {
    if (this.#timers.closed) return;
    this.#timers.close();
    if (this.#isSaveDue || this.#logBytes > 0) {
      this.#needsCompaction = true;
      this.#save();
    }
    await this.#saving;
    await this.#closeDatabase();
  }

  #open({ isReplaced }: { readonly isReplaced: boolean }): void {
    const layout = { schema: VALUES_SCHEMA, maxLayout: VALUES_LAYOUT };
    this.#database = this.#options.open?.({ ...layout, isReplaced });
  }

  *#readLog(database: Store): Generator<SavedValues> {
    let rows = 0;
    for (const change of readChanges(database)) {
      if (++rows > 1) this.#needsCompaction = true;
      yield change;
    }
  }

  async #closeDatabase(): Promise<void> {
    const database = this.#database;
    this.#database = undefined;
    try {
      await database?.close();
    } catch (error) {
      this.#options.log.write("warn", "graphs_not_stored", `cannot close: ${errorText(error)}`);
    }
  }

  #planSave(): void {
    if (this.#isSaveDue) return;
    this.#isSaveDue = true;
    const delayMs = Math.max(GATHER_MS, this.#wroteMs + SAVE_MS - this.#options.clock.nowMs());
    this.#timers.after(delayMs, () => this.#save());
  }

  #planCompaction(): void {
    this.#cancelCompaction ??= this.#timers.after(COMPACT_MS, () => {
      this.#needsCompaction = true;
      this.#planSave();
    });
  }

  /** One write runs at a time. It stays due meanwhile, so that a hung disk builds up no queue. */
  #save(): void {
    this.#isSaveDue = true;
    this.#saving = this.#saving.then(() => this.#write()).catch((error) => {
      this.#fail(error);
    });
  }

  async #write(): Promise<void> {
    const { store, clock, log } = this.#options;
    this.#isSaveDue = false;
    this.#wroteMs = clock.nowMs();
    if (this.#repair !== undefined) {
      await this.#closeDatabase();
      this.#open({ isReplaced: this.#repair === "replace" });
      this.#repair = undefined;
      this.#needsCompaction = true;
    }
    const database = this.#database!;
    const isCompaction = this.#needsCompaction || this.#logBytes >= LOG_MAX_BYTES;
    const droppedIds = [...this.#droppedIds];
    let savedMs = this.#savedMs;
    let rowBytes = 0;
    const [error] = await database.commit([() => {
      savedMs = store.clock.read();
      if (isCompaction) compact(database, store.listSeries(), savedMs);
      const changes = isCompaction
        ? store.listChanges()
        : limitSamples(store.listChanges(this.#savedMs));
      this.#savedId = changes.nextId;
      rowBytes = writeChange(database, { ...changes, droppedIds });
    }]);
    if (error !== undefined) throw error;
    this.#savedMs = savedMs;
    this.#droppedIds.splice(0, droppedIds.length);
    this.#logBytes = isCompaction ? 0 : this.#logBytes + rowBytes;
    if (isCompaction) {
      this.#needsCompaction = false;
      this.#cancelCompaction?.();
      this.#cancelCompaction = undefined;
    } else this.#planCompaction();
    if (this.#isFailing) log.write("info", "graphs_stored", "measured values are stored again");
    this.#isFailing = false;
  }

  /** Logs the first of a series of errors, and plans another attempt. */
  #fail(error: unknown): void {
    const isDamage = [DamagedStoreError, WireError, SyntaxError].some((it) => error instanceof it);
    if (!isDamage && !(error instanceof StoreError)) throw error;
    const { log } = this.#options;
    // The advice of a `StoreError` is for the journal.
    const reason = errorText((error instanceof StoreError && error.cause) || error);
    if (isDamage && this.#repair !== "replace") {
      const message = "the database of measured values is damaged: replacing it";
      log.write("warn", "graphs_damaged", message, { reason });
    } else if (!this.#isFailing) {
      const message = "cannot store measured values: graphs have the last 24 hours, in memory";
      log.write("warn", "graphs_not_stored", message, { reason });
    }
    this.#isFailing = true;
    if (isDamage) this.#repair = "replace";
    else if (error instanceof StoreFlushError) this.#repair ??= "reopen";
    this.#planSave();
  }
}

/** Downsamples the changes if they have more than `ROW_SAMPLES_MAX` samples. */
function limitSamples<T extends Pick<SavedValues, "checks">>(changes: T): T {
  const all = changes.checks.flatMap(({ values }) => values);
  if (all.reduce((sum, { samples }) => sum + samples.length, 0) <= ROW_SAMPLES_MAX) return changes;
  const resolution = { stepMs: ROW_STEP_MS, max: ROW_SAMPLES_MAX / all.length };
  const checks = changes.checks.map((check) => ({
    ...check,
    values: check.values.map((value) => {
      const isCounter = decodeValueName(value.key).unit === COUNTER_UNIT;
      return { ...value, samples: downsample(value.samples, { ...resolution, isCounter }) };
    }),
  }));
  return { ...changes, checks };
}
