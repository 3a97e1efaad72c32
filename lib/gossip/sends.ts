/**
 * Queues of messages to be sent. The sends under way are bounded in all and for each peer, so that a
 * peer that accepts nothing does not delay the others; further messages wait in order, within bounds.
 * Small ones that have waited for the same peer are sent in one `bundle`.
 * @module
 */
import type { NodeReference } from "../address.ts";
import { CARRIED_MAX, CARRIED_MAX_BYTES } from "../limits.ts";
import { encodeGossip } from "./codec.ts";
import type { AgeClock } from "./context.ts";
import type { GossipEffects } from "./types.ts";
import type { GossipSettings } from "./settings.ts";

/** One message to send. */
export interface OutgoingMessage {
  /** Whom to. */
  readonly to: NodeReference;
  /** Encoded. */
  readonly message: Uint8Array;
  /** Called with the result of the send; not called if the message was never sent. */
  readonly done?: (ok: boolean) => void;
  /** The message is not sent after this. Default: it waits for ever. */
  readonly untilMs?: number;
  /** While a message with this key waits, another one is not queued: it would say the same. */
  readonly key?: string;
  /** This node, if the message is one that a `bundle` may hold. */
  readonly bundleFrom?: NodeReference;
}

/** What a `Sends` is made of. */
export interface SendsOptions {
  /** The bounds. */
  readonly settings: GossipSettings;
  /** Does the sends. */
  readonly effects: GossipEffects;
  /** The time of `untilMs`, and of how long sends take. */
  readonly clock: Pick<AgeClock, "nowMs">;
}

/** A message under way. */
interface UnderWay {
  readonly outgoing: OutgoingMessage;
  readonly sinceMs: number;
}

/** Share of a new latency in the average (`alpha` of RFC 6298). */
const LATENCY_SHARE = 1 / 8;

/**
 * A message with batches says how old they are, and is not sent if it has waited longer than this:
 * anti-entropy brings them with their age of then.
 */
const AGES_HOLD_MS = 30_000;

/** The messages to one peer. */
interface Lane {
  underWay: number;
  bytesUnderWay: number;
  readonly waiting: OutgoingMessage[];
}

/** The sends of one node. */
export class Sends {
  readonly #settings: GossipSettings;
  readonly #effects: GossipEffects;
  readonly #clock: Pick<AgeClock, "nowMs">;
  readonly #underWay = new Map<number, UnderWay>();
  readonly #lanes = new Map<string, Lane>();
  /** Names of peers with waiting messages; the one served last comes last. */
  readonly #turns = new Set<string>();
  /** The keys of the messages that wait. */
  readonly #keys = new Set<string>();
  #bytesUnderWay = 0;
  #waiting = 0;
  #waitingBytes = 0;
  #lastId = 0;
  #latencyMs = 0;

  /** Nothing is under way yet. */
  constructor(options: SendsOptions) {
    this.#settings = options.settings;
    this.#effects = options.effects;
    this.#clock = options.clock;
  }

  /** The average time from sending a message with batches to its ack, of late; 0 at first. */
  get latencyMs(): number {
    return this.#latencyMs;
  }

  /** How many are under way or wait. */
  get pending(): number {
    return this.#underWay.size + this.#waiting;
  }

  /** Whether more than half of the room for waiting messages is taken. */
  get busy(): boolean {
    return this.#waiting * 2 > this.#settings.maxQueuedSends ||
      this.#waitingBytes * 2 > this.#settings.maxQueuedBytes;
  }

  /** Until when a message that is encoded now may be sent if it says how old batches are. */
  get agesHoldUntilMs(): number {
    return this.#clock.nowMs() + AGES_HOLD_MS;
  }

  /**
   * Sends a message now or in its turn. Returns false if a message with its key waits already, if
   * it is too old, or if there is no room for it: it is then dropped.
   */
  send(outgoing: OutgoingMessage): boolean {
    const { key } = outgoing;
    if (key !== undefined && this.#keys.has(key)) return false;
    if (this.#isLate(outgoing)) return false;
    const lane = this.#lanes.get(outgoing.to.name) ??
      { underWay: 0, bytesUnderWay: 0, waiting: [] };
    if (lane.waiting.length === 0 && this.#free(lane, outgoing.message.length)) {
      this.#begin(outgoing, lane);
      return true;
    }
    const bytes = this.#waitingBytes + outgoing.message.length;
    if (
      this.#waiting >= this.#settings.maxQueuedSends || bytes > this.#settings.maxQueuedBytes
    ) {
      this.#effects.emit({
        type: "dropped",
        reason: "too_many",
        from: outgoing.to.name,
        detail: `${this.#waiting} messages wait to be sent, the limit`,
      });
      return false;
    }
    lane.waiting.push(outgoing);
    if (key !== undefined) this.#keys.add(key);
    this.#lanes.set(outgoing.to.name, lane);
    this.#turns.add(outgoing.to.name);
    this.#waiting++;
    this.#waitingBytes = bytes;
    return true;
  }

  /** Takes the result of a send. Ids that are not under way are ignored. */
  sent(id: number, ok: boolean): void {
    const ended = this.#underWay.get(id);
    if (ended === undefined) return;
    const { outgoing, sinceMs } = ended;
    this.#underWay.delete(id);
    // Other messages may go to a member that does not know this node yet: they take much longer.
    if (ok && outgoing.untilMs !== undefined) {
      this.#latencyMs += LATENCY_SHARE * (this.#clock.nowMs() - sinceMs - this.#latencyMs);
    }
    const name = outgoing.to.name;
    const bytes = outgoing.message.length;
    this.#bytesUnderWay -= bytes;
    const lane = this.#lanes.get(name);
    if (lane !== undefined) {
      lane.bytesUnderWay -= bytes;
      if (--lane.underWay === 0 && lane.waiting.length === 0) this.#lanes.delete(name);
    }
    this.#serve();
    outgoing.done?.(ok);
  }

  #serve(): void {
    for (const name of this.#turns) {
      if (this.#underWay.size >= this.#settings.maxSends) return;
      const lane = this.#lanes.get(name);
      const outgoing = lane?.waiting[0];
      if (lane === undefined || outgoing === undefined) {
        this.#turns.delete(name);
        continue;
      }
      const isLate = this.#isLate(outgoing);
      if (!isLate && !this.#free(lane, outgoing.message.length)) continue;
      this.#turns.delete(name);
      const taken = lane.waiting.splice(0, bundledCount(lane.waiting));
      for (const { key, message } of taken) {
        if (key !== undefined) this.#keys.delete(key);
        this.#waiting--;
        this.#waitingBytes -= message.length;
      }
      // Deleted and added again it is the last, and this loop reaches it again for its next message.
      if (lane.waiting.length > 0) this.#turns.add(name);
      if (!isLate) this.#begin(taken.length === 1 ? outgoing : bundleOf(taken), lane);
    }
  }

  #isLate({ untilMs = Infinity, to }: OutgoingMessage): boolean {
    if (this.#clock.nowMs() <= untilMs) return false;
    const detail = "a message with batches has waited too long to be sent";
    this.#effects.emit({ type: "dropped", reason: "timed_out", from: to.name, detail });
    return true;
  }

  #begin(outgoing: OutgoingMessage, lane: Lane): void {
    const id = ++this.#lastId;
    lane.underWay++;
    lane.bytesUnderWay += outgoing.message.length;
    this.#bytesUnderWay += outgoing.message.length;
    this.#lanes.set(outgoing.to.name, lane);
    this.#underWay.set(id, { outgoing, sinceMs: this.#clock.nowMs() });
    this.#effects.send({
      id,
      to: outgoing.to,
      message: outgoing.message,
      timeoutMs: this.#settings.sendTimeoutMs,
    });
  }

  /** Whether one more message of that size may be sent; a first one may be of any size. */
  #free(lane: Lane, bytes: number): boolean {
    const { maxSends, maxSendsPerPeer, maxSendBytes, maxSendBytesPerPeer } = this.#settings;
    if (lane.underWay >= maxSendsPerPeer || this.#underWay.size >= maxSends) return false;
    return (lane.underWay === 0 || lane.bytesUnderWay + bytes <= maxSendBytesPerPeer) &&
      (this.#underWay.size === 0 || this.#bytesUnderWay + bytes <= maxSendBytes);
  }
}

/** How many of these messages are sent next, together; at least one. */
function bundledCount(waiting: readonly OutgoingMessage[]): number {
  let bytes = 0;
  const end = waiting.findIndex(({ bundleFrom, message }, index) =>
    bundleFrom === undefined || index === CARRIED_MAX ||
    (bytes += message.length) > CARRIED_MAX_BYTES
  );
  return end === -1 ? waiting.length : Math.max(1, end);
}

function bundleOf(parts: readonly OutgoingMessage[]): OutgoingMessage {
  const { to, bundleFrom } = parts.at(-1)!;
  const messages = parts.map(({ message }) => message);
  return {
    to,
    message: encodeGossip({ type: "bundle", from: bundleFrom!, messages }),
    done: (ok) => parts.forEach(({ done }) => done?.(ok)),
  };
}
