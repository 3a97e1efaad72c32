/**
 * The burst: pushes a message along a tree, so that each member gets it once.
 *
 * The members are arranged on a ring, ordered by a hash of their names and the message's id. So each message
 * has its own tree, and no tree has to be built. A node is responsible for a range of the ring after itself.
 * It splits this range into as many parts as its fan-out, and sends the message to the first member of each
 * part. That member is then responsible for the rest of its part (El-Ansary, Alima, Brand and Haridi,
 * "Efficient broadcast in structured P2P networks", 2003).
 *
 * Nodes with different views of the membership split differently, but no member is in two parts. If the first
 * member of a part does not acknowledge the message, the next member takes over. `announcements.ts` reaches
 * the members that are still missed.
 * @module
 */
import type { BatchId } from "../../../model/id.ts";
import type { OutgoingMessage } from "../../transport/send_queue.ts";
import type { GossipContext } from "../context.ts";
import { idHash } from "../second_phase/digests.ts";
import { textHash } from "../hashes.ts";
import type { Coverage } from "../history.ts";
import type { Peer } from "../types.ts";
import { matchesTarget, type Target } from "../../../model/target.ts";

/** How a message has come along the tree. */
export interface PushSource {
  /** The name of the sender; this node's name if the push begins here. */
  readonly from: string;
  /** The `heads` of the message; empty if the push begins here. */
  readonly heads: readonly number[];
}

/** Sends the message of a push to one member. */
export type PushSender = (outgoing: Pick<OutgoingMessage, "to" | "overdue" | "done">) => void;

/** A message to push. */
export interface BatchPush extends PushSource {
  /** The batch that the message is about. */
  readonly batchId: BatchId;
  /** Name of a member besides the sender that has the message. */
  readonly origin?: string;
  /** If present, the ring has only the members of this target. */
  readonly among?: Target | undefined;
  /** What `push` returned for an earlier copy of the message. */
  readonly covered: Coverage | undefined;
  /** Prepares the message, with its `heads`; called at most once. */
  readonly prepare: (heads: readonly number[]) => PushSender;
}

/** A member and how many ring positions are between this node and it. */
interface Placed {
  readonly peer: Peer;
  readonly distance: number;
}

/**
 * Sends a message to the first member of each part of this node's range, in parallel. If an ack is
 * overdue, the next member of the part gets the message too, `gossipGroup` times at most. A further
 * copy is pushed only to members that this node was not responsible for before.
 */
export function push(
  context: Pick<GossipContext, "peers" | "settings">,
  { batchId, from, heads, origin, among, covered, prepare }: BatchPush,
): Coverage {
  const { peers, settings: { gossipGroup } } = context;
  const seed = idHash(batchId);
  const self = textHash(peers.self.name, seed);
  const reach = Math.min(RING - 1, ...heads.map((head) => distance(self, head)));
  // If this copy asks this node to take over from the sender of the first copy, then only an ack was lost.
  if (covered && (reach <= covered.reach || heads.includes(covered.sender))) return covered;
  const coverage = { reach, sender: textHash(from, seed) };
  const within: Placed[] = [];
  for (const peer of peers.peers()) {
    if (peer.state !== "alive" || !peer.runsGossipcheck) continue;
    if (among && !matchesTarget(among, peer)) continue;
    const away = distance(self, textHash(peer.name, seed));
    if (away >= reach || away < (covered?.reach ?? 0)) continue;
    if (peer.name !== from && peer.name !== origin) within.push({ peer, distance: away });
  }
  if (within.length === 0) return coverage;
  const members = nearestFirst(within);
  const starts = partStarts(members, gossipGroup);
  const ends = [...starts.map((start) => members[start]!.distance), reach];
  const sendTo = prepare(ends.map((each) => (self + 1 + each) % RING));
  let spares = gossipGroup;
  const send = (index: number, end: number): void => {
    const to = members[index]!.peer;
    if (index + 1 === end) return sendTo({ to });
    let isReplaced = false;
    const replace = (): void => {
      if (!isReplaced && spares-- > 0) send(index + 1, end);
      isReplaced = true;
    };
    sendTo({ to, overdue: replace, done: (ok) => ok || replace() });
  };
  starts.forEach((start, part) => send(start, starts[part + 1] ?? members.length));
  return coverage;
}

/**
 * Sorts by distance. Sorting plain numbers is ten times as fast as sorting objects, which matters for
 * thousands of members.
 */
function nearestFirst(members: readonly Placed[]): Placed[] {
  const count = members.length;
  const keys = Float64Array.from(members, ({ distance }, index) => distance * count + index);
  return Array.from(keys.sort(), (key) => members[key % count]!);
}

/**
 * Returns the index of the first member of each part. A part starts with a verified member if it has one, so
 * that fake members cannot stop the message. The members before the first verified member then form an extra
 * part.
 */
function partStarts(members: readonly Placed[], gossipGroup: number): number[] {
  const count = Math.min(gossipGroup, members.length);
  const startOf = (part: number) => Math.floor(part * members.length / count);
  const starts = Array.from({ length: count }, (_, part) => {
    const end = startOf(part + 1);
    let index = startOf(part);
    while (index < end && members[index]?.peer.unverified) index++;
    return index < end ? index : startOf(part);
  });
  return starts[0] === 0 ? starts : [0, ...starts];
}

/** Number of positions on the ring. */
const RING = 2 ** 32;

/** How many positions are between two, clockwise; from a position to itself, all others. */
function distance(from: number, to: number): number {
  return (to - from - 1) >>> 0;
}
