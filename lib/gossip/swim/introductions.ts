/**
 * The members that another node has told of, and that have not answered this node yet. Without a
 * cluster key anybody can invent members: their number is limited, and little is sent to them.
 * @module
 */
import { sameAddress } from "../../base/address.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import type { Address } from "../../base/platform/runtime.ts";
import type { TrackedMember } from "./members.ts";

/** Maximum number that one IP address has told of. */
const FROM_ONE_ADDRESS_MAX = 1_024;
/** Maximum number in all: more than any cluster that was measured has. */
const MAX = 20_000;
/** Pings whose acks are awaited; the oldest is evicted. */
const PINGS_MAX = 1_024;

/** A ping that is to verify a member. */
export interface VerifyingPing {
  readonly record: TrackedMember;
  /** The address that the member had then. */
  readonly to: Address;
  /** Called if it has verified the member. */
  readonly verified: () => void;
}

/** Members that are not verified, the oldest first. */
export class Introductions {
  readonly #bySource = new Map<string, Set<TrackedMember>>();
  /** By member, the IP address of the node that told of it first. */
  readonly #sources = new Map<TrackedMember, string>();
  /** By sequence number. */
  readonly #pings = new BoundedMap<number, VerifyingPing>({ max: PINGS_MAX });

  /** Whether the member was added and has not answered this node yet. */
  has(record: TrackedMember): boolean {
    return !record.verified && this.#sources.has(record);
  }

  /** Adds a new member that the node at `from` told of. Returns the one to evict, if there are too many. */
  add(record: TrackedMember, from: Address): TrackedMember | undefined {
    const ofSource = this.#bySource.get(from.host) ?? new Set();
    this.#bySource.set(from.host, ofSource.add(record));
    this.#sources.set(record, from.host);
    const tooMany = ofSource.size > FROM_ONE_ADDRESS_MAX
      ? ofSource
      : this.#sources.size > MAX
      ? this.#sources.keys()
      : [];
    const [oldest] = tooMany;
    if (oldest === undefined) return undefined;
    this.remove(oldest);
    return oldest.verified ? undefined : oldest;
  }

  /** Notes a ping, whose sequence number only its receiver knows. */
  pinged(sequence: number, ping: VerifyingPing): void {
    this.#pings.set(sequence, ping);
  }

  /** Handles an ack in a packet. Returns false if `sequence` is not that of such a ping. */
  ack(sequence: number, from: Address): boolean {
    const ping = this.#pings.get(sequence);
    if (ping === undefined) return false;
    this.#pings.delete(sequence);
    if (sameAddress(from, ping.to) && sameAddress(from, ping.record.member.address)) {
      ping.record.verified = true;
      ping.verified();
    }
    return true;
  }

  /** Removes a member that is no member any more. Does nothing if it was not added. */
  remove(record: TrackedMember): void {
    const source = this.#sources.get(record);
    if (source === undefined) return;
    this.#sources.delete(record);
    const ofSource = this.#bySource.get(source);
    ofSource?.delete(record);
    if (ofSource?.size === 0) this.#bySource.delete(source);
  }
}

/** Without a key, all answers to a packet are together at most this many times as long as it. */
const FACTOR = 3;

/**
 * Counts the bytes of the answers to the packet that is being handled. Without a cluster key anybody can
 * send a packet with a false source address, so that the answers flood a third host (reflection and
 * amplification).
 */
export class AnswerLimit {
  readonly #verified: (address: Address) => boolean;
  #leftBytes = Infinity;

  /**
   * Begins without a packet, and so without a limit. `verified` tells whether a node at this address
   * is known to receive what is sent there: it has acknowledged a ping.
   */
  constructor(options: { readonly verified: (address: Address) => boolean }) {
    this.#verified = options.verified;
  }

  /** Handles a packet of `bytes` bytes in `handle`: the limit holds until it returns. */
  during(bytes: number, handle: () => void): void {
    this.#leftBytes = FACTOR * bytes;
    try {
      handle();
    } finally {
      this.#leftBytes = Infinity;
    }
  }

  /** How many bytes may be sent to an address now. */
  leftBytes(to: Address): number {
    return this.#leftBytes === Infinity || this.#verified(to) ? Infinity : this.#leftBytes;
  }

  /** Counts a packet to an address. */
  sent(to: Address, bytes: number): void {
    if (this.leftBytes(to) !== Infinity) this.#leftBytes -= bytes;
  }
}
