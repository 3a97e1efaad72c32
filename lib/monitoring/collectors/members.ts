/**
 * The membership as the fleet needs it, and the choice of collectors.
 * @module
 */
import type { Peer } from "../../gossip/batches/types.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { rendezvous } from "../../base/rendezvous.ts";
import { isUp } from "../../model/views/read_model.ts";

/** The number of collectors. */
export const COLLECTORS = 3;

/** One member. */
export type FleetPeer = Pick<
  Peer,
  | "name"
  | "state"
  | "tags"
  | "facts"
  | "version"
  | "session"
  | "runsGossipcheck"
  | "unsupported"
  | "ephemeral"
  | "unheard"
  | "deadSinceMs"
  | "leftSinceMs"
  | "isLongDown"
>;

/** The members. */
export interface FleetPeers {
  readonly self: FleetPeer;
  /** All but this node. */
  peers(): readonly FleetPeer[];
  /** A member by name. */
  peer(name: string): FleetPeer | undefined;
}

/** This node, and the members that run any release of gossipcheck, except ephemeral ones that have left. */
export function fleetMembers(peers: FleetPeers): FleetPeer[] {
  const others = peers.peers().filter((peer) => peer.runsGossipcheck || peer.unsupported)
    .filter(({ state, ephemeral }) => !ephemeral || state !== "left");
  return [peers.self, ...others];
}

/**
 * The first `count` candidates for collector. A suspect member keeps its rank, so that packet loss does not
 * change the collectors.
 */
export function rankCollectors(peers: FleetPeers, calls: PeerCalls, count: number): string[] {
  const others = peers.peers().filter((peer) => isUp(peer) && calls.supports(peer.name));
  return rendezvous("collectors", [peers.self, ...others].map(({ name }) => name), count);
}
