/**
 * The interface of the journal (`BatchStore`), its records, and an implementation in memory for
 * nodes without a state directory.
 * @module
 */
import type { Batch } from "../model/batch.ts";
import type { CheckResult } from "../model/check.ts";
import { type BatchDescription, describeBatch } from "../model/description.ts";
import type { BatchId } from "../model/id.ts";
import { BoundedMap } from "../base/bounded_map.ts";
import type { StoreError } from "../base/errors.ts";
import type { DurableRecord, RestoredCollection } from "../batches/types.ts";
import { OWN_REPORTS_MAX_BYTES, RESULTS_IN_MEMORY_MAX } from "../base/limits.ts";
import type { Timers } from "../runtime/runtime.ts";
import { TimerSet } from "../runtime/timer_set.ts";

/**
 * A record of a batch's run on this node. `action_starting`: an action is about to start; once it is
 * durable, so is that the batch was accepted and runs. `action_ended`: its check is to run again.
 * `check_ended`: a check and its action have ended. If the action
 * has only waited for its turn, the `action_starting` that follows undoes it. `finished`: the run has
 * ended; from now on the node sends the encoded `report` to the origin until the origin acknowledges
 * it. `waiting`: the run waits for earlier batches, and is queued again after a restart. `begun`: its
 * wait has ended.
 */
export type RunJournalEntry =
  | { readonly type: "waiting" | "begun"; readonly batchId: BatchId }
  | {
    readonly type: "action_starting";
    readonly batch: Batch;
    readonly check: string;
    /** The result of its check so far, if a later session may have to decide that. */
    readonly detached?: CheckResult;
  }
  | {
    readonly type: "action_ended" | "check_ended";
    readonly batchId: BatchId;
    readonly result: CheckResult;
  }
  | {
    readonly type: "finished";
    readonly batch: Batch;
    /** Whether all outcomes are `pass` or `repaired`. */
    readonly passed: boolean;
    readonly report: Uint8Array;
  };

/** A record of the dissemination machine or of a run. */
export type JournalRecord = DurableRecord | RunJournalEntry;

/** Called with `undefined` if the record is durable, else with the reason why it is not. */
export type Recorded = (error: StoreError | undefined) => void;

/** Stores records of batches, and the reports of this node. */
export interface BatchStore {
  /**
   * Stores a record. `done` is called once, later (never from inside this call), and in the order
   * of the calls. A record without `done` is written as well, but its write may be lost in a crash
   * of the host.
   */
  keep(record: JournalRecord, done?: Recorded): void;
  /**
   * The encoded report of this node on a batch; `undefined` if there is none, or it was evicted.
   */
  report(batchId: BatchId): Uint8Array | undefined;
  /** The name of the origin of a batch that this node has reported on; `undefined` as for `report`. */
  origin(batchId: BatchId): string | undefined;
  /**
   * The results that this node collected as the origin of a batch; `undefined` if there are none, or
   * they were evicted.
   */
  collection(batchId: BatchId): RestoredCollection | undefined;
  /** The description of a batch that this node issued, for as long as it has the results. */
  description(batchId: BatchId): BatchDescription | undefined;
  /** Writes the waiting records. Calls no `done` from now on. */
  close(): void;
}

/**
 * Stores reports in memory, and evicts the oldest. Ignores other records: dissemination holds their
 * state.
 */
export class MemoryBatchStore implements BatchStore {
  readonly #timers: TimerSet;
  readonly #reports = new Map<BatchId, { readonly report: Uint8Array; readonly origin: string }>();
  readonly #descriptions = new BoundedMap<BatchId, BatchDescription>({
    max: RESULTS_IN_MEMORY_MAX,
  });
  #bytes = 0;

  constructor(options: { readonly timers: Timers }) {
    this.#timers = new TimerSet(options.timers);
  }

  /** Stores a record; `done` never gets an error. */
  keep(record: JournalRecord, done?: Recorded): void {
    if (record.type === "finished") this.#keepReport(record);
    if (record.type === "accepted" && record.collection !== undefined) {
      this.#descriptions.set(record.batch.id, describeBatch(record.batch));
    }
    if (done !== undefined) this.#timers.after(0, () => done(undefined));
  }

  /** The encoded report of this node on a batch. */
  report(batchId: BatchId): Uint8Array | undefined {
    return this.#reports.get(batchId)?.report;
  }

  /** The name of the origin of a batch that this node has reported on. */
  origin(batchId: BatchId): string | undefined {
    return this.#reports.get(batchId)?.origin;
  }

  /** `undefined`: what dissemination does not hold any more is gone. */
  collection(): undefined {
    return undefined;
  }

  /** The description of a batch that this node issued. */
  description(batchId: BatchId): BatchDescription | undefined {
    return this.#descriptions.get(batchId);
  }

  /** Calls no `done` from now on. */
  close(): void {
    this.#timers.close();
  }

  #keepReport({ batch, report }: RunJournalEntry & { type: "finished" }): void {
    this.#reports.set(batch.id, { report, origin: batch.origin.name });
    this.#bytes += report.length;
    for (const [oldest, { report: bytes }] of this.#reports) {
      if (this.#reports.size <= RESULTS_IN_MEMORY_MAX && this.#bytes <= OWN_REPORTS_MAX_BYTES) {
        break;
      }
      this.#reports.delete(oldest);
      this.#bytes -= bytes.length;
    }
  }
}
