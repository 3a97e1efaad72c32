/**
 * Remembers the ids of all batches that a node has accepted, so that none runs twice. Also keeps the newest
 * batches whole, for members that have missed them. Both sets are limited, and evict the oldest.
 * @module
 */
import { type Batch, type BatchCopy, lifetimeMs } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { idHash } from "./second_phase/digests.ts";
import { SeenIds } from "./seen_ids.ts";
import type { AgeClock } from "./types.ts";

/** The part of the ring to which a node has pushed a message (`push_tree.ts`). */
export interface Coverage {
  /** Number of ring positions after this node. */
  readonly reach: number;
  /** Ring position of the member that sent the message. */
  readonly sender: number;
}

/** A batch that is remembered whole. */
export interface RememberedBatch {
  readonly batch: Batch;
  /** The hash of its id, for `idSums`. */
  readonly hash: number;
  /** When it was issued, by this node's `AgeClock`. */
  readonly issuedAtLocalMs: number;
  /** When it expires, by the same clock. */
  readonly expiresAtLocalMs: number;
  cancelled: boolean;
  /** Whether it was started here; false for a held batch that waits for `start`. */
  released: boolean;
  /** Whether only its targets are to get it (`narrow_batches.ts`). */
  isNarrow?: boolean;
  /**
   * The part of the ring to which this node has pushed the batch, and its cancellation. Absent if no push has
   * arrived.
   */
  readonly pushes: { batch?: Coverage; cancel?: Coverage };
}

export interface HistoryOptions {
  /** Bound on ids. */
  readonly maxIds: number;
  /** Bound on whole batches. */
  readonly maxBatches: number;
  /** Bound on the bytes of whole batches. */
  readonly maxBytes: number;
  /** The clock for the ages of batches. */
  readonly clock: Pick<AgeClock, "nowMs">;
  /** The seed of the hash of ids. */
  readonly seed: number;
}

/** What a batch takes in memory beside its content and signature, roughly. */
const BATCH_OVERHEAD_BYTES = 512;

/** The batches that one node remembers. */
export class BatchHistory {
  readonly #options: HistoryOptions;
  readonly #seen: SeenIds;
  readonly #whole = new Map<BatchId, RememberedBatch>();
  #bytes = 0;

  constructor(options: HistoryOptions) {
    this.#options = options;
    this.#seen = new SeenIds({ maxIds: options.maxIds, seed: options.seed });
  }

  /** The number of remembered ids. */
  get idCount(): number {
    return this.#seen.size;
  }
  /** The number of batches that are stored whole. */
  get batchCount(): number {
    return this.#whole.size;
  }
  /** The bytes that those batches take. */
  get batchBytes(): number {
    return this.#bytes;
  }

  /**
   * Whether one more batch would evict a batch that is younger than `ageMs`. Members that the push has missed
   * could then no longer fetch it.
   */
  isCrowded(ageMs: number): boolean {
    const { maxBatches, maxBytes } = this.#options;
    if (this.#whole.size < maxBatches && this.#bytes < maxBytes) return false;
    for (const oldest of this.#whole.values()) {
      return !this.#expired(oldest) && this.ageMs(oldest) < ageMs;
    }
    return false;
  }

  /** Whether the id was ever accepted here, as far as is remembered. */
  hasSeen(id: BatchId): boolean {
    return this.#whole.has(id) || this.#seen.has(id);
  }

  /** Remembers an id without its batch. */
  markSeen(id: BatchId): void {
    this.#seen.add(id);
  }

  /** Remembers a batch and its id; the oldest batches are evicted. */
  keep(
    copy: BatchCopy,
    flags: Pick<RememberedBatch, "cancelled" | "released" | "isNarrow">,
  ): RememberedBatch {
    const issuedAtLocalMs = this.#options.clock.nowMs() - copy.ageMs;
    const entry: RememberedBatch = {
      batch: copy.batch,
      hash: idHash(copy.batch.id),
      issuedAtLocalMs,
      expiresAtLocalMs: issuedAtLocalMs + lifetimeMs(copy.batch),
      ...flags,
      pushes: {},
    };
    this.#seen.add(copy.batch.id);
    this.drop(copy.batch.id);
    this.#whole.set(copy.batch.id, entry);
    this.#bytes += batchBytes(copy.batch);
    for (const oldest of this.#whole.keys()) {
      const fits = this.#whole.size <= this.#options.maxBatches &&
        this.#bytes <= this.#options.maxBytes;
      if (fits || oldest === copy.batch.id) break;
      this.drop(oldest);
    }
    return entry;
  }

  /** Forgets the batch and keeps its id. */
  drop(id: BatchId): void {
    const entry = this.#whole.get(id);
    if (entry === undefined) return;
    this.#whole.delete(id);
    this.#bytes -= batchBytes(entry.batch);
  }

  /** Returns a batch if it is stored whole and has not expired. */
  whole(id: BatchId): RememberedBatch | undefined {
    const entry = this.#whole.get(id);
    return entry === undefined || this.#expired(entry) ? undefined : entry;
  }

  /** Selects the batches that are stored whole and have not expired. */
  wholeOf(ids: readonly BatchId[]): RememberedBatch[] {
    const nowMs = this.#options.clock.nowMs();
    return ids.map((id) => this.#whole.get(id)).filter((entry) => entry !== undefined)
      .filter((entry) => !this.#expired(entry, nowMs));
  }

  /** How long ago the batch was issued, as far as this node knows. */
  ageMs(entry: RememberedBatch): number {
    return Math.max(0, Math.round(this.#options.clock.nowMs() - entry.issuedAtLocalMs));
  }

  /** All that are whole and not expired, newest first. */
  newestFirst(): RememberedBatch[] {
    const nowMs = this.#options.clock.nowMs();
    return [...this.#whole.values()].filter((entry) => !this.#expired(entry, nowMs)).reverse();
  }

  /** Forgets the batches that have expired; their ids stay. */
  expire(): BatchId[] {
    const nowMs = this.#options.clock.nowMs();
    const expired: BatchId[] = [];
    for (const [id, entry] of this.#whole) {
      if (this.#expired(entry, nowMs)) expired.push(id);
    }
    for (const id of expired) this.drop(id);
    return expired;
  }

  #expired(entry: RememberedBatch, nowMs = this.#options.clock.nowMs()): boolean {
    return nowMs >= entry.expiresAtLocalMs;
  }
}

function batchBytes(batch: Batch): number {
  return BATCH_OVERHEAD_BYTES + batch.content.length + batch.signature.length;
}
