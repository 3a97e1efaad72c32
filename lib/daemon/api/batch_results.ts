/**
 * The batches and their results as clients see them: from memory, from the journal, or from their
 * origin. Any number of clients may follow one batch; the batch continues without them.
 * @module
 */
import { formatPeer, type PeerEntry } from "../../base/peers.ts";
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { decodeReport, reportPassed } from "../../model/report.ts";
import { matchesNames } from "../../model/node_patterns.ts";
import { namesAll, type Target } from "../../model/target.ts";
import type { ReplyOf, ReplyTo, Request } from "./protocol.ts";
import {
  type BatchEnd,
  type BatchState,
  type NameConflict,
  type NodeProgress,
  RAN_ON_MAX_LENGTH,
} from "../../model/views/read_model.ts";
import { foldNames } from "../../model/views/name_list.ts";
import { WireError } from "../../base/errors.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { isSettled, shownProgress } from "../../gossip/batches/stages.ts";
import type { BatchStore } from "../journal/batch_store.ts";
import type { Members, MembershipPeers } from "../network/membership_peers.ts";
import { BatchCatalog, type BatchLookup } from "./batch_catalog.ts";
import type { Followers } from "./followed_lines.ts";
import { MemberPhases, type MemberPhasesOptions } from "./member_phases.ts";
import {
  boundCauses,
  type CollectedResults,
  type OriginCounts,
  type OriginFailure,
  OriginResults,
  type OriginResultsOptions,
} from "./origin_results.ts";
import { ProgressFeed, progressReplies } from "./progress_feed.ts";

export interface BatchResultsOptions {
  readonly batches: BatchLookup & Pick<Dissemination, "progress" | "hasSeen">;
  readonly members: Members;
  /** Tags of the members. */
  readonly peers: MembershipPeers;
  /** For `-follow`. */
  readonly followers: Pick<Followers, "subscribe">;
  /** Reports of this node. */
  readonly store: Pick<BatchStore, "report" | "origin" | "collection" | "description">;
  /** The progress of this node while the store has no report. */
  readonly progressInMemory: (batchId: BatchId) => MemberProgress | undefined;
  /** For the results of other origins, and the phases of members. */
  readonly remote:
    & Pick<OriginResultsOptions, "calls" | "timers">
    & Pick<MemberPhasesOptions, "clock">;
  /** Name of the trusted key that signed a batch. */
  readonly signerOf: (batch: Pick<Batch, "signature">) => string | undefined;
  /** The peers of a cluster that this node has not joined. */
  readonly unjoinedPeers: () => readonly PeerEntry[];
}

/** Answers the requests for batches and results. */
export class BatchResults {
  /** What this node knows of each batch. */
  readonly catalog: BatchCatalog;
  readonly #options: BatchResultsOptions;
  readonly #origins: OriginResults;
  readonly #phases: MemberPhases;
  readonly #feeds = new Map<BatchId, Set<ProgressFeed>>();

  constructor(options: BatchResultsOptions) {
    this.#options = options;
    this.catalog = new BatchCatalog({
      batches: options.batches,
      self: () => options.members.self().name,
      store: options.store,
      peers: options.peers,
      signerOf: options.signerOf,
    });
    this.#phases = new MemberPhases({
      ...options.remote,
      batches: options.batches,
      onChange: (batchId, node) => this.changed(batchId, node),
    });
    this.#origins = new OriginResults({
      ...options.remote,
      peers: options.peers,
      collected: (batchId) => this.#collected(batchId),
      counts: (batchId, nodes) => {
        const counts = this.catalog.counts(batchId, nodes);
        return counts &&
          { ...counts, ...this.#originFields(batchId, this.catalog.state(batchId).target, nodes) };
      },
    });
  }

  /** Notes that a member's progress in a batch has changed. */
  changed(batchId: BatchId, node: string): void {
    for (const feed of this.#feeds.get(batchId) ?? []) feed.changed(node);
  }

  /** Notes that a batch waits for no member any more. */
  settled(batchId: BatchId): void {
    for (const feed of this.#feeds.get(batchId) ?? []) feed.settled();
  }

  /** Yields the replies to a batch that was just submitted, once `untilIssued` has resolved. */
  async *ofNew(
    batchId: BatchId,
    request: Pick<Request<"check">, "wait" | "follow">,
    untilIssued: () => Promise<void>,
    signal: AbortSignal,
  ): AsyncGenerator<ReplyTo<"check">, void, undefined> {
    using subscription = this.#subscribe(batchId);
    using lines = request.follow
      ? this.#options.followers.subscribe(batchId, (node) => subscription.feed.changed(node))
      : undefined;
    await untilIssued();
    const members = this.#options.batches.progress(batchId) ?? new Map<string, MemberProgress>();
    const accepted = { type: "accepted", batchId, nodes: [...members.keys()] } as const;
    if (!request.wait) return yield { ...accepted, ...this.#missing(batchId) };
    for (const { node, state } of this.#shownProgress(batchId, members.keys())) {
      if (state !== "pending") subscription.feed.changed(node);
    }
    if (Array.from(members.values()).every(isSettled)) subscription.feed.settled();
    yield accepted;
    yield* this.#streamProgress(batchId, subscription.feed, signal, lines);
  }

  /** Yields the replies to `results`. */
  async *of(
    { batchId, wait = false }: Request<"results">,
    signal: AbortSignal,
  ): AsyncGenerator<ReplyTo<"results">, void, undefined> {
    const members = this.#options.batches.progress(batchId);
    if (members === undefined) return yield* this.#otherResults({ batchId, wait }, signal);
    using subscription = this.#subscribe(batchId);
    for (const node of members.keys()) subscription.feed.changed(node);
    if (!wait || Array.from(members.values()).every(isSettled)) subscription.feed.settled();
    yield { type: "accepted", batchId, nodes: [...members.keys()] };
    yield* this.#streamProgress(batchId, subscription.feed, signal);
  }

  /** The reply to `batches`. */
  async list(filter: Request<"batches">): Promise<ReplyOf<"batches">> {
    const list = this.catalog.newest(filter);
    const known = list.batches.map((batch) =>
      batch.counts
        ? { ...batch, ...this.#originFields(batch.batchId, batch.target, filter.nodes) }
        : batch
    );
    const counted = await this.#origins.withCounts(known, filter.nodes);
    // A sample may have left out the members that the target selects.
    const batches = counted.filter(({ counts }) => !filter.nodes || counts?.targeted !== 0);
    return { type: "batches", ...list, batches: boundCauses(batches) };
  }

  /** Why a batch has nothing left to cancel; undefined if it is still active. */
  endOf(batchId: BatchId): BatchEnd | undefined {
    const { batches, store } = this.#options;
    const members = batches.progress(batchId) ?? store.collection(batchId)?.members;
    if (members === undefined || !Array.from(members.values()).every(isSettled)) return undefined;
    const reported = [...members.values()].filter(({ state }) => state === "done").length;
    if (batches.batch(batchId) === undefined) return { reason: "expired", reported };
    const isOver = this.catalog.owed(batchId, members).length === 0;
    return isOver ? { reason: "reported", reported } : undefined;
  }

  /** Yields the state and the progress of a batch as they change, until it is settled. */
  async *#streamProgress<Lines = never>(
    batchId: BatchId,
    feed: ProgressFeed,
    signal: AbortSignal,
    lines?: { take(): readonly Lines[] },
  ): AsyncGenerator<ReplyTo<"results"> | Lines, void, undefined> {
    const state = new StateReplies(() => this.#stateOf(batchId));
    yield* state.changed();
    for await (const nodes of feed.changes(signal)) {
      yield* lines?.take() ?? [];
      yield* progressReplies(this.#shownProgress(batchId, nodes));
      // Once per group of changes, because reading the state visits all members.
      yield* state.changed();
    }
    if (signal.aborted) return;
    yield* state.changed();
    yield { type: "settled" };
  }

  #subscribe(batchId: BatchId): Disposable & { feed: ProgressFeed } {
    const feed = new ProgressFeed();
    const feeds = this.#feeds.get(batchId) ?? new Set();
    this.#feeds.set(batchId, feeds.add(feed));
    const leave = () => {
      feeds.delete(feed);
      if (feeds.size === 0) this.#feeds.delete(batchId);
    };
    return { feed, [Symbol.dispose]: leave };
  }

  /** Yields results that are not in memory: from their origin, or else from the journal. */
  async *#otherResults(
    request: { readonly batchId: BatchId; readonly wait: boolean },
    signal: AbortSignal,
  ): AsyncGenerator<ReplyTo<"results">, void, undefined> {
    const { batchId } = request;
    const { partial, origin: known } = this.catalog.state(batchId);
    const origin = partial ? known ?? await this.#origins.findOrigin(batchId, signal) : undefined;
    if (origin === undefined) return yield* this.#storedResults(batchId);
    const failure = yield* this.#origins.replies(origin, request, signal);
    if (failure !== undefined) yield* this.#storedResults(batchId, failure);
  }

  /** The results of a batch of which this node is the origin, for other members. */
  #collected(batchId: BatchId): CollectedResults | undefined {
    const { batches, store } = this.#options;
    const members = batches.progress(batchId);
    if (members !== undefined) {
      const settled = members.values().every(isSettled);
      const shown = this.#shownProgress(batchId, members.keys());
      return { state: this.#stateOf(batchId), settled, members: shown };
    }
    const stored = store.collection(batchId)?.members;
    return stored && {
      state: this.catalog.state(batchId),
      settled: true,
      members: Array.from(stored, ([node, each]) => ({ node, ...each })),
    };
  }

  /**
   * Yields results from the journal: those that this node collected and has evicted from memory, or
   * its own results for a batch of another origin.
   */
  *#storedResults(
    batchId: BatchId,
    failure?: OriginFailure,
  ): Generator<ReplyTo<"results">, void, undefined> {
    const { store, batches } = this.#options;
    const progress = store.collection(batchId)?.members ?? this.#ownProgress(batchId);
    if (progress === undefined) return yield unknownBatch(batchId, batches.hasSeen(batchId));
    yield { type: "accepted", batchId, nodes: [...progress.keys()] };
    const state = this.catalog.state(batchId);
    const origin = failure === "gone" ? undefined : state.origin;
    const originUnreached = failure === "unanswered" || undefined;
    yield { type: "state", state: { ...state, origin, originUnreached } };
    yield* progressReplies(Array.from(progress, ([node, each]) => ({ node, ...each })));
    yield { type: "settled" };
  }

  /** The members that cannot get a new batch now. */
  #missing(batchId: BatchId): Pick<ReplyOf<"accepted">, "missing" | "state"> {
    const missing = [
      ...this.#shownProgress(batchId, this.#options.batches.progress(batchId)?.keys() ?? []),
    ]
      .filter(({ state }) => state === "unreached" || state === "skipped");
    const state = this.#stateOf(batchId);
    const isWhole = missing.length === 0 && !state.left && !state.unjoinedPeers;
    return isWhole ? {} : { missing, state };
  }

  /** The progress of members as it is shown; nothing if this daemon is not the origin. */
  *#shownProgress(
    batchId: BatchId,
    nodes: Iterable<string>,
  ): Generator<NodeProgress, void, undefined> {
    const { batches, peers } = this.#options;
    for (const node of nodes) {
      const progress = batches.progress(batchId)?.get(node);
      if (progress === undefined) continue;
      const shown = shownProgress(progress, peers.peer(node));
      yield { node, ...this.#phases.withPhase(batchId, node, shown) };
    }
  }

  /**
   * Progress of a batch of another origin: of this node only. Undefined if the batch is unknown.
   */
  #ownProgress(batchId: BatchId): ReadonlyMap<string, MemberProgress> | undefined {
    const node = this.#options.members.self().name;
    const own = this.#options.progressInMemory(batchId);
    if (own !== undefined) return new Map([[node, own]]);
    const report = this.#options.store.report(batchId);
    if (report !== undefined) {
      return new Map([[node, { state: "done", passed: hasPassed(report), report }]]);
    }
    return this.#options.batches.batch(batchId) && new Map();
  }

  /** The state of a batch, with the reasons why targeted nodes may be missing. */
  #stateOf(batchId: BatchId): BatchState {
    const state = this.catalog.state(batchId);
    const members = this.#options.batches.progress(batchId);
    const left = members === undefined ? [] : this.catalog.left(state.target, members);
    return { ...state, left: unlessEmpty(left), ...this.#gaps(batchId, state.target) };
  }

  /**
   * The fields of a listed batch that only its origin knows, other than the counts. Like the counts, `ranOn`
   * covers only `nodes`.
   */
  #originFields(
    batchId: BatchId,
    target: Target,
    nodes?: readonly string[],
  ): Omit<OriginCounts, "batchId"> {
    const started = (this.#options.batches.progress(batchId)?.entries() ?? [].values())
      .filter(([, { state }]) => state === "done" || state === "running")
      .map(([name]) => name).filter((name) => nodes === undefined || matchesNames(nodes, name))
      .take(RAN_ON_MAX_LENGTH + 1).toArray();
    const ranOn = started.length > RAN_ON_MAX_LENGTH ? "" : foldNames(started).join(", ");
    const isShort = ranOn !== "" && ranOn.length <= RAN_ON_MAX_LENGTH;
    return { ...this.#gaps(batchId, target), ...isShort && { ranOn } };
  }

  /** What makes a batch incomplete: name conflicts, and a cluster that this node has not joined. */
  #gaps(batchId: BatchId, target: Target): Pick<BatchState, "conflicts" | "unjoinedPeers"> {
    const { members, batches, unjoinedPeers } = this.#options;
    const conflicts: NameConflict[] = [];
    for (const name of batches.progress(batchId)?.keys() ?? []) {
      const other = members.conflict?.(name);
      const member = other && members.member(name)?.address;
      if (other !== undefined && member !== undefined) conflicts.push({ name, member, other });
    }
    const unjoined = namesAll(target) ? [] : unjoinedPeers().map(formatPeer);
    return { conflicts: unlessEmpty(conflicts), unjoinedPeers: unlessEmpty(unjoined) };
  }
}

function unlessEmpty<T>(items: T[]): T[] | undefined {
  return items.length === 0 ? undefined : items;
}

/** Yields the state of a batch as a reply whenever it has changed. */
class StateReplies {
  readonly #read: () => BatchState;
  #last = "";

  constructor(read: () => BatchState) {
    this.#read = read;
  }

  *changed(): Generator<ReplyOf<"state">, void, undefined> {
    const state = this.#read();
    const text = JSON.stringify(state);
    if (text === this.#last) return;
    this.#last = text;
    yield { type: "state", state };
  }
}

/** Whether all outcomes of a report are `pass`; false if the report cannot be decoded. */
function hasPassed(report: Uint8Array): boolean {
  try {
    return reportPassed(decodeReport(report));
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return false;
  }
}

/** The reply for a batch that this node does not know, or whose results it has deleted. */
export function unknownBatch(batchId: BatchId, wasKnown = false): ReplyOf<"error"> {
  const message = wasKnown
    ? `the results of batch ${batchId} were deleted here: they were too old, or took too much space`
    : `this daemon does not know batch ${JSON.stringify(batchId)}; ` +
      '"gcheck results" lists the newest that it knows';
  return { type: "error", code: "unknown_batch", message };
}
