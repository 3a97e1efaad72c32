/**
 * Authorizes requests: checks the caller's role, and restricts what the role `check` may send, pause and
 * cancel.
 * @module
 */
import {
  type Caller,
  confinementOf,
  type NeededRole,
  PAUSING,
  roleRefusal,
} from "../../operations/security/tokens/caller.ts";
import { confinedBody } from "../../operations/security/tokens/confinement.ts";
import { effectOf } from "../../operations/security/tokens/read_only.ts";
import { TOKENS } from "../../operations/security/tokens/token_entry.ts";
import { WireError } from "../../base/errors.ts";
import { OLDEST_PEER } from "../../base/features.ts";
import { DEPLOYMENTS } from "../../operations/deployments/record.ts";
import { DEPLOYMENT_NOTES } from "../../operations/deployments/store.ts";
import { type Batch, type BatchContent, decodeBatchContent } from "../../model/batch.ts";
import { readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import type { Order } from "../../model/order.ts";
import type { Sender } from "../../model/sender.ts";
import { NOTIFY_LEDGERS, NOTIFY_LOGS } from "../../monitoring/alerts/log/collections.ts";
import { SILENCE_COLLECTIONS } from "../../monitoring/silences/entry.ts";
import { FAILED_CHANGES } from "../../operations/schedules/blocked_changes.ts";
import { CONTROLS } from "../../operations/schedules/definition.ts";
import { RUN_REQUESTS } from "../../operations/schedules/run_request.ts";
import type { Request } from "./protocol.ts";
import { REQUESTS } from "./requests.ts";
import { VERSIONS } from "../../operations/deployments/versions.ts";

/** What the daemon knows of a batch; only its sender if the batch has expired. */
export type KnownBatch = Partial<Pick<Batch, "sender" | "body">>;

/** The collections that only `admin` may read. Their entries may quote files or the output of services. */
const CONFIDENTIAL: readonly string[] = [
  TOKENS,
  DEPLOYMENTS,
  DEPLOYMENT_NOTES,
  VERSIONS,
  FAILED_CHANGES,
  NOTIFY_LOGS,
  NOTIFY_LEDGERS,
];

/** The collections that the role `operator` may write. None of them contains a command. */
const OPERATED: readonly string[] = [...SILENCE_COLLECTIONS, CONTROLS, RUN_REQUESTS];

/** Why a caller may not make a request, in one line; undefined if it may. */
export function denial(
  caller: Caller,
  request: Request,
  batchOf: (batchId: BatchId) => KnownBatch,
): string | undefined {
  const token = `token ${JSON.stringify(caller.token)}`;
  if (caller.revoked?.aborted) return `${token} was revoked, or has expired`;
  const has = `${token} has the role ${caller.role}`;
  const needed = neededRole(request);
  const refusal = roleRefusal(caller, needed);
  const content = "order" in request ? signedContent(request.order) : undefined;
  if (refusal !== undefined) {
    const needsAdmin = request.type === "resume" || request.type === "cancel" ||
      (request.type === "check" && excessOfOrder(content ?? request.order));
    return needsAdmin ? roleRefusal(caller, "admin") : refusal;
  }
  if (content !== undefined && content.sender?.token !== caller.token) {
    return "the batch is signed for another token: sign it again";
  }
  const paths = confinementOf(caller);
  if (paths === undefined) return undefined;
  const excess = "batchId" in request && needed !== "view"
    ? excessOfSteering(batchOf(request.batchId), caller)
    : request.type === "check"
    ? excessOfOrder(content ?? request.order)
    : undefined;
  if (excess !== undefined) return `${has}, but ${excess}: that needs the role admin`;
  if (content === undefined || confinedBody(content.body, paths) === content.body) return undefined;
  return `${has}, but the signed checks are not confined: send them with gcheck ` +
    `${OLDEST_PEER} or later`;
}

function neededRole(request: Request): NeededRole {
  if (request.type === "pause") return PAUSING;
  const isReserved = request.type === "entry"
    ? CONFIDENTIAL.includes(request.collection)
    : request.type === "put_entry" && !OPERATED.includes(request.entry.collection);
  return isReserved ? "admin" : REQUESTS[request.type].role;
}

/**
 * Sets the sender and the path restrictions of an unsigned order from the caller's token, overriding whatever
 * the client has sent.
 */
export function withSender(given: Order, caller: Caller): Order {
  if (given.type === "signed") return given;
  const [{ token }, paths] = [caller, confinementOf(caller)];
  const order = paths ? { ...given, body: confinedBody(given.body, paths) } : given;
  if (order.sender?.token === token) return order;
  const { token: _, ...stated }: Sender = order.sender ?? {};
  return { ...order, sender: { ...stated, ...(token !== undefined && { token }) } };
}

/** Undefined if the order is not signed, or is malformed: the handler then refuses it. */
export function signedContent(order: Order): BatchContent | undefined {
  try {
    return order.type === "signed" ? decodeBatchContent(order.content) : undefined;
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

function excessOfOrder(batch: Order | BatchContent): string | undefined {
  if (!("body" in batch)) return "the batch cannot be read";
  const effect = effectOf(readBody(batch.body));
  // A batch with a precedence would delay the batches that change hosts.
  const isRanked = "precedence" in batch && batch.precedence !== undefined;
  return effect ??
    (isRanked ? "the batch is queued with the batches that change hosts" : undefined);
}

/**
 * Why a `check` token may not pause or cancel a batch. The body is checked too, because a revoked token's
 * name can be reused with a lower role.
 */
function excessOfSteering({ sender, body }: KnownBatch, { token }: Caller): string | undefined {
  if (sender?.token !== token) return "it has not sent this batch";
  return body && effectOf(readBody(body));
}
