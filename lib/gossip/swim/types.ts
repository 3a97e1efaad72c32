/**
 * The interface between the membership machine and the code that drives it: members, exchanges,
 * effects, timers and events.
 * @module
 */
import type { Address } from "../../base/platform/runtime.ts";
import type { DropReason } from "../../base/errors.ts";
import type { NodeState, Versions } from "../wire/messages.ts";

/** One member as this node sees it. */
export interface Member {
  readonly name: string;
  /** Address of its UDP and TCP port. */
  readonly address: Address;
  /** Its metadata, at most 512 bytes; see `meta.ts`. */
  readonly meta: Uint8Array;
  readonly state: NodeState;
  /**
   * Number that only the member itself raises, to refute messages about it (SWIM section 4.2). 0 if
   * it is known from before a restart of this node only: every message about it is newer.
   */
  readonly incarnation: number;
  readonly versions: Versions;
  /** Time of the last change of `state`, on the machine's clock. */
  readonly stateSinceMs: number;
  /**
   * The only transport that reaches the member; absent if both do. `indirect` if neither does, and it
   * answers the indirect pings through other members.
   */
  readonly degraded?: "udp" | "tcp" | "indirect";
}

/** A member that this node knew before it restarted. */
export interface FormerMember extends Pick<Member, "name" | "address" | "meta"> {
  /** How long ago it was last known alive, in milliseconds. */
  readonly goneMs: number;
  /** Present if it has left the cluster. */
  readonly left?: true;
}

/** What a TCP request and its reply are for. */
export type ExchangePurpose = "join" | "push_pull" | "ping" | "reconnect";

/** Identifies one request over TCP until its reply or failure. */
export interface Exchange {
  /** Unique in this machine. */
  readonly id: number;
  readonly purpose: ExchangePurpose;
  readonly to: Address;
}

/** The node that opened a stream to this one. */
export interface StreamSender extends Address {
  /** Whether its request was compressed. Default false. */
  readonly compresses?: boolean;
}

/** The effects of the machine, which the host implements. */
export interface SwimEffects {
  /** Sends one packet as it is. Order and delivery are not guaranteed. */
  sendPacket(to: Address, packet: Uint8Array): void;
  /**
   * Opens a TCP connection to `exchange.to`, writes `request` as it is, and reads one message. Must
   * call exactly one of `receiveReply` and `exchangeFailed` with the same exchange within
   * `timeoutMs`, and not before this call returns.
   */
  openExchange(exchange: Exchange, request: Uint8Array, timeoutMs: number): void;
  /**
   * Calls `fire` once with `timer` after `delayMs`, and not before this call returns. The returned
   * function cancels the timer.
   */
  setTimer(delayMs: number, timer: SwimTimer): () => void;
  /** Hands an event to the application. The machine's state is consistent during the call. */
  emit(event: SwimEvent): void;
}

/**
 * A timer as plain data. Each carries a number (generation, sequence or token) by which the machine
 * detects and ignores a stale one.
 */
export type SwimTimer =
  | { readonly type: "probe"; readonly generation: number }
  | { readonly type: "probe_timeout"; readonly sequence: number; readonly attempt: number }
  | { readonly type: "probe_deadline"; readonly sequence: number }
  | { readonly type: "indirect_ping_deadline"; readonly sequence: number }
  | { readonly type: "gossip"; readonly generation: number }
  | { readonly type: "push_pull"; readonly generation: number }
  | { readonly type: "reconnect"; readonly generation: number }
  | { readonly type: "rejoin"; readonly generation: number }
  | { readonly type: "reap"; readonly generation: number }
  | { readonly type: "leave"; readonly generation: number }
  | { readonly type: "name_check"; readonly generation: number }
  | { readonly type: "verify"; readonly name: string }
  | {
    readonly type: "suspicion";
    /** Whether the suspect is being pinged for the last time. */
    readonly isFinalCheck: boolean;
    readonly name: string;
    readonly incarnation: number;
    readonly token: number;
  };

/** Events of the membership machine. */
export type SwimEvent =
  | { readonly type: "member_joined"; readonly member: Member }
  | { readonly type: "member_updated"; readonly member: Member }
  | { readonly type: "member_suspected"; readonly member: Member; readonly by: string }
  | { readonly type: "member_trusted"; readonly member: Member }
  | { readonly type: "member_failed"; readonly member: Member; readonly by: string }
  | { readonly type: "member_left"; readonly member: Member }
  | { readonly type: "member_forgotten"; readonly name: string; readonly last: Member }
  | { readonly type: "member_degraded"; readonly member: Member; readonly was?: Member["degraded"] }
  /** No member reaches this node at its address although it reaches them, or one does again. */
  | {
    readonly type: "own_reachability";
    readonly address: Address;
    readonly isUnreachable: boolean;
  }
  | { readonly type: "join_succeeded"; readonly address: Address; readonly members: number }
  | { readonly type: "join_failed"; readonly address: Address; readonly reason: string }
  | {
    readonly type: "name_conflict";
    readonly name: string;
    readonly held: Address;
    readonly claimed: Address;
  }
  /** A live member at `address` has this node's name: this node has not joined and must not. */
  | { readonly type: "name_taken"; readonly name: string; readonly address: Address }
  | {
    readonly type: "refuted";
    readonly incarnation: number;
    readonly accusedAs: "suspect" | "dead" | "alive";
  }
  | { readonly type: "left" }
  | { readonly type: "user_message"; readonly from: Address; readonly payload: Uint8Array }
  | {
    readonly type: "dropped";
    readonly reason: DropReason;
    readonly from: Address;
    readonly detail: string;
  };

/** Where a message about a member came from, and how to handle it. */
export interface MessageSource {
  /** Address of the sender. */
  readonly from: Address;
  /** Address to which packets for the sender go; unknown if the sender opened a stream. */
  readonly answerTo: Address | undefined;
  /** Whether not to rebroadcast alive messages: the other members know them already. */
  readonly suppressAlive: boolean;
  /** Number of suspect and dead messages that may still be rebroadcast because of stale alive messages. */
  rebroadcasts: number;
}
