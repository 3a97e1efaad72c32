/**
 * The local node: the state that all parts of the membership machine share (member table, broadcast
 * queues, local health, this node's own record), and the methods by which they send and emit.
 * @module
 */
import type { Address, Clock, Random } from "../../base/platform/runtime.ts";
import type { DropReason } from "../../base/errors.ts";
import { formatAddress } from "../../base/address.ts";
import { COMPOUND_MAX_PARTS, PACKET_MAX_BYTES } from "../../base/limits.ts";
import { encodeMessage } from "../wire/codec.ts";
import type { Envelope } from "../wire/envelope.ts";
import type { Alive, PacketMessage, Ping, Suspect } from "../wire/messages.ts";
import { Awareness } from "./detection/awareness.ts";
import { Broadcasts } from "./broadcasts.ts";
import { retransmitLimit, type SwimSettings } from "./config.ts";
import { AnswerLimit, Introductions } from "./introductions.ts";
import { aliveMessage, below, MembershipTable, type TrackedMember } from "./members.ts";
import { decodeMeta } from "./meta.ts";
import type { Exchange, ExchangePurpose, Member, SwimEffects, SwimEvent } from "./types.ts";
import { adoptVersions, fits, PROTOCOL_VERSIONS } from "./versions.ts";

/** Options of a membership machine. */
export interface MembershipOptions {
  /** This node's name, unique in its cluster. */
  readonly name: string;
  /** The address at which other nodes reach this node. */
  readonly address: Address;
  /** This node's metadata, at most 512 bytes; see `meta.ts`. */
  readonly meta: Uint8Array;
  readonly settings: SwimSettings;
  /** Encodes, encrypts and decodes packets and stream messages. */
  readonly envelope: Envelope;
  readonly effects: SwimEffects;
  readonly clock: Clock;
  readonly random: Random;
  /**
   * The payload of a user message that fills the rest of an ack or a gossip packet, after all broadcasts
   * (the delegate's `GetBroadcasts` in memberlist, but for one member). Default: there is none.
   */
  readonly notice?: (to: string, maxBytes: number) => Uint8Array | undefined;
}

/** One packet to send. */
export interface Outgoing {
  /** The messages that it must hold, in this order. */
  readonly messages: readonly PacketMessage[];
  /** The receiver's record, if known: decides on CRC and compression. */
  readonly peer?: TrackedMember | undefined;
  /** Whether broadcasts and, in an ack, the application's notice fill the rest. */
  readonly piggyback: boolean;
}

/** One packet whose messages are encoded already. */
export interface OutgoingParts {
  /** 1 to 255 messages. */
  readonly parts: readonly Uint8Array[];
  /** The receiver's record, if known: decides on CRC and compression. */
  readonly peer: TrackedMember | undefined;
}

/** The state that the parts of one membership machine share, and their access to its effects. */
export class LocalNode {
  /** The options that the machine was created with. */
  readonly options: MembershipOptions;
  /** All members, this node included. */
  readonly table: MembershipTable;
  /** Queued broadcasts. */
  readonly broadcasts: Broadcasts;
  /** Local health score. */
  readonly awareness: Awareness;
  /** This node's own record. */
  readonly self: TrackedMember;
  /** Members that have not answered this node yet; empty with a cluster key. */
  readonly introductions: Introductions = new Introductions();
  /** Limit on the answers to the packet that is being handled. */
  readonly answerLimit: AnswerLimit;
  /** Lets the node gossip again, which it does not while there is nothing to send, or nobody to send it to. */
  readonly gossipSoon: () => void;
  /** Sees each event before the application does. */
  readonly observe?: ((event: SwimEvent) => void) | undefined;
  /** Whether this node has announced that it leaves. */
  leaving = false;
  readonly #runsGossipcheck = new WeakMap<Uint8Array, boolean>();
  /** The highest Lamport time that Serf nodes have sent; 0 without Serf. */
  serfTime = 0;
  #pings = 0;
  #exchanges = 0;

  constructor(
    options: MembershipOptions,
    { gossipSoon, observe }: Pick<LocalNode, "gossipSoon" | "observe">,
  ) {
    const { settings, envelope } = options;
    this.options = options;
    this.gossipSoon = gossipSoon;
    this.observe = observe;
    this.table = new MembershipTable(options);
    this.answerLimit = new AnswerLimit({
      verified: (address) => this.table.at(address)?.verified ?? false,
    });
    this.awareness = new Awareness({ maxMultiplier: settings.awarenessMaxMultiplier });
    this.broadcasts = new Broadcasts({
      overheadBytes: envelope.partOverheadBytes,
      applicationShare: settings.applicationShare,
      packetRoomBytes: envelope.packetRoomBytes(),
      queued: gossipSoon,
    });
    const { min, max, current } = PROTOCOL_VERSIONS;
    const { delegateMin, delegateMax } = settings;
    this.self = this.table.add(
      {
        name: options.name,
        address: options.address,
        meta: options.meta,
        state: "alive",
        incarnation: 1,
        versions: [min, max, current, delegateMin, delegateMax, delegateMin],
        stateSinceMs: options.clock.nowMs(),
      },
      { self: true },
    );
  }

  /** This node's name. */
  get name(): string {
    return this.options.name;
  }

  /** Settings of the machine. */
  get settings(): SwimSettings {
    return this.options.settings;
  }

  /** Number of alive and suspect members, this node included. */
  get clusterSize(): number {
    return this.table.activeCount + 1;
  }

  /** Current time in milliseconds of the monotonic clock. */
  nowMs(): number {
    return this.options.clock.nowMs();
  }

  /** Hands an event to the application. */
  emit(event: SwimEvent): void {
    this.observe?.(event);
    this.options.effects.emit(event);
  }

  /** Emits a `dropped` event for input that was discarded. */
  drop(reason: DropReason, input: { readonly from: Address; readonly detail: string }): void {
    this.emit({ type: "dropped", reason, ...input });
  }

  /**
   * Returns a sequence number that none of the last 256 pings has, 32 bits. Who does not receive a
   * ping cannot guess its number.
   */
  nextSequence(): number {
    this.#pings = (this.#pings + 1) % 0x100;
    return below(this.options.random, 0x100_0000) * 0x100 + this.#pings;
  }

  /** Removes a member from the table, as if it had never been one. */
  remove(record: TrackedMember): void {
    const { name } = record.member;
    this.table.remove(record);
    this.introductions.remove(record);
    this.broadcasts.membership.remove(name);
    this.emit({ type: "member_forgotten", name, last: record.member });
  }

  /** Creates an exchange with a new id. */
  exchange(purpose: ExchangePurpose, to: Address): Exchange {
    return { id: ++this.#exchanges, purpose, to };
  }

  /**
   * Sends one packet with the given messages and, with `piggyback`, what fits beside them. Messages
   * that do not fit together, because names and label are long, get a packet each.
   */
  send(to: Address, { messages, peer, piggyback }: Outgoing): void {
    const parts: Uint8Array[] = messages.map((message) => encodeMessage(message));
    if (parts.length > 1 && this.#bytesOf(parts) > this.options.envelope.packetRoomBytes()) {
      for (const part of parts) this.sendParts(to, { parts: [part], peer });
      return;
    }
    if (piggyback) {
      if (!this.broadcasts.idle) {
        const bytes = this.#roomFor(to, parts);
        if (bytes > 0) parts.push(...this.takeBroadcasts(bytes, COMPOUND_MAX_PARTS - parts.length));
      }
      // Each node gets an ack in every probe interval; a notice in the ping too would double the cost.
      if (messages[0]?.type === "ack") this.addNotice(to, { parts, peer });
    }
    this.sendParts(to, { parts, peer });
  }

  /** Adds the application's notice for a member to the parts of a packet, if there is room. */
  addNotice(
    to: Address,
    { parts, peer }: { parts: Uint8Array[]; peer: TrackedMember | undefined },
  ): void {
    if (peer === undefined || parts.length >= COMPOUND_MAX_PARTS) return;
    const maxBytes = this.#roomFor(to, parts) - this.options.envelope.partOverheadBytes - 1;
    const payload = this.options.notice?.(peer.member.name, maxBytes);
    if (payload !== undefined) parts.push(encodeMessage({ type: "user", payload }));
  }

  /** Whether a message may be sent to an address now, within the limit on answers. */
  fits(message: PacketMessage, to: Address): boolean {
    return this.#roomFor(to, [encodeMessage(message)]) >= 0;
  }

  /**
   * Pings a member, and calls back if its ack proves that it is at its address. Does nothing if the limit
   * on answers leaves no room for the ping.
   */
  verify(record: TrackedMember, verified: () => void): void {
    const { name, address: to } = record.member;
    const ping = this.ping(this.nextSequence(), name);
    if (!this.fits(ping, to)) return;
    this.introductions.pinged(ping.sequence, { record, to, verified });
    this.send(to, { messages: [ping], peer: record, piggyback: false });
  }

  /** Bytes that a packet has for further parts. */
  #roomFor(to: Address, parts: readonly Uint8Array[]): number {
    const room = this.options.envelope.packetRoomBytes();
    const layers = PACKET_MAX_BYTES - room;
    return Math.min(room, this.answerLimit.leftBytes(to) - layers) - this.#bytesOf(parts);
  }

  /** Bytes that these parts take of a packet's room. */
  #bytesOf(parts: readonly Uint8Array[]): number {
    let bytes = 0;
    for (const part of parts) bytes += part.length + this.options.envelope.partOverheadBytes;
    return bytes;
  }

  /** Takes broadcasts for a packet that has space for `bytes` bytes and `parts` parts. */
  takeBroadcasts(bytes: number, parts: number): Uint8Array[] {
    const limit = retransmitLimit(this.settings.retransmitMult, this.clusterSize);
    return this.broadcasts.take({ bytes, parts }, limit);
  }

  /** Sends one packet with the given encoded messages, or none if it is an answer that is too long. */
  sendParts(to: Address, { parts, peer }: OutgoingParts): void {
    const packet = this.options.envelope.sealPacket(parts, {
      crc: peer !== undefined && peer.member.versions[1] >= 5,
      compress: this.compressesFor(peer),
    });
    if (packet.length > this.answerLimit.leftBytes(to)) {
      const detail = `answer of ${packet.length} bytes to ${formatAddress(to)} is too long`;
      return this.drop("too_many", { from: to, detail });
    }
    this.answerLimit.sent(to, packet.length);
    this.options.effects.sendPacket(to, packet);
  }

  /** The alive message about this node. */
  ownAlive(): Alive {
    return aliveMessage(this.self.member);
  }

  /** A ping from this node to the node named `targetName`. */
  ping(sequence: number, targetName: string): Ping {
    const { name, address } = this.self.member;
    return { type: "ping", sequence, targetName, source: { name, address } };
  }

  /** The suspect message about a member from this node. */
  suspect({ member: { name, incarnation } }: TrackedMember): Suspect {
    return { type: "suspect", name, incarnation, from: this.name };
  }

  /** Whether the sender of each packet has the cluster key. */
  get authenticates(): boolean {
    return !this.options.envelope.acceptsPlaintext();
  }

  /**
   * The address that the answer to a ping goes to: the one that the ping names, as in memberlist, but
   * the one it came from if anybody could have sent it.
   */
  replyAddress({ source }: Pick<Ping, "source">, from: Address): Address {
    return this.authenticates ? source?.address ?? from : from;
  }

  /**
   * Changes this node's own record, raises its incarnation by at least one and above `above`, and
   * broadcasts the new alive message.
   */
  updateSelf(changes: Partial<Pick<Member, "address" | "meta" | "versions">>, above = 0): void {
    const member = this.self.member;
    const incarnation = Math.max(member.incarnation, above) + 1;
    this.table.update(this.self, { ...member, ...changes, incarnation });
    this.broadcasts.membership.queue(this.name, encodeMessage(this.ownAlive()));
  }

  /** Moves this node's delegate version to one that all alive members and `more` accept, if there is one. */
  adoptVersions(more: readonly Pick<Member, "name" | "state" | "versions">[]): void {
    const current = this.self.member.versions[5];
    // Known members were checked when they joined: only a new node can require a change.
    if (this.leaving || more.every((node) => fits(current, node))) return;
    const table = this.table;
    const everyone = function* () {
      for (const { member } of table.active()) yield member;
      yield* more;
    };
    const own = this.self.member.versions;
    const versions = adoptVersions(own, everyone());
    if (versions !== own) this.updateSelf({ versions });
  }

  /**
   * Whether to compress packets and streams to a member: not if it runs gossipcheck, to save CPU, nor
   * if it is unknown.
   */
  compressesFor(peer: TrackedMember | undefined): boolean {
    return this.options.envelope.options.compress && peer !== undefined &&
      !this.runsGossipcheck(peer);
  }

  /** Whether a member runs gossipcheck; its metadata is decoded once. */
  runsGossipcheck({ member: { meta } }: TrackedMember): boolean {
    let runs = this.#runsGossipcheck.get(meta);
    if (runs === undefined) {
      runs = decodeMeta(meta).runsGossipcheck;
      this.#runsGossipcheck.set(meta, runs);
    }
    return runs;
  }
}
