/**
 * Handles the request `fetch`: builds the order, selects the members as for a batch, and yields their files.
 * @module
 */
import { UsageError, WireError } from "../../base/errors.ts";
import {
  type IssueContext,
  listTargeted,
  newBatch,
  signedBatch,
} from "../../gossip/batches/issue.ts";
import type { Refusal } from "../../gossip/batches/types.ts";
import type { FilePuller } from "../../operations/fetch/file_puller.ts";
import type { Batch } from "../../model/batch.ts";
import { decodeWantedFile } from "../../model/fetch.ts";
import { matchesTarget, namesAll } from "../../model/target.ts";
import type { Members } from "../network/membership_peers.ts";
import type { BatchState } from "../../model/views/read_model.ts";
import type { ReplyTo, Request } from "./protocol.ts";

/** What the answer to a `fetch` needs. */
export interface FetchService extends IssueContext {
  readonly puller: Pick<FilePuller, "pull">;
  readonly members: Pick<Members, "conflict">;
  readonly unjoinedPeers: () => readonly string[];
  /** Why this node refuses the signature of an order. Records the order, or its refusal. */
  readonly admit: (order: Batch, path: string) => Refusal | undefined;
}

/** The replies to a `fetch`. Raises `UsageError` for a bad order, and for a target without members. */
export async function* fetchFiles(
  request: Request<"fetch">,
  service: FetchService,
  signal: AbortSignal,
): AsyncGenerator<ReplyTo<"fetch">, void, undefined> {
  const { order, path } = readOrder(request, service);
  const refusal = service.admit(order, path);
  if (refusal !== undefined) {
    const message = `this node refuses the fetch: ${refusal.reason}`;
    return yield { type: "error", code: "refused", message, kind: refusal.kind };
  }
  const targeted = listTargeted(service.peers, order.target);
  const hasRecent = targeted.some(({ isLongDown }) => !isLongDown);
  const isAsked = ({ state, isLongDown }: typeof targeted[number]) =>
    request.aliveOnly ? state === "alive" : !(isLongDown && hasRecent);
  const asked = targeted.filter(isAsked).map(({ name }) => name);
  if (asked.length === 0) {
    const which = request.aliveOnly ? "no member that is alive" : "no member";
    throw new UsageError(`the target names ${which}; list-members shows them all`);
  }
  const nodes = targeted.map(({ name }) => name);
  yield { type: "accepted", batchId: order.id, nodes, state: describeGaps(order, nodes, service) };
  for (const { name } of targeted.filter((peer) => !isAsked(peer))) {
    yield { type: "file_end", node: name, end: { status: "left_out", reason: "it is not alive" } };
  }
  yield* service.puller.pull(asked, { order, patienceMs: request.patienceMs, signal });
  if (!signal.aborted) yield { type: "settled" };
}

function readOrder(
  { order: sent }: Request<"fetch">,
  context: IssueContext,
): { order: Batch; path: string } {
  try {
    const order = sent.type === "signed"
      ? signedBatch(context, { order: sent, held: false })
      : newBatch(context, { order: sent, held: false });
    return { order, path: decodeWantedFile(order.body).path };
  } catch (cause) {
    throw cause instanceof WireError ? new UsageError(cause.message, { cause }) : cause;
  }
}

/**
 * The reasons why a fetch may miss targeted nodes: members that have left, name conflicts, and an unjoined
 * cluster.
 */
function describeGaps(
  { target }: Batch,
  nodes: readonly string[],
  { peers, members, unjoinedPeers }: FetchService,
): BatchState {
  const named = new Set(nodes);
  const left = [...peers.peers()]
    .filter((peer) => peer.runsGossipcheck && !named.has(peer.name) && matchesTarget(target, peer))
    .map(({ name }) => name);
  const conflicts = nodes.flatMap((name) => {
    const other = members.conflict?.(name);
    return other === undefined ? [] : [{ name, member: peers.peer(name)!.address, other }];
  });
  const unjoined = namesAll(target) ? [] : unjoinedPeers();
  return {
    target,
    cancelled: false,
    ...(left.length > 0 && { left }),
    ...(conflicts.length > 0 && { conflicts }),
    ...(unjoined.length > 0 && { unjoinedPeers: unjoined }),
  };
}
