/**
 * Passes messages on between two members: those that cannot reach each other, and those of large
 * clusters, whose reports would come to the origin one by one. Such messages are pooled: what goes to
 * the same member within a moment is sent in one message.
 * @module
 */
import type { NodeReference } from "../address.ts";
import { CARRIED_MAX, CARRIED_MAX_BYTES } from "../limits.ts";
import { encodeGossip } from "./codec.ts";
import {
  currentReference,
  dropUnexpected,
  type GossipContext,
  selfReference,
  sendVia,
} from "./context.ts";
import type { CarriedMessage, RelayedMessage, RelayMessage } from "./messages.ts";
import type { GossipTimer } from "./types.ts";

/** How long the first message of a pool waits for others, on average. */
const POOL_MS = 20;
/** Pools at once; further messages are sent one by one. */
const POOLS_MAX = 1_000;

/** Messages of which each is for a third member, on their way to one member. */
interface Forwarding {
  readonly type: "relay" | "relayed";
  /** The relay, or whom all messages are for. */
  readonly next: NodeReference;
  /** As in `RelayMessage`. */
  readonly pooled: boolean;
  readonly carried: readonly CarriedMessage[];
}

/** A `Forwarding` that waits for further messages. */
interface Pool extends Forwarding {
  readonly carried: CarriedMessage[];
  readonly token: number;
  bytes: number;
}

/** The messages that one node passes on, or answers through a relay. */
export class Relays {
  readonly #context: GossipContext;
  readonly #pools = new Map<string, Pool>();
  #lastToken = 0;

  /** Holds nothing yet. */
  constructor(context: GossipContext) {
    this.#context = context;
  }

  /** Passes messages on to other members, once: a `relayed` message is never passed on. */
  passOn({ from, pooled, carried }: RelayMessage): void {
    const { peers } = this.#context;
    const lost: string[] = [];
    for (const { to, message } of carried) {
      const peer = peers.peer(to.name);
      if (peer === undefined || !peer.runsGossipcheck || peer.name === peers.self.name) {
        lost.push(to.name);
        continue;
      }
      const next = { name: peer.name, address: peer.address };
      const forwarding: Forwarding = {
        type: "relayed",
        next,
        pooled,
        carried: [{ to: next, message }],
      };
      if (pooled) this.#pool(forwarding);
      else this.#send(forwarding);
    }
    if (lost.length === 0) return;
    const detail = `${lost.length} messages to carry, the first to "${lost[0]}", no other member`;
    dropUnexpected(this.#context, { from: from.name, detail });
  }

  /**
   * Answers a message directly and, if it was `relayed`, through the relay too; if it was pooled, only
   * through the relay, together with other answers. `key` as in `sendVia`.
   */
  answer(
    { key, ...carried }: CarriedMessage & { readonly key: string },
    relayed: RelayedMessage | undefined,
  ): void {
    const relay = relayed && currentReference(this.#context.peers, relayed.from);
    if (relay !== undefined && relayed?.pooled) {
      return this.#pool({ type: "relay", next: relay, pooled: false, carried: [carried] });
    }
    sendVia(this.#context, { ...carried, key, relay: undefined });
    if (relay !== undefined) sendVia(this.#context, { ...carried, key, relay });
  }

  /** Handles a timer. */
  fire({ key, token }: GossipTimer & { type: "pool" }): void {
    if (this.#pools.get(key)?.token === token) this.#empty(key);
  }

  #pool(forwarding: Forwarding): void {
    const key = `${forwarding.type} ${forwarding.next.name}`;
    const bytes = forwarding.carried.reduce((sum, { message }) => sum + message.length, 0);
    const pool = this.#pools.get(key);
    if (pool !== undefined) {
      if (pool.carried.length < CARRIED_MAX && pool.bytes + bytes <= CARRIED_MAX_BYTES) {
        pool.carried.push(...forwarding.carried);
        pool.bytes += bytes;
        return;
      }
      this.#empty(key);
    }
    if (this.#pools.size >= POOLS_MAX) return this.#send(forwarding);
    const token = ++this.#lastToken;
    this.#pools.set(key, { ...forwarding, carried: [...forwarding.carried], bytes, token });
    const { effects, random } = this.#context;
    // Random, so that the relays of a batch do not send all at once.
    effects.setTimer(2 * POOL_MS * random.next(), { type: "pool", key, token });
  }

  #empty(key: string): void {
    const pool = this.#pools.get(key);
    this.#pools.delete(key);
    if (pool !== undefined) this.#send(pool);
  }

  #send({ type, next, pooled, carried }: Forwarding): void {
    const from = selfReference(this.#context.peers);
    const messages = carried.map(({ message }) => message);
    const message = type === "relay"
      ? encodeGossip({ type, from, pooled, carried })
      : encodeGossip({ type, from, pooled, messages });
    this.#context.sends.send({ to: next, message });
  }
}
