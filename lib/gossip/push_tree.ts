/**
 * The burst: a message is pushed along a tree, so that each member gets it once. The members stand on a
 * ring, in the order of a hash of their names and the message's id: each message has a tree of its
 * own, and none has to be built. A node is responsible for a part of the ring after itself. It cuts
 * this into as many parts as its fan-out, and sends the message to the first member of each, which is
 * then responsible for the rest of that part (El-Ansary, Alima, Brand and Haridi, "Efficient broadcast
 * in structured P2P networks", 2003). Nodes that see other members cut other parts, but no member is
 * in two of them. A part whose first member fails is left to the announcements (`announcements.ts`).
 * @module
 */
import type { BatchId } from "../batch/id.ts";
import type { GossipContext } from "./context.ts";
import { idHash } from "./digests.ts";
import { textHash } from "./hashes.ts";
import type { OutgoingMessage } from "./sends.ts";
import type { Peer } from "./types.ts";

/** A message to push. */
export interface Push extends Pick<OutgoingMessage, "untilMs"> {
  /** Of the batch that it is about. */
  readonly batchId: BatchId;
  /** As the message had it that this node got; empty at the node that begins. */
  readonly heads: readonly number[];
  /** Names of members that have the message. */
  readonly exclude: Iterable<string>;
  /** Encodes the message, with its `heads`; called at most once. */
  readonly encode: (heads: readonly number[]) => Uint8Array;
}

/** A member and how many ring positions are between this node and it. */
interface Placed {
  readonly peer: Peer;
  readonly distance: number;
}

/** Pushes messages to the members that one node is responsible for. */
export class PushTree {
  readonly #context: Pick<GossipContext, "peers" | "sends" | "settings">;

  /** Sends nothing until `push`. */
  constructor(context: Pick<GossipContext, "peers" | "sends" | "settings">) {
    this.#context = context;
  }

  /**
   * Sends a message to the first member of each part, in parallel. If a send fails, the next member of
   * the part takes its place, `gossipGroup` times at most.
   */
  push({ batchId, heads, exclude, encode, ...outgoing }: Push): void {
    const { peers, sends, settings: { gossipGroup } } = this.#context;
    const seed = idHash(batchId);
    const self = textHash(peers.self.name, seed);
    const reach = Math.min(RING - 1, ...heads.map((head) => distance(self, head)));
    const members = this.#membersWithin(reach, { seed, self, exclude: new Set(exclude) });
    if (members.length === 0) return;
    const starts = partStarts(members, gossipGroup);
    const ends = [...starts.map((start) => members[start]!.distance), reach];
    const message = encode(ends.map((each) => (self + 1 + each) % RING));
    let spares = gossipGroup;
    const send = (index: number, end: number): void => {
      const { peer: { name, address } } = members[index]!;
      const next = () => index + 1 < end && spares-- > 0 && send(index + 1, end);
      sends.send({ ...outgoing, to: { name, address }, message, done: (ok) => ok || next() });
    };
    starts.forEach((start, part) => send(start, starts[part + 1] ?? members.length));
  }

  /** The alive members that run gossipcheck and are less than `reach` away, the nearest first. */
  #membersWithin(
    reach: number,
    { seed, self, exclude }: { seed: number; self: number; exclude: ReadonlySet<string> },
  ): Placed[] {
    const members: Placed[] = [];
    for (const peer of this.#context.peers.peers()) {
      if (peer.state !== "alive" || !peer.runsGossipcheck) continue;
      const away = distance(self, textHash(peer.name, seed));
      if (away < reach && !exclude.has(peer.name)) members.push({ peer, distance: away });
    }
    return nearestFirst(members);
  }
}

/** Numbers are sorted ten times as fast as objects by a function, which delays a push to thousands. */
function nearestFirst(members: readonly Placed[]): Placed[] {
  const count = members.length;
  const keys = Float64Array.from(members, ({ distance }, index) => distance * count + index);
  return Array.from(keys.sort(), (key) => members[key % count]!);
}

/**
 * The index of the first member of each part. It is a verified one if the part has any, so that the
 * message gets through however many members are invented; those before the first one are then a part
 * of their own.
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
