/**
 * The membership as dissemination sees it.
 * @module
 */
import type { Peer, PeerView } from "../../gossip/batches/types.ts";
import type { Address, Clock } from "../../base/platform/runtime.ts";
import { decodeMeta, type Presence } from "../../gossip/swim/meta.ts";
import type { Member } from "../../gossip/swim/types.ts";
import { NODE_PROTOCOL, type ProtocolVersions } from "../../base/version.ts";

/** After this time, commands no longer wait for a member that is down. The status still counts it. */
export const LONG_DOWN_MS: number = 24 * 3_600_000;

/** The part of the membership machine that is read. */
export interface Members {
  /** This node. */
  self(): Member;
  /** All members, this node included; another array after each change. */
  members(): readonly Member[];
  /** One by name, this node included. */
  member(name: string): Member | undefined;
  /** The address of another live node that has the name of this member. Default: there is none. */
  conflict?(name: string): Address | undefined;
  /** Whether nothing proves yet that a member is at its address. Default: false. */
  isUnverified?(name: string): boolean;
  /** Whether members reach this node. Default: they do. */
  readonly ownReachability?: "reachable" | "unreachable" | "unknown";
}

/** What a member publishes. */
export type MemberMeta =
  & Pick<
    Peer,
    | "runsGossipcheck"
    | "tags"
    | "facts"
    | "version"
    | "protocol"
    | "session"
    | "unsupported"
    | "http"
    | "ephemeral"
    | "requiresSignatures"
    | "hasNotices"
    | "keysDigest"
    | "cluster"
  >
  & Pick<Presence, "unreachable">;

/** Reads the membership on demand; each member's metadata is decoded once. */
export class MembershipPeers implements PeerView {
  readonly #members: Members;
  readonly #clock: Pick<Clock, "nowMs"> | undefined;
  readonly #decoded = new WeakMap<Uint8Array, MemberMeta>();
  /**
   * A cache, since dissemination reads several peers for each message. A member that changes becomes a new
   * object.
   */
  readonly #peers = new WeakMap<Member, Peer>();
  /** A cache, since dissemination reads all members three times for each batch. */
  #others: { readonly of?: readonly Member[]; readonly peers: readonly Peer[] } = { peers: [] };

  /** Without a `clock`, no member has been down for long. */
  constructor(members: Members, clock?: Pick<Clock, "nowMs">) {
    this.#members = members;
    this.#clock = clock;
  }

  /** This node. */
  get self(): Peer {
    return this.#peer(this.#members.self());
  }

  /** Every member known but this node, in no order. */
  peers(): readonly Peer[] {
    const members = this.#members.members();
    if (members !== this.#others.of) {
      const self = this.#members.self().name;
      const peers = members.filter(({ name }) => name !== self).map((each) => this.#peer(each));
      this.#others = { of: members, peers };
    }
    return this.#others.peers;
  }

  /** One member by name, this node included. */
  peer(name: string): Peer | undefined {
    const member = this.#members.member(name);
    return member && this.#peer(member);
  }

  /** What a member publishes. */
  meta(member: Member): MemberMeta {
    let meta = this.#decoded.get(member.meta);
    if (meta === undefined) {
      meta = memberMeta(member.meta);
      this.#decoded.set(member.meta, meta);
    }
    return meta;
  }

  #peer(member: Member): Peer {
    return this.#peers.get(member) ?? this.#addPeer(member);
  }

  #addPeer(member: Member): Peer {
    const { address, state, degraded, incarnation } = member;
    const peer = Object.assign(new ChangingPeer(member, this.#members, this.#clock), {
      address,
      state,
      ...this.meta(member),
      // An `indirect` member cannot receive any message. Sending by UDP makes the attempt fail soonest.
      ...(degraded && { degraded: degraded === "indirect" ? "udp" as const : degraded }),
      ...(state === "dead" && { deadSinceMs: member.stateSinceMs }),
      ...(state === "left" && { leftSinceMs: member.stateSinceMs }),
      ...(incarnation === 0 ? { unheard: true as const } : {}),
    });
    this.#peers.set(member, peer);
    return peer;
  }
}

/** The part of a peer that changes while its member stays the same object. */
class ChangingPeer {
  readonly name: string;
  readonly #member: Member;
  readonly #members: Members;
  readonly #clock: Pick<Clock, "nowMs"> | undefined;

  constructor(member: Member, members: Members, clock: Pick<Clock, "nowMs"> | undefined) {
    this.name = member.name;
    this.#member = member;
    this.#members = members;
    this.#clock = clock;
  }

  get isLongDown(): boolean {
    const { state, stateSinceMs } = this.#member;
    if (state === "alive" || state === "suspect" || this.#clock === undefined) return false;
    return this.#clock.nowMs() - stateSinceMs > LONG_DOWN_MS;
  }

  get unverified(): boolean {
    return this.#members.isUnverified?.(this.name) ?? false;
  }
}

/**
 * Decodes a member's metadata. A member with an incompatible protocol version counts as one that accepts no
 * batches.
 */
function memberMeta(bytes: Uint8Array): MemberMeta {
  const { runsGossipcheck, tags, presence } = decodeMeta(bytes);
  if (!runsGossipcheck) return { runsGossipcheck, tags };
  const unsupported = unsupportedReason(presence?.protocol);
  const { version, http } = presence ?? {};
  const published = { ...(version !== undefined && { version }), ...(http && { http }) };
  if (unsupported !== undefined) return { runsGossipcheck: false, tags, unsupported, ...published };
  if (presence === undefined) return { runsGossipcheck, tags };
  const { session, facts, cluster, ephemeral, unreachable, requiresSignatures } = presence;
  return {
    runsGossipcheck,
    tags,
    session,
    protocol: presence.protocol.max,
    ...published,
    ...(facts && { facts }),
    ...(ephemeral && { ephemeral }),
    ...(unreachable && { unreachable }),
    ...(cluster && { cluster }),
    ...(requiresSignatures !== undefined && { requiresSignatures }),
    ...(presence.hasNotices && { hasNotices: true }),
    ...(presence.keysDigest && { keysDigest: presence.keysDigest }),
  };
}

/** Each of two nodes must read what the other one writes. */
function unsupportedReason(theirs: ProtocolVersions | undefined): string | undefined {
  const reads = ({ min, max }: ProtocolVersions, { current }: ProtocolVersions) =>
    min <= current && current <= max;
  if (theirs !== undefined && reads(theirs, NODE_PROTOCOL) && reads(NODE_PROTOCOL, theirs)) {
    return undefined;
  }
  const spoken = theirs === undefined ? "an unknown version" : `version ${theirs.current}`;
  return `unsupported: it speaks ${spoken} of the protocol between nodes, and this node version ` +
    `${NODE_PROTOCOL.current}; upgrade the older one`;
}
