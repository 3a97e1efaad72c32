/**
 * Relays forward messages between two members. They are used if two members cannot reach each other, and in
 * large clusters, where reports would otherwise arrive at the origin one by one. In the second case the
 * messages are _pooled_: everything for the same member within a short time is sent as one message.
 *
 * If 500 or more reports are expected, members send their reports through _relays_. These are about 30
 * members, which are chosen anew for each batch. A relay collects reports for 20 ms on average, and then
 * forwards them in one message. The origin's confirmations travel back in the same way.
 *
 * If a report is not confirmed within 300 ms, the member sends it again through another random relay.
 * After 2 more seconds, it sends the report directly to the origin. No report is therefore lost if a relay
 * dies.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import { CARRIED_MAX, CARRIED_MAX_BYTES } from "../../base/limits.ts";
import type { OutgoingMessage } from "../transport/send_queue.ts";
import { reads } from "../transport/types.ts";
import { encodeGossip, messageVersion } from "./codec.ts";
import { currentReference, dropUnexpected, type GossipContext, selfReference } from "./context.ts";
import type { CarriedMessage, RelayedMessage, RelayMessage } from "./messages.ts";
import { choosePeers } from "./sample.ts";

/** How long the first message of a pool waits for others, on average. */
const POOL_MS = 20;
/** Maximum number of open pools. Further messages are sent one by one. */
const POOLS_MAX = 1_000;

/** A `report`, `confirm` or `start`, and its route. */
export interface RoutedMessage
  extends Pick<OutgoingMessage, "to" | "message" | "done" | "key" | "isAbandoned"> {
  /** The member that passes it on; `undefined` sends it directly. */
  readonly relay: NodeReference | undefined;
  /** Whether the relay pools it. Default false. */
  readonly pooled?: boolean;
}

/** Messages that wait to be sent to one member together. */
interface Pool {
  /** `relay`: `next` is the relay. `relayed`: this node is the relay, and all messages are for `next`. */
  readonly type: "relay" | "relayed";
  readonly next: NodeReference;
  readonly carried: CarriedMessage[];
  bytes: number;
  cancelTimer?: () => void;
}

/** The messages that one node sends through a relay, or passes on as one. */
export class Relays {
  readonly #context: GossipContext;
  readonly #pools = new Map<string, Pool>();
  readonly #bundle = (messages: readonly Uint8Array[]): Uint8Array =>
    encodeGossip({ type: "bundle", from: selfReference(this.#context.peers), messages });

  constructor(context: GossipContext) {
    this.#context = context;
  }

  /**
   * Chooses the relay for an attempt to reach a member: none at first, and a random member every second time.
   */
  relayFor(to: NodeReference, attempt: number): NodeReference | undefined {
    return attempt % 2 === 1 ? choosePeers(this.#context, 1, new Set([to.name]))[0] : undefined;
  }

  /**
   * Sends a message directly or through a relay. Only one message with the same `key` is queued for each
   * route.
   */
  send({ relay, pooled = false, ...outgoing }: RoutedMessage): void {
    const { peers, transport } = this.#context;
    if (relay === undefined) return void transport.send({ ...outgoing, bundle: this.#bundle });
    const { to, message, key } = outgoing;
    if (!reads(peers.peer(to.name), messageVersion(message))) return;
    const from = selfReference(peers);
    transport.send({
      ...outgoing,
      ...(key !== undefined && { key: `${key} relayed` }),
      to: relay,
      message: encodeGossip({ type: "relay", from, pooled, carried: [{ to, message }] }),
    });
  }

  /**
   * Answers a message along the route that it came: as a datagram if it was one, and through its relay if it
   * was `relayed`. The answer to a pooled message is pooled. Any other answer is also sent directly.
   */
  answer(carried: CarriedMessage, key: string, relayed: RelayedMessage | undefined): void {
    const { peers, transport } = this.#context;
    const { to, message, datagram } = carried;
    const relay = relayed && currentReference(peers, relayed.from);
    if (relay !== undefined && relayed?.pooled) return this.#pool("relay", relay, carried);
    if (relay === undefined && datagram && transport.sendDatagram(to.name, message)) return;
    this.send({ to, message, key, relay: undefined });
    if (relay !== undefined) this.send({ to, message, key, relay });
  }

  /** Handles `relay`. A `relayed` message is never passed on, so each message is relayed once. */
  passOn({ from, pooled, carried }: RelayMessage): void {
    const { peers, transport } = this.#context;
    const lost: string[] = [];
    for (const each of carried) {
      const peer = peers.peer(each.to.name);
      if (peer === undefined || !peer.runsGossipcheck || peer.name === peers.self.name) {
        lost.push(each.to.name);
      } else if (pooled) {
        this.#pool("relayed", peer, each);
      } else {
        const messages = [each.message];
        const message = encodeGossip({ type: "relayed", from: peers.self, pooled, messages });
        // An unverified member may be fake, so another node must not make this node send datagrams to it.
        if (each.datagram && !peer.unverified && transport.sendDatagram(peer.name, message)) {
          continue;
        }
        transport.send({ to: peer, message });
      }
    }
    if (lost.length === 0) return;
    const detail = `${lost.length} messages to relay, the first to "${
      lost[0]
    }", are for no other member`;
    dropUnexpected(this.#context, from.name, detail);
  }

  #pool(type: Pool["type"], next: NodeReference, carried: CarriedMessage): void {
    const key = `${type} ${next.name}`;
    const bytes = carried.message.length;
    const open = this.#pools.get(key);
    if (open !== undefined) {
      if (open.carried.length < CARRIED_MAX && open.bytes + bytes <= CARRIED_MAX_BYTES) {
        open.carried.push(carried);
        open.bytes += bytes;
        return;
      }
      this.#flush(key, open);
    }
    const pool: Pool = { type, next, carried: [carried], bytes };
    if (this.#pools.size >= POOLS_MAX) return this.#flush(key, pool);
    this.#pools.set(key, pool);
    const { effects, random } = this.#context;
    // Random, so that the relays of a batch do not send all at once.
    const delayMs = 2 * POOL_MS * random.next();
    pool.cancelTimer = effects.setTimer("pool", delayMs, () => this.#flush(key, pool));
  }

  #flush(key: string, { type, next, carried, cancelTimer }: Pool): void {
    const { peers, transport } = this.#context;
    this.#pools.delete(key);
    cancelTimer?.();
    const from = selfReference(peers);
    const messages = carried.map(({ message }) => message);
    const message = type === "relay"
      ? encodeGossip({ type, from, pooled: false, carried })
      : encodeGossip({ type, from, pooled: true, messages });
    transport.send({ to: next, message });
  }
}
