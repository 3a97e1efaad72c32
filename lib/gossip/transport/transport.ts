/**
 * The transport between nodes: what the protocols above it send through, and what the node passes
 * incoming user messages to.
 *
 * A message waits in the queue of its peer (`send_queue.ts`), is sent only if the peer can read it and
 * is known to be at its address, and travels in packets or on a stream (`link.ts`). `delivery.ts`
 * and `requests.ts` retry on top of that.
 *
 * Invariants:
 * - Session ids and sequence numbers ensure that a message is delivered at most once, even if it is
 *   replayed.
 * - What must arrive is sent again, as a new message, until the application acknowledges it. Its handler
 *   must therefore be idempotent.
 * - A member is sent only the messages that its release can read.
 * - Nothing is delivered between members of different clusters.
 * @module
 */
import type { Address, Timers } from "../../base/platform/runtime.ts";
import { Link, type LinkOptions, PACKETS_FIRST_MAX_BYTES } from "./link.ts";
import { type OutgoingMessage, type SendLimits, SendQueue } from "./send_queue.ts";
import { type LinkEffects, reads, type StreamEnd, type StreamSend } from "./types.ts";
import type { Lag } from "../../base/platform/lag.ts";

/** A message is overdue after this many retransmission timeouts. */
const OVERDUE_TIMEOUTS = 2;

/** The sending side of the transport. */
export interface MessageSender {
  /** Sends a message that the peer acknowledges, now or in its turn. False if it was dropped. */
  send(outgoing: OutgoingMessage): boolean;
  /** Stops the messages in flight whose `isAbandoned` has become true: no retransmission, no connection. */
  withdrawAbandoned(): void;
  /**
   * Sends a message in one packet that nobody acknowledges. Returns false, and sends nothing, if it does
   * not fit, the member is not alive or cannot read it, or only TCP reaches the member.
   */
  sendDatagram(to: string, message: Uint8Array): boolean;
  /** The retransmission timeout of a member. */
  timeoutMs(to: string): number;
  /** Whether a member accepts connections, but takes seconds to answer. */
  isSlow(to: string): boolean;
  /** The smoothed round-trip time of all members; 0 before the first ack. */
  readonly roundTripMs: number;
  /** Number of messages that are in flight or wait. */
  readonly pending: number;
  /** Whether the queues are more than half full. */
  readonly busy: boolean;
}

/** What the transport needs of the membership. */
export interface TransportMembers {
  /** Sends one packet to a member; it may be lost. */
  sendUserPacket(name: string, payload: Uint8Array): void;
  /**
   * Finds out whether an unverified member is at its address. Calls back later with the protocol over
   * which it has answered, or `undefined` if it has not.
   */
  verify(name: string, done: (over: "udp" | "tcp" | undefined) => void): void;
  /** Learns that a TCP connection to a member worked. */
  streamWorked(name: string): void;
  /** Learns that a TCP connection to a member failed. */
  streamFailed(name: string): void;
}

export interface TransportOptions
  extends Omit<LinkOptions, "effects">, Pick<LinkEffects, "deliver" | "drop" | "sessionChanged"> {
  readonly settings: SendLimits & { readonly sendTimeoutMs: number };
  readonly members: TransportMembers;
  readonly timers: Timers;
  /** Delays retransmissions. Default: none. */
  readonly lag?: Pick<Lag, "factor">;
  /**
   * Writes a message to a new stream. Calls back later when it is open, and with how it has ended. The returned
   * function closes the stream, or prevents that anything is written on it.
   */
  readonly openStream: (
    send: StreamSend,
    ended: (end: StreamEnd) => void,
    connected: () => void,
  ) => () => void;
  /** The protocol version that a receiver must read to understand a message. */
  readonly versionOf: (message: Uint8Array) => number;
  /** Whether no message may be sent to a member, or taken from it. Default: all may. */
  readonly excludes?: ((name: string) => boolean) | undefined;
}

/** One node's end of the transport. */
export class Transport implements MessageSender {
  readonly #options: TransportOptions;
  readonly #queue: SendQueue;
  readonly #link: Link;
  /** By id of a message in flight: cancels the timer of its `overdue`. */
  readonly #overdueTimers = new Map<number, () => void>();
  /** By id of a message on a stream: closes that stream. */
  readonly #streamClosers = new Map<number, () => void>();

  constructor(options: TransportOptions) {
    const { settings, members, timers, clock, openStream, deliver, drop, sessionChanged } = options;
    this.#options = options;
    this.#queue = new SendQueue({
      limits: settings,
      clock,
      transmit: (id, outgoing) => this.#transmit(id, outgoing),
      drop,
    });
    const effects: LinkEffects = {
      openStream: (send) => {
        const openedMs = clock.nowMs();
        const connected = () => this.#link.streamConnected(send.id, clock.nowMs() - openedMs);
        const ended = (end: StreamEnd) => {
          this.#streamClosers.delete(send.id);
          this.#link.streamEnded(send.id, end);
        };
        this.#streamClosers.set(send.id, openStream(send, ended, connected));
      },
      closeStream: (id) => this.#streamClosers.get(id)?.(),
      sendPacket: (to, payload) => members.sendUserPacket(to, payload),
      setTimer: (delayMs, timer) => {
        const isRetry = timer.type === "retransmit" || timer.type === "incomplete";
        const factor = (isRetry && options.lag?.factor) || 1;
        return timers.after(delayMs * factor, () => this.#link.fire(timer));
      },
      sent: (id, ok) => this.#sent(id, ok),
      reachable: (name, ok) => ok ? members.streamWorked(name) : members.streamFailed(name),
      deliver: (message, source, distrust) => {
        if (!options.excludes?.(source.from)) deliver(message, source, distrust);
      },
      drop,
      sessionChanged,
    };
    this.#link = new Link({ ...options, effects });
  }

  get roundTripMs(): number {
    return this.#link.roundTripMs;
  }

  get pending(): number {
    return this.#queue.pending;
  }

  get busy(): boolean {
    return this.#queue.busy;
  }

  timeoutMs(to: string): number {
    return this.#link.timeoutMs(to);
  }

  isSlow(to: string): boolean {
    return this.#link.isSlow(to);
  }

  send(outgoing: OutgoingMessage): boolean {
    return this.#queue.send(outgoing);
  }

  withdrawAbandoned(): void {
    this.#queue.withdrawAbandoned((id) => {
      this.#cancelOverdue(id);
      this.#link.withdraw(id);
    });
  }

  sendDatagram(to: string, message: Uint8Array): boolean {
    return this.#reads(to, message) && this.#link.sendDatagram(to, message);
  }

  notice(
    to: string,
    maxBytes: number,
    message: (maxBytes: number) => Uint8Array | undefined,
  ): Uint8Array | undefined {
    if (this.#options.excludes?.(to)) return undefined;
    return this.#link.notice({ to, maxBytes, message });
  }

  /** Handles a user message that came in a packet. */
  receivePacket(from: Address, payload: Uint8Array): void {
    this.#link.receivePacket(from, payload);
  }

  /** Handles a user message that came on a stream, as `Link.receiveStream` does. */
  receiveStream(from: Address, payload: Uint8Array, distrust?: string): Uint8Array | undefined {
    return this.#link.receiveStream(from, payload, distrust);
  }

  #reads(name: string, message: Uint8Array): boolean {
    const { peers, versionOf, excludes } = this.#options;
    return !excludes?.(name) && reads(peers.peer(name), versionOf(message));
  }

  #transmit(id: number, { to, message, overdue, isAbandoned }: OutgoingMessage): void {
    const { peers, members, timers, clock, settings: { sendTimeoutMs: timeoutMs } } = this.#options;
    if (!this.#reads(to.name, message)) return void timers.after(0, () => this.#sent(id, false));
    if (overdue !== undefined && message.length <= PACKETS_FIRST_MAX_BYTES) {
      const delayMs = OVERDUE_TIMEOUTS * this.timeoutMs(to.name);
      this.#overdueTimers.set(id, timers.after(delayMs, overdue));
    }
    const request = { id, to, message, timeoutMs };
    if (!peers.peer(to.name)?.unverified) return this.#link.send(request);
    // Without a cluster key anybody may name the address of a host that is no member.
    const untilMs = clock.nowMs() + timeoutMs;
    members.verify(to.name, (over) => {
      // The member may have been replaced meanwhile. After a suspend, batch ages would be stale.
      const isVerified = over !== undefined && !peers.peer(to.name)?.unverified;
      if (!isVerified || clock.nowMs() > untilMs || isAbandoned?.()) this.#sent(id, false);
      else this.#link.send({ ...request, streamFirst: over === "tcp" });
    });
  }

  #sent(id: number, ok: boolean): void {
    this.#cancelOverdue(id);
    this.#queue.sent(id, ok);
  }

  #cancelOverdue(id: number): void {
    this.#overdueTimers.get(id)?.();
    this.#overdueTimers.delete(id);
  }
}
