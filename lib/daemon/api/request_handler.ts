/**
 * Handles API requests from any transport. It authorizes each request, and passes it to the part of the
 * daemon that answers it.
 *
 * Invariants:
 * - Requests from `gcheck` and from the HTTP API both go through `handle`, which checks the caller's role
 *   first.
 * - Replies to every role except `admin` pass through `ReplyFilter`, and the codecs say who may read each field
 *   of every reply.
 * - The sender of an unsigned batch is set from the caller's token. A signed batch must name that token.
 * - A new batch is confirmed with `accepted` only after it is stored. It continues if the client disconnects.
 * - The protocol changes only by additions, and each request field belongs to a release (`compatibility.ts`).
 * @module
 */
import { describeNames } from "../../model/views/name_list.ts";
import { isTooOld, TOO_OLD } from "../../base/features.ts";
import { isCopy } from "../../checks/repairs/copy.ts";
import { matchesTarget } from "../../model/target.ts";
import type { Caller } from "../../operations/security/tokens/caller.ts";
import type { Tokens } from "../../operations/security/tokens/tokens.ts";
import type { BatchId } from "../../model/id.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { GossipEvent } from "../../gossip/batches/types.ts";
import type { Deployments } from "../../operations/deployments/deployments.ts";
import { briefStatus } from "../../monitoring/collectors/brief_status.ts";
import type { ReceiverTest } from "../../monitoring/alerts/notifier.ts";
import type { Silences } from "../../monitoring/silences/silences.ts";
import type { GatheredFiles } from "../../monitoring/collectors/replaced_files.ts";
import type { FleetView, HistoryQuery } from "../../model/views/fleet_model.ts";
import type {
  ScheduleInfo,
  ScheduleView,
  UnmatchedAlerts,
} from "../../model/views/schedule_model.ts";
import type { Order } from "../../model/order.ts";
import { changesHost } from "../../checks/effects.ts";
import { readBody } from "../../model/body.ts";
import { describeQueuedTags } from "./queued_tags.ts";
import { reviewTarget, type TargetReview } from "../../model/views/target_review.ts";
import { isUp } from "../../model/views/read_model.ts";
import { denial, signedContent, withSender } from "./authorization.ts";
import type { BatchLookup } from "./batch_catalog.ts";
import { BatchIssuer, type BatchIssuerOptions } from "./batch_issuer.ts";
import { BatchResults, type BatchResultsOptions, unknownBatch } from "./batch_results.ts";
import {
  confirmEntry,
  type EntryService,
  listOperatorEntries,
  putEntry,
  readEntry,
  scheduleEntries,
} from "./entry_requests.ts";
import { fetchFiles, type FetchService } from "./fetch_requests.ts";
import { HiddenComparisons } from "./hidden_comparisons.ts";
import { ReplyFilter } from "./hidden_replies.ts";
import {
  historyPages,
  listPages,
  memberPages,
  replacedFilePages,
  statusPages,
} from "./paged_replies.ts";
import type { Reply, ReplyOf, ReplyTo, Request } from "./protocol.ts";
import { REQUESTS } from "./requests.ts";
import type { ClientService } from "./server.ts";
import { silenceWarnings } from "../../monitoring/silences/batch_warnings.ts";
import type { Steering } from "./steering.ts";
import type { StoredInputs } from "./stored_inputs.ts";
import { type ArtifactService, withArtifacts } from "./artifact_requests.ts";
import { findSurvey, putSecret, type SecretService, sendSecrets } from "./secret_requests.ts";
import { UsageError } from "../../base/errors.ts";
import type { NoticeRecord } from "../../model/views/view/notices.ts";
import type { KeySurvey } from "../../operations/security/key_survey.ts";

/** A single-use login link for the web UI. */
export type LoginLink = Omit<ReplyOf<"login_link">, "type">;

/** The methods of dissemination that requests use. */
export type BatchOperations =
  & BatchLookup
  & Pick<Dissemination, "submit" | "cancel" | "progress" | "hasSeen">;

export interface RequestHandlerOptions extends BatchIssuerOptions, BatchResultsOptions {
  readonly batches: BatchOperations;
  readonly steering: Pick<Steering, "steer">;
  readonly schedules: Pick<ScheduleView, "list">;
  readonly fleet: FleetView;
  readonly alerts: {
    readonly silences: Pick<Silences, "list" | "listNarrowed">;
    /** Sends a test to each receiver, or to the one with a name. */
    test(name?: string, isShared?: boolean): Promise<ReceiverTest[]>;
    /** The parts of a schedule that no receiver matches. */
    findUnmatched?(schedule: ScheduleInfo): UnmatchedAlerts;
    /** Warnings about everything that no receiver matches. */
    listWarnings?(): string[];
  };
  /** Whether a member can open a TCP connection to this node. */
  readonly connectsBack: (member: string) => Promise<boolean>;
  /**
   * Returns why a request cannot be answered correctly right now, or undefined if it can. By default, all
   * requests are answered.
   */
  readonly findObstacle?: (request: Request, signal: AbortSignal) => Promise<string | undefined>;
  /** Why this node has not joined its cluster. */
  readonly joinFailure?: () => string | undefined;
  readonly entries: EntryService;
  readonly tokens: Pick<Tokens, "list">;
  /** Creates a login link; undefined if the daemon serves no web UI. */
  readonly links: (caller: Caller) => LoginLink | undefined;
  /** Writes an audit record for a change other than a batch. The daemon's own token is not recorded. */
  readonly audit: (change: { token: string; request: string; subject: string }) => void;
  readonly inputs: Pick<StoredInputs, "put">;
  readonly files: FetchService;
  readonly artifacts?: ArtifactService;
  readonly replacedFiles: (query: HistoryQuery, signal: AbortSignal) => Promise<GatheredFiles>;
  readonly secrets: SecretService;
  /** The members that were forgotten only because they stayed down. */
  readonly listExpired?: (target?: Request<"status">["target"]) => readonly string[];
  /** What to correct in the setup of members. Default: nothing. */
  readonly gatherNotices?: (
    target?: Request<"status">["target"],
  ) => Promise<readonly NoticeRecord[]>;
  readonly surveyKeys: () => Promise<KeySurvey>;
  /** The members that operators have retired. */
  readonly listForgotten?: () => readonly string[];
  readonly deployments: Pick<Deployments, "list" | "describe" | "find" | "renew" | "ask">;
}

/** Handles one type of request. It returns a single reply, a list of replies, or a stream of replies. */
type Handler<T extends Request["type"]> = (
  request: Request<T>,
  signal: AbortSignal,
  caller: Caller,
) => Replies<ReplyTo<T>> | Promise<Replies<ReplyTo<T>>> | AsyncIterable<ReplyTo<T>>;

type Replies<R> = R | R[];

const SETTLED = { type: "settled" } as const;

/**
 * Maximum sessions in the reply `identity`. This is enough for two slightly different member lists to
 * overlap.
 */
const SESSIONS_MAX = 32;

const NO_PAGE = 'the daemon serves no web UI: add "http: 127.0.0.1:3507" to its configuration, ' +
  "or give it -http 127.0.0.1:3507, and restart it";

/** Handles the requests of clients. */
export class RequestHandler implements ClientService {
  readonly #options: RequestHandlerOptions;
  readonly #issuer: BatchIssuer;
  readonly #results: BatchResults;
  readonly #comparisons: HiddenComparisons;
  readonly #filter = new ReplyFilter();

  readonly #handlers: { readonly [T in Request["type"]]: Handler<T> } = {
    check: (request, signal, caller) => this.#check(request, signal, caller),
    members: () => {
      const { members, peers, listExpired } = this.#options;
      return [...memberPages(members, peers, listExpired?.()), SETTLED];
    },
    batches: (request) => this.#results.list(request),
    results: (request, signal) => this.#results.of(this.#withWholeId(request), signal),
    cancel: ({ batchId }) => this.#cancel(batchId),
    put_input: (request) => {
      this.#options.inputs.put(request, request.part);
      return { type: "done" };
    },
    offer_pieces: ({ pieces: chunks }) =>
      withArtifacts(this.#options.artifacts, async (artifacts) => (
        {
          type: "lacking_pieces",
          places: await artifacts.offer(chunks),
          cacheBytes: artifacts.store.maxBytes,
        } as const
      )),
    put_piece: ({ piece: chunk, more = [] }) =>
      withArtifacts(this.#options.artifacts, async (artifacts) => {
        for (const each of [chunk, ...more]) await artifacts.upload(each);
        return { type: "done" } as const;
      }),
    pulls: ({ root }) => ({
      type: "pulls",
      members: this.#options.artifacts?.listPulls(root) ?? [],
    }),
    content_list: ({ root }, signal) =>
      withArtifacts(
        this.#options.artifacts,
        async (artifacts) => [...listPages(await artifacts.list({ list: root }, signal)), SETTLED],
      ),
    content_copies: ({ root }) =>
      withArtifacts(this.#options.artifacts, async (artifacts) => (
        { type: "content_copies", ...await artifacts.findCopies(root) } as const
      )),
    fetch: (request, signal, caller) => {
      const order = withSender(request.order, caller);
      return fetchFiles({ ...request, order }, this.#options.files, signal);
    },
    precedence: () => ({ type: "precedence", precedence: this.#options.precedence() }),
    pause: (request) => this.#steer(request),
    resume: (request) => this.#steer(request),
    schedules: async (request, _signal, caller) => {
      const { entries, schedules } = this.#options;
      if (request.entriesOf) await entries.replication.refresh();
      const listed = schedules.list();
      const stored = scheduleEntries(request, listed, entries, caller);
      return [...this.#scheduleReplies(listed), ...stored, SETTLED];
    },
    status: async ({ target, brief, name }) => {
      const { fleet } = this.#options;
      const silences = this.#silences().filter(({ silence }) => !this.#areRetired(silence.nodes));
      const gaps = this.#options.secrets.survey.findGaps(target);
      const notices = this.#options.gatherNotices?.(target);
      const found = await fleet.detailed(await fleet.status(target));
      const expired = this.#options.listExpired?.(target);
      const status = { ...found, expired, secretGaps: await gaps, notices: await notices };
      return [
        ...silences,
        ...this.#scheduleReplies(status.schedules),
        ...statusPages(brief ? briefStatus(status, name) : status),
        SETTLED,
      ];
    },
    member_status: async ({ node }) => {
      const runs = await this.#options.fleet.member(node);
      if (runs) return [...runs.map((run) => ({ type: "run" as const, run })), SETTLED];
      const message = `the member ${JSON.stringify(node)} does not answer`;
      return { type: "error", code: "busy", message };
    },
    connect_back: async ({ node }) => {
      if (await this.#options.connectsBack(node)) return { type: "done" };
      const message = `the member ${JSON.stringify(node)} does not reach this node`;
      return { type: "error", code: "busy", message };
    },
    history: async ({ query }, signal) => {
      return [...historyPages(await this.#options.fleet.history(query, signal)), SETTLED];
    },
    replaced_files: async ({ query }, signal) => {
      return [...replacedFilePages(await this.#options.replacedFiles(query, signal)), SETTLED];
    },
    availability: async (query) => {
      return { type: "availability", ...await this.#options.fleet.availability(query) };
    },
    silences: ({ narrowed }) => [...this.#silences(narrowed), SETTLED],
    notify_test: async ({ name, isShared }) => {
      const { alerts } = this.#options;
      const warnings = alerts.listWarnings?.();
      return { type: "notify_tested", tests: await alerts.test(name, isShared), warnings };
    },
    entry: (request, _signal, caller) => readEntry(request, this.#options.entries, caller),
    put_entry: (request, signal, caller) =>
      putEntry(request, this.#options.entries, signal, caller),
    confirm_entry: (request, signal) => confirmEntry(request, this.#options.entries, signal),
    compare_hidden: (request, signal) => this.#comparisons.compare(request, signal),
    secrets: async ({ name, waitMs, isReceiver }) => {
      await this.#options.entries.replication.refresh();
      const secrets = await findSurvey(this.#options.secrets, { isReceiver }).list(name, waitMs);
      return [...secrets.map((secret) => ({ type: "secret" as const, secret })), SETTLED];
    },
    put_secret: (request, signal, caller) => putSecret(request, this.#options, signal, caller),
    send_secrets: (request) => sendSecrets(request, this.#options.secrets),
    compare_secret: async (request) => ({
      type: "secret_compared",
      isSame: await findSurvey(this.#options.secrets, request).compare(request.comparison),
    }),
    deployments: async ({ id }, _signal, { role }) => {
      try {
        const records = await this.#options.deployments.describe(id, {
          isPublic: role !== "admin",
        });
        return [
          ...records.map((record) => ({ type: "deployment_record" as const, record })),
          SETTLED,
        ];
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        return { type: "error", code: "bad_request", message: error.message };
      }
    },
    open_deployments: async ({ all }) => {
      await this.#options.entries.replication.refresh();
      const views = this.#options.deployments.list({ all });
      return [...views.map((view) => ({ type: "deployment" as const, view })), SETTLED];
    },
    renew_deployment: async ({ id, isReleased }) => {
      await this.#options.deployments.renew(id, { isReleased });
      return { type: "done" };
    },
    deployment_reports: async ({ nodes, query }) => {
      const answers = await this.#options.deployments.ask(nodes, query);
      const view = this.#options.deployments.find(query.id);
      if (view === undefined) {
        return { type: "error", code: "busy", message: `this daemon lacks deployment ${query.id}` };
      }
      const reports = answers.map((answer) => ({ type: "deployment_report" as const, answer }));
      return [...reports, { type: "deployment", view }];
    },
    notices: async () => ({
      type: "notices",
      notices: await this.#options.gatherNotices?.() ?? [],
    }),
    trusted_keys: async () => ({
      type: "trusted_keys",
      ...await this.#options.surveyKeys(),
      tooOld: [],
    }),
    operator_entries: async () => [...await listOperatorEntries(this.#options.entries), SETTLED],
    tokens: () => ({ type: "tokens", tokens: this.#options.tokens.list() }),
    identity: (_request, _signal, { token, role }) => {
      const { members, peers } = this.#options;
      const sessions = members.members().filter(isUp)
        .flatMap((member) => peers.meta(member).session ?? []);
      const joinFailure = this.#options.joinFailure?.();
      return {
        type: "identity",
        sessions: sessions.sort().slice(0, SESSIONS_MAX),
        token,
        role,
        ...joinFailure && { joinFailure },
      };
    },
    login_link: (_request, _signal, caller) => {
      const link = this.#options.links(caller);
      if (link === undefined) return { type: "error", code: "bad_request", message: NO_PAGE };
      return { type: "login_link", ...link };
    },
  };

  /** The owner must call `notice` with every event of dissemination. */
  constructor(options: RequestHandlerOptions) {
    this.#options = options;
    this.#issuer = new BatchIssuer(options);
    this.#results = new BatchResults(options);
    this.#comparisons = new HiddenComparisons(options.entries, options.remote.timers);
  }

  /** Name of this node. */
  get node(): string {
    return this.#options.members.self().name;
  }

  /** Refuses new batches from now on. */
  stop(): void {
    this.#issuer.stop();
  }

  /** Answers the clients whose batches are not recorded yet. To be called after `stop`. */
  close(): void {
    this.#issuer.close();
  }

  /** Handles an event of dissemination. To be called with every event. */
  notice(event: GossipEvent): void {
    switch (event.type) {
      case "batch_accepted":
        return this.#issuer.issued(event.batch.id, undefined);
      case "batch_not_stored":
        return this.#issuer.notStored(event.batchId, event.reason);
      case "progress":
        return this.#results.changed(event.batchId, event.node);
      case "batch_settled":
        return this.#results.settled(event.batchId);
    }
  }

  /** Why a caller may not make a request; undefined if it may. */
  denial(request: Request, caller: Caller): string | undefined {
    const { batches } = this.#options;
    return denial(caller, request, (id) => batches.batch(id) ?? this.#results.catalog.state(id));
  }

  /** Handles one request, if the caller's role allows it, and yields its replies. */
  async *handle(
    request: Request,
    signal: AbortSignal,
    caller: Caller,
  ): AsyncGenerator<Reply, void, undefined> {
    const message = this.denial(request, caller);
    if (message !== undefined) return yield { type: "error", code: "forbidden", message };
    const obstacle = await this.#options.findObstacle?.(request, signal);
    if (obstacle !== undefined) return yield { type: "error", code: "busy", message: obstacle };
    const { token } = caller;
    // The casts are needed because the type checker cannot relate a request to the table entry for its type.
    const subject = REQUESTS[request.type].changes?.(request as never);
    if (token && subject) this.#options.audit({ token, request: request.type, subject });
    const answer = this.#handlers[request.type](request as never, signal, caller);
    const replies = Symbol.asyncIterator in answer ? answer : [await answer].flat();
    if (caller.role === "admin") return yield* replies;
    for await (const reply of replies) yield this.#filter.apply(reply);
  }

  async *#check(
    request: Request<"check">,
    signal: AbortSignal,
    caller: Caller,
  ): AsyncGenerator<ReplyTo<"check">, void, undefined> {
    const refusal = this.#refuseCopy(request.order) ??
      (request.rollout && await this.#describeQueuedTags(request.order));
    if (refusal) return yield { type: "error", code: "bad_request", message: refusal };
    const batch = this.#issuer.submit({ ...request, order: withSender(request.order, caller) });
    if ("code" in batch) {
      const refused = batch.code === "bad_request" ? this.#reviewTarget(request.order) : undefined;
      const hint = refused?.isEmpty && refused.typo;
      return yield hint ? { ...batch, message: `${hint}; nothing was sent` } : batch;
    }
    const untilIssued = () => this.#issuer.untilIssued(batch.id);
    for await (const reply of this.#results.ofNew(batch.id, request, untilIssued, signal)) {
      if (reply.type !== "accepted") {
        yield reply;
        continue;
      }
      const silenced = silenceWarnings(batch, reply.nodes, this.#options.alerts.silences.list());
      const warnings = [
        ...silenced.warnings ?? [],
        ...this.#warnOfTooOld(reply.nodes),
      ];
      yield { ...reply, ...warnings.length > 0 && { warnings } };
    }
  }

  async #describeQueuedTags(order: Order): Promise<string | undefined> {
    const sent = order.type === "unsigned" ? order : signedContent(order);
    if (sent?.target.where === undefined || !changesHost(readBody(sent.body))) return undefined;
    return await describeQueuedTags(sent.target, this.#options, this.#options.remote.calls);
  }

  /** A member that is too old would pass the copy of a file without writing it. */
  #refuseCopy(order: Order): string | undefined {
    const tooOld = this.#options.peers.peers().filter((it) => it.state !== "left" && isTooOld(it));
    if (tooOld.length === 0) return undefined;
    const sent = order.type === "unsigned" ? order : signedContent(order);
    const body = sent && readBody(sent.body);
    if (!body || !("checks" in body) || !body.checks.some(isCopy)) return undefined;
    const names = tooOld.filter((it) => matchesTarget(sent.target, it)).map(({ name }) => name);
    if (names.length === 0) return undefined;
    const members = describeNames(names, { maxColumns: 60 });
    return `cannot copy a file to ${members}: ${TOO_OLD}, or choose another target; nothing was sent`;
  }

  /** Such members get the batch, since it may upgrade them. But they may not understand it. */
  #warnOfTooOld(nodes: readonly string[]): string[] {
    const tooOld = nodes.filter((name) => isTooOld(this.#options.peers.peer(name) ?? {}));
    if (tooOld.length === 0) return [];
    return [`${TOO_OLD}: ${describeNames(tooOld, { maxColumns: 60 })}`];
  }

  #reviewTarget(order: Order): TargetReview | undefined {
    const { target } = order.type === "unsigned" ? order : signedContent(order) ?? {};
    if (target === undefined) return undefined;
    const { members, peers } = this.#options;
    return reviewTarget(target, memberPages(members, peers).flatMap((page) => page.members));
  }

  #withWholeId(request: Request<"results">): Request<"results"> {
    const { idStart } = request;
    const batchId = idStart &&
      this.#results.catalog.newestIds().find((id) => id.startsWith(idStart));
    return batchId ? { ...request, batchId } : request;
  }

  async #steer({ batchId, type: step }: Request<"pause" | "resume">): Promise<ReplyTo<"pause">> {
    const { batches, steering } = this.#options;
    if (!batches.hasSeen(batchId)) return unknownBatch(batchId);
    return await steering.steer({ batchId, step });
  }

  /** Their silence still applies if one of them returns, but is no part of the status. */
  #areRetired(nodes: readonly string[] = []): boolean {
    const forgotten = this.#options.listForgotten?.() ?? [];
    return nodes.length > 0 && nodes.every((node) => forgotten.includes(node));
  }

  #silences(narrowed = false): ReplyOf<"silence">[] {
    const { silences } = this.#options.alerts;
    return (narrowed ? silences.listNarrowed() : silences.list()).map((silence) => ({
      type: "silence",
      silence,
    }));
  }

  #scheduleReplies(schedules: readonly ScheduleInfo[]): ReplyOf<"schedule">[] {
    return schedules.map((info) => {
      const unmatched = this.#options.alerts.findUnmatched?.(info);
      return { type: "schedule", schedule: { ...info, ...unmatched } };
    });
  }

  #cancel(batchId: BatchId): ReplyTo<"cancel"> {
    const { batches } = this.#options;
    const ended = this.#results.endOf(batchId);
    const { origin, partial } = this.#results.catalog.state(batchId);
    const elsewhere = partial ? origin : undefined;
    if (batches.cancel(batchId)) return { type: "done", ended, origin: elsewhere };
    if (batches.isCancelled(batchId)) return { type: "done", origin: elsewhere };
    return ended === undefined ? unknownBatch(batchId) : { type: "done", ended };
  }
}
