/**
 * Handles the requests of the API, whatever carries them: sends, follows and cancels batches, and
 * lists batches and members.
 * @module
 */
import type { Caller } from "../access/caller.ts";
import type { Tokens } from "../access/tokens.ts";
import { formatPeer, type Peer } from "../base/peers.ts";
import { type Batch, decodeBatchContent } from "../model/batch.ts";
import { decodeBody } from "../model/body.ts";
import { type BatchId, issueTimeOf } from "../model/id.ts";
import { changesHost, type Precedence } from "../model/precedence.ts";
import type { DoneProgress, MemberProgress } from "../model/progress.ts";
import { decodeReport, reportPassed } from "../model/report.ts";
import { matchesTarget, namesAll, type Target } from "../model/target.ts";
import type { Order } from "../model/order.ts";
import type { Reply, Request } from "./protocol.ts";
import type { BatchEnd, BatchState, NameConflict, NodeProgress } from "../status/read_model.ts";
import type { FleetView } from "../status/fleet_model.ts";
import type { ScheduleView } from "../status/schedule_model.ts";
import { alertReplies, type AlertService } from "./alerts.ts";
import { changedBy, denial, withSender } from "./authorization.ts";
import type { ClientService } from "./server.ts";
import { BusyError, RefusedError, StoreError, UsageError, WireError } from "../base/errors.ts";
import type { Dissemination } from "../batches/dissemination.ts";
import { isSettled, shownProgress } from "../batches/stages.ts";
import type { GossipEvent, Submission } from "../batches/types.ts";
import type { BatchStore } from "../journal/batch_store.ts";
import { KEY_OPERATION_EXPIRES_MS } from "../base/limits.ts";
import type { Members, MembershipPeers } from "../cluster/node/membership_peers.ts";
import type { KeyChanges } from "../cluster/node/key_changes.ts";
import { BatchCatalog, type BatchLookup } from "./batch_catalog.ts";
import { answerEntryRequest, type EntryService } from "./entry_requests.ts";
import { fleetReplies } from "./fleet.ts";
import type { Followers, LinesSubscription } from "./followed_lines.ts";
import type { Steering } from "./steering.ts";
import type { StoredInputs } from "./stored_inputs.ts";
import { linkReply, type LinkService } from "./login_link.ts";
import { memberReplies } from "./member_replies.ts";
import {
  type CollectedResults,
  type OriginFailure,
  OriginResults,
  type OriginResultsOptions,
} from "./origin_results.ts";
import { ProgressFeed, progressReplies } from "./progress_feed.ts";

/** The methods of dissemination that requests use. */
export type BatchOperations =
  & BatchLookup
  & Pick<Dissemination, "submit" | "cancel" | "progress" | "hasSeen">;

/** Options of a `RequestHandler`. */
export interface RequestHandlerOptions {
  readonly members: Members;
  /** Tags of the members. */
  readonly peers: MembershipPeers;
  readonly batches: BatchOperations;
  /** The precedence of the next batch that changes hosts. Default: batches state none. */
  readonly precedence?: () => Precedence;
  /** Whether too many batches that change hosts wait for their turn on this node. */
  readonly isQueueFull?: () => boolean;
  /** Pauses and resumes roll-outs. Default: none is known. */
  readonly steering?: Pick<Steering, "steer">;
  /** Default: there are none. */
  readonly schedules?: Pick<ScheduleView, "list">;
  /** Default: requests for the status are answered with an error. */
  readonly fleet?: FleetView;
  /** Silences and receivers. Default: there are none. */
  readonly alerts?: AlertService;
  /** The replicated maps. Default: there are none. */
  readonly entries?: EntryService;
  /** Default: there are no named tokens. */
  readonly tokens?: Pick<Tokens, "list">;
  /** Default: the daemon serves no page. */
  readonly links?: LinkService;
  /** Records that a token other than the daemon's own asks for a change that is no batch. */
  readonly audit?: (change: { token: string; request: string; subject: string }) => void;
  /** For `-follow`. Default: no lines arrive. */
  readonly followers?: Pick<Followers, "subscribe">;
  /** For large input of commands. Default: it is dropped. */
  readonly inputs?: Pick<StoredInputs, "put">;
  /** Reports of this node. */
  readonly store: Pick<BatchStore, "report" | "origin" | "collection" | "description">;
  /** A report of this node that could not be stored yet. Default: there is none. */
  readonly unstored?: (batchId: BatchId) => DoneProgress | undefined;
  /** For the results of other origins. Default: this node shows only its own part of their batches. */
  readonly remote?: Pick<OriginResultsOptions, "calls" | "timers">;
  /** Validates key operations; absent if the node has no cluster keys. */
  readonly keys?: Pick<KeyChanges, "refusal" | "latest">;
  /** Name of the trusted key that signed a batch. Default: always undefined. */
  readonly signerOf?: (batch: Pick<Batch, "signature">) => string | undefined;
  /** The peers of a cluster that this node has not joined. Default: always none. */
  readonly unjoinedPeers?: () => readonly Peer[];
}

/**
 * Handles requests of clients. Any number of clients may follow one batch; the batch continues
 * without them.
 */
export class RequestHandler implements ClientService {
  readonly #options: RequestHandlerOptions;
  readonly #catalog: BatchCatalog;
  readonly #origins: OriginResults | undefined;
  readonly #feeds = new Map<BatchId, Set<ProgressFeed>>();
  /**
   * Callbacks for batches that are not durable yet; called on issue, or with the reason of a failure.
   */
  readonly #issuing = new Map<BatchId, (failure: string | undefined) => void>();
  #stopping = false;

  /** The owner must call `notice` with every event of dissemination. */
  constructor(options: RequestHandlerOptions) {
    this.#options = options;
    this.#catalog = new BatchCatalog({
      batches: options.batches,
      self: () => this.node,
      store: options.store,
      peers: options.peers,
      signerOf: options.signerOf ?? (() => undefined),
    });
    this.#origins = options.remote && new OriginResults({
      ...options.remote,
      peers: options.peers,
      collected: (batchId) => this.#collected(batchId),
      counts: (batchId, nodes) => this.#catalog.counts(batchId, nodes),
    });
  }

  /** Name of this node. */
  get node(): string {
    return this.#options.members.self().name;
  }

  /** Refuses new batches from now on. */
  stop(): void {
    this.#stopping = true;
  }

  /** Answers the clients whose batches are not recorded yet. To be called after `stop`. */
  close(): void {
    for (const batchId of [...this.#issuing.keys()]) {
      const stops =
        "the daemon stops before the disk has stored the batch: it may still send it, also " +
        `when it starts again; "gcheck cancel ${batchId}" then ends it`;
      this.#issued(batchId, stops);
    }
  }

  /** Handles an event of dissemination. To be called with every event. */
  notice(event: GossipEvent): void {
    switch (event.type) {
      case "batch_accepted":
        return this.#issued(event.batch.id, undefined);
      case "batch_not_stored":
        return this.#issued(event.batchId, event.reason);
      case "progress":
        for (const feed of this.#feeds.get(event.batchId) ?? []) feed.changed(event.node);
        return;
      case "batch_settled":
        for (const feed of this.#feeds.get(event.batchId) ?? []) feed.settled();
        return;
    }
  }

  /** Why a caller may not make a request; undefined if it may. */
  denial(request: Request, caller: Caller): string | undefined {
    const { batches } = this.#options;
    return denial(caller, request, (id) => batches.batch(id) ?? this.#catalog.state(id));
  }

  /** Handles one request, if the caller's role allows it, and yields its replies. */
  async *handle(
    request: Request,
    signal: AbortSignal,
    caller: Caller,
  ): AsyncGenerator<Reply, void, undefined> {
    const message = this.denial(request, caller);
    if (message !== undefined) return yield { type: "error", code: "forbidden", message };
    const [token, subject] = [caller.token, changedBy(request)];
    if (token && subject) this.#options.audit?.({ token, request: request.type, subject });
    switch (request.type) {
      case "check":
        return yield* this.#issue({ ...request, order: withSender(request.order, caller) }, signal);
      case "entry":
      case "put_entry":
        return yield await answerEntryRequest(request, this.#options.entries, signal);
      case "silences":
      case "notify_test":
        return yield* await alertReplies(request, this.#options.alerts);
      case "schedules":
        for (const schedule of this.#options.schedules?.list() ?? []) {
          yield { type: "schedule", schedule };
        }
        return yield { type: "settled" };
      case "tokens":
        return yield { type: "tokens", tokens: this.#options.tokens?.list() ?? [] };
      case "precedence":
        return yield { type: "precedence", ...this.#precedence() };
      case "put_input":
        this.#options.inputs?.put(request, request.part);
        return yield { type: "done" };
      case "status":
        for (const silence of this.#options.alerts?.silences.list() ?? []) {
          yield { type: "silence", silence };
        }
        return yield* fleetReplies(request, this.#options.fleet, signal);
      case "member_status":
      case "history":
        return yield* fleetReplies(request, this.#options.fleet, signal);
      case "login_link":
        return yield linkReply(this.#options.links?.(caller));
      case "members":
        return yield* memberReplies(this.#options);
      case "batches":
        return yield await this.#batches(request);
      case "results":
        return yield* this.#results(request, signal);
      case "pause":
      case "resume":
        return yield await this.#steer(request.batchId, request.type);
      case "cancel":
        return yield this.#cancel(request.batchId);
      default:
        return request satisfies never;
    }
  }

  async *#issue(
    request: Request & { type: "check" },
    signal: AbortSignal,
  ): AsyncGenerator<Reply, void, undefined> {
    const batch = this.#submit(request);
    if ("code" in batch) return yield batch;
    using subscription = this.#subscribe(batch.id);
    using lines = request.follow
      ? this.#options.followers?.subscribe(batch.id, (node) => subscription.feed.changed(node))
      : undefined;
    await this.#untilIssued(batch.id);
    const members = this.#options.batches.progress(batch.id) ?? new Map<string, MemberProgress>();
    const accepted = { type: "accepted", batchId: batch.id, nodes: [...members.keys()] } as const;
    if (!request.wait) return yield { ...accepted, ...this.#missing(batch.id) };
    for (const { node, state } of this.#shownProgress(batch.id, members.keys())) {
      if (state !== "pending") subscription.feed.changed(node);
    }
    if (Array.from(members.values()).every(isSettled)) subscription.feed.settled();
    yield accepted;
    yield* this.#streamProgress(batch.id, subscription.feed, signal, lines);
  }

  /** Yields the state and the progress of a batch as they change, until it is settled. */
  async *#streamProgress(
    batchId: BatchId,
    feed: ProgressFeed,
    signal: AbortSignal,
    lines?: LinesSubscription,
  ): AsyncGenerator<Reply, void, undefined> {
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

  #submit(request: Request & { type: "check" }): Batch | ErrorReply {
    if (this.#stopping) {
      return { type: "error", code: "busy", message: "this daemon is stopping; try another one" };
    }
    const { type: _, wait: _wait, follow: _follow, ...submission } = request;
    try {
      return this.#options.batches.submit({ ...submission, ...this.#validate(request) });
    } catch (error) {
      const { message } = error instanceof Error ? error : { message: "" };
      if (error instanceof BusyError) return { type: "error", code: "busy", message };
      if (error instanceof RefusedError) return { type: "error", code: "refused", message };
      if (error instanceof UsageError || error instanceof WireError) {
        return { type: "error", code: "bad_request", message };
      }
      throw error;
    }
  }

  /**
   * Validates a batch before it is issued, so that no batch is sent that nodes cannot decode. Returns
   * its place among other batches: a precedence, or for a key operation an id. Raises `WireError`,
   * `BusyError`, and `UsageError` for a key operation that is not for all members, or would not count as the newest.
   */
  #validate(
    { order, limit, rollout }: Request & { type: "check" },
  ): Pick<Submission, "after" | "precedence"> {
    const { body, target, expiresInMs, id } = sentBatch(order);
    const sent = decodeBody(body);
    if (changesHost(sent)) {
      if (!this.#options.isQueueFull?.()) return this.#precedence();
      throw new BusyError("too many batches wait on this node; send this one again in a moment");
    }
    if (sent.type !== "keys") return {};
    const { keys } = this.#options;
    const refusal = keys === undefined ? "this daemon has no keys to change" : keys.refusal();
    if (refusal !== undefined) throw new UsageError(refusal);
    const isForAll = Object.keys(target).length === 0 && limit === undefined &&
      rollout === undefined;
    if (!isForAll || expiresInMs !== KEY_OPERATION_EXPIRES_MS) {
      throw new UsageError(
        `a key operation must be for all members at once and expire after ${KEY_OPERATION_EXPIRES_MS} ms`,
      );
    }
    const latest = keys?.latest;
    if (sent.operation.type === "list" || latest === undefined) return {};
    if (id === undefined || id > latest) return { after: latest };
    throw new UsageError(
      "an earlier key operation was signed by a clock that is ahead of yours: set the clocks right, " +
        `and sign this one again after ${new Date(issueTimeOf(latest)).toISOString()}`,
    );
  }

  #precedence(): Pick<Submission, "precedence"> {
    const precedence = this.#options.precedence?.();
    return precedence === undefined ? {} : { precedence };
  }

  /** Resolves when the batch is issued. Rejects with `StoreError` if it could not be stored. */
  async #untilIssued(batchId: BatchId): Promise<void> {
    const failure = await new Promise<string | undefined>((resolve) => {
      this.#issuing.set(batchId, resolve);
    });
    if (failure !== undefined) throw new StoreError(failure);
  }

  #issued(batchId: BatchId, failure: string | undefined): void {
    this.#issuing.get(batchId)?.(failure);
    this.#issuing.delete(batchId);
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

  async #batches(filter: Request & { type: "batches" }): Promise<Reply> {
    const list = this.#catalog.newest(filter);
    const counted = await this.#origins?.withCounts(list.batches, filter.nodes) ?? list.batches;
    // A sample may have left out the members that the target selects.
    const batches = counted.filter(({ counts }) => !filter.nodes || counts?.targeted !== 0);
    return { type: "batches", ...list, batches };
  }

  async *#results(
    { batchId, wait = false }: Request & { type: "results" },
    signal: AbortSignal,
  ): AsyncGenerator<Reply, void, undefined> {
    const members = this.#options.batches.progress(batchId);
    if (members === undefined) return yield* this.#otherResults({ batchId, wait }, signal);
    using subscription = this.#subscribe(batchId);
    for (const node of members.keys()) subscription.feed.changed(node);
    if (!wait || Array.from(members.values()).every(isSettled)) subscription.feed.settled();
    yield { type: "accepted", batchId, nodes: [...members.keys()] };
    yield* this.#streamProgress(batchId, subscription.feed, signal);
  }

  /** Yields results that are not in memory: from their origin, or else from the journal. */
  async *#otherResults(
    request: { readonly batchId: BatchId; readonly wait: boolean },
    signal: AbortSignal,
  ): AsyncGenerator<Reply, void, undefined> {
    const { batchId } = request;
    const { partial, origin: known } = this.#catalog.state(batchId);
    const origin = partial ? known ?? await this.#origins?.findOrigin(batchId, signal) : undefined;
    if (origin === undefined || this.#origins === undefined) {
      return yield* this.#storedResults(batchId);
    }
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
      state: this.#catalog.state(batchId),
      settled: true,
      members: Array.from(stored, ([node, each]) => ({ node, ...each })),
    };
  }

  /**
   * Yields results from the journal: those that this node collected and has evicted from memory, or
   * its own results for a batch of another origin.
   */
  *#storedResults(batchId: BatchId, failure?: OriginFailure): Generator<Reply, void, undefined> {
    const { store, batches } = this.#options;
    const progress = store.collection(batchId)?.members ?? this.#ownProgress(batchId);
    if (progress === undefined) return yield unknownBatch(batchId, batches.hasSeen(batchId));
    yield { type: "accepted", batchId, nodes: [...progress.keys()] };
    const { origin, ...state } = this.#catalog.state(batchId);
    const holder = origin === undefined || failure === "gone" ? {} : { origin };
    const unreached = failure === "unanswered" ? { originUnreached: true } : {};
    yield { type: "state", state: { ...state, ...holder, ...unreached } };
    yield* progressReplies(Array.from(progress, ([node, each]) => ({ node, ...each })));
    yield { type: "settled" };
  }

  /** The members that cannot get a new batch now. */
  #missing(batchId: BatchId): Pick<Reply & { type: "accepted" }, "missing" | "state"> {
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
      if (progress !== undefined) yield { node, ...shownProgress(progress, peers.peer(node)) };
    }
  }

  /**
   * Progress of a batch of another origin: of this node only. Undefined if the batch is unknown.
   */
  #ownProgress(batchId: BatchId): ReadonlyMap<string, MemberProgress> | undefined {
    const node = this.#options.members.self().name;
    const unstored = this.#options.unstored?.(batchId);
    if (unstored !== undefined) return new Map([[node, unstored]]);
    const report = this.#options.store.report(batchId);
    if (report !== undefined) {
      return new Map([[node, { state: "done", passed: hasPassed(report), report }]]);
    }
    return this.#options.batches.batch(batchId) && new Map();
  }

  async #steer(batchId: BatchId, step: "pause" | "resume"): Promise<Reply> {
    const { batches, steering } = this.#options;
    if (steering === undefined || !batches.hasSeen(batchId)) return unknownBatch(batchId);
    return await steering.steer({ batchId, step });
  }

  #cancel(batchId: BatchId): Reply {
    const { batches } = this.#options;
    const ended = this.#end(batchId);
    const { origin, partial } = this.#catalog.state(batchId);
    const elsewhere = partial === true && origin !== undefined ? { origin } : {};
    if (batches.cancel(batchId)) return { type: "done", ...(ended && { ended }), ...elsewhere };
    if (batches.isCancelled(batchId)) return { type: "done", ...elsewhere };
    return ended === undefined ? unknownBatch(batchId) : { type: "done", ended };
  }

  /** Why nothing of a batch can be stopped any more; undefined if something can. */
  #end(batchId: BatchId): BatchEnd | undefined {
    const { batches, store } = this.#options;
    const members = batches.progress(batchId) ?? store.collection(batchId)?.members;
    if (members === undefined || !Array.from(members.values()).every(isSettled)) return undefined;
    const reported = [...members.values()].filter(({ state }) => state === "done").length;
    if (batches.batch(batchId) === undefined) return { reason: "expired", reported };
    const isOver = this.#catalog.owed(batchId, members).length === 0;
    return isOver ? { reason: "reported", reported } : undefined;
  }

  /** The members that the target selects, that have left, and that have no part in the batch. */
  #left(batchId: BatchId, target: Target): string[] {
    const { batches, peers } = this.#options;
    const members = batches.progress(batchId);
    if (members === undefined) return [];
    return peers.peers()
      .filter((peer) => peer.state === "left" && peer.runsGossipcheck && !members.has(peer.name))
      .filter((peer) => matchesTarget(target, peer))
      .map(({ name }) => name).sort();
  }

  /**
   * The state of a batch, with the reasons why targeted nodes may be missing: members that left,
   * name conflicts, and a cluster that this node has not joined.
   */
  #stateOf(batchId: BatchId): BatchState {
    const { members, batches, unjoinedPeers } = this.#options;
    const state = this.#catalog.state(batchId);
    const conflicts: NameConflict[] = [];
    for (const name of batches.progress(batchId)?.keys() ?? []) {
      const other = members.conflict?.(name);
      const member = other && members.member(name)?.address;
      if (other !== undefined && member !== undefined) conflicts.push({ name, member, other });
    }
    const unjoined = namesAll(state.target) ? [] : unjoinedPeers?.() ?? [];
    const left = this.#left(batchId, state.target);
    return {
      ...state,
      ...(left.length === 0 ? {} : { left }),
      ...(conflicts.length === 0 ? {} : { conflicts }),
      ...(unjoined.length === 0 ? {} : { unjoinedPeers: unjoined.map(formatPeer) }),
    };
  }
}

type ErrorReply = Reply & { type: "error" };

/** Yields the state of a batch as a reply whenever it has changed. */
class StateReplies {
  readonly #read: () => BatchState;
  #last = "";

  constructor(read: () => BatchState) {
    this.#read = read;
  }

  *changed(): Generator<Reply, void, undefined> {
    const state = this.#read();
    const text = JSON.stringify(state);
    if (text === this.#last) return;
    this.#last = text;
    yield { type: "state", state };
  }
}

/** The fields of a batch that the daemon validates. */
function sentBatch(order: Order): {
  readonly body: Uint8Array;
  readonly target: Target;
  readonly expiresInMs: number;
  /** Absent if this node is to issue it. */
  readonly id?: BatchId;
} {
  if (order.type === "unsigned") return order;
  const { id, body, target, issuedAtMs, expiresAtMs } = decodeBatchContent(order.content);
  return { id, body, target, expiresInMs: expiresAtMs === 0 ? 0 : expiresAtMs - issuedAtMs };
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

function unknownBatch(batchId: BatchId, wasKnown = false): Reply {
  const message = wasKnown
    ? `the results of batch ${batchId} were deleted here: they were too old, or took too much space`
    : `this daemon does not know batch ${JSON.stringify(batchId)}; ` +
      '"gcheck results" lists the newest that it knows';
  return { type: "error", code: "unknown_batch", message };
}
