/**
 * Remembers the latest batch that has started on this member, to notice an earlier one that starts after it.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID } from "../../model/id_codec.ts";
import { rankOf } from "../../model/precedence.ts";
import { count, type Decoded, encodeMessage, row, tryDecode } from "../../base/msgpack_codec.ts";
import { readRecord, type Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/** The ages of batches are estimates. One batch counts as sent after another only beyond this margin. */
const AGE_MARGIN_MS = 2_000;

const KEY = "batch";

type StoredStart = Decoded<typeof STORED_START>;
const STORED_START = row({ id: BATCH_ID, rank: count() });

/** Its times are by the monotonic clock. */
interface Start extends StoredStart {
  readonly issuedAtMs: number;
  readonly startedAtMs: number;
}

export interface LatestStartOptions {
  /** Time since the issue of a batch; `undefined` if it has expired. */
  readonly ageMs: (id: BatchId) => number | undefined;
  readonly clock: Pick<Clock, "nowMs">;
  readonly records: Records;
}

/** The latest start of one node. It survives a restart. */
export class LatestStart {
  readonly #options: LatestStartOptions;
  #latest: Start | undefined;

  /** Raises `StoreError`. */
  constructor(options: LatestStartOptions) {
    this.#options = options;
    const bytes = readRecord(options.records, KEY);
    const stored = bytes && tryDecode(STORED_START, bytes);
    const startedAtMs = options.clock.nowMs();
    this.#latest = stored && { ...stored, issuedAtMs: -Infinity, startedAtMs };
  }

  /** Returns the id of a batch with a higher rank that has started here, if there is one. */
  findLater(batch: Batch): BatchId | undefined {
    const latest = this.#latest;
    return latest !== undefined && latest.rank > rankOf(batch) ? latest.id : undefined;
  }

  /** Call this when a batch starts. Returns a note for its report if it runs out of order. */
  started(batch: Batch): string[] {
    const { ageMs, clock, records } = this.#options;
    const { id } = batch;
    const latest = this.#latest;
    const startedAtMs = clock.nowMs();
    const issuedAtMs = startedAtMs - (ageMs(id) ?? Infinity);
    const rank = rankOf(batch);
    // A rank from a wrong clock must not stay the highest.
    if (latest === undefined || latest.rank <= rank || latest.startedAtMs < issuedAtMs) {
      this.#latest = { id, rank, issuedAtMs, startedAtMs };
      // The record reaches the disk before the record of the batch's first change.
      void records.put(KEY, encodeMessage(STORED_START, { id, rank }), { lazy: true });
      return [];
    }
    const isOvertaken = issuedAtMs !== -Infinity && latest.issuedAtMs > issuedAtMs + AGE_MARGIN_MS;
    // The origin of a roll-out (`held`) decides when it starts.
    if (!isOvertaken || batch.held) return [];
    return [
      `ran after batch ${latest.id}, which was sent later by a node that did not have this batch`,
    ];
  }
}
