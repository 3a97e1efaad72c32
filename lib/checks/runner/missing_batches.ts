/**
 * The predecessors that have not reached this node: fetches them, and gives up on them after a time. A batch
 * that arrives after that must not run, since later ones already have.
 * @module
 */
import { type Batch, lifetimeMs } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { rankOf } from "../../model/precedence.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import { formatDuration } from "../../base/duration.ts";
import { MISSING_BATCH_WAIT_MS } from "../../base/limits.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";

/** A missing predecessor is fetched only after this delay, because it is often already on its way. */
const FIRST_FETCH_MS = 50;
const FETCH_INTERVAL_MS = 1_000;
/** Maximum number of missing batches, and of excluded batches, to remember. The oldest are evicted. */
const IDS_MAX = 1_000;

/**
 * Records the last time that a batch started although a predecessor was missing. If that predecessor or an
 * older batch arrives afterwards, it must not run.
 */
export interface Cutoff {
  /** The batch that started. */
  readonly by: BatchId;
  /** The highest rank of the missing predecessors. */
  readonly rank: number;
  /** When the batch started, by this node's wall clock. The cutoff does not apply to batches issued later. */
  readonly wallMs: number;
}

export interface MissingBatchesOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly batches: {
    hasSeen(id: BatchId): boolean;
    /** Time since the issue of a batch; `undefined` if it has expired. */
    ageMs(id: BatchId): number | undefined;
    /** Fetches batches from the member `from`, or from a random member. */
    fetch(ids: readonly BatchId[], from?: string): void;
  };
  /** The cutoff from before a restart. */
  readonly cutoff?: Cutoff | undefined;
  /** Stores the cutoff, so that it still applies after a restart. */
  readonly saveCutoff: (cutoff: Cutoff) => void;
}

/** A predecessor that has not reached this node yet. */
interface Gap {
  readonly rank: number;
  /** By the monotonic clock. */
  readonly expiresAtMs: number;
  /** The same by the clock of the ranks, which does not depend on this node's estimates of ages. */
  readonly expiryRank: number;
  /** When the wait for this predecessor ends. Set when the first batch begins to wait for it. */
  deadlineMs?: number;
  isRequested?: boolean;
}

/** The predecessors that were taken for expired: their highest rank and expiry, and the batch that started. */
interface ExpiredGaps extends Pick<Gap, "rank" | "expiryRank"> {
  readonly by: BatchId;
}

/** The missing batches of one node. */
export class MissingBatches {
  readonly #options: MissingBatchesOptions;
  readonly #onChange: () => void;
  readonly #gaps = new BoundedMap<BatchId, Gap>({ max: IDS_MAX });
  /** Batches that this node has refused or skipped. The value is the batch that started without one. */
  readonly #excluded = new BoundedMap<BatchId, BatchId | undefined>({ max: IDS_MAX });
  #cutoff: Cutoff | undefined;
  #expired: ExpiredGaps | undefined;
  #nextFetch: { readonly isFirst: boolean; readonly cancel: () => void } | undefined;

  /** `onChange` is called when a batch that has waited may be free to go on. */
  constructor(options: MissingBatchesOptions, onChange: () => void) {
    this.#options = options;
    this.#onChange = onChange;
    this.#cutoff = options.cutoff;
  }

  /** Call this for each batch that this node accepts, whatever its target. */
  accepted(batch: Batch): void {
    const { id, precedence } = batch;
    const { batches, clock } = this.#options;
    for (const { id: earlier, rank, expiresInMs } of precedence?.after ?? []) {
      if (batches.hasSeen(earlier) || this.#gaps.has(earlier) || this.#excluded.has(earlier)) {
        continue;
      }
      const expiresAtMs = clock.nowMs() - (batches.ageMs(id) ?? 0) + (expiresInMs || Infinity);
      const expiryRank = rankOf(batch) + (expiresInMs || Infinity);
      this.#gaps.set(earlier, { rank, expiresAtMs, expiryRank });
    }
    this.#closeGap(id);
  }

  /** Call this if the node refuses a batch, so that no other batch waits for it. */
  refused(id: BatchId): void {
    this.#excluded.set(id, this.#excluded.get(id));
    this.#closeGap(id);
  }

  /** Returns the batch whose start forbids that of this one, if there is one. */
  findOvertaker(batch: Batch): BatchId | undefined {
    const { batches, clock } = this.#options;
    // A batch that was taken for expired may still arrive, because ages are estimates.
    const overtaker = this.#excluded.get(batch.id) ?? this.#findOvertakerOfExpired(batch);
    if (overtaker !== undefined) return overtaker;
    const cutoff = this.#cutoff;
    if (cutoff === undefined || batch.held || rankOf(batch) > cutoff.rank) return undefined;
    const issuedAtMs = clock.wallMs() - (batches.ageMs(batch.id) ?? 0);
    return issuedAtMs < cutoff.wallMs ? cutoff.by : undefined;
  }

  /** Returns a predecessor that a batch must still wait for, if there is one, and fetches all of them. */
  await(batch: Batch): BatchId | undefined {
    const awaited = this.#listAwaited(batch);
    if (awaited.length > 0) this.#fetchLater(batch, awaited.some(([, gap]) => !gap.isRequested));
    return awaited[0]?.[0];
  }

  /** Call this when a batch starts. Returns a note for its report on each predecessor that it has skipped. */
  giveUp(batch: Batch): string[] {
    const { clock, saveCutoff } = this.#options;
    const notes: string[] = [];
    let rank: number | undefined;
    for (const [id, gap] of this.#listBefore(batch)) {
      this.#gaps.delete(id);
      this.#excluded.set(id, batch.id);
      if (gap.expiresAtMs > clock.nowMs()) {
        rank = Math.max(rank ?? 0, gap.rank);
        const wait = formatDuration(MISSING_BATCH_WAIT_MS);
        notes.push(`skipped the earlier batch ${id}, which did not arrive within ${wait}`);
        continue;
      }
      this.#expired = {
        by: batch.id,
        rank: Math.max(gap.rank, this.#expired?.rank ?? 0),
        expiryRank: Math.max(gap.expiryRank, this.#expired?.expiryRank ?? 0),
      };
      if (batch.precedence?.after.some((earlier) => earlier.id === id)) {
        notes.push(`skipped the earlier batch ${id}, which expired before it arrived`);
      }
    }
    if (rank === undefined) return notes;
    rank = Math.max(rank, this.#cutoff?.rank ?? 0);
    this.#cutoff = { by: batch.id, rank, wallMs: Math.floor(clock.wallMs()) };
    saveCutoff(this.#cutoff);
    return notes;
  }

  /** Fetches nothing more. */
  close(): void {
    this.#nextFetch?.cancel();
  }

  /**
   * A predecessor also stands for the older batches that expire no later than it does, so nobody names those. If it
   * was taken for expired, they were skipped with it. The margin covers the estimates of their origins.
   */
  #findOvertakerOfExpired(batch: Batch): BatchId | undefined {
    const expired = this.#expired;
    if (expired === undefined || batch.held || rankOf(batch) > expired.rank) return undefined;
    const expiryRank = rankOf(batch) + lifetimeMs(batch);
    return expiryRank <= expired.expiryRank + MISSING_BATCH_WAIT_MS ? expired.by : undefined;
  }

  #closeGap(id: BatchId): void {
    // Deferred, so that the batch that has arrived enters the queue first.
    if (this.#gaps.delete(id)) queueMicrotask(this.#onChange);
  }

  #listBefore(batch: Batch): [BatchId, Gap][] {
    return [...this.#gaps].filter(([, { rank }]) => rank < rankOf(batch));
  }

  /** Lists the missing predecessors that are still worth waiting for, and starts their deadlines. */
  #listAwaited(batch: Batch): [BatchId, Gap][] {
    const nowMs = this.#options.clock.nowMs();
    return this.#listBefore(batch).filter(([, gap]) => {
      gap.deadlineMs ??= nowMs + MISSING_BATCH_WAIT_MS;
      return nowMs < Math.min(gap.deadlineMs, gap.expiresAtMs);
    });
  }

  /**
   * Asks the origin first, which knows the predecessors, and then random members. A fetched batch may name
   * another missing one. The first request for that must not wait for the interval, or a member would fetch
   * more slowly than a stream goes on.
   */
  #fetchLater(batch: Batch, isFirst: boolean): void {
    const { batches, timers } = this.#options;
    if (this.#nextFetch !== undefined && (this.#nextFetch.isFirst || !isFirst)) return;
    this.#nextFetch?.cancel();
    const cancel = timers.after(isFirst ? FIRST_FETCH_MS : FETCH_INTERVAL_MS, () => {
      this.#nextFetch = undefined;
      const awaited = this.#listAwaited(batch);
      for (const [, gap] of awaited) gap.isRequested = true;
      const from = isFirst ? batch.origin.name : undefined;
      if (awaited.length > 0) batches.fetch(awaited.map(([id]) => id), from);
      this.#onChange();
    });
    this.#nextFetch = { isFirst, cancel };
  }
}
