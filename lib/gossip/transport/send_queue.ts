/**
 * The send queue of each peer. Messages in flight are bounded in all and for each peer, so that a peer
 * that accepts nothing does not delay the others; further messages wait in order, within bounds. Small
 * messages that have waited for the same peer are sent as one. A message with priority overtakes the others.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import { CARRIED_MAX, CARRIED_MAX_BYTES } from "../../base/limits.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { LinkEffects } from "./types.ts";

/** Messages with priority may exceed `maxSendsPerPeer` by this. */
const RESERVED_SENDS = 4;

/** One message to send. */
export interface OutgoingMessage {
  readonly to: NodeReference;
  /** Encoded. It is not copied, and must not change. */
  readonly message: Uint8Array;
  /** Called with whether the peer has acknowledged it. */
  readonly done?: (ok: boolean) => void;
  /** Called instead of `done` if the message was never sent, or was withdrawn; possibly from inside `send`. */
  readonly dropped?: () => void;
  /** Called if a small message has no ack after a retransmission: the peer is probably down. */
  readonly overdue?: () => void;
  /** Send deadline. Default: none. */
  readonly untilMs?: number;
  /** Whether the sender no longer needs it. It is then not sent, and `withdrawAbandoned` stops it. */
  readonly isAbandoned?: () => boolean;
  readonly hasPriority?: boolean | undefined;
  /** While a message with this key waits, another one with it is not queued. */
  readonly key?: string;
  /** Encodes several messages as one; absent if this message must be sent alone. */
  readonly bundle?: (messages: readonly Uint8Array[]) => Uint8Array;
}

/** The bounds of a `SendQueue`. */
export interface SendLimits {
  /** Messages in flight, in all. */
  readonly maxSends: number;
  /** Messages in flight to one peer. */
  readonly maxSendsPerPeer: number;
  /** Bytes in flight, in all. */
  readonly maxSendBytes: number;
  /** Bytes in flight to one peer; a single message may exceed them. */
  readonly maxSendBytesPerPeer: number;
  /** Messages that wait, in all. */
  readonly maxQueuedSends: number;
  /** Bytes that wait, in all. */
  readonly maxQueuedBytes: number;
}

export interface SendQueueOptions {
  readonly limits: SendLimits;
  /** The time of `untilMs`. */
  readonly clock: Pick<Clock, "nowMs">;
  /** Sends a message. Owes one call of `sent` with the id, never from inside this call. */
  readonly transmit: (id: number, outgoing: OutgoingMessage) => void;
  /** Counts a message that is not sent; `from` is its receiver. */
  readonly drop: LinkEffects["drop"];
}

/** The messages to one peer. */
interface PeerQueue {
  inFlight: number;
  bytesInFlight: number;
  readonly waiting: OutgoingMessage[];
}

/** The send queues of one node. */
export class SendQueue {
  readonly #options: SendQueueOptions;
  readonly #inFlight = new Map<number, OutgoingMessage>();
  readonly #peers = new Map<string, PeerQueue>();
  /** Names of peers with waiting messages; the one served last comes last. */
  readonly #turns = new Set<string>();
  /** The keys of the messages that wait. */
  readonly #keys = new Set<string>();
  #bytesInFlight = 0;
  #waiting = 0;
  #waitingBytes = 0;
  #lastId = 0;

  constructor(options: SendQueueOptions) {
    this.#options = options;
  }

  /** Number of messages that are in flight or wait. */
  get pending(): number {
    return this.#inFlight.size + this.#waiting;
  }

  /** Whether more than half of the room for waiting messages is taken. */
  get busy(): boolean {
    const { maxQueuedSends, maxQueuedBytes } = this.#options.limits;
    return this.#waiting * 2 > maxQueuedSends || this.#waitingBytes * 2 > maxQueuedBytes;
  }

  /**
   * Sends a message now or in its turn. Returns false, and drops it, if a message with its key waits
   * already, if its deadline has passed, or if there is no room for it.
   */
  send(outgoing: OutgoingMessage): boolean {
    const isTaken = this.#take(outgoing);
    if (!isTaken) outgoing.dropped?.();
    return isTaken;
  }

  /** Takes the result of `transmit`. An id that is not in flight is ignored. */
  sent(id: number, ok: boolean): void {
    const outgoing = this.#inFlight.get(id);
    if (outgoing === undefined) return;
    this.#endFlight(id, outgoing);
    this.#serve();
    outgoing.done?.(ok);
  }

  /** Ends the abandoned messages that are in flight. `stop` must end the transmission of each. */
  withdrawAbandoned(stop: (id: number) => void): void {
    const abandoned = [...this.#inFlight].filter(([, { isAbandoned }]) => isAbandoned?.());
    for (const [id, outgoing] of abandoned) {
      stop(id);
      this.#endFlight(id, outgoing);
    }
    this.#serve();
    for (const [, { dropped }] of abandoned) dropped?.();
  }

  #take(outgoing: OutgoingMessage): boolean {
    const { key, to: { name }, message } = outgoing;
    if (key !== undefined && this.#keys.has(key)) return false;
    if (this.#dropIfLate(outgoing)) return false;
    const queue = this.#peers.get(name) ?? { inFlight: 0, bytesInFlight: 0, waiting: [] };
    const overtaken = outgoing.hasPriority ? queue.waiting.findIndex((it) => !it.hasPriority) : -1;
    const place = overtaken === -1 ? queue.waiting.length : overtaken;
    if (place === 0 && this.#hasRoom(queue, outgoing)) {
      this.#transmit(outgoing, queue);
      return true;
    }
    const { limits, drop } = this.#options;
    const bytes = this.#waitingBytes + message.length;
    if (this.#waiting >= limits.maxQueuedSends || bytes > limits.maxQueuedBytes) {
      const detail = `the send queue is full: ${this.#waiting} messages wait`;
      drop("too_many", { from: name, detail });
      return false;
    }
    queue.waiting.splice(place, 0, outgoing);
    if (key !== undefined) this.#keys.add(key);
    this.#peers.set(name, queue);
    this.#turns.add(name);
    this.#waiting++;
    this.#waitingBytes = bytes;
    return true;
  }

  #endFlight(id: number, { to: { name }, message }: OutgoingMessage): void {
    const queue = this.#peers.get(name)!;
    this.#inFlight.delete(id);
    this.#bytesInFlight -= message.length;
    queue.bytesInFlight -= message.length;
    queue.inFlight--;
    if (queue.inFlight === 0 && queue.waiting.length === 0) this.#peers.delete(name);
  }

  #serve(): void {
    const late: OutgoingMessage[] = [];
    for (const name of this.#turns) {
      if (this.#inFlight.size >= this.#options.limits.maxSends) break;
      const queue = this.#peers.get(name)!;
      const first = queue.waiting[0]!;
      const isLate = this.#dropIfLate(first);
      if (!isLate && !this.#hasRoom(queue, first)) continue;
      const taken = queue.waiting.splice(0, isLate ? 1 : bundledCount(queue.waiting));
      for (const { key, message } of taken) {
        if (key !== undefined) this.#keys.delete(key);
        this.#waiting--;
        this.#waitingBytes -= message.length;
      }
      // Moves the peer to the end of the set, where this loop visits it again.
      this.#turns.delete(name);
      if (queue.waiting.length > 0) this.#turns.add(name);
      if (isLate) late.push(first);
      else this.#transmit(taken.length === 1 ? first : bundleOf(taken), queue);
      if (queue.inFlight + queue.waiting.length === 0) this.#peers.delete(name);
    }
    // Only now, because a callback may send.
    for (const { dropped } of late) dropped?.();
  }

  #dropIfLate({ untilMs, to, isAbandoned }: OutgoingMessage): boolean {
    if (isAbandoned?.()) return true;
    const { clock, drop } = this.#options;
    if (untilMs === undefined || clock.nowMs() <= untilMs) return false;
    drop("timed_out", { from: to.name, detail: "a message has waited too long to be sent" });
    return true;
  }

  #transmit(outgoing: OutgoingMessage, queue: PeerQueue): void {
    const id = ++this.#lastId;
    queue.inFlight++;
    queue.bytesInFlight += outgoing.message.length;
    this.#bytesInFlight += outgoing.message.length;
    this.#peers.set(outgoing.to.name, queue);
    this.#inFlight.set(id, outgoing);
    this.#options.transmit(id, outgoing);
  }

  /** Whether one more message of that size may be sent; a first one may be of any size. */
  #hasRoom(
    queue: PeerQueue,
    { message: { length: bytes }, hasPriority }: OutgoingMessage,
  ): boolean {
    const { maxSends, maxSendsPerPeer, maxSendBytes, maxSendBytesPerPeer } = this.#options.limits;
    const reserved = hasPriority ? RESERVED_SENDS : 0;
    if (queue.inFlight >= maxSendsPerPeer + reserved) return false;
    if (this.#inFlight.size >= maxSends) return false;
    return (queue.inFlight === 0 || queue.bytesInFlight + bytes <= maxSendBytesPerPeer) &&
      (this.#inFlight.size === 0 || this.#bytesInFlight + bytes <= maxSendBytes);
  }
}

/** How many of these messages are sent next, as one; at least one. */
function bundledCount(waiting: readonly OutgoingMessage[]): number {
  let bytes = 0;
  const end = waiting.findIndex(({ bundle, message }, index) => {
    bytes += message.length;
    return bundle === undefined || index === CARRIED_MAX || bytes > CARRIED_MAX_BYTES;
  });
  return end === -1 ? waiting.length : Math.max(1, end);
}

function bundleOf(parts: readonly OutgoingMessage[]): OutgoingMessage {
  const { to, bundle } = parts.at(-1)!;
  return {
    to,
    message: bundle!(parts.map(({ message }) => message)),
    done: (ok) => parts.forEach(({ done }) => done?.(ok)),
  };
}
