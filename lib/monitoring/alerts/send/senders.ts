/**
 * Selects the nodes that send to a receiver. Any number of nodes may have the receiver configured. Up to
 * three of them add their names to a replicated list, and only those nodes read the status. They are ranked
 * by rendezvous hashing.
 * @module
 */
import { openMap } from "../../../gossip/replication/open_map.ts";
import type { ReplicatedMap } from "../../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../../gossip/replication/replication.ts";
import { NAME_MAX_BYTES } from "../../../base/limits.ts";
import { decodeMessage, encodeMessage, list, text } from "../../../base/msgpack_codec.ts";
import { rendezvous, weightOf } from "../../../base/rendezvous.ts";
import type { TargetedMember } from "../../../model/target.ts";
import type { Clock } from "../../../base/platform/runtime.ts";

/** Maximum senders of one receiver. */
export const SENDERS_MAX = 3;
/** A node waits this long for each doubling of its rank among all members before it claims a free slot. */
const CLAIM_STEP_MS = 1_000;
const NAMES = list(text({ min: 1, max: NAME_MAX_BYTES }), SENDERS_MAX);

/** The members as one node sees them. Alive and suspect ones are up, and so is the node itself. */
export interface UpMembers {
  readonly self: string;
  /** A member in any state; undefined if it is forgotten. */
  member(name: string): TargetedMember | undefined;
  /** Whether a member is up. */
  isUp(name: string): boolean;
  /** The names of the other members that are up. */
  up(): readonly string[];
}

/** Decodes a list of senders. Raises `WireError`. */
export function decodeSenders(value: Uint8Array): readonly string[] {
  return decodeMessage(value, { codec: NAMES, what: "the senders of a receiver" });
}

/** One node's part in the lists of senders. */
export class Senders {
  readonly #map: ReplicatedMap;
  readonly #members: UpMembers;
  readonly #clock: Clock;
  /** For each receiver with a free slot: when this node will claim it. */
  readonly #claimAtMs = new Map<string, number>();

  /** Opens the map. Raises `StoreError` and `WireError`. */
  constructor(replication: Pick<Replication, "map">, members: UpMembers, clock: Clock) {
    this.#map = openMap(replication, "notify_senders", decodeSenders);
    this.#members = members;
    this.#clock = clock;
  }

  /** The receivers that name this node as a sender. */
  own(): string[] {
    return this.#keys().filter((key) => this.#listed(key).includes(this.#members.self));
  }

  /** The receivers that have senders which are not forgotten. */
  all(): string[] {
    return this.#keys().filter((key) =>
      this.#listed(key).some((name) => this.#members.member(name))
    );
  }

  /** The receivers that have senders, of which none is up. */
  orphans(): string[] {
    return this.all().filter((key) => this.#up(key).length === 0);
  }

  /**
   * This node's rank for one of its receivers, from 0; undefined if it is not a sender. The node claims a
   * free slot after a delay. From then on it acts as a sender, even if the entry cannot be written to disk.
   */
  claim(key: string): number | undefined {
    const { self } = this.#members;
    const up = this.#up(key);
    if (up.includes(self) || up.length >= SENDERS_MAX) {
      this.#claimAtMs.delete(key);
      return up.includes(self) ? rendezvous(key, up).indexOf(self) : undefined;
    }
    const nowMs = this.#clock.nowMs();
    const claimAtMs = this.#claimAtMs.get(key) ?? nowMs + this.#claimDelayMs(key);
    this.#claimAtMs.set(key, claimAtMs);
    if (nowMs < claimAtMs) return undefined;
    this.#write(key, [...up, self]);
    return up.length;
  }

  /** The senders of a receiver without this node: those that are up, or all that are not forgotten. */
  others(key: string, { withLost = false } = {}): string[] {
    const names = withLost ? this.listKnown(key) : this.#up(key);
    return names.filter((name) => name !== this.#members.self);
  }

  /** The senders of a receiver that are not forgotten. */
  listKnown(key: string): string[] {
    return this.#listed(key).filter((name) => this.#members.member(name));
  }

  /** The senders of a receiver that are up. */
  listUp(key: string): string[] {
    return this.#up(key);
  }

  /** The sender with the first rank; undefined if none is up. */
  first(key: string): string | undefined {
    return rendezvous(key, this.#up(key))[0];
  }

  /** Leaves the list of a receiver that this node no longer has. */
  release(key: string): void {
    this.#write(key, this.others(key));
  }

  /** Staggers the claims, so that 10,000 nodes with the same configuration do not write at once. */
  #claimDelayMs(key: string): number {
    const own = weightOf(key, this.#members.self);
    const rank = this.#members.up().filter((name) => weightOf(key, name) > own).length;
    return Math.log2(rank + 1) * CLAIM_STEP_MS;
  }

  #keys(): string[] {
    return this.#map.entries().map(({ key }) => key);
  }

  #listed(key: string): readonly string[] {
    const value = this.#map.get(key)?.value;
    return value === undefined ? [] : decodeSenders(value);
  }

  #up(key: string): string[] {
    return this.#listed(key).filter((name) => this.#members.isUp(name));
  }

  /** A write that fails is repeated in the next round. */
  #write(key: string, names: readonly string[]): void {
    this.#map.write(key, encodeMessage(NAMES, names)).catch(() => {});
  }
}
