/**
 * Tests whether a member can open a TCP connection to this node, for `gcheck join` and after the change of a
 * service. An answer over UDP does not prove that, because NAT and stateful firewalls let UDP in for a while
 * after this node has sent a packet.
 * @module
 */
import { boolean } from "../../base/msgpack_codec.ts";
import type { Membership } from "../swim/membership.ts";
import type { Method, PeerCalls } from "../transport/peer_calls.ts";

/** Asks a member to ping the caller over TCP. The response is whether the caller has answered. */
export const CONNECT_BACK: Method<boolean, boolean> = {
  name: "members.connect_back",
  hasPriority: true,
  request: boolean,
  response: boolean,
};

/** Serves the call. */
export function serveConnectBack(
  calls: PeerCalls,
  membership: Pick<Membership, "pingStream">,
): void {
  calls.serve(CONNECT_BACK, (_, from) => new Promise((done) => membership.pingStream(from, done)));
}

/** Makes the call. A member also counts as connected if it answers that it lacks the method. */
export async function connectsBack(calls: PeerCalls, member: string): Promise<boolean> {
  const result = await calls.call(member, CONNECT_BACK, true);
  return result.ok ? result.response : result.failure === "unsupported";
}
