/**
 * The interface of the journal (`BatchStore`), its records, and an implementation in memory for
 * nodes without a state directory.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { CheckResult } from "../../model/check.ts";
import { type BatchDescription, describeBatch } from "../../model/description.ts";
import type { BatchId } from "../../model/id.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import type { StoreError } from "../../base/errors.ts";
import type { DurableRecord, RestoredCollection } from "../../gossip/batches/types.ts";
import { OWN_REPORTS_MAX_BYTES, RESULTS_IN_MEMORY_MAX } from "../../base/limits.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";

/**
 * A record of a batch's run on this node:
 * - `action_starting`: an action is about to start. Once this record is durable, so is the fact that the
 *   batch was accepted and is running.
 * - `command_starting`: the same for a command of `gcheck run`, or a `copy`. It is written even if the disk is full.
 * - `action_ended`: the action has ended, and its check must run again.
 * - `check_ended`: a check and its action have ended. If the action was only waiting for a slot, a later
 *   `action_starting` cancels this record.
 * - `finished`: the run has ended. The node sends the encoded `report` until the origin acknowledges it.
 * - `waiting`: the run waits for other runs, and has changed nothing. It is queued again after a restart.
 * - `begun`: that wait has ended.
 */
export type RunJournalEntry =
  | { readonly type: "waiting" | "begun"; readonly batchId: BatchId }
  | {
    readonly type: "action_starting" | "command_starting";
    readonly batch: Batch;
    readonly check: string;
    /** The preliminary result of the check, if a later session may have to determine the final one. */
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
    /** Whether the batch may change a host. Its end is then written even if the disk is full. */
    readonly isChange?: boolean;
  };

/** A record of the dissemination machine or of a run. */
export type JournalRecord = DurableRecord | RunJournalEntry;

/** Called with `undefined` if the record is durable, else with the reason why it is not. */
export type Recorded = (error: StoreError | undefined) => void;

/** Stores records of batches, and the reports of this node. */
export interface BatchStore {
  /**
   * Stores a record. `done` is called once, asynchronously, and in the order of the calls. A record without
   * `done` is written too, but may be lost if the host crashes.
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
 * Stores reports in memory, and evicts the oldest. Other records are ignored, since dissemination has their
 * state in memory.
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

  /** Always `undefined`: results that dissemination has evicted are gone. */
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
