/**
 * The link machine: sends a message to another node as fragments in packets or over a stream, and the
 * other way if the first fails or is slow. It delivers each received message at most once. A slow peer
 * (`slow_peers.ts`) gets only one packet of a message until it acknowledges that.
 *
 * `sessions.ts` decides whether to accept a message, `fragment_sender.ts` and `reassembly.ts` carry
 * it in packets. Input are the methods of `Link`; everything that it causes leaves through
 * `LinkEffects`.
 * @module
 */
import { formatAddress } from "../../base/address.ts";
import { WireError } from "../../base/errors.ts";
import { FRAGMENT_MIN_BYTES } from "../../base/limits.ts";
import type { Address, Clock, Random } from "../../base/platform/runtime.ts";
import { FragmentSender } from "./fragment_sender.ts";
import { decodeFragment, decodeFragmentAck, encodeFragmentAck } from "./fragments.ts";
import {
  decodeLinkHeader,
  encodeLinkHeader,
  type LinkHeader,
  linkHeaderBytes,
  type Session,
  withLinkHeader,
} from "./header.ts";
import { Reassembly } from "./reassembly.ts";
import { type Rejection, Sessions } from "./sessions.ts";
import { SlowPeers } from "./slow_peers.ts";
import type { LinkEffects, LinkPeers, LinkTimer, SendRequest, StreamEnd } from "./types.ts";

/** Connect timeout if packets can be tried instead; TCP sends three SYNs in this time. */
const CONNECT_TIMEOUT_MS = 3_500;
/**
 * A message up to this size is sent in packets if the receiver is alive: a packet and its ack take a
 * tenth of the processor time of a connection. All its fragments fit in the first window.
 */
export const PACKETS_FIRST_MAX_BYTES = 8_192;
/** A small message of which nothing is acknowledged in this time is sent on a stream. */
const PACKETS_FIRST_TIMEOUT_MS = 1_000;
/**
 * A small message of more than `FRAGMENT_MIN_BYTES` that is incomplete after this time is sent on a
 * stream too: a path may lose large packets and pass the short last fragment.
 */
const INCOMPLETE_TIMEOUT_MS = 800;
/** A message that can only be sent in packets fails if nothing of it is acknowledged in this time. */
const PACKETS_ONLY_TIMEOUT_MS = 5_000;

export interface LinkOptions {
  /** The membership. */
  readonly peers: LinkPeers;
  /** This node's first session, which its meta publishes. */
  readonly session: Session;
  /** Maximum peers whose sessions are kept. Default: `LINK_SESSIONS_MAX`. */
  readonly maxSessions?: number;
  /** Bytes that a packet has for header and fragment. */
  readonly packetRoomBytes: () => number;
  /** Implemented by the host. */
  readonly effects: LinkEffects;
  /** Monotonic time. */
  readonly clock: Clock;
  /** Draws sessions. */
  readonly random: Random;
  /**
   * Whether a message counts only if its sender is trusted, which only a stream can show. In packets it is not
   * acknowledged, so its sender opens a stream. Default: every sender is trusted.
   */
  readonly needsTrust?: ((message: Uint8Array) => boolean) | undefined;
}

/** A message on its way. */
interface Outgoing {
  readonly request: SendRequest;
  readonly header: LinkHeader;
  /** Whether the other transport was tried before. */
  readonly isSecondTry: boolean;
  /** Whether its packets were acknowledged while its stream was open. */
  readonly isAcknowledged?: boolean;
}

/** A message that is in packets as its first try. */
interface PacketsFirst {
  readonly outgoing: Outgoing;
  /** Cancels its `incomplete` timer. */
  readonly cancelTimer: (() => void) | undefined;
  /** Whether a stream was opened for it meanwhile. */
  hasTriedStream: boolean;
}

/** One node's end of the links to all other nodes. */
export class Link {
  readonly #options: LinkOptions;
  readonly #effects: LinkEffects;
  readonly #sessions: Sessions;
  readonly #fragmentSender: FragmentSender;
  readonly #reassembly: Reassembly;
  readonly #slowPeers: SlowPeers;
  /** Messages whose stream has not ended, by id. */
  readonly #streams = new Map<number, Outgoing>();
  /** Messages in packets that are sent on a stream if that fails, by id. */
  readonly #packetsFirst = new Map<number, PacketsFirst>();
  /** Messages whose packets are not all acknowledged, by id. */
  readonly #inPackets = new Map<number, Outgoing>();

  constructor(options: LinkOptions) {
    const { effects, clock } = options;
    this.#options = options;
    this.#effects = effects;
    const sessionChanged = (session: Session) => effects.sessionChanged(session);
    const sessions = new Sessions({ ...options, sessionChanged });
    this.#sessions = sessions;
    this.#slowPeers = new SlowPeers(clock);
    this.#fragmentSender = new FragmentSender({
      clock,
      effects: {
        sendPacket: (to, { header, body }) => effects.sendPacket(to, withLinkHeader(header, body)),
        setTimer: (delayMs, timer) => effects.setTimer(delayMs, timer),
        done: (id, ok) => this.#packetsEnded(id, ok),
        isCurrent: (to, header) => sessions.isCurrent(to, header),
      },
    });
    this.#reassembly = new Reassembly({
      clock,
      effects: {
        acknowledge: (header, body) => this.#sendFragmentAck(header, body),
        setTimer: (delayMs, timer) => effects.setTimer(delayMs, timer),
        drop: (reason, input) => effects.drop(reason, input),
        complete: (header, message) => this.#receiveReassembled(header, message),
      },
    });
  }

  /** This node's session. */
  get session(): Session {
    return this.#sessions.session;
  }

  /** Number of messages being reassembled, and the bytes reserved for them. */
  get held(): { readonly messages: number; readonly bytes: number } {
    return this.#reassembly.held;
  }

  /** The smoothed round-trip time of all members; 0 before the first ack. */
  get roundTripMs(): number {
    return this.#fragmentSender.roundTrip.smoothedMs ?? 0;
  }

  /** The retransmission timeout of a member. */
  timeoutMs(to: string): number {
    return this.#fragmentSender.timeoutMs(to);
  }

  /** Whether a member accepts connections, but takes seconds to answer. */
  isSlow(to: string): boolean {
    const session = this.#options.peers.peer(to)?.session;
    return session !== undefined && this.#slowPeers.has(session);
  }

  /** Sends a message: a small one in packets, a large one on a stream, and by the other way if that fails. */
  send(request: SendRequest): void {
    const { to, id, message } = request;
    const header = this.#sessions.next(to.name);
    if (header === undefined) return void this.#effects.setTimer(0, { type: "send_failed", id });
    const peer = this.#options.peers.peer(to.name);
    const outgoing = { request, header, isSecondTry: false };
    if (peer?.degraded === "udp") return this.#sendFragments(outgoing, PACKETS_ONLY_TIMEOUT_MS);
    const isReachable = peer?.state === "alive" && peer.degraded === undefined &&
      !request.streamFirst && !this.#options.needsTrust?.(message);
    if (!isReachable || message.length > PACKETS_FIRST_MAX_BYTES) return this.#openStream(outgoing);
    const cancelTimer = message.length > FRAGMENT_MIN_BYTES
      ? this.#effects.setTimer(INCOMPLETE_TIMEOUT_MS, { type: "incomplete", id })
      : undefined;
    this.#packetsFirst.set(id, { outgoing, cancelTimer, hasTriedStream: false });
    this.#sendFragments(outgoing, PACKETS_FIRST_TIMEOUT_MS);
  }

  /** Sends no more of a message, in either way. What the network already carries may still arrive. */
  withdraw(id: number): void {
    this.#packetsFirst.get(id)?.cancelTimer?.();
    this.#packetsFirst.delete(id);
    this.#cancelPackets(id);
    if (this.#streams.delete(id)) this.#effects.closeStream(id);
  }

  /**
   * Sends a message in one packet that nobody acknowledges. Returns false, and sends nothing, if it does
   * not fit, the member is not alive, or only TCP reaches it.
   */
  sendDatagram(to: string, message: Uint8Array): boolean {
    const { peers, packetRoomBytes } = this.#options;
    const peer = peers.peer(to);
    if (peer?.state !== "alive" || peer.degraded === "tcp") return false;
    if (this.#options.needsTrust?.(message)) return false;
    if (linkHeaderBytes(peers.self.name) + message.length > packetRoomBytes()) return false;
    const header = this.#sessions.next(to, "datagram");
    if (header === undefined) return false;
    this.#effects.sendPacket(to, withLinkHeader(header, message));
    return true;
  }

  /**
   * A user message for a packet that goes to a member anyway. `message` is given the bytes that are
   * left for it. It may get lost or, if somebody captures it, come again: its receiver must not mind.
   */
  notice(
    { to, maxBytes, message }: {
      readonly to: string;
      readonly maxBytes: number;
      readonly message: (maxBytes: number) => Uint8Array | undefined;
    },
  ): Uint8Array | undefined {
    const body = message(maxBytes - linkHeaderBytes(this.#options.peers.self.name));
    if (body === undefined || this.#options.peers.peer(to)?.unverified) return undefined;
    const header = this.#sessions.noticeHeader(to);
    return header && withLinkHeader(header, body);
  }

  /** Notes that a stream is open, and how long it took to connect. */
  streamConnected(id: number, connectMs: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    const { request: { to, message }, header } = stream;
    // After a late handshake or with a large message, the path may be what is slow.
    if (connectMs > this.timeoutMs(to.name) || message.length > PACKETS_FIRST_MAX_BYTES) return;
    this.#slowPeers.connected(id, header.toSession);
  }

  /** Handles the end of a stream. */
  streamEnded(id: number, end: StreamEnd): void {
    this.#slowPeers.ended(id);
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    this.#streams.delete(id);
    const { request, header, isSecondTry } = stream;
    const { name } = request.to;
    const acknowledged = end.type === "closed" &&
      this.#isMessageAck(end.answer, { header, by: name });
    // A stream that is closed without an ack says nothing about streams: the message was refused,
    // usually since one end has just restarted and the other does not know its session yet.
    if (acknowledged || end.type === "failed") this.#effects.reachable(name, acknowledged);
    if (stream.isAcknowledged) return;
    if (this.#packetsFirst.has(id)) {
      if (!acknowledged) return;
      this.#packetsFirst.delete(id);
      this.#cancelPackets(id);
    }
    if (end.type === "closed") return this.#effects.sent(id, acknowledged);
    const peer = this.#options.peers.peer(name);
    const mayReceivePackets = (peer?.state === "alive" || peer?.state === "suspect") &&
      peer.degraded !== "tcp" && !peer.unverified && this.#sessions.isCurrent(name, header);
    if (!mayReceivePackets || isSecondTry) return this.#effects.sent(id, false);
    this.#sendFragments(stream, PACKETS_ONLY_TIMEOUT_MS);
  }

  /**
   * Handles what a peer wrote on a stream; returns the ack to write back if it was accepted.
   *
   * @param distrust why the sender is not trusted
   */
  receiveStream(from: Address, payload: Uint8Array, distrust?: string): Uint8Array | undefined {
    const opened = this.#open(from, payload);
    if (opened === undefined) return undefined;
    const { header, body } = opened;
    if (header.kind !== "message") {
      return this.#drop(header, "unexpected on a stream, expected message");
    }
    const rejection = this.#sessions.check(header);
    const ack = encodeLinkHeader(this.#sessions.ackHeader(header, "message_ack"));
    // A small message comes again on a stream if the ack of its packets was lost or late.
    if (rejection?.duplicate && body.length <= PACKETS_FIRST_MAX_BYTES) return ack;
    if (rejection !== undefined) return this.#drop(header, rejection);
    this.#sessions.accept(header);
    this.#reassembly.discard(header);
    this.#effects.deliver(body, header, distrust);
    return ack;
  }

  /** Handles a packet. */
  receivePacket(from: Address, payload: Uint8Array): void {
    const opened = this.#open(from, payload);
    if (opened === undefined) return;
    const { header, body } = opened;
    switch (header.kind) {
      case "fragment":
        return this.#receiveFragment(header, body);
      case "fragment_ack":
        return this.#receiveFragmentAck(header, body);
      case "datagram":
        return this.#receiveDatagram(header, body);
      case "notice":
        return this.#receiveNotice(header, body);
      case "message":
      case "message_ack":
        return this.#drop(
          header,
          "unexpected in a packet, expected fragment, fragment_ack, datagram or notice",
        );
      default:
        return header.kind satisfies never;
    }
  }

  /** Handles a timer. */
  fire(timer: LinkTimer): void {
    switch (timer.type) {
      case "send_failed":
        return this.#effects.sent(timer.id, false);
      case "incomplete":
        return this.#tryStream(this.#packetsFirst.get(timer.id));
      case "retransmit":
        return this.#fragmentSender.fire(timer);
      case "ack":
      case "sweep":
        return this.#reassembly.fire(timer);
      default:
        return timer satisfies never;
    }
  }

  #openStream(outgoing: Outgoing): void {
    const { request: { to, id, message, timeoutMs }, header, isSecondTry } = outgoing;
    this.#streams.set(id, outgoing);
    const isLastTry = isSecondTry || this.#options.peers.peer(to.name)?.degraded === "tcp";
    const connectTimeoutMs = isLastTry ? timeoutMs : Math.min(timeoutMs, CONNECT_TIMEOUT_MS);
    const bytes = encodeLinkHeader(header);
    this.#effects.openStream({ id, to, header: bytes, message, connectTimeoutMs, timeoutMs });
  }

  /**
   * A message that is sent both ways keeps its sequence number, so that the receiver does not accept
   * it again if only the ack was lost.
   */
  #sendFragments(outgoing: Outgoing, firstAckTimeoutMs: number): void {
    const { request: { id, to, message }, header } = outgoing;
    this.#inPackets.set(id, outgoing);
    const roomBytes = this.#options.packetRoomBytes();
    this.#fragmentSender.send({
      id,
      to: to.name,
      message,
      roomBytes,
      firstAckTimeoutMs,
      isSlow: this.isSlow(to.name),
      header: { ...header, kind: "fragment" },
    });
  }

  #cancelPackets(id: number): void {
    const outgoing = this.#inPackets.get(id);
    if (outgoing === undefined) return;
    this.#inPackets.delete(id);
    this.#fragmentSender.cancel(outgoing.request.to.name, outgoing.header);
  }

  #packetsEnded(id: number, ok: boolean): void {
    this.#inPackets.delete(id);
    const first = this.#packetsFirst.get(id);
    this.#packetsFirst.delete(id);
    first?.cancelTimer?.();
    if (!ok) this.#tryStream(first);
    const stream = this.#streams.get(id);
    if (stream !== undefined && !ok) return;
    if (stream !== undefined) this.#streams.set(id, { ...stream, isAcknowledged: true });
    this.#effects.sent(id, ok);
  }

  /** Opens the stream of a message that was sent in packets first, unless it has had one. */
  #tryStream(first: PacketsFirst | undefined): void {
    if (first === undefined || first.hasTriedStream) return;
    const { request, header } = first.outgoing;
    if (!this.#sessions.isCurrent(request.to.name, header)) return;
    first.hasTriedStream = true;
    this.#openStream({ ...first.outgoing, isSecondTry: true });
  }

  #receiveFragment(header: LinkHeader, body: Uint8Array): void {
    const fragment = this.#decode(header.from, () => decodeFragment(body));
    if (fragment === undefined) return;
    const rejection = this.#sessions.check(header);
    if (rejection === undefined) return this.#reassembly.receive(header, fragment);
    // The ack of the whole message was lost or is on its way.
    if (rejection.duplicate) this.#sendFragmentAck(header, encodeFragmentAck("complete"));
    else this.#drop(header, rejection);
  }

  #receiveDatagram(header: LinkHeader, body: Uint8Array): void {
    const rejection = this.#sessions.check(header);
    // A network may duplicate a packet.
    if (rejection?.duplicate || this.#options.needsTrust?.(body)) return;
    if (rejection !== undefined) return this.#drop(header, rejection);
    this.#sessions.accept(header);
    // A copy: the body is a view of the whole packet.
    this.#effects.deliver(body.slice(), header);
  }

  #receiveNotice(header: LinkHeader, body: Uint8Array): void {
    const rejection = this.#sessions.checkSessions(header);
    if (rejection !== undefined) this.#drop(header, rejection);
    else this.#effects.deliver(body, header);
  }

  #receiveFragmentAck(header: LinkHeader, body: Uint8Array): void {
    const ack = this.#decode(header.from, () => decodeFragmentAck(body));
    if (ack === undefined) return;
    const rejection = this.#sessions.checkReceiver(header);
    if (rejection !== undefined) this.#drop(header, rejection);
    // The sender's session and the number must be those of a message in progress.
    else this.#fragmentSender.acknowledged(header, ack);
  }

  #receiveReassembled(header: LinkHeader, message: Uint8Array): void {
    if (this.#options.needsTrust?.(message)) return;
    this.#sendFragmentAck(header, encodeFragmentAck("complete"));
    this.#sessions.accept(header);
    this.#effects.deliver(message, header);
  }

  #sendFragmentAck(header: LinkHeader, body: Uint8Array): void {
    const ackHeader = this.#sessions.ackHeader(header, "fragment_ack");
    this.#effects.sendPacket(header.from, withLinkHeader(ackHeader, body));
  }

  #isMessageAck(
    answer: Uint8Array,
    sent: { readonly header: LinkHeader; readonly by: string },
  ): boolean {
    if (answer.length === 0) return false;
    const header = this.#decode(sent.by, () => decodeLinkHeader(answer))?.header;
    return header?.kind === "message_ack" && header.from === sent.by &&
      header.fromSession === sent.header.toSession &&
      header.toSession === sent.header.fromSession &&
      header.sequence === sent.header.sequence;
  }

  #open(from: Address, payload: Uint8Array): ReturnType<typeof decodeLinkHeader> | undefined {
    return this.#decode(from, () => decodeLinkHeader(payload));
  }

  #drop(header: LinkHeader, rejection: Rejection | string): undefined {
    const { reason, detail } = typeof rejection === "string"
      ? { reason: "unexpected" as const, detail: rejection }
      : rejection;
    this.#effects.drop(reason, { from: header.from, detail: `${header.kind}: ${detail}` });
  }

  /** Decodes input; counts it and returns `undefined` if it is not valid. */
  #decode<T>(sender: string | Address, decode: () => T): T | undefined {
    try {
      return decode();
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      const from = typeof sender === "string" ? sender : formatAddress(sender);
      this.#effects.drop(error.reason, { from, detail: error.message });
      return undefined;
    }
  }
}
