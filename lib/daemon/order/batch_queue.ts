/**
 * Starts the batches that change this host in the order of their ranks (`lib/model/precedence.ts`).
 *
 * A batch waits for:
 * - queued batches with a lower rank;
 * - its predecessors that have not reached this node yet (`missing_batches.ts`);
 * - running batches, unless they are known to have been underway when it was sent (`overlaps.ts`).
 *
 * The time at which a batch starts has no effect on later ones. So a member that was away replays the batches
 * with the overlap that they had on the others.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { compareRanks, UNDERWAY_MAX } from "../../model/precedence.ts";
import { REPORT_NOTES_MAX } from "../../base/limits.ts";
import { onAbort } from "../../base/platform/on_abort.ts";
import { MissingBatches, type MissingBatchesOptions } from "./missing_batches.ts";
import type { LocalBatch, Overlaps } from "./overlaps.ts";
import type { BatchWait } from "../../checks/runner/waits.ts";

/** The delay before an origin that has not answered is asked again. */
const ASK_AGAIN_MS = 1_000;
/** The ages of batches are estimates. One batch counts as sent after another only beyond this margin. */
const AGE_MARGIN_MS = 2_000;
/** If this many batches are queued or running, the node refuses to issue another batch that changes hosts. */
const UNFINISHED_MAX = 1_000;
/** For each batch in front of it, a batch may name an outdated blocker for this long. */
const STALE_PER_PLACE_MS = 100;

const ORIGIN: BatchWait = { kind: "origin" };

export interface BatchQueueOptions extends MissingBatchesOptions {
  readonly overlaps: Overlaps;
}

/**
 * How the wait of a batch ended:
 * - `start`: the batch may run, and `notes` go into its report. A batch that leaves the queue early gets this too.
 * - `skip`: the batch must not run.
 * - `closed`: this node is stopping.
 */
export type Turn =
  | { readonly type: "start"; readonly notes: readonly string[] }
  | { readonly type: "skip"; readonly reason: string }
  | { readonly type: "closed" };

/** The entry of a batch in the queue. Dispose of it when the batch has ended. */
export interface QueueEntry extends Disposable {
  /** Whether the batch did not get its turn at once. */
  readonly waits: boolean;
  readonly turn: Promise<Turn>;
  /** What keeps the batch from starting, while it waits. */
  readonly findWait: () => BatchWait;
}

/** The circumstances in which a batch enters the queue. */
export interface EntryOptions {
  /**
   * Resolves when the origin has said whether the batch may run here at all. Its turn comes after that. If the
   * result is not `undefined`, the batch must not run, and leaves the queue at once.
   */
  readonly doubt?: Promise<unknown> | undefined;
  /** Whether an earlier session has queued it. It has then arrived before the batches that have started since. */
  readonly wasQueued?: boolean;
}

/** The batches that wait for their order. */
export interface QueueStatus {
  readonly waiting: number;
  /** The longest time for which one of them has waited here; 0 if there is none. */
  readonly oldestWaitMs: number;
}

interface Waiting {
  readonly local: LocalBatch;
  readonly sinceMs: number;
  readonly resolve: (turn: Turn) => void;
  /** Maps the id of a running batch to whether this batch may start beside it, as answered by its origin. */
  readonly answers: Map<BatchId, boolean>;
  /** The origins whose answer is outstanding. */
  readonly asked: Set<string>;
  /** Set until the origin has said whether the batch may run here at all. */
  isInDoubt: boolean;
  wait?: BatchWait | undefined;
  /** When `wait` is next copied from the first batch. */
  staleAtMs: number;
}

/** The queue of one node. */
export class BatchQueue {
  readonly #options: BatchQueueOptions;
  readonly #missing: MissingBatches;
  /** Sorted by rank. */
  readonly #waiting: Waiting[] = [];
  readonly #running = new Set<LocalBatch>();
  /** The most recently issued batch that has started here, and its time of issue by the monotonic clock. */
  #newest: { readonly id: BatchId; readonly issuedAtMs: number } | undefined;
  #closed = false;

  constructor(options: BatchQueueOptions) {
    this.#options = options;
    this.#missing = new MissingBatches(options, () => this.#advance());
  }

  /** Whether too many batches are unfinished for this node to issue another. */
  get isFull(): boolean {
    return this.#waiting.length + this.#running.size >= UNFINISHED_MAX;
  }

  /** Whether this node is stopping. */
  get isClosed(): boolean {
    return this.#closed;
  }

  /** The length and the age of the queue, for metrics. */
  status(): QueueStatus {
    const nowMs = this.#options.clock.nowMs();
    const oldestMs = this.#waiting.reduce((least, { sinceMs }) => Math.min(least, sinceMs), nowMs);
    return { waiting: this.#waiting.length, oldestWaitMs: nowMs - oldestMs };
  }

  /** The unfinished batches of which this member knows by itself that they are underway. */
  listWitnessed(): Batch[] {
    const unfinished = [...this.#running, ...this.#waiting.map(({ local }) => local)];
    return unfinished.filter((local) => this.#options.overlaps.isWitness(local))
      .map(({ batch }) => batch);
  }

  /** Call this for each batch that this node accepts, whatever its target, and before `enter`. */
  accepted(batch: Batch): void {
    this.#missing.accepted(batch);
  }

  /** Call this if the node refuses a batch, so that no other batch waits for it. */
  refused(id: BatchId): void {
    this.#missing.refused(id);
  }

  /** Queues a batch that targets this node. If `signal` aborts, the batch leaves the queue with `start`. */
  enter(batch: Batch, signal: AbortSignal, { doubt, wasQueued }: EntryOptions = {}): QueueEntry {
    const { batches, clock, overlaps } = this.#options;
    const { promise: turn, resolve } = Promise.withResolvers<Turn>();
    const local = overlaps.admit(batch, batches.ageMs(batch.id) ?? Infinity);
    const waiting: Waiting = {
      local,
      sinceMs: clock.nowMs(),
      resolve,
      answers: new Map(),
      asked: new Set(),
      isInDoubt: doubt !== undefined,
      staleAtMs: -Infinity,
    };
    const leaveEarly = () => {
      const index = this.#waiting.indexOf(waiting);
      if (index !== -1) this.#waiting.splice(index, 1);
      resolve({ type: "start", notes: [] });
    };
    void doubt?.then((objection) => {
      waiting.isInDoubt = false;
      if (objection !== undefined) leaveEarly();
      this.#advance();
    });
    const overtaker = wasQueued ? undefined : this.#missing.findOvertaker(batch);
    if (signal.aborted) leaveEarly();
    else if (overtaker !== undefined) {
      const reason = `it arrived after this node had started the later batch ${overtaker}`;
      resolve({ type: "skip", reason });
    } else {
      const before = this.#waiting.findLastIndex((it) => compareRanks(it.local.batch, batch) < 0);
      this.#waiting.splice(before + 1, 0, waiting);
      this.#advance(waiting);
    }
    const isQueued = this.#waiting.includes(waiting);
    const removeListener = isQueued ? onAbort(signal, leaveEarly) : undefined;
    if (isQueued && this.#closed) resolve({ type: "closed" });
    return {
      waits: isQueued,
      turn,
      findWait: () => this.#findWait(waiting),
      [Symbol.dispose]: () => {
        removeListener?.();
        this.#ended(local);
      },
    };
  }

  /**
   * Registers a batch that an earlier session started. It counts as running until the result is disposed of.
   */
  resume(batch: Batch): Disposable {
    const local = this.#options.overlaps.resume(batch);
    this.#running.add(local);
    return { [Symbol.dispose]: () => this.#ended(local) };
  }

  /** Starts no further batch. */
  close(): void {
    this.#closed = true;
    this.#missing.close();
    for (const { resolve } of this.#waiting.splice(0)) resolve({ type: "closed" });
  }

  #ended(local: LocalBatch): void {
    this.#running.delete(local);
    this.#advance();
  }

  /**
   * All batches wait for what the first one waits for. Those far behind it notice a change later, because each
   * change costs a report.
   */
  #findWait(waiting: Waiting): BatchWait {
    const [first] = this.#waiting;
    const nowMs = this.#options.clock.nowMs();
    if (first === undefined || first === waiting) return waiting.wait ?? ORIGIN;
    if (waiting.wait !== undefined && nowMs < waiting.staleAtMs) return waiting.wait;
    const queued = { kind: "queued", behind: { id: first.local.batch.id } } as const;
    waiting.wait = first.wait === undefined || first.wait === ORIGIN ? queued : first.wait;
    waiting.staleAtMs = nowMs + this.#waiting.indexOf(waiting) * STALE_PER_PLACE_MS;
    return waiting.wait;
  }

  /** `entering` is a batch whose caller does not await its turn yet. */
  #advance(entering?: Waiting): void {
    while (!this.#closed && this.#waiting[0] !== undefined) {
      const first = this.#waiting[0];
      const doubt = first.isInDoubt ? ORIGIN : undefined;
      first.wait = this.#awaitMissing(first) ?? this.#awaitRunning(first) ?? doubt;
      if (first.wait !== undefined) return;
      this.#waiting.shift();
      first.resolve({ type: "start", notes: this.#start(first.local) });
      // The batches behind it are awaited already, and would go on first.
      if (first === entering) return queueMicrotask(() => this.#advance());
    }
  }

  #awaitMissing({ local }: Waiting): BatchWait | undefined {
    const id = this.#missing.await(local.batch);
    return id === undefined ? undefined : { kind: "missing", behind: { id } };
  }

  /** Finds a running batch that this one must wait for. Asks the origins if they may know better. */
  #awaitRunning(waiting: Waiting): BatchWait | undefined {
    const { local: { batch: later }, answers, asked } = waiting;
    const blocking = [...this.#running].filter((running) =>
      !answers.get(running.batch.id) && !this.#options.overlaps.allows(running, later)
    );
    const unasked = blocking.filter(({ batch }) =>
      !answers.has(batch.id) && !asked.has(batch.origin.name)
    );
    for (const [origin, running] of Map.groupBy(unasked, ({ batch }) => batch.origin.name)) {
      void this.#ask(waiting, origin, running.slice(0, UNDERWAY_MAX));
    }
    return blocking[0] && { kind: "running", behind: { id: blocking[0].batch.id } };
  }

  async #ask(waiting: Waiting, origin: string, running: readonly LocalBatch[]): Promise<void> {
    const { overlaps, timers } = this.#options;
    const { local, answers, asked } = waiting;
    const finish = () => {
      asked.delete(origin);
      this.#advance();
    };
    asked.add(origin);
    const underway = await overlaps.ask(running, local.batch);
    if (this.#closed) return;
    if (underway === undefined) return void timers.after(ASK_AGAIN_MS, finish);
    for (const { batch: { id } } of running) answers.set(id, underway.includes(id));
    finish();
  }

  /** Marks a batch as running. Returns notes for its report if it runs out of order. */
  #start(local: LocalBatch): string[] {
    const { batches, clock } = this.#options;
    const { batch } = local;
    const ageMs = batches.ageMs(batch.id) ?? Infinity;
    this.#running.add(local);
    const notes = this.#missing.giveUp(batch);
    const issuedAtMs = clock.nowMs() - ageMs;
    const newest = this.#newest;
    if (newest === undefined || newest.issuedAtMs < issuedAtMs) {
      this.#newest = { id: batch.id, issuedAtMs };
      return notes.slice(0, REPORT_NOTES_MAX);
    }
    const isOvertaken = ageMs !== Infinity && newest.issuedAtMs > issuedAtMs + AGE_MARGIN_MS;
    // The origin of a roll-out (`held`) decides when it starts.
    if (isOvertaken && !batch.held) {
      notes.unshift(
        `ran after batch ${newest.id}, which was sent later by a node that did not have this batch`,
      );
    }
    return notes.slice(0, REPORT_NOTES_MAX);
  }
}
