/**
 * Starts the batches that change this host in the order of their ranks (`lib/model/precedence.ts`).
 *
 * A batch waits for:
 * - its predecessors that have not reached this node yet;
 * - queued batches with a lower rank;
 * - running batches.
 *
 * As an exception, a batch may run concurrently with a running batch that started on time here and has not
 * ended on the other members either.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { compareRanks, rankOf } from "../../model/precedence.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import { formatDuration } from "../../base/duration.ts";
import { MISSING_BATCH_WAIT_MS, REPORT_NOTES_MAX } from "../../base/limits.ts";
import { onAbort } from "../../base/platform/on_abort.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";

/** A batch that starts this long after its issue may have ended on the other members. */
const LATE_MS = 2_000;
/** A missing predecessor is fetched only after this delay, because it is often already on its way. */
const FIRST_FETCH_MS = 50;
const FETCH_INTERVAL_MS = 1_000;
/** Maximum number of missing batches, and of excluded batches, to remember. The oldest are evicted. */
const IDS_MAX = 1_000;
/** If this many batches are queued or running, the node refuses to issue another batch that changes hosts. */
const UNFINISHED_MAX = 1_000;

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

export interface BatchQueueOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly batches: {
    hasSeen(id: BatchId): boolean;
    /** Time since the issue of a batch; `undefined` if it has expired. */
    ageMs(id: BatchId): number | undefined;
    /** Fetches batches from the member `from`, or from a random member. */
    fetch(ids: readonly BatchId[], from?: string): void;
  };
  /** Asks the origin whether a batch is still running on any reachable member. Never rejects. */
  readonly isUnderway: (batch: Batch) => Promise<boolean>;
  /** The cutoff from before a restart. */
  readonly cutoff?: Cutoff | undefined;
  /** Stores the cutoff, so that it still applies after a restart. */
  readonly saveCutoff: (cutoff: Cutoff) => void;
}

/**
 * How the wait of a batch ended:
 * - `start`: the batch may run, and `notes` go into its report. A cancelled batch gets this too.
 * - `skip`: the batch must not run.
 * - `closed`: this node is stopping.
 */
export type Turn =
  | { readonly type: "start"; readonly notes: readonly string[] }
  | { readonly type: "skip"; readonly reason: string }
  | { readonly type: "closed" };

/** The entry of a batch in the queue. Dispose of it when the batch has ended. */
export interface QueueEntry extends Disposable {
  /** Whether the batch has to wait, so that `turn` is still pending. */
  readonly waits: boolean;
  readonly turn: Promise<Turn>;
}

interface Waiting {
  readonly batch: Batch;
  readonly resolve: (turn: Turn) => void;
  /** Maps the id of a running batch to whether this batch may run concurrently, as answered by its origin. */
  readonly mayOverlap: Map<BatchId, boolean>;
}

/** A predecessor that has not reached this node yet. */
interface Gap {
  readonly rank: number;
  /** By the monotonic clock. */
  readonly expiresAtMs: number;
  /** When the queue stops waiting for this predecessor. Set when the first batch begins to wait for it. */
  deadlineMs?: number;
}

/** The queue of one node. */
export class BatchQueue {
  readonly #options: BatchQueueOptions;
  /** Sorted by rank. */
  readonly #waiting: Waiting[] = [];
  /** The running batches, and whether each started late. */
  readonly #running = new Map<Batch, boolean>();
  readonly #gaps = new BoundedMap<BatchId, Gap>({ max: IDS_MAX });
  /** Batches that this node has refused or skipped. */
  readonly #excluded = new BoundedMap<BatchId, true>({ max: IDS_MAX });
  /** The most recently issued batch that has started here, and its time of issue by the monotonic clock. */
  #newest: { readonly id: BatchId; readonly issuedAtMs: number } | undefined;
  #cutoff: Cutoff | undefined;
  #cancelFetch: (() => void) | undefined;
  #closed = false;

  constructor(options: BatchQueueOptions) {
    this.#options = options;
    this.#cutoff = options.cutoff;
  }

  /** Whether too many batches are unfinished for this node to issue another. */
  get isFull(): boolean {
    return this.#waiting.length + this.#running.size >= UNFINISHED_MAX;
  }

  /** Call this for each batch that this node accepts, whatever its target, and before `enter`. */
  accepted({ id, precedence }: Batch): void {
    const { batches, clock } = this.#options;
    for (const { id: earlier, rank, expiresInMs } of precedence?.after ?? []) {
      if (batches.hasSeen(earlier) || this.#gaps.has(earlier) || this.#excluded.has(earlier)) {
        continue;
      }
      const expiresAtMs = clock.nowMs() - (batches.ageMs(id) ?? 0) + (expiresInMs || Infinity);
      this.#gaps.set(earlier, { rank, expiresAtMs });
    }
    this.#closeGap(id);
  }

  /** Call this if the node refuses a batch, so that no other batch waits for it. */
  refused(id: BatchId): void {
    this.#excluded.set(id, true);
    this.#closeGap(id);
  }

  /** Queues a batch that targets this node. If `signal` aborts, the batch leaves the queue with `start`. */
  enter(batch: Batch, signal: AbortSignal): QueueEntry {
    const { promise: turn, resolve } = Promise.withResolvers<Turn>();
    const waiting: Waiting = { batch, resolve, mayOverlap: new Map() };
    const leaveEarly = () => {
      const index = this.#waiting.indexOf(waiting);
      if (index !== -1) this.#waiting.splice(index, 1);
      resolve({ type: "start", notes: [] });
    };
    const cutoff = this.#cutoffFor(batch);
    if (signal.aborted) leaveEarly();
    else if (cutoff !== undefined) {
      const reason = `it arrived after this node had started the later batch ${cutoff.by}`;
      resolve({ type: "skip", reason });
    } else {
      const before = this.#waiting.findLastIndex((other) => compareRanks(other.batch, batch) < 0);
      this.#waiting.splice(before + 1, 0, waiting);
      this.#advance();
    }
    const waits = this.#waiting.includes(waiting);
    const removeListener = waits ? onAbort(signal, leaveEarly) : undefined;
    if (waits && this.#closed) resolve({ type: "closed" });
    const leave = () => {
      removeListener?.();
      this.#ended(batch);
    };
    return { waits, turn, [Symbol.dispose]: leave };
  }

  /**
   * Registers a batch that an earlier session started. It counts as running until the result is disposed of.
   */
  resume(batch: Batch): Disposable {
    this.#running.set(batch, false);
    return { [Symbol.dispose]: () => this.#ended(batch) };
  }

  /** Starts no further batch. */
  close(): void {
    this.#closed = true;
    this.#cancelFetch?.();
    for (const { resolve } of this.#waiting.splice(0)) resolve({ type: "closed" });
  }

  #ended(batch: Batch): void {
    this.#running.delete(batch);
    this.#advance();
  }

  #closeGap(id: BatchId): void {
    // Deferred, so that the batch that has arrived enters the queue first.
    if (this.#gaps.delete(id)) queueMicrotask(() => this.#advance());
  }

  #cutoffFor(batch: Batch): Cutoff | undefined {
    const { batches, clock } = this.#options;
    const cutoff = this.#cutoff;
    if (cutoff === undefined || batch.held || rankOf(batch) > cutoff.rank) return undefined;
    return clock.wallMs() - (batches.ageMs(batch.id) ?? 0) < cutoff.wallMs ? cutoff : undefined;
  }

  #advance(): void {
    while (!this.#closed && this.#waiting[0] !== undefined) {
      const first = this.#waiting[0];
      if (this.#awaitedGaps(first.batch).length > 0) {
        return this.#fetchLater(first.batch.origin.name);
      }
      if (!this.#mayOverlapAll(first)) return;
      this.#waiting.shift();
      first.resolve({ type: "start", notes: this.#start(first.batch) });
    }
  }

  #gapsBefore(batch: Batch): [BatchId, Gap][] {
    return [...this.#gaps].filter(([, { rank }]) => rank < rankOf(batch));
  }

  /**
   * Lists the missing predecessors of a batch that are still worth waiting for, and starts their deadlines.
   */
  #awaitedGaps(batch: Batch): BatchId[] {
    const nowMs = this.#options.clock.nowMs();
    return this.#gapsBefore(batch).filter(([, gap]) => {
      gap.deadlineMs ??= nowMs + MISSING_BATCH_WAIT_MS;
      return nowMs < Math.min(gap.deadlineMs, gap.expiresAtMs);
    }).map(([id]) => id);
  }

  /** Fetches missing predecessors: first from the origin, which knows them, and then from random members. */
  #fetchLater(origin?: string): void {
    const { batches, timers } = this.#options;
    const delayMs = origin === undefined ? FETCH_INTERVAL_MS : FIRST_FETCH_MS;
    this.#cancelFetch ??= timers.after(delayMs, () => {
      this.#cancelFetch = undefined;
      const [first] = this.#waiting;
      const ids = first === undefined ? [] : this.#awaitedGaps(first.batch);
      if (ids.length === 0) return this.#advance();
      batches.fetch(ids, origin);
      this.#fetchLater();
    });
  }

  /** Whether a batch may run concurrently with all running batches. Asks their origins if that is unknown. */
  #mayOverlapAll({ batch, mayOverlap }: Waiting): boolean {
    const endedRank = batch.precedence?.endedRank ?? Infinity;
    let mayStart = true;
    for (const [running, isLate] of this.#running) {
      if (isLate) return false;
      const rank = rankOf(running);
      const isKnownUnderway = running.origin.name === batch.origin.name && rank > endedRank;
      if (isKnownUnderway || rank >= rankOf(batch) || mayOverlap.get(running.id)) continue;
      mayStart = false;
      if (mayOverlap.has(running.id)) continue;
      mayOverlap.set(running.id, false);
      void this.#options.isUnderway(running).then((isUnderway) => {
        mayOverlap.set(running.id, isUnderway);
        this.#advance();
      });
    }
    return mayStart;
  }

  /** Marks a batch as running. Returns notes for its report if it runs out of order. */
  #start(batch: Batch): string[] {
    const { batches, clock } = this.#options;
    const ageMs = batches.ageMs(batch.id) ?? Infinity;
    // A batch of a roll-out (`held`) is never late, because its origin decides when it starts.
    this.#running.set(batch, !batch.held && ageMs > LATE_MS);
    const notes = this.#giveUpGaps(batch);
    const issuedAtMs = clock.nowMs() - ageMs;
    const newest = this.#newest;
    if (newest === undefined || newest.issuedAtMs < issuedAtMs) {
      this.#newest = { id: batch.id, issuedAtMs };
    } else if (!batch.held && ageMs !== Infinity && newest.issuedAtMs > issuedAtMs + LATE_MS) {
      notes.unshift(
        `ran after batch ${newest.id}, which was sent later by a node that did not have this batch`,
      );
    }
    return notes.slice(0, REPORT_NOTES_MAX);
  }

  #giveUpGaps(batch: Batch): string[] {
    const { clock, saveCutoff } = this.#options;
    const notes: string[] = [];
    let rank: number | undefined;
    for (const [id, gap] of this.#gapsBefore(batch)) {
      this.#gaps.delete(id);
      this.#excluded.set(id, true);
      if (gap.expiresAtMs > clock.nowMs()) {
        rank = Math.max(rank ?? 0, gap.rank);
        const wait = formatDuration(MISSING_BATCH_WAIT_MS);
        notes.push(`skipped the earlier batch ${id}, which did not arrive within ${wait}`);
      } else if (batch.precedence?.after.some((earlier) => earlier.id === id)) {
        notes.push(`skipped the earlier batch ${id}, which expired before it arrived`);
      }
    }
    if (rank === undefined) return notes;
    rank = Math.max(rank, this.#cutoff?.rank ?? 0);
    this.#cutoff = { by: batch.id, rank, wallMs: Math.floor(clock.wallMs()) };
    saveCutoff(this.#cutoff);
    return notes;
  }
}
