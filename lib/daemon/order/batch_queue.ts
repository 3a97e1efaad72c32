/**
 * Starts the batches that change this host in the order of their ranks (`lib/model/precedence.ts`).
 *
 * A batch waits for:
 * - queued batches with a lower rank;
 * - its predecessors that have not reached this node yet (`missing_batches.ts`);
 * - earlier changes of tags, if its target has conditions (`open_targets.ts`);
 * - running batches, unless they are known to have been underway when it was sent (`overlaps.ts`);
 * - its origin, if it may have run here before, or is a stage that a later batch has overtaken
 *   (`rollout_ends.ts`).
 *
 * The time at which a batch starts has no effect on later ones. So a member that was away replays the batches
 * with the overlap that they had on the others.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { Outcome } from "../../model/check.ts";
import type { BatchId } from "../../model/id.ts";
import { compareRanks, UNDERWAY_MAX } from "../../model/precedence.ts";
import { REPORT_NOTES_MAX } from "../../base/limits.ts";
import { onAbort } from "../../base/platform/on_abort.ts";
import type { BatchWait } from "../../checks/runner/waits.ts";
import type { LatestStart } from "./latest_start.ts";
import { MissingBatches, type MissingBatchesOptions } from "./missing_batches.ts";
import type { OpenTargets } from "./open_targets.ts";
import type { LocalBatch, Overlaps } from "./overlaps.ts";
import type { RolloutEnds } from "./rollout_ends.ts";

/** The delay before an origin that has not answered is asked again. */
const ASK_AGAIN_MS = 1_000;
/** If this many batches are queued or running, the node refuses to issue another batch that changes hosts. */
const UNFINISHED_MAX = 1_000;
/** For each batch in front of it, a batch may name an outdated blocker for this long. */
const STALE_PER_PLACE_MS = 100;

const ORIGIN: BatchWait = { kind: "origin" };

const RETAGGED = "an earlier change of tags has taken this node out of the target";
/** It is no failure, so only the note is shown. */
const NOT_TARGETED: Turn = {
  type: "skip",
  outcome: { status: "skipped", reason: RETAGGED, planned: true },
  notes: [`not run: ${RETAGGED}`],
};

export interface BatchQueueOptions extends MissingBatchesOptions {
  readonly overlaps: Overlaps;
  readonly targets: OpenTargets;
  readonly latest: LatestStart;
  readonly rollouts: Pick<RolloutEnds, "hadEnded">;
}

/**
 * How the wait of a batch ended:
 * - `start`: the batch may run, and `notes` go into its report.
 * - `skip`: the batch must not run, and all its checks have this outcome.
 * - `aborted`: its signal has aborted.
 * - `closed`: this node is stopping.
 */
export type Turn =
  | { readonly type: "start"; readonly notes: readonly string[] }
  | { readonly type: "skip"; readonly outcome: Outcome; readonly notes?: readonly string[] }
  | { readonly type: "aborted" | "closed" };

/** The entry of a batch in the queue. Dispose of it when the batch has ended. */
export interface QueueEntry extends Disposable {
  /** Whether the batch did not get its turn at once. */
  readonly waits: boolean;
  readonly turn: Promise<Turn>;
  /** What keeps the batch from starting, while it waits. */
  readonly findWait: () => BatchWait;
  /**
   * Call this after the turn `start`. It calls `run` as soon as each batch that got its turn earlier has been
   * launched or disposed of. `run` must join the queues of its locks before its first `await`.
   */
  launch<T>(run: () => Promise<T>): Promise<T>;
}

/** The circumstances in which a batch enters the queue. */
export interface EntryOptions {
  /** The origin's pending answer: an outcome if the batch must not run here at all. */
  readonly refusal?: Promise<Outcome | undefined> | undefined;
  /** Whether an earlier session has queued it. It has then arrived before the batches that have started since. */
  readonly wasQueued?: boolean;
}

/** The batches that wait for their order. */
export interface QueueStatus {
  readonly waiting: number;
  /** The longest time for which one of them has waited here; 0 if there is none. */
  readonly oldestWaitMs: number;
}

/**
 * The states of a batch. The first four have a place in the queue, and block the batches behind them.
 * - `reserved`: it targets this node, and `enter` follows at once.
 * - `candidate`: it does not target this node, but an earlier change of tags may alter that. It has no run yet.
 * - `matching`: it targets this node, but an earlier change of tags may alter that.
 * - `queued`: its target is decided, and it waits for its turn.
 * - `parked`: an overtaken stage whose origin does not answer. It returns to its place with the answer.
 * - `starting`: it has got its turn, and is not launched yet.
 * - `running`: it was launched.
 * - `left`: it has ended, or will not run in this session.
 */
type PlaceState =
  | "reserved"
  | "candidate"
  | "matching"
  | "queued"
  | "parked"
  | "starting"
  | "running"
  | "left";

interface Place extends LocalBatch {
  state: PlaceState;
  readonly sinceMs: number;
  readonly turn: PromiseWithResolvers<Turn>;
  /** Maps the id of a running batch to whether this batch may start beside it, as answered by its origin. */
  readonly answers: Map<BatchId, boolean>;
  /** The origins whose answer on running batches is outstanding. */
  readonly asked: Set<string>;
  /** The number of outstanding answers on whether the batch may run here at all. */
  openQuestions: number;
  /** For a stage: the later batch about which its origin was last asked. */
  overtaker?: BatchId;
  /** Set by `launch`. */
  run?: () => void;
  wait?: BatchWait | undefined;
  /** When `wait` is next copied from the first batch. */
  staleAtMs: number;
}

/** The queue of one node. */
export class BatchQueue {
  readonly #options: BatchQueueOptions;
  readonly #missing: MissingBatches;
  /** The batches that have a place, sorted by rank. */
  readonly #waiting: Place[] = [];
  readonly #parked = new Set<Place>();
  /** The batches that are starting or running, in the order of their turns. */
  readonly #active = new Set<Place>();
  /** Set while `#advance` must not run, and `again` if it was called meanwhile. */
  #advancing: { again: boolean } | undefined;
  #closed = false;

  constructor(options: BatchQueueOptions) {
    this.#options = options;
    this.#missing = new MissingBatches(options, () => this.#advance());
  }

  /** Whether too many batches are unfinished for this node to issue another. */
  get isFull(): boolean {
    return this.#listWaiting().length + this.#active.size >= UNFINISHED_MAX;
  }

  /** Whether this node is stopping. */
  get isClosed(): boolean {
    return this.#closed;
  }

  /** The length and the age of the queue, for metrics. */
  status(): QueueStatus {
    const nowMs = this.#options.clock.nowMs();
    const waiting = this.#listWaiting();
    const oldestMs = waiting.reduce((least, { sinceMs }) => Math.min(least, sinceMs), nowMs);
    return { waiting: waiting.length, oldestWaitMs: nowMs - oldestMs };
  }

  /** The unfinished batches of which this member knows by itself that they are underway. */
  listKnownUnderway(): Batch[] {
    return [...this.#active, ...this.#waiting]
      .filter((place) => this.#options.overlaps.knowsUnderway(place)).map(({ batch }) => batch);
  }

  /**
   * Call this for each batch that this node accepts, whatever its target.
   * - `reserved`: `enter` follows at once.
   * - `candidate`: the batch would run here if this node had other tags.
   */
  accepted(batch: Batch, state?: "reserved" | "candidate"): void {
    this.#missing.accepted(batch);
    const hasPlace = state === "reserved" || (state === "candidate" && this.#isTargetOpen(batch));
    if (hasPlace) this.#insert(this.#makePlace(batch, state));
    if (hasPlace && state === "candidate") this.#options.targets.add(batch);
    this.#advance();
  }

  /** Call this if the node refuses a batch, so that no other batch waits for it. */
  refused(id: BatchId): void {
    this.#missing.refused(id);
    this.#advance();
  }

  /** Call this when a batch has expired. A candidate stays only behind a change of tags that has arrived. */
  expired(id: BatchId): void {
    const place = this.#waiting.find(({ batch }) => batch.id === id);
    if (place?.state !== "candidate" || this.#findTagChange(place.batch) !== undefined) return;
    this.#leave(place, { type: "aborted" });
  }

  /** Call this when a member has failed or returned, since that changes which proofs of an overlap count. */
  review(): void {
    this.#advance();
  }

  /** Restores the last session. No batch starts before `requeue` has entered all that were queued. */
  restore(requeue: () => void): void {
    this.#advance(() => {
      requeue();
      const queued = new Set(this.#waiting.map(({ batch }) => batch.id));
      for (const batch of this.#options.targets.restore(queued)) {
        this.#insert(this.#makePlace(batch, "candidate"));
      }
    });
  }

  /** Queues a batch that targets this node. */
  enter(batch: Batch, signal: AbortSignal, options: EntryOptions = {}): QueueEntry {
    const place = this.#waiting.findLast((it) => it.batch.id === batch.id) ??
      this.#insert(this.#makePlace(batch, "reserved"));
    const abort = () => this.#leave(place, { type: "aborted" });
    if (signal.aborted) abort();
    else this.#queue(place, options);
    const waits = isWaiting(place);
    const removeListener = waits ? onAbort(signal, () => isWaiting(place) && abort()) : undefined;
    return {
      waits,
      turn: place.turn.promise,
      findWait: () => this.#findWait(place),
      launch: (run) =>
        new Promise((resolve) => {
          place.run = () => resolve(run());
          this.#advance();
        }),
      [Symbol.dispose]: () => {
        removeListener?.();
        abort();
      },
    };
  }

  /**
   * Registers a batch that an earlier session started. It counts as running until the result is disposed of.
   */
  resume(batch: Batch): Disposable {
    const place = this.#makePlace(batch, "running");
    this.#active.add(place);
    return { [Symbol.dispose]: () => this.#leave(place, { type: "aborted" }) };
  }

  /** Gives no further batch its turn. */
  close(): void {
    this.#closed = true;
    this.#missing.close();
    for (const place of [...this.#waiting, ...this.#parked]) this.#leave(place, { type: "closed" });
  }

  #makePlace(batch: Batch, state: PlaceState): Place {
    const { batches, clock, overlaps } = this.#options;
    // An origin does not wait for a candidate, and may have given up on an earlier session.
    const ageMs = state === "reserved" ? batches.ageMs(batch.id) : undefined;
    return {
      ...overlaps.admit(batch, ageMs ?? Infinity),
      state,
      sinceMs: clock.nowMs(),
      turn: Promise.withResolvers(),
      answers: new Map(),
      asked: new Set(),
      openQuestions: 0,
      staleAtMs: -Infinity,
    };
  }

  #insert(place: Place): Place {
    const before = this.#waiting.findLastIndex(({ batch }) => compareRanks(batch, place.batch) < 0);
    this.#waiting.splice(before + 1, 0, place);
    return place;
  }

  #listWaiting(): Place[] {
    return [...this.#waiting, ...this.#parked].filter(isWaiting);
  }

  /** Lets a reserved batch wait for its turn, unless it must not run. */
  #queue(place: Place, { refusal, wasQueued }: EntryOptions): void {
    const { targets } = this.#options;
    const { batch } = place;
    if (this.#closed) return this.#leave(place, { type: "closed" });
    const overtaker = wasQueued ? undefined : this.#missing.findOvertaker(batch);
    if (overtaker !== undefined) {
      return this.#skip(
        place,
        `it arrived after this node had started the later batch ${overtaker}`,
      );
    }
    if (!wasQueued && this.#isTargetOpen(batch)) targets.add(batch);
    place.state = targets.has(batch.id) ? "matching" : "queued";
    if (refusal !== undefined) void this.#awaitRefusal(place, refusal);
    this.#advance();
  }

  async #awaitRefusal(place: Place, refusal: Promise<Outcome | undefined>): Promise<void> {
    place.openQuestions++;
    const outcome = await refusal;
    place.openQuestions--;
    if (outcome === undefined) this.#advance();
    else this.#leave(place, { type: "skip", outcome });
  }

  #skip(place: Place, reason: string): void {
    this.#leave(place, { type: "skip", outcome: { status: "skipped", reason } });
  }

  /** Ends any state. `turn` has no effect if the batch has had its turn. */
  #leave(place: Place, turn: Turn): void {
    if (place.state === "left") return;
    place.state = "left";
    const index = this.#waiting.indexOf(place);
    if (index !== -1) this.#waiting.splice(index, 1);
    this.#parked.delete(place);
    this.#active.delete(place);
    if (turn.type !== "closed") this.#options.targets.delete(place.batch.id);
    place.turn.resolve(turn);
    this.#advance();
  }

  /**
   * All batches wait for what the first one waits for. Those far behind it notice a change later, because each
   * change costs a report.
   */
  #findWait(place: Place): BatchWait {
    const [first] = this.#waiting;
    const nowMs = this.#options.clock.nowMs();
    if (place.state === "parked") return ORIGIN;
    if (first === undefined || first === place) return place.wait ?? ORIGIN;
    if (place.wait !== undefined && nowMs < place.staleAtMs) return place.wait;
    const queued = { kind: "queued", behind: { id: first.batch.id } } as const;
    place.wait = first.wait === undefined || first.wait === ORIGIN ? queued : first.wait;
    place.staleAtMs = nowMs + this.#waiting.indexOf(place) * STALE_PER_PLACE_MS;
    return place.wait;
  }

  /** Makes every transition that is possible, after `prepare`. Its callbacks may call the queue again. */
  #advance(prepare?: () => void): void {
    if (this.#advancing !== undefined) {
      this.#advancing.again = true;
      return;
    }
    const advancing = { again: true };
    this.#advancing = advancing;
    prepare?.();
    while (advancing.again) {
      advancing.again = false;
      this.#launch();
      if (this.#closed) break;
      this.#matchTargets();
      this.#giveTurns();
    }
    this.#advancing = undefined;
  }

  #launch(): void {
    for (const place of this.#active) {
      if (place.state !== "starting") continue;
      if (place.run === undefined) return;
      place.state = "running";
      // Later changes of tags may run from now on, so a restart must not match it again.
      this.#options.targets.delete(place.batch.id);
      place.run();
    }
  }

  #isTargetOpen(batch: Batch): boolean {
    return batch.target.where !== undefined && this.#findTargetWait(batch) !== undefined;
  }

  /** Finds an earlier batch that may still change the tags. Any missing batch may. */
  #findTargetWait(batch: Batch): BatchWait | undefined {
    const missing = this.#missing.find(batch);
    if (missing !== undefined) return { kind: "missing", behind: { id: missing } };
    const id = this.#findTagChange(batch)?.batch.id;
    return id === undefined ? undefined : { kind: "running", behind: { id } };
  }

  #findTagChange(later: Batch): Place | undefined {
    return [...this.#active, ...this.#waiting].find(({ batch }) =>
      compareRanks(batch, later) < 0 && this.#options.targets.changesTags(batch)
    );
  }

  /** Decides the open targets in order, up to the first that must still wait. */
  #matchTargets(): void {
    const { targets } = this.#options;
    for (const place of this.#waiting.filter(isUnmatched)) {
      if (this.#findTargetWait(place.batch) !== undefined) return;
      if (!targets.matches(place.batch)) this.#leave(place, NOT_TARGETED);
      else if (place.state === "matching") place.state = "queued";
      // The release calls `enter`.
      else if (!targets.release(place.batch)) this.#leave(place, { type: "aborted" });
    }
  }

  #giveTurns(): void {
    const { latest } = this.#options;
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      if (first.state !== "queued") return this.#awaitTarget(first);
      first.wait = this.#awaitMissing(first) ?? this.#awaitRunning(first) ??
        this.#awaitOrigin(first);
      if (first.wait !== undefined) return;
      this.#waiting.shift();
      first.state = "starting";
      this.#active.add(first);
      const notes = [...latest.started(first.batch), ...this.#missing.giveUp(first.batch)];
      first.turn.resolve({ type: "start", notes: notes.slice(0, REPORT_NOTES_MAX) });
    }
  }

  /** A candidate alone starts no deadline for a missing batch, since no run waits for it. */
  #awaitTarget(first: Place): void {
    const waiter = this.#waiting.find(isWaiting);
    if (waiter !== undefined && isUnmatched(first)) this.#missing.await(waiter.batch);
    first.wait = isUnmatched(first) ? this.#findTargetWait(first.batch) : undefined;
  }

  #awaitMissing({ batch }: Place): BatchWait | undefined {
    const id = this.#missing.await(batch);
    return id === undefined ? undefined : { kind: "missing", behind: { id } };
  }

  /** Finds a running batch that this one must wait for. Asks the origins if they may know better. */
  #awaitRunning(place: Place): BatchWait | undefined {
    const { batch: later, answers, asked } = place;
    const blocking = [...this.#active].filter((running) =>
      !(answers.get(running.batch.id) ?? this.#options.overlaps.allows(running, later))
    ).map(({ batch }) => batch);
    const unasked = blocking.filter(({ id, origin }) =>
      !answers.has(id) && !asked.has(origin.name)
    );
    for (const [origin, running] of Map.groupBy(unasked, ({ origin }) => origin.name)) {
      void this.#askForOverlaps(place, origin, running.slice(0, UNDERWAY_MAX));
    }
    return blocking[0] && { kind: "running", behind: { id: blocking[0].id } };
  }

  async #askForOverlaps(place: Place, origin: string, running: readonly Batch[]): Promise<void> {
    const { overlaps, timers } = this.#options;
    const { batch, answers, asked } = place;
    const finish = () => {
      asked.delete(origin);
      this.#advance();
    };
    asked.add(origin);
    const underway = await overlaps.ask(origin, running, batch.id);
    if (this.#closed) return;
    if (underway === undefined) return void timers.after(ASK_AGAIN_MS, finish);
    for (const { id } of running) answers.set(id, underway.includes(id));
    finish();
  }

  #awaitOrigin(place: Place): BatchWait | undefined {
    const { batch } = place;
    const later = batch.held ? this.#options.latest.findLater(batch) : undefined;
    if (later !== undefined && later !== place.overtaker && place.openQuestions === 0) {
      place.overtaker = later;
      void this.#askForEnd(place, later);
    }
    return place.openQuestions > 0 ? ORIGIN : undefined;
  }

  /** Decides on a stage that the batch `later` has overtaken. Without an answer, it blocks no other batch. */
  async #askForEnd(place: Place, later: BatchId): Promise<void> {
    const { rollouts, timers } = this.#options;
    place.openQuestions++;
    const hadEnded = await rollouts.hadEnded(place.batch, later);
    place.openQuestions--;
    if (place.state === "left") return;
    if (hadEnded) {
      const reason =
        `this node had already started batch ${later}, which was sent after the end of the roll-out`;
      return this.#skip(place, reason);
    }
    if (hadEnded === undefined) {
      this.#park(place);
      timers.after(ASK_AGAIN_MS, () => isWaiting(place) && void this.#askForEnd(place, later));
    } else if (this.#parked.delete(place)) this.#insert(place).state = "queued";
    this.#advance();
  }

  #park(place: Place): void {
    if (place.state === "parked") return;
    this.#waiting.splice(this.#waiting.indexOf(place), 1);
    place.state = "parked";
    this.#parked.add(place);
  }
}

/** Whether a batch has a run that waits for its turn. */
function isWaiting({ state }: Place): boolean {
  return state === "matching" || state === "queued" || state === "parked";
}

function isUnmatched({ state }: Place): boolean {
  return state === "candidate" || state === "matching";
}
