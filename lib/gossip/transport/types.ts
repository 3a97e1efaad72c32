/**
 * Input, effects and timers of the link machine.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import type { DropReason } from "../../base/errors.ts";
import { NODE_PROTOCOL } from "../../base/version.ts";
import type { RetransmitTimer } from "./fragment_sender.ts";
import type { LinkHeader, Session } from "./header.ts";
import type { ReassemblyTimer } from "./reassembly.ts";

/** What the link machine needs to know of a member. */
export interface LinkPeer {
  /** The member's state in SWIM. */
  readonly state: "alive" | "suspect" | "dead" | "left";
  /** The session that the member publishes in its meta, if any. */
  readonly session?: Session;
  /** Set if only this transport reaches the member. */
  readonly degraded?: "udp" | "tcp";
  /** Whether nothing proves yet that it is at its address. */
  readonly unverified?: boolean;
  /** The highest protocol version that it reads. Default: the lowest that this node reads. */
  readonly protocol?: number;
}

/** Whether a member may be sent a kind of message that this protocol version brought. */
export function reads(peer: Pick<LinkPeer, "protocol"> | undefined, version: number): boolean {
  return version <= (peer?.protocol ?? NODE_PROTOCOL.min);
}

/** The membership, read at each use. */
export interface LinkPeers {
  /** This node. */
  readonly self: { readonly name: string };
  /** A member by name. */
  peer(name: string): LinkPeer | undefined;
}

/** A message to send to a member. */
export interface SendRequest {
  /** Passed back to `sent`; unique for this machine. */
  readonly id: number;
  /** The receiver. */
  readonly to: NodeReference;
  /** Not copied: it must not change until `sent`. */
  readonly message: Uint8Array;
  /** Deadline of the stream. */
  readonly timeoutMs: number;
  /** Whether a small message is sent on a stream too, since UDP has just failed. Default false. */
  readonly streamFirst?: boolean;
}

/** A stream to open, and what to write to it. */
export interface StreamSend {
  /** Passed back to `streamEnded`. */
  readonly id: number;
  /** The receiver. */
  readonly to: NodeReference;
  /** Written first. */
  readonly header: Uint8Array;
  /** Written after the header. Not copied: it must not change. */
  readonly message: Uint8Array;
  /** The stream fails if it is not open after this time. */
  readonly connectTimeoutMs: number;
  /** The stream fails if the peer has not closed it after this time, measured from the call. */
  readonly timeoutMs: number;
}

/**
 * How a stream ended. `closed`: the peer closed it after it wrote `answer`, which may be empty.
 * `failed`: it did not open, broke or timed out.
 */
export type StreamEnd =
  | { readonly type: "closed"; readonly answer: Uint8Array }
  | { readonly type: "failed" };

/** A timer, as plain data. A stale one changes nothing. */
export type LinkTimer =
  | RetransmitTimer
  | ReassemblyTimer
  | { readonly type: "send_failed" | "incomplete"; readonly id: number };

/** What the link machine causes. The host implements it. */
export interface LinkEffects {
  /**
   * Opens a stream, writes header and message, and reads until the peer closes it. The host must
   * call `streamEnded` exactly once, later and never from inside this call.
   */
  openStream(send: StreamSend): void;
  /** Closes the stream of a message. If it is not open yet, nothing may be written on it. */
  closeStream(id: number): void;
  /** Sends a packet to a member. It may be lost, duplicated or reordered. */
  sendPacket(to: string, payload: Uint8Array): void;
  /**
   * Calls `fire(timer)` once, `delayMs` from now and never from inside this call. The returned function
   * cancels the timer.
   */
  setTimer(delayMs: number, timer: LinkTimer): () => void;
  /**
   * Reports, once for each `send` that is not withdrawn and never from inside it, whether the receiver
   * acknowledged the message. `false` does not exclude that the message was delivered.
   */
  sent(id: number, ok: boolean): void;
  /** Delivers a received message, or a notice as often as it comes. `distrust` is as for `receiveStream`. */
  deliver(message: Uint8Array, header: Pick<LinkHeader, "from" | "kind">, distrust?: string): void;
  /** Reports whether a stream to a member worked. */
  reachable(name: string, ok: boolean): void;
  /** Counts input that was dropped. */
  drop(reason: DropReason, input: { readonly from: string; readonly detail: string }): void;
  /** Publishes this node's new session. */
  sessionChanged(session: Session): void;
}
