/**
 * The membership as the parts of a daemon read it.
 * @module
 */
import type { Peer } from "../gossip/batches/types.ts";
import type { ListedMember } from "../checks/templates/render.ts";
import type { OwnClaim } from "../gossip/identity/own_claim.ts";
import type { TargetedMember } from "../model/target.ts";
import type { Node } from "./network/node.ts";
import { isUp } from "../model/views/read_model.ts";
import type { AwaitedMembers } from "./awaited_members.ts";
import type { FactWatch } from "./fact_watch.ts";

/** A live view of the membership. It keeps no copy. */
export interface MemberView {
  /** The name of this node. */
  readonly self: string;
  /** This node as targets see it, including the facts that it cannot publish. */
  readonly asTarget: () => TargetedMember;
  /** A member in any state, this node included. */
  readonly member: (name: string) => Peer | undefined;
  /** All members in any state, this node included. */
  readonly all: () => readonly TargetedMember[];
  /** The members of this cluster in any state, this node included, as a template lists them. */
  readonly listed: () => readonly ListedMember[];
  /** Whether a member is this node, alive or suspect. */
  readonly isUp: (name: string) => boolean;
  /** The names of the other members that are alive or suspect. */
  readonly up: () => readonly string[];
  /** The names of the other members that are alive and do not belong to another cluster. */
  readonly alive: () => readonly string[];
  /** The members that are up and run schedules, this node included. */
  readonly scheduling: () => readonly TargetedMember[];
  /** Whether this node knows of no other member, and has no peer to look for. */
  readonly isAlone: () => boolean;
  /** The health of this node's own network, by its probes: 0 is healthy, and by default 7 the worst. */
  readonly healthScore: () => number;
}

/** The view of one node. */
export function memberView(
  node: Node,
  claim: OwnClaim,
  host: FactWatch,
  awaited: AwaitedMembers,
): MemberView {
  const { peers, calls } = node;
  const self = peers.self.name;
  const asTarget = () => ({ ...peers.self, facts: host.facts });
  return {
    self,
    asTarget,
    member: (name) => peers.peer(name),
    all: () => [asTarget(), ...peers.peers().filter((peer) => peer.runsGossipcheck)],
    listed: () => [
      ...[
        asTarget(),
        ...peers.peers().filter((peer) => peer.runsGossipcheck && !claim.excludes(peer)),
      ]
        .map(({ name, address, tags, facts }) => ({ name, address: address.host, tags, facts })),
      ...awaited.list(),
    ],
    isUp: (name) => name === self || isUp(peers.peer(name)),
    up: () => peers.peers().filter(isUp).map(({ name }) => name),
    alive: () =>
      peers.peers().filter((peer) => peer.state === "alive" && !claim.excludes(peer))
        .map(({ name }) => name),
    scheduling: () => [
      asTarget(),
      ...peers.peers().filter((peer) => isUp(peer) && calls.supports(peer.name)),
    ],
    isAlone: () => peers.peers().length === 0 && node.unjoinedPeers().length === 0,
    healthScore: () => node.membership.healthScore,
  };
}
