/**
 * The predecessors that have not reached this node: fetches them, and gives up on them after a time without
 * progress. A batch that arrives after that must not run, since later ones already have.
 * @module
 */
import { type Batch, COPY_DELAY_MAX_MS, lifetimeMs } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { rankOf } from "../../model/precedence.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import { formatDuration } from "../../base/duration.ts";
import { MISSING_BATCH_WAIT_MS } from "../../base/limits.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";

/** A missing predecessor is fetched only after this delay, because it is often already on its way. */
const FIRST_FETCH_MS = 50;
const FETCH_INTERVAL_MS = 1_000;
/** Maximum number of missing, of skipped and of refused batches to remember. The oldest are evicted. */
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
    /** Time since the download of a batch has last made progress; `undefined` if there is none. */
    findDownloadIdleMs(id: BatchId): number | undefined;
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
  /** When the wait for this predecessor ends. Set when the first batch begins to wait, and moved by a download. */
  deadlineMs?: number;
  isRequested?: boolean;
}

/**
 * A predecessor that this node has given up on. It also stands for older batches, which nobody else names: those
 * that have no higher rank, were issued before `wallMs`, and expire by `expiryRank`.
 */
interface Skip extends Cutoff {
  readonly expiryRank: number;
}

/** The missing batches of one node. */
export class MissingBatches {
  readonly #options: MissingBatchesOptions;
  readonly #onChange: () => void;
  readonly #gaps = new BoundedMap<BatchId, Gap>({ max: IDS_MAX });
  /** By the id of the predecessor. The stored cutoff has no id. */
  readonly #skips = new BoundedMap<BatchId | undefined, Skip>({ max: IDS_MAX });
  readonly #refused = new BoundedMap<BatchId, true>({ max: IDS_MAX });
  /** The rank of the stored cutoff. */
  #cutoffRank: number;
  #nextFetch: { readonly isFirst: boolean; readonly cancel: () => void } | undefined;

  /** `onChange` is called when time has passed for a batch that waits. */
  constructor(options: MissingBatchesOptions, onChange: () => void) {
    this.#options = options;
    this.#onChange = onChange;
    const { cutoff } = options;
    this.#cutoffRank = cutoff?.rank ?? 0;
    if (cutoff !== undefined) this.#skips.set(undefined, { ...cutoff, expiryRank: Infinity });
  }

  /** Call this for each batch that this node accepts, whatever its target. */
  accepted(batch: Batch): void {
    const { id, precedence } = batch;
    const { batches, clock } = this.#options;
    for (const { id: earlier, rank, expiresInMs } of precedence?.after ?? []) {
      if (batches.hasSeen(earlier) || this.#gaps.has(earlier)) continue;
      if (this.#skips.has(earlier) || this.#refused.has(earlier)) continue;
      const expiresAtMs = clock.nowMs() - (batches.ageMs(id) ?? 0) + (expiresInMs || Infinity);
      const expiryRank = rankOf(batch) + (expiresInMs || Infinity);
      this.#gaps.set(earlier, { rank, expiresAtMs, expiryRank });
    }
    this.#gaps.delete(id);
  }

  /** Call this if the node refuses a batch, so that no other batch waits for it. */
  refused(id: BatchId): void {
    this.#refused.set(id, true);
    this.#gaps.delete(id);
  }

  /** Returns the batch whose start forbids that of this one, if there is one. */
  findOvertaker(batch: Batch): BatchId | undefined {
    if (this.#skips.size === 0 || batch.held) return undefined;
    const { batches, clock } = this.#options;
    const rank = rankOf(batch);
    const issuedAtMs = clock.wallMs() - (batches.ageMs(batch.id) ?? 0);
    // The margin covers the estimates of ages at the origins.
    const expiryRank = rank + lifetimeMs(batch) - MISSING_BATCH_WAIT_MS;
    const covers = (skip: Skip) =>
      rank <= skip.rank && issuedAtMs < skip.wallMs && expiryRank <= skip.expiryRank;
    return (this.#skips.get(batch.id) ?? this.#skips.values().find(covers))?.by;
  }

  /** Returns a predecessor that a batch must still wait for, if there is one. */
  find(batch: Batch): BatchId | undefined {
    return this.#listBefore(batch).find(([id, gap]) => this.#isAwaited(id, gap))?.[0];
  }

  /** Like `find`, but also starts the deadlines of all such predecessors, and fetches them. */
  await(batch: Batch): BatchId | undefined {
    const awaited = this.#listAwaited(batch);
    if (awaited.length > 0) this.#fetchLater(batch, awaited.some(([, gap]) => !gap.isRequested));
    return awaited[0]?.[0];
  }

  /** Call this when a batch starts. Returns a note for its report on each predecessor that it has skipped. */
  giveUp(batch: Batch): string[] {
    const { clock } = this.#options;
    const notes: string[] = [];
    const by = batch.id;
    for (const [id, { rank, expiresAtMs, expiryRank }] of this.#listBefore(batch)) {
      this.#gaps.delete(id);
      if (expiresAtMs > clock.nowMs()) {
        const wallMs = Math.floor(clock.wallMs());
        this.#skips.set(id, { by, rank, wallMs, expiryRank: Infinity });
        this.#saveCutoff({ by, rank, wallMs });
        const wait = formatDuration(MISSING_BATCH_WAIT_MS);
        notes.push(`skipped the earlier batch ${id}, which did not arrive within ${wait}`);
        continue;
      }
      // It may still arrive, because ages are estimates. A batch that lives longer is named by itself.
      // The limit keeps a rank from a wrong clock from covering the batches that are sent from now on.
      this.#skips.set(id, { by, rank, wallMs: clock.wallMs() + COPY_DELAY_MAX_MS, expiryRank });
      if (batch.precedence?.after.some((earlier) => earlier.id === id)) {
        notes.push(`skipped the earlier batch ${id}, which expired before it arrived`);
      }
    }
    return notes;
  }

  /** Fetches nothing more. */
  close(): void {
    this.#nextFetch?.cancel();
  }

  #saveCutoff({ by, rank, wallMs }: Cutoff): void {
    this.#cutoffRank = Math.max(this.#cutoffRank, rank);
    this.#options.saveCutoff({ by, rank: this.#cutoffRank, wallMs });
  }

  #listBefore(batch: Batch): [BatchId, Gap][] {
    return [...this.#gaps].filter(([, { rank }]) => rank < rankOf(batch));
  }

  /** Lists the missing predecessors that are still worth waiting for, and starts their deadlines. */
  #listAwaited(batch: Batch): [BatchId, Gap][] {
    const nowMs = this.#options.clock.nowMs();
    const gaps = this.#listBefore(batch);
    for (const [, gap] of gaps) gap.deadlineMs ??= nowMs + MISSING_BATCH_WAIT_MS;
    return gaps.filter(([id, gap]) => this.#isAwaited(id, gap));
  }

  #isAwaited(id: BatchId, gap: Gap): boolean {
    const { batches, clock } = this.#options;
    const nowMs = clock.nowMs();
    if (gap.deadlineMs !== undefined) {
      const progressMs = nowMs - (batches.findDownloadIdleMs(id) ?? Infinity);
      gap.deadlineMs = Math.max(gap.deadlineMs, progressMs + MISSING_BATCH_WAIT_MS);
    }
    return nowMs < Math.min(gap.deadlineMs ?? Infinity, gap.expiresAtMs);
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
