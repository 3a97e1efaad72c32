/**
 * The journal is the state of a node that must survive a crash. It contains the ids of all batches that the
 * node has seen, the batches themselves, the progress of its runs, its reports, and the reports that it has
 * collected as an origin.
 *
 * Invariants:
 * - A batch runs at most once. An action, a `copy` or a command of `gcheck run` starts only after the record of
 *   its start is durable. If it is interrupted, it is killed and reported, and never repeated.
 * - `done` is called asynchronously and in order, and reports success only for a durable record.
 * - Records of how started work has ended are essential: on a full disk, they are written to reserved space.
 *   So is the start of a command, which may free the disk.
 * - So is the end of a batch that could have changed the host and has not, or it would run after a restart, behind
 *   later batches. Such records leave half of that space to the others.
 * - Retention is measured in the node's running time, so a jump of the wall clock deletes no results. The age
 *   of a restored batch does depend on the wall clock, so such a jump can expire it (`restore.ts`).
 * - The state of every earlier release can be opened. A change of layout needs a step in
 *   `migrations/migrate.ts`, and a released step never changes.
 * @module
 */
import { BATCH, type Batch } from "../../model/batch.ts";
import { type BatchDescription, describeBatch } from "../../model/description.ts";
import type { BatchId } from "../../model/id.ts";
import { guardOf, readBody } from "../../model/body.ts";
import type { Rollout } from "../../model/progress.ts";
import { decodeResult, encodeReport, encodeResult, reportPassed } from "../../model/report.ts";
import { lifetimeMs } from "../../model/batch.ts";
import type { StoreError } from "../../base/errors.ts";
import type {
  DurableRecord,
  RestoredCollection,
  RestoredState,
} from "../../gossip/batches/types.ts";
import { decodeMessage, encodeMessage } from "../../base/msgpack_codec.ts";
import type { Clock, Log, Store, Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { BatchStore, JournalRecord, Recorded, RunJournalEntry } from "./batch_store.ts";
import { bytesOf, memberColumns, textOf } from "./columns.ts";
import {
  detachedOf,
  followingChecks,
  type InterruptedRun,
  isUnwrittenCopy,
  reportOfInterrupted,
  type ResumableRun,
} from "./interrupted.ts";
import { CANCELLED_MAX_IDS } from "../../base/limits.ts";
import {
  CANCELLED_BATCHES,
  encodeHeader,
  headerOf,
  headerWithStages,
  restoredState,
  storedCollection,
} from "./restore.ts";
import { RunningTime } from "./running_time.ts";
import { JournalTrimmer } from "./trim.ts";

export interface JournalOptions {
  /** Opened with `JOURNAL_SCHEMA`. Closed by the caller. */
  readonly store: Store;
  /** Its wall time measures how batches age while the node is down, its monotonic time how long it runs. */
  readonly clock: Clock;
  /** Delays writes to the end of a turn of the event loop. */
  readonly timers: Timers;
  /** For write errors. */
  readonly log: Log;
  /** Ends the remaining processes of interrupted actions. By default, none are assumed to remain. */
  readonly endActions?: EndActions;
  /** The kernel's id of this boot, if it is known. */
  readonly bootId?: string | undefined;
}

/**
 * Ends the remaining processes of the actions that an earlier session has started for these checks of a
 * batch. It blocks until they have ended. Returns the processes that could not be ended, by check name.
 */
export type EndActions = (
  batchId: BatchId,
  checks: readonly string[],
) => ReadonlyMap<string, string>;

/** The collection of records whose keys are the ids of runs that wait, and have not begun. */
const QUEUED = "queued_runs";
/** The collection that maps the id of a run to the boot in which its actions were started. */
const BOOTS = "run_boots";

/** A record that is not written yet. */
interface Waiting {
  readonly record: JournalRecord;
  readonly done: Recorded | undefined;
}

/**
 * A durable `BatchStore`. All records of one turn of the event loop are written in one commit, since an
 * origin may receive a thousand reports at once. Only the `done` callbacks wait for the disk.
 */
export class Journal implements BatchStore {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #timers: TimerSet;
  readonly #trimmer: JournalTrimmer;
  readonly #endActions: EndActions;
  readonly #boot: Uint8Array | undefined;
  #waiting: Waiting[] = [];
  /** Batches of which an action or a command has started here, and whose runs have not ended. */
  readonly #started = new Set<BatchId>();
  /** Records that were handed to the store, and may not be in its tables yet. */
  readonly #writing = new Set<readonly Waiting[]>();

  /**
   * Writes the reports of the runs that a stop or a crash has interrupted, except runs that can be resumed,
   * and trims the tables. Raises `StoreError`, or `WireError` for rows of another version.
   */
  constructor(options: JournalOptions) {
    this.#store = options.store;
    this.#clock = options.clock;
    this.#log = options.log;
    this.#timers = new TimerSet(options.timers);
    this.#endActions = options.endActions ?? (() => new Map());
    this.#boot = options.bootId ? new TextEncoder().encode(options.bootId) : undefined;
    this.runningTime = new RunningTime(options);
    this.#trimmer = new JournalTrimmer({ store: options.store, runningTime: this.runningTime });
    const runs = this.#endInterruptedRuns();
    this.interrupted = runs.interrupted;
    this.resumable = runs.resumable;
    this.queued = runs.queued;
    for (const { batch } of runs.resumable) this.#started.add(batch.id);
    this.#trimmer.trim();
  }

  /** How long this node has run. */
  readonly runningTime: RunningTime;

  /** Number of batches that were running when the node went down. */
  readonly interrupted: number;

  /** The interrupted runs that this session must finish, oldest first. */
  readonly resumable: readonly ResumableRun[];

  /** The batches that were waiting, and have changed nothing. */
  readonly queued: readonly Batch[];

  /**
   * The initial state of dissemination, without batches that have expired meanwhile. Raises
   * `StoreError`.
   */
  restored(): RestoredState {
    const state = restoredState(this.#store, {
      wallMs: this.#clock.wallMs(),
      runningMs: this.runningTime.nowMs(),
    });
    const expired = state.batches.filter(({ batch, ageMs }) => ageMs >= lifetimeMs(batch));
    this.#store.transaction(() => {
      for (const { batch } of expired) {
        this.#store.run("DELETE FROM batch WHERE id = ?", batch.id);
      }
    });
    return {
      ...state,
      batches: state.batches.filter((restored) => !expired.includes(restored)),
      resumed: [...this.resumable.map(({ batch }) => batch), ...this.queued]
        .map(({ id, origin }) => ({ batchId: id, origin })),
    };
  }

  /** Stores a record; it is written with all others of this turn of the event loop. */
  keep(record: JournalRecord, done?: Recorded): void {
    this.#waiting.push({ record, done });
    if (this.#waiting.length === 1) this.#timers.after(0, () => void this.#flush());
  }

  /**
   * The encoded report of this node on a batch, also if it is not written yet. Raises `StoreError`.
   */
  report(batchId: BatchId): Uint8Array | undefined {
    const unwritten = this.#unwrittenEnd(batchId);
    if (unwritten !== undefined) return unwritten.report;
    const row = this.#store.query("SELECT report FROM outcome WHERE id = ?", batchId)[0];
    return row === undefined ? undefined : bytesOf(row.report);
  }

  /** The name of the origin of a batch that this node has reported on. Raises `StoreError`. */
  origin(batchId: BatchId): string | undefined {
    const unwritten = this.#unwrittenEnd(batchId);
    if (unwritten !== undefined) return unwritten.batch.origin.name;
    const row = this.#store.query("SELECT header FROM outcome WHERE id = ?", batchId)[0];
    return row === undefined ? undefined : headerOf(row.header).origin.name;
  }

  /** The results that this node collected as the origin of a batch. Raises `StoreError`. */
  collection(batchId: BatchId): RestoredCollection | undefined {
    return storedCollection(this.#store, batchId);
  }

  /** The description of a batch that this node issued. Raises `StoreError`. */
  description(batchId: BatchId): BatchDescription | undefined {
    const row = this.#store.query("SELECT header FROM collection WHERE id = ?", batchId)[0];
    return row === undefined ? undefined : headerOf(row.header).description;
  }

  /** Hands the waiting records to the store. Calls no `done` from now on. */
  close(): void {
    this.#timers.close();
    void this.#write(this.#waiting.splice(0), () => this.runningTime.save());
  }

  /** The end of a batch's run, if the store does not have it yet. */
  #unwrittenEnd(batchId: BatchId): RunJournalEntry & { type: "finished" } | undefined {
    const waiting = [...this.#writing].flat().concat(this.#waiting);
    return waiting.map(({ record }) => record).filter((record) => record.type === "finished")
      .find(({ batch }) => batch.id === batchId);
  }

  async #flush(): Promise<void> {
    const waiting = this.#waiting.splice(0);
    const errors = await this.#write(waiting);
    if (this.#timers.closed) return;
    for (const { record } of waiting) {
      if (record.type === "accepted") this.#trimmer.accepted(record.batch.content.length);
    }
    waiting.forEach(({ done }, index) => done?.(errors[index]));
  }

  /** Commits records, lazily if no record has a `done`. Resolves with the error of each. */
  async #write(
    waiting: readonly Waiting[],
    ...further: readonly (() => void)[]
  ): Promise<readonly (StoreError | undefined)[]> {
    if (waiting.length + further.length === 0) return [];
    const lazy = waiting.every(({ done }) => done === undefined);
    this.#writing.add(waiting);
    const writes = waiting.map(({ record }) => () => this.#apply(record));
    const shares = waiting.map(({ record }) => this.#findReserveShare(record));
    const essential = new Set(writes.filter((_, index) => shares[index] !== "none"));
    const sparing = new Set(writes.filter((_, index) => shares[index] === "half"));
    const errors = await this.#store.commit([...writes, ...further], { lazy, essential, sparing });
    this.#writing.delete(waiting);
    waiting.filter((_, index) => errors[index] === undefined)
      .forEach(({ record }) => this.#noteStart(record));
    for (const message of new Set(errors.map((error) => error?.message))) {
      if (message !== undefined) this.#log.write("error", "store_failed", message);
    }
    return errors;
  }

  /** How much of the reserved space a record may use if the disk is full. */
  #findReserveShare(record: JournalRecord): "all" | "half" | "none" {
    switch (record.type) {
      case "command_starting":
      case "begun":
      case "cancelled":
      case "rollout":
        return "all";
      case "progress":
        return record.progress.state === "done" ? "all" : "none";
      case "check_ended":
      case "action_ended":
        return this.#started.has(record.batchId) ? "all" : "none";
      case "finished":
        if (this.#started.has(record.batch.id)) return "all";
        return record.isChange ? "half" : "none";
      default:
        return "none";
    }
  }

  #saveCancellation(batchId: BatchId): void {
    this.#store.run("UPDATE batch SET cancelled = 1 WHERE id = ?", batchId);
    this.#store.run("INSERT OR IGNORE INTO record VALUES (?, ?, x'')", CANCELLED_BATCHES, batchId);
    // Ids sort by the time of their issue.
    this.#store.run(
      `DELETE FROM record WHERE collection = ?1 AND key <=
         (SELECT key FROM record WHERE collection = ?1 ORDER BY key DESC LIMIT 1 OFFSET ?2)`,
      CANCELLED_BATCHES,
      CANCELLED_MAX_IDS,
    );
  }

  #noteStart(record: JournalRecord): void {
    if (record.type === "action_starting" || record.type === "command_starting") {
      this.#started.add(record.batch.id);
    }
    if (record.type === "finished") this.#started.delete(record.batch.id);
  }

  #apply(record: JournalRecord): void {
    switch (record.type) {
      case "accepted":
        return this.#accepted(record);
      case "released":
        this.#store.run("INSERT OR IGNORE INTO seen (id) VALUES (?)", record.batch.id);
        this.#store.run("UPDATE batch SET released = 1 WHERE id = ?", record.batch.id);
        return this.#insertRun(record.batch);
      case "cancelled":
        return this.#saveCancellation(record.batchId);
      case "expired":
        return this.#store.run("DELETE FROM batch WHERE id = ?", record.batchId);
      case "progress":
        return this.#progress(record);
      case "rollout":
        return this.#saveRollout(record.batchId, record.rollout);
      case "results_forgotten":
        this.#store.run("DELETE FROM collection WHERE id = ?", record.batchId);
        return this.#store.run("DELETE FROM collected WHERE id = ?", record.batchId);
      case "report_settled":
        return this.#store.run("UPDATE outcome SET settled = 1 WHERE id = ?", record.batchId);
      case "waiting":
        return this.#store.run(
          "INSERT OR IGNORE INTO record VALUES (?, ?, x'')",
          QUEUED,
          record.batchId,
        );
      case "begun":
        return this.#store.run(
          "DELETE FROM record WHERE collection = ? AND key = ?",
          QUEUED,
          record.batchId,
        );
      case "action_starting":
      case "command_starting":
        return this.#actionStarting(record);
      case "action_ended":
        return this.#store.run(
          "UPDATE started_action SET detached = ? WHERE id = ? AND check_name = ?",
          encodeResult(record.result),
          record.batchId,
          record.result.check,
        );
      case "check_ended":
        return this.#store.run(
          "INSERT OR REPLACE INTO ended_check VALUES (?, ?, ?)",
          record.batchId,
          record.result.check,
          encodeResult(record.result),
        );
      case "finished":
        return this.#finished(record);
      default:
        return record satisfies never;
    }
  }

  #accepted(record: DurableRecord & { type: "accepted" }): void {
    const { batch, ageMs, cancelled, targeted } = record;
    const bytes = encodeMessage(BATCH, batch);
    this.#store.run("INSERT OR IGNORE INTO seen (id) VALUES (?)", batch.id);
    this.#store.run(
      "INSERT OR REPLACE INTO batch VALUES (?, ?, ?, ?, ?, ?, ?)",
      batch.id,
      bytes,
      this.#clock.wallMs(),
      ageMs,
      Number(cancelled),
      Number(targeted),
      this.runningTime.nowMs(),
    );
    this.runningTime.save();
    if (targeted) this.#insertRun(batch, bytes);
    if (record.collection !== undefined) this.#insertCollection(record);
  }

  /**
   * Records the start of an action or a command. If the acceptance of the batch could not be written earlier,
   * it is written now. If that fails, nothing starts.
   */
  #actionStarting(
    record: RunJournalEntry & { type: "action_starting" | "command_starting" },
  ): void {
    const { batch, check, detached } = record;
    // Check first, because inserting the run encodes the whole batch, which may have thousands of actions.
    if (this.#store.query("SELECT 1 FROM run WHERE id = ?", batch.id).length === 0) {
      this.#store.run("INSERT OR IGNORE INTO seen (id) VALUES (?)", batch.id);
      this.#insertRun(batch);
    }
    this.#store.run(
      "INSERT OR IGNORE INTO started_action VALUES (?, ?, ?)",
      batch.id,
      check,
      detached === undefined ? null : encodeResult(detached),
    );
    if (detached && this.#boot) {
      this.#store.run("INSERT OR IGNORE INTO record VALUES (?, ?, ?)", BOOTS, batch.id, this.#boot);
    }
    // While the action waited for a slot, its check was recorded as ended without an action. Undo that.
    this.#store.run("DELETE FROM ended_check WHERE id = ? AND check_name = ?", batch.id, check);
  }

  /** The acceptance of the batch may not have been written. */
  #finished({ batch, passed, report }: RunJournalEntry & { type: "finished" }): void {
    this.#store.run("INSERT OR IGNORE INTO seen (id) VALUES (?)", batch.id);
    this.#insertOutcome(batch.id, { passed, report, header: encodeHeader(batch) });
  }

  #endInterruptedRuns(): Pick<Journal, "interrupted" | "resumable" | "queued"> {
    const rows = this.#store.query("SELECT header, bytes FROM run ORDER BY rowid");
    const resumable: ResumableRun[] = [];
    const queued: Batch[] = [];
    const queuedIds = new Set(
      this.#store.query("SELECT key FROM record WHERE collection = ?", QUEUED).map(({ key }) =>
        key
      ),
    );
    this.#store.transaction(() => {
      for (const row of rows) {
        const stored = decodeMessage(bytesOf(row.bytes), { codec: BATCH, what: "a batch" });
        // The origin may be this node, under a name that it got later.
        const batch = { ...stored, origin: headerOf(row.header).origin };
        if (queuedIds.delete(batch.id)) {
          queued.push(batch);
          // Its checks run again, so their results no longer say what a crash has interrupted.
          this.#store.run("DELETE FROM ended_check WHERE id = ?", batch.id);
          continue;
        }
        const run = this.#interruptedRun(batch);
        if (isUnwrittenCopy(run, batch)) {
          queued.push(batch);
          continue;
        }
        const report = reportOfInterrupted(run);
        const detached = detachedOf(run);
        const following = followingChecks(run);
        const isOpen = detached.length + following.length > 0 || guardOf(readBody(batch.body));
        if (report.type === "checks" && isOpen) {
          const more = following.length > 0 && { following };
          resumable.push({ batch, results: report.results, detached, ...more });
          continue;
        }
        this.#insertOutcome(batch.id, {
          passed: reportPassed(report),
          report: encodeReport(report),
          header: encodeHeader(batch),
        });
      }
      for (const id of queuedIds) this.#apply({ type: "begun", batchId: textOf(id) });
    });
    return { interrupted: rows.length - resumable.length - queued.length, resumable, queued };
  }

  #interruptedRun({ id, body }: Batch): InterruptedRun {
    const started = this.#store.query("SELECT * FROM started_action WHERE id = ?", id);
    const ended = this.#store.query("SELECT result FROM ended_check WHERE id = ?", id)
      .map((row) => decodeResult(bytesOf(row.result)));
    const otherBoot = "SELECT 1 FROM record WHERE collection = ? AND key = ? AND value <> ?";
    const run = {
      body,
      started: new Set(started.map((row) => textOf(row.check_name))),
      ended,
      hasRebooted: this.#store.query(otherBoot, BOOTS, id, this.#boot ?? null).length > 0,
      detached: started.filter((row) => row.detached !== null)
        .map((row) => decodeResult(bytesOf(row.detached))),
    };
    const others = [...ended, ...detachedOf(run).map(({ found }) => found)];
    const open = [...run.started.difference(new Set(others.map(({ check }) => check)))];
    return { ...run, survivors: open.length === 0 ? new Map() : this.#endActions(id, open) };
  }

  #insertRun(batch: Batch, bytes = encodeMessage(BATCH, batch)): void {
    const header = encodeHeader(batch);
    this.#store.run("INSERT OR IGNORE INTO run VALUES (?, ?, ?)", batch.id, header, bytes);
  }

  #insertOutcome(
    id: BatchId,
    outcome: { readonly passed: boolean; readonly report: Uint8Array; readonly header: Uint8Array },
  ): void {
    this.#store.run(
      "INSERT OR REPLACE INTO outcome VALUES (?, ?, ?, ?, 0, ?)",
      id,
      outcome.header,
      Number(outcome.passed),
      outcome.report,
      this.runningTime.nowMs(),
    );
    for (const table of ["run", "started_action", "ended_check"]) {
      this.#store.run(`DELETE FROM ${table} WHERE id = ?`, id);
    }
    this.#store.run("DELETE FROM record WHERE collection IN (?, ?) AND key = ?", BOOTS, QUEUED, id);
  }

  #insertCollection({ batch, collection }: DurableRecord & { type: "accepted" }): void {
    this.#store.run(
      "INSERT OR REPLACE INTO collection VALUES (?, ?, ?, ?, ?)",
      batch.id,
      encodeHeader(batch, describeBatch(batch)),
      finiteOrNull(collection?.rollout?.stageSize),
      finiteOrNull(collection?.rollout?.maxFailures),
      this.runningTime.nowMs(),
    );
    if (collection?.rollout !== undefined) this.#saveRollout(batch.id, collection.rollout);
    const { members = [], leftOut = [] } = collection ?? {};
    const skipped = memberColumns({ state: "skipped", reason: "not_alive" });
    for (const [position, node] of [...members, ...leftOut].entries()) {
      this.#store.run(
        "INSERT OR IGNORE INTO collected VALUES (NULL, ?, ?, ?, ?, ?, ?)",
        batch.id,
        node,
        ...(position < members.length ? memberColumns({ state: "pending" }) : skipped),
      );
    }
  }

  #saveRollout(id: BatchId, rollout: Rollout): void {
    const [row] = this.#store.query("SELECT header FROM collection WHERE id = ?", id);
    if (row === undefined) return;
    const header = headerWithStages(row.header, rollout);
    this.#store.run("UPDATE collection SET header = ? WHERE id = ?", header, id);
  }

  /** A final result never changes. */
  #progress({ batchId, node, progress }: DurableRecord & { type: "progress" }): void {
    const [state, detail, passed, report] = memberColumns(progress);
    this.#store.run(
      `INSERT INTO collected SELECT NULL, ?1, ?2, ?3, ?4, ?5, ?6
       WHERE EXISTS (SELECT 1 FROM collection WHERE id = ?1)
       ON CONFLICT (id, node) DO UPDATE SET
         state = excluded.state, detail = excluded.detail, passed = excluded.passed,
         report = excluded.report
       WHERE collected.state <> 'done' OR collected.detail IS NOT NULL`,
      batchId,
      node,
      state,
      detail,
      passed,
      report,
    );
  }
}

function finiteOrNull(value: number | undefined): number | null {
  return value !== undefined && Number.isFinite(value) ? value : null;
}
