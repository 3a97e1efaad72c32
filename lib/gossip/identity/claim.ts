/**
 * A node's _claim_ is the id of its cluster and how firm that id is, as the node publishes them. A node with
 * the setting `cluster-id` has a fixed claim. Any other node adopts the strongest claim that it can merge
 * with.
 * @module
 */

/**
 * How firm a node's id is, weakest first. The names are stored, and the positions are part of the protocol.
 *
 * - `new`: the node has no state of value, and has not reached all of its configured peers.
 * - `upgraded`, `rekeyed`: only in the claims and states of earlier releases, for a node that does not know
 *   whether it was moved to another cluster.
 * - `empty`: the cluster is young, and operators have written nothing to it.
 * - `carried`: the cluster merges with no other, usually because its id is configured.
 * - `native`: any other cluster. Two of them merge, since they share a key and a label.
 */
export const CLAIM_STATES = ["new", "upgraded", "rekeyed", "empty", "carried", "native"] as const;

/** The cluster that a node belongs to. */
export interface ClusterClaim {
  /** 16 hexadecimal digits. */
  readonly id: string;
  readonly state: typeof CLAIM_STATES[number];
}

/** What a node knows besides the claims. */
export interface NodeSituation {
  /** Whether it stores any entry that an operator wrote. */
  readonly hasEntries: boolean;
  /** Which of its configured peers it has reached; `all` if it has none. */
  readonly reached: "all" | "some" | "none";
  /** Whether it has other members, and its claim has stayed the same for `SETTLE_MS`. */
  readonly isOld: boolean;
}

/** Formats a claim for a node's metadata: the id, and the digit of the state. */
export function formatClaim({ id, state }: ClusterClaim): string {
  return id + CLAIM_STATES.indexOf(state);
}

/** Parses what `formatClaim` wrote. Any other string means that there is no claim. */
export function parseClaim(word: string | undefined): ClusterClaim | undefined {
  const [, id, digit] = /^([0-9a-f]{16})(\d)/.exec(word ?? "") ?? [];
  const state = CLAIM_STATES[Number(digit)];
  return id && state ? { id, state } : undefined;
}

/** The claim of a node whose id merges with no other. */
export function fixedClaim(id: string): ClusterClaim {
  return { id, state: "carried" };
}

/** Whether a cluster is too young to have a state of value, so that its id may still change. */
export function isYoung({ state }: ClusterClaim): boolean {
  return state === "new" || state === "empty";
}

/** The claim that this release makes in place of a stored or adopted one: it doubts no id. */
export function withoutDoubt({ id, state }: ClusterClaim): ClusterClaim {
  return state === "upgraded" || state === "rekeyed" ? fixedClaim(id) : { id, state };
}

/** Whether two nodes must not exchange batches or calls, because their ids differ and cannot merge. */
export function isForeign(own: ClusterClaim, other: ClusterClaim): boolean {
  if (other.id === own.id || other.state === "new" || own.state === "new") return false;
  return ![own, other].every(({ state }) => state === "empty" || state === "native");
}

/** Returns a node's next claim. Repeat it until the claim stays the same. */
export function nextClaim(
  own: ClusterClaim,
  peers: readonly ClusterClaim[],
  { hasEntries, reached, isOld }: NodeSituation,
): ClusterClaim {
  const strongest = peers.filter((peer) => isYoung(own) || !isForeign(own, peer))
    .reduce((best, peer) => outranks(peer, best) ? peer : best, own);
  if (strongest !== own || !isYoung(own)) return withoutDoubt(strongest);
  if (hasEntries || (isOld && reached !== "none")) return { id: own.id, state: "native" };
  return { id: own.id, state: reached === "all" ? "empty" : own.state };
}

function outranks(claim: ClusterClaim, other: ClusterClaim): boolean {
  const by = CLAIM_STATES.indexOf(claim.state) - CLAIM_STATES.indexOf(other.state);
  return by === 0 ? claim.id < other.id : by > 0;
}
