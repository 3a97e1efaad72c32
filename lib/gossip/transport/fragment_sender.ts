/**
 * Sends messages as fragments, one a packet: retransmits a fragment until it is acknowledged, and
 * keeps the packets in flight to each member within its window (`congestion.ts`).
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import { CongestionControl } from "./congestion.ts";
import {
  acknowledges,
  encodeFragment,
  type FragmentAck,
  fragmentBytesFor,
  fragmentCount,
} from "./fragments.ts";
import { type LinkHeader, linkHeaderBytes } from "./header.ts";
import { RoundTrip, TIMEOUT_MAX_MS } from "./round_trip.ts";

/** A message fails if nothing more of it is acknowledged within this time. */
const NEXT_ACK_TIMEOUT_MS = 15_000;
/** A message fails if it is not complete after this time. */
const MESSAGE_TIMEOUT_MS = 300_000;
/** If this many packets of a message time out before its first ack, it keeps only one in flight. */
const UNANSWERED_MAX = 8;
/** Members without a message in progress whose round-trip time is remembered. */
const MAX_REMEMBERED = 1_000;

/** Fires when packets to a member may be lost. Stale if `token` is not the latest for it. */
export type RetransmitTimer = {
  readonly type: "retransmit";
  readonly to: string;
  readonly token: number;
};

/** What `FragmentSender` causes. */
export interface FragmentSenderEffects {
  /** Sends a packet. */
  sendPacket(to: string, packet: { readonly header: LinkHeader; readonly body: Uint8Array }): void;
  /**
   * Calls `fire(timer)` once, `delayMs` from now and never from inside this call. The returned function
   * cancels the timer.
   */
  setTimer(delayMs: number, timer: RetransmitTimer): () => void;
  /** Reports whether a message was acknowledged; never from inside `send`. */
  done(id: number, ok: boolean): void;
  /** Whether the receiver may still accept a message with this header. */
  isCurrent(to: string, header: LinkHeader): boolean;
}

/** A message to send as fragments. */
export interface FragmentedMessage {
  /** Passed back to `done`. */
  readonly id: number;
  /** The receiver's name. */
  readonly to: string;
  /** The header of each fragment. */
  readonly header: LinkHeader;
  /** The whole message. */
  readonly message: Uint8Array;
  /** Bytes that a packet has for header and fragment. */
  readonly roomBytes: number;
  /** The message fails if nothing of it is acknowledged within this time. */
  readonly firstAckTimeoutMs: number;
  /** Whether the receiver is slow: until the first ack, it gets one packet in the longest timeout. */
  readonly isSlow?: boolean;
}

/** A message in progress. */
interface Transfer {
  readonly request: FragmentedMessage;
  readonly fragmentBytes: number;
  readonly count: number;
  /** 1 for each fragment that is acknowledged. */
  readonly acknowledged: Uint8Array;
  /** By index. */
  readonly inFlight: Map<number, { readonly sentMs: number; readonly retransmitted: boolean }>;
  /** Indices to retransmit. */
  readonly lost: number[];
  readonly startedMs: number;
  /** The first index that was never sent. */
  next: number;
  /** Packets that have timed out. */
  timedOut: number;
  /** When something new was last acknowledged. */
  lastAckMs: number | undefined;
}

/** All messages to one member. */
interface Receiver {
  readonly name: string;
  readonly congestion: CongestionControl;
  /** Messages in progress, by sequence number; the least recently served is first. */
  readonly transfers: Map<number, Transfer>;
  /** Packets in flight. */
  inFlight: number;
  /** Of the latest timer; 0 for none. */
  token: number;
  cancelTimer?: () => void;
}

/** All messages sent as fragments. */
export class FragmentSender {
  readonly #clock: Clock;
  readonly #effects: FragmentSenderEffects;
  readonly #receivers = new Map<string, Receiver>();
  /** By name, of members without a message in progress. */
  readonly #remembered = new BoundedMap<string, CongestionControl>({ max: MAX_REMEMBERED });
  #lastToken = 0;

  /** The round trip of all members together. */
  readonly roundTrip: RoundTrip = new RoundTrip();

  constructor(options: { readonly clock: Clock; readonly effects: FragmentSenderEffects }) {
    this.#clock = options.clock;
    this.#effects = options.effects;
  }

  /** The retransmission timeout of a member. */
  timeoutMs(to: string): number {
    return this.#congestionOf(to).timeoutMs;
  }

  /** Starts to send a message. The send queue bounds how many are in progress, and their bytes. */
  send(request: FragmentedMessage): void {
    const { to, header, message, roomBytes } = request;
    const receiver: Receiver = this.#receivers.get(to) ??
      { name: to, congestion: this.#congestionOf(to), transfers: new Map(), inFlight: 0, token: 0 };
    this.#receivers.set(to, receiver);
    const fragmentBytes = fragmentBytesFor(roomBytes - linkHeaderBytes(header.from));
    const count = fragmentCount(message.length, fragmentBytes);
    receiver.transfers.set(header.sequence, {
      request,
      fragmentBytes,
      count,
      acknowledged: new Uint8Array(count),
      inFlight: new Map(),
      lost: [],
      startedMs: this.#clock.nowMs(),
      next: 0,
      timedOut: 0,
      lastAckMs: undefined,
    });
    this.#sendMore(receiver);
    if (receiver.token === 0) this.#setTimer(receiver, receiver.congestion.timeoutMs);
  }

  /** Processes an ack. One of a message that is not in progress changes nothing. */
  acknowledged(header: LinkHeader, ack: FragmentAck): void {
    const receiver = this.#receivers.get(header.from);
    const transfer = receiver?.transfers.get(header.sequence);
    if (receiver === undefined || transfer?.request.header.toSession !== header.fromSession) return;
    const nowMs = this.#clock.nowMs();
    let count = 0;
    let lastSentMs: number | undefined;
    for (const [index, { sentMs, retransmitted }] of transfer.inFlight) {
      if (!acknowledges(ack, index)) continue;
      transfer.inFlight.delete(index);
      transfer.acknowledged[index] = 1;
      count++;
      if (!retransmitted) lastSentMs = Math.max(lastSentMs ?? sentMs, sentMs);
    }
    receiver.inFlight -= count;
    // A fragment that counted as lost may only have been late.
    for (const index of transfer.lost) {
      if (transfer.acknowledged[index] !== 0 || !acknowledges(ack, index)) continue;
      transfer.acknowledged[index] = 1;
      count++;
    }
    if (lastSentMs !== undefined) receiver.congestion.roundTrip.sample(nowMs - lastSentMs);
    if (count > 0) {
      receiver.congestion.acknowledged(count);
      transfer.lastAckMs = nowMs;
    }
    if (ack.complete) this.#end(receiver, transfer);
    this.#sendMore(receiver);
    if (ack.complete) this.#effects.done(transfer.request.id, true);
  }

  /** Ends a message that has arrived in another way, or is withdrawn. `done` is not called for it. */
  cancel(to: string, header: LinkHeader): void {
    const receiver = this.#receivers.get(to);
    const transfer = receiver?.transfers.get(header.sequence);
    if (receiver === undefined || transfer?.request.header.toSession !== header.toSession) return;
    this.#end(receiver, transfer);
    this.#sendMore(receiver);
  }

  /** Handles a timer: marks lost fragments, and fails messages that time out. */
  fire(timer: RetransmitTimer): void {
    const receiver = this.#receivers.get(timer.to);
    if (receiver === undefined || receiver.token !== timer.token) return;
    const nowMs = this.#clock.nowMs();
    const { timeoutMs } = receiver.congestion;
    let lost = 0;
    const failed: Transfer[] = [];
    for (const transfer of receiver.transfers.values()) {
      if (this.#hasFailed(transfer, nowMs)) failed.push(transfer);
      const isPatient = transfer.request.isSlow && transfer.lastAckMs === undefined;
      for (const [index, { sentMs }] of transfer.inFlight) {
        // Timers have a resolution of a millisecond.
        if (nowMs - sentMs <= (isPatient ? TIMEOUT_MAX_MS : timeoutMs) - 1) continue;
        transfer.inFlight.delete(index);
        transfer.lost.push(index);
        transfer.timedOut++;
        lost++;
      }
    }
    receiver.inFlight -= lost;
    receiver.congestion.lost(lost);
    for (const transfer of failed) this.#end(receiver, transfer);
    this.#sendMore(receiver);
    this.#setTimer(receiver, receiver.congestion.timeoutMs / 2);
    for (const { request } of failed) this.#effects.done(request.id, false);
  }

  #congestionOf(name: string): CongestionControl {
    return this.#receivers.get(name)?.congestion ?? this.#remembered.get(name) ??
      new CongestionControl(this.roundTrip);
  }

  #hasFailed(transfer: Transfer, nowMs: number): boolean {
    const { startedMs, lastAckMs, request } = transfer;
    const timedOut = lastAckMs === undefined
      ? nowMs - startedMs >= request.firstAckTimeoutMs
      : nowMs - lastAckMs >= NEXT_ACK_TIMEOUT_MS;
    return timedOut || nowMs - startedMs >= MESSAGE_TIMEOUT_MS ||
      !this.#effects.isCurrent(request.to, request.header);
  }

  #end(receiver: Receiver, transfer: Transfer): void {
    receiver.inFlight -= transfer.inFlight.size;
    receiver.transfers.delete(transfer.request.header.sequence);
    if (receiver.transfers.size > 0) return;
    receiver.cancelTimer?.();
    this.#receivers.delete(receiver.name);
    this.#remembered.set(receiver.name, receiver.congestion);
  }

  /** Fills the window, with one fragment of each message in turn (round robin). */
  #sendMore(receiver: Receiver): void {
    for (const [sequence, transfer] of receiver.transfers) {
      if (receiver.inFlight >= receiver.congestion.window) return;
      if (isUnanswered(transfer) && transfer.inFlight.size > 0) continue;
      const next = nextFragment(transfer);
      if (next === undefined) continue;
      this.#sendFragment(receiver, transfer, next);
      // Moves the transfer to the end of the map, where this loop visits it again.
      receiver.transfers.delete(sequence);
      receiver.transfers.set(sequence, transfer);
    }
  }

  #sendFragment(
    receiver: Receiver,
    transfer: Transfer,
    { index, retransmitted }: { readonly index: number; readonly retransmitted: boolean },
  ): void {
    const { request: { to, header, message }, fragmentBytes, count } = transfer;
    receiver.inFlight++;
    transfer.inFlight.set(index, { sentMs: this.#clock.nowMs(), retransmitted });
    const start = index * fragmentBytes;
    const isLast = index === count - 1 || receiver.inFlight >= receiver.congestion.window;
    this.#effects.sendPacket(to, {
      header,
      body: encodeFragment({
        totalBytes: message.length,
        fragmentBytes,
        index,
        ackNow: isLast || retransmitted,
        bytes: message.subarray(start, start + fragmentBytes),
      }),
    });
  }

  #setTimer(receiver: Receiver, delayMs: number): void {
    if (receiver.transfers.size === 0) return;
    receiver.token = ++this.#lastToken;
    const { name, token } = receiver;
    const timer = { type: "retransmit", to: name, token } as const;
    receiver.cancelTimer = this.#effects.setTimer(delayMs, timer);
  }
}

/** Whether the receiver is down or does not read: random loss rarely hits so many packets in a row. */
function isUnanswered({ request, lastAckMs, timedOut }: Transfer): boolean {
  return lastAckMs === undefined && (request.isSlow === true || timedOut >= UNANSWERED_MAX);
}

/** The fragment to send next: a lost one, or else the first that was never sent. */
function nextFragment(transfer: Transfer): { index: number; retransmitted: boolean } | undefined {
  while (transfer.lost.length > 0) {
    const index = transfer.lost.shift()!;
    if (transfer.acknowledged[index] === 0) return { index, retransmitted: true };
  }
  if (transfer.next >= transfer.count) return undefined;
  return { index: transfer.next++, retransmitted: false };
}
