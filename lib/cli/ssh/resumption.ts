/**
 * Continues a request after its connection was lost.
 *
 * Invariants:
 * - A request that may have reached the daemon is sent again only if that cannot change anything twice.
 * - A batch is followed again by its id. It is sent again only if it is signed and the daemon does not know it:
 *   the same bytes have the same id, which a daemon accepts once.
 * @module
 */
import { UnreachableError } from "../../base/errors.ts";
import type { RequestSource } from "../../daemon/api/client.ts";
import type { Reply, ReplyOf, Request } from "../../daemon/api/protocol.ts";
import { REQUESTS } from "../../daemon/api/requests.ts";
import { decodeBatchContent } from "../../model/batch.ts";

/** Sends one request, as `Client.request` does. */
export type RequestAttempt = (source: RequestSource) => AsyncIterable<Reply>;

/** The requests of batches, uploads and secrets. Their commands have no retries of their own. */
const PATIENT: readonly Request["type"][] = [
  "check",
  "results",
  "precedence",
  "put_input",
  "offer_pieces",
  "put_piece",
  "put_secret",
  "compare_secret",
  "send_secrets",
];
/** The requests that may be sent twice, apart from those that only need the role `view`. */
const IDEMPOTENT: readonly Request["type"][] = [
  ...PATIENT.filter((type) => type !== "check"),
  "put_entry",
  "confirm_entry",
  "open_deployments",
  "deployment_reports",
  "pulls",
  "content_copies",
  "trusted_keys",
];

/** One request, through all its attempts. */
export class ResumableRequest {
  readonly #source: RequestSource;
  /** Present once the daemon may have received it. */
  #sent: Request | undefined;
  #batchId: string | undefined;
  #hasReply = false;

  constructor(source: RequestSource) {
    this.#source = source;
  }

  /** Whether it is worth waiting for a network that is down. */
  get isPatient(): boolean {
    const request = this.#sent ?? this.#source;
    return typeof request === "function" || PATIENT.includes(request.type);
  }

  /** Whether `attempt` may be called again. */
  get canResume(): boolean {
    const sent = this.#sent;
    if (sent === undefined || this.#findBatchId() !== undefined) return true;
    return !this.#hasReply &&
      (REQUESTS[sent.type].role === "view" || IDEMPOTENT.includes(sent.type));
  }

  /** Yields the replies that are still due. Those about the progress of a batch may repeat. */
  async *attempt(send: RequestAttempt): AsyncGenerator<Reply> {
    for await (const reply of this.#ask(send)) {
      // A command would report this as a usage error, which says that nothing has run.
      if (this.#hasReply && reply.type === "error" && reply.code === "unknown_batch") {
        throw new UnreachableError(reply.message, { reason: "lost" });
      }
      if (reply.type === "accepted") {
        if (this.#batchId !== undefined) continue;
        this.#batchId = reply.batchId;
      }
      this.#hasReply = true;
      yield reply;
    }
  }

  /** The error with which it ends. To "try again" could run a batch twice. */
  explain(error: UnreachableError): UnreachableError {
    if (this.#sent?.type !== "check" || this.#hasReply) return error;
    const command = ["gcheck results", this.#findBatchId() ?? []].flat().join(" ");
    return new UnreachableError("the ssh connection was lost while the batch was being sent", {
      reason: error.reason,
      cause: error,
      advice: `before you repeat it, see with "${command}" whether it has run`,
    });
  }

  #ask(send: RequestAttempt): AsyncIterable<Reply> {
    const [source, sent, batchId] = [this.#source, this.#sent, this.#findBatchId()];
    if (sent === undefined) {
      return send(async (daemon) => {
        this.#sent = typeof source === "function" ? await source(daemon) : source;
        return this.#sent;
      });
    }
    if (batchId === undefined) return send(sent);
    if (sent.type === "check" && !this.#hasReply) return findOrSend(sent, batchId, send);
    return send({ type: "results", batchId, wait: "wait" in sent && sent.wait });
  }

  /** The id of the batch that the request follows, if it is known. */
  #findBatchId(): string | undefined {
    const sent = this.#sent;
    if (sent?.type === "results") return this.#batchId;
    if (sent?.type !== "check") return undefined;
    const { order } = sent;
    return order.type === "signed" ? decodeBatchContent(order.content).id : this.#batchId;
  }
}

/** Yields the replies to a signed batch that the daemon may or may not have received. */
async function* findOrSend(
  request: Request<"check">,
  batchId: string,
  send: RequestAttempt,
): AsyncGenerator<Reply> {
  const known = await Array.fromAsync(send({ type: "results", batchId }));
  if (known.some((reply) => reply.type === "error" && reply.code === "unknown_batch")) {
    for await (const reply of send(request)) {
      // The first copy may have arrived meanwhile, and the daemon's advice would be to sign another one.
      if (reply.type === "error" && reply.code === "refused") {
        throw new UnreachableError(reply.message, { reason: "lost" });
      }
      yield reply;
    }
  } else if (request.wait) yield* send({ type: "results", batchId, wait: true });
  else yield summarizeResults(known);
}

/** Turns the replies to `results` into the one reply to a batch that is not waited for. */
function summarizeResults(replies: readonly Reply[]): Reply {
  const [first] = replies;
  if (first?.type !== "accepted") return first!;
  const missing = replies.flatMap((reply) => reply.type === "progress" ? reply.members : [])
    .filter(({ state }) => state === "unreached" || state === "skipped");
  const last = replies.findLast((reply): reply is ReplyOf<"state"> => reply.type === "state");
  return { ...first, missing, state: last?.state };
}
