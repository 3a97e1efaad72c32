/**
 * A node's _claim_ is the id of its cluster and how certain it is of that id, as the node publishes them. A
 * node with the setting `cluster-id` has a fixed claim. The rules here are for the other nodes, which learn
 * their id from the claims of their peers.
 *
 * Nodes that meet share a key and a label, so their ids normally merge. That is not safe for a node whose
 * state was written under another key or label: either its whole cluster has changed them, or the node was
 * moved to another cluster. Its claim is _unverified_ until its peers show which is the case. The rules
 * compare no clocks.
 * @module
 */

/**
 * How certain a node is of its cluster's id, weakest first. The names are stored, and the positions are part
 * of the protocol.
 *
 * - `new`: the node has no state of value, and has not reached all of its configured peers.
 * - `upgraded`: unverified. A release without ids wrote the state, under an unknown key and label.
 * - `rekeyed`: unverified. The node was given another key or label.
 * - `empty`: the cluster is young, and operators have written nothing to it.
 * - `carried`: the cluster merges with no other. Its id is configured, or it has brought its state from
 *   another key or label.
 * - `native`: the cluster has always had this label, and this key or a key that it was rotated from.
 */
export const CLAIM_STATES = ["new", "upgraded", "rekeyed", "empty", "carried", "native"] as const;
/** One of `CLAIM_STATES`. */
export type ClaimState = typeof CLAIM_STATES[number];

/** The cluster that a node belongs to. */
export interface ClusterClaim {
  /** 16 hexadecimal digits. */
  readonly id: string;
  readonly state: ClaimState;
}

/** The claim of another member that is up and runs gossipcheck, and what this node knew of it. */
export interface PeerClaim {
  /** Absent if its release publishes none, or its tags leave no room. */
  readonly claim: ClusterClaim | undefined;
  /** Whether the member has come from another cluster, which may be this node's cluster. */
  readonly wasMoved: boolean;
  /** Whether this node knew the member's name before its own claim became unverified. */
  readonly hasKnownName: boolean;
  /** Whether the member also had this address then. */
  readonly hasKnownAddress: boolean;
}

/** What a node knows besides the claims. */
export interface NodeSituation {
  /** Whether it stores any entry that an operator wrote. */
  readonly hasEntries: boolean;
  /** Whether it has left the cluster of its state by `gcheck leave`. */
  readonly hasRetired: boolean;
  /** Which of its configured peers it has reached; `all` if it has none. */
  readonly reached: "all" | "some" | "none";
  /** Whether its claim has stayed the same for `SETTLE_MS`. */
  readonly hasWaited: boolean;
  /** Whether it knew no member before its claim became unverified. */
  readonly wasAlone: boolean;
  /** The number of other members that were up before its claim became unverified. */
  readonly formerSize: number;
}

/** The next claim of a node, or that it was moved to a cluster, whose claim may be unknown. */
export type ClaimDecision =
  | { readonly isMoved: false; readonly claim: ClusterClaim }
  | { readonly isMoved: true; readonly claim: ClusterClaim | undefined };

/** Formats a claim for a node's metadata: the id, the digit of the state, and `m` if the node was moved. */
export function formatClaim({ id, state }: ClusterClaim, { wasMoved = false } = {}): string {
  return id + CLAIM_STATES.indexOf(state) + (wasMoved ? "m" : "");
}

/** Parses what `formatClaim` wrote. Any other string means that there is no claim. */
export function parseClaim(word: string | undefined): Pick<PeerClaim, "claim" | "wasMoved"> {
  const [, id, digit, mark] = /^([0-9a-f]{16})(\d)(m?)/.exec(word ?? "") ?? [];
  const state = CLAIM_STATES[Number(digit)];
  return { claim: id && state ? { id, state } : undefined, wasMoved: mark === "m" };
}

/** Whether a node does not know yet if its state belongs to the cluster that it can reach. */
export function isUnverified(claim: ClusterClaim | undefined): boolean {
  return claim?.state === "upgraded" || claim?.state === "rekeyed";
}

/**
 * Whether a node must not exchange batches or calls with a member, because their states may belong to
 * different clusters.
 */
export function isForeign(own: ClusterClaim, { claim, hasKnownAddress }: PeerClaim): boolean {
  if (claim === undefined) return isUnverified(own) && !hasKnownAddress;
  if (claim.id === own.id || claim.state === "new" || own.state === "new") return false;
  return !(canMerge(own) && canMerge(claim));
}

/** Whether only a change of the key, the label or the configured id can end a claim's state. */
export function isSettled({ state }: ClusterClaim): boolean {
  return state === "carried" || state === "native";
}

/** The claim of a node whose id is configured. Members of all releases merge no other id with it. */
export function fixedClaim(id: string): ClusterClaim {
  return { id, state: "carried" };
}

/** Decides a node's next claim from the claims of its peers. Repeat it until the claim stays the same. */
export function decideClaim(
  own: ClusterClaim,
  peers: readonly PeerClaim[],
  now: NodeSituation,
): ClaimDecision {
  const adopted = findStrongest(peers.filter((peer) => mayAdopt(own, peer)));
  const isStronger = adopted !== undefined && outranks(adopted, own);
  if (isStronger && (adopted.id === own.id || !isUnverified(own))) return stayWith(adopted);
  // A node without entries and peers does not settle by time alone, because it may still be given peers.
  const isOld = now.hasWaited && (now.hasEntries || peers.length > 0);
  if (!isUnverified(own)) {
    return stayWith({ id: own.id, state: advanceState(own.state, now, isOld) });
  }
  if (now.hasRetired) return { isMoved: true, claim: undefined };
  const formerPeers = peers.filter((peer) => isFormerPeer(own, peer));
  const outsiders = peers.filter((peer) =>
    !isFormerPeer(own, peer) && peer.claim?.state !== "new" && !isUnverified(peer.claim)
  );
  // A former peer may have been moved with this node, or before it.
  const confirming = formerPeers.filter(({ claim, wasMoved }) => !wasMoved && !isUnverified(claim));
  if (outsiders.length >= Math.max(1, confirming.length)) {
    return { isMoved: true, claim: findStrongest(outsiders) };
  }
  if (isStronger) return stayWith(adopted);
  const known = formerPeers.filter(({ hasKnownName }) => hasKnownName).length;
  const hasMajority = known > 0 && 2 * (known + 1) > now.formerSize + 1;
  // An upgraded node that is a cluster by itself has no peer that could confirm it.
  const isWhole = own.state === "upgraded" && now.wasAlone && now.reached === "all" &&
    peers.length === 0;
  // Machines that were moved together may find each other before they find their new peers.
  const ends = now.reached === "none" ? hasMajority && isOld : hasMajority || isOld || isWhole;
  if (!ends) return stayWith(own);
  const isNative = own.state === "upgraded" && hasMajority && now.reached !== "none";
  return stayWith({ id: own.id, state: isNative ? "native" : "carried" });
}

function stayWith(claim: ClusterClaim): ClaimDecision {
  return { isMoved: false, claim };
}

function canMerge({ state }: ClusterClaim): boolean {
  return state === "empty" || state === "native";
}

/** Whether a node would adopt the claim of a member if it were stronger than its own. */
function mayAdopt(own: ClusterClaim, peer: PeerClaim): boolean {
  const { claim } = peer;
  if (claim === undefined) return false;
  if (claim.id === own.id || own.state === "new" || own.state === "empty") return true;
  if (own.state === "upgraded") return claim.state !== "empty" && isFormerPeer(own, peer);
  // Parts of a cluster that were upgraded during a partition have chosen different ids.
  if (own.state === "carried") return peer.hasKnownAddress && !peer.wasMoved;
  return own.state === "native" && claim.state === "native";
}

/** Whether a member was in one cluster with a node before the node's claim became unverified. */
function isFormerPeer(
  own: ClusterClaim,
  { claim, hasKnownName, hasKnownAddress }: PeerClaim,
): boolean {
  // An `empty` member at a known address was reinstalled, for example after a theft.
  if (claim === undefined || claim.state === "empty") return hasKnownAddress;
  if (claim.id === own.id) return true;
  if (own.state !== "upgraded") return false;
  // Members that are upgraded at once may all get other addresses, as containers do.
  return claim.state === "upgraded" ? hasKnownName : hasKnownAddress;
}

function advanceState(
  state: ClaimState,
  { hasEntries, reached }: NodeSituation,
  isOld: boolean,
): ClaimState {
  if (state !== "new" && state !== "empty") return state;
  if (hasEntries || (isOld && reached !== "none")) return "native";
  return reached === "all" ? "empty" : state;
}

function outranks(claim: ClusterClaim, other: ClusterClaim): boolean {
  const by = CLAIM_STATES.indexOf(claim.state) - CLAIM_STATES.indexOf(other.state);
  return by === 0 ? claim.id < other.id : by > 0;
}

function findStrongest(peers: readonly PeerClaim[]): ClusterClaim | undefined {
  let best: ClusterClaim | undefined;
  for (const { claim } of peers) {
    if (claim !== undefined && (best === undefined || outranks(claim, best))) best = claim;
  }
  return best;
}
