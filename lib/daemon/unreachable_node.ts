/**
 * Refuses the requests that an unreachable node would answer wrongly. While no member can reach the node, it
 * receives no replicated entries, no status and no results.
 * @module
 */
import { signedContent } from "./api/authorization.ts";
import type { Request } from "./api/protocol.ts";
import { FORGOTTEN } from "../gossip/identity/forgotten.ts";
import { unreachableText } from "../model/unreachable.ts";
import { pause } from "../base/platform/on_abort.ts";
import type { Core } from "./core.ts";

/** The longest time that a request waits for a node that has just joined to learn whether it is reachable. */
const UNCERTAIN_MAX_MS = 15_000;
const POLL_MS = 50;

/** Resolves with the reason if a request must be refused; otherwise with undefined. */
export async function findUnreachable(
  core: Core,
  request: Request,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { node: { membership }, common: { replication, timers } } = core;
  if (membership.ownReachability === "reachable" || !needsMembers(request, core)) return undefined;
  const isUncertain = () => membership.ownReachability === "unknown" && !replication.synced;
  for (let ms = 0; ms < UNCERTAIN_MAX_MS && isUncertain() && !signal.aborted; ms += POLL_MS) {
    await pause(POLL_MS, timers, signal);
  }
  const isUnreachable = membership.ownReachability === "unreachable" || isUncertain();
  return isUnreachable ? unreachableText("this node", membership.self().address) : undefined;
}

/** Whether the answer depends on what other members send. This is the default for a new type of request. */
function needsMembers(request: Request, { node: { membership, dissemination } }: Core): boolean {
  const self = membership.self().name;
  const isOwnRemoval = (collection: string, key: string) =>
    collection === FORGOTTEN && key === self;
  switch (request.type) {
    // Outgoing messages still work, so a batch can be stopped.
    case "cancel":
    case "pause":
    case "members":
    case "connect_back":
    case "precedence":
    case "put_input":
    case "offer_pieces":
    case "put_piece":
    case "pulls":
    case "notify_test":
    case "login_link":
    case "identity":
      return false;
    case "check": {
      const { order } = request;
      const target = order.type === "signed" ? signedContent(order)?.target : order.target;
      return target?.nodes?.join() !== self;
    }
    case "results":
      return dissemination.batch(request.batchId)?.origin.name !== self;
    case "entry":
      return !isOwnRemoval(request.collection, request.key);
    case "put_entry":
      return !isOwnRemoval(request.entry.collection, request.entry.key);
    default:
      return true;
  }
}
