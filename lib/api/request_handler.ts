/**
 * Handles the requests of the API, whatever carries them: authorizes each, and passes it to the part
 * of the daemon that answers it.
 * @module
 */
import type { Caller } from "../access/caller.ts";
import type { Tokens } from "../access/tokens.ts";
import type { BatchId } from "../model/id.ts";
import type { Reply, Request } from "./protocol.ts";
import type { FleetView } from "../status/fleet_model.ts";
import type { ScheduleView } from "../status/schedule_model.ts";
import { alertReplies, type AlertService } from "./alerts.ts";
import { changedBy, denial, withSender } from "./authorization.ts";
import type { ClientService } from "./server.ts";
import type { Dissemination } from "../batches/dissemination.ts";
import type { GossipEvent } from "../batches/types.ts";
import type { BatchLookup } from "./batch_catalog.ts";
import { BatchIssuer, type BatchIssuerOptions } from "./batch_issuer.ts";
import { BatchResults, type BatchResultsOptions, unknownBatch } from "./batch_results.ts";
import { answerEntryRequest, type EntryService } from "./entry_requests.ts";
import { fleetReplies } from "./fleet.ts";
import type { Steering } from "./steering.ts";
import type { StoredInputs } from "./stored_inputs.ts";
import { linkReply, type LinkService } from "./login_link.ts";
import { memberReplies } from "./member_replies.ts";

/** The methods of dissemination that requests use. */
export type BatchOperations =
  & BatchLookup
  & Pick<Dissemination, "submit" | "cancel" | "progress" | "hasSeen">;

/** Options of a `RequestHandler`. */
export interface RequestHandlerOptions extends BatchIssuerOptions, BatchResultsOptions {
  readonly batches: BatchOperations;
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
  /** For large input of commands. Default: it is dropped. */
  readonly inputs?: Pick<StoredInputs, "put">;
}

/** Handles the requests of clients. */
export class RequestHandler implements ClientService {
  readonly #options: RequestHandlerOptions;
  readonly #issuer: BatchIssuer;
  readonly #results: BatchResults;

  /** The owner must call `notice` with every event of dissemination. */
  constructor(options: RequestHandlerOptions) {
    this.#options = options;
    this.#issuer = new BatchIssuer(options);
    this.#results = new BatchResults(options);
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
        return this.#issuer.issued(event.batchId, event.reason);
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
    const [token, subject] = [caller.token, changedBy(request)];
    if (token && subject) this.#options.audit?.({ token, request: request.type, subject });
    switch (request.type) {
      case "check": {
        const batch = this.#issuer.submit({ ...request, order: withSender(request.order, caller) });
        if ("code" in batch) return yield batch;
        const untilIssued = () => this.#issuer.untilIssued(batch.id);
        return yield* this.#results.ofNew(batch.id, request, untilIssued, signal);
      }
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
        return yield { type: "precedence", ...this.#issuer.precedence() };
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
        return yield await this.#results.list(request);
      case "results":
        return yield* this.#results.of(request, signal);
      case "pause":
      case "resume":
        return yield await this.#steer(request.batchId, request.type);
      case "cancel":
        return yield this.#cancel(request.batchId);
      default:
        return request satisfies never;
    }
  }

  async #steer(batchId: BatchId, step: "pause" | "resume"): Promise<Reply> {
    const { batches, steering } = this.#options;
    if (steering === undefined || !batches.hasSeen(batchId)) return unknownBatch(batchId);
    return await steering.steer({ batchId, step });
  }

  #cancel(batchId: BatchId): Reply {
    const { batches } = this.#options;
    const ended = this.#results.endOf(batchId);
    const { origin, partial } = this.#results.catalog.state(batchId);
    const elsewhere = partial === true && origin !== undefined ? { origin } : {};
    if (batches.cancel(batchId)) return { type: "done", ...(ended && { ended }), ...elsewhere };
    if (batches.isCancelled(batchId)) return { type: "done", ...elsewhere };
    return ended === undefined ? unknownBatch(batchId) : { type: "done", ended };
  }
}
