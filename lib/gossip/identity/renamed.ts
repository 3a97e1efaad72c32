/**
 * Removes the former names of renamed members. A renamed node writes its former name to a replicated map, so
 * the order in which nodes stop and start does not matter. Each node removes a member of that name and address
 * once it is failed or has left. An ack under that name cancels the entry: the name is in use again, and its
 * next failure counts.
 * @module
 */
import { formatAddress } from "../../base/address.ts";
import { MEMBER_RECORDS_MAX } from "../../base/cluster_size.ts";
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  count,
  type Decoded,
  encodeMessage,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import type { Entry } from "../replication/entry.ts";
import type { ReplicatedMap } from "../replication/replicated_map.ts";
import type { Replication } from "../replication/replication.ts";
import type { Membership } from "../swim/membership.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";

/** How long a renaming is kept for the nodes that are down. */
const RENAMING_KEPT_MS = 30 * 24 * 3_600_000;
/** A name that has just left stays for this long, because its removal ends the gossip about it. */
const GOSSIP_MS = 1_000;

/** The value of an entry, whose key is the former name. */
export type Renaming = Decoded<typeof RENAMING>;
/** The encoding of a `Renaming`. */
export const RENAMING = row({
  /** The address that the member had under that name. */
  address: text({ max: NAME_MAX_BYTES }),
  /** By the clock of the renamed node, in Unix milliseconds. */
  atMs: count(),
  isCancelled: boolean,
});

export interface RenamedMembersOptions extends Runtime {
  readonly replication: Pick<Replication, "map">;
  readonly membership: Pick<Membership, "size" | "member" | "forget" | "lastAckMs">;
  /** The names that this node has had. */
  readonly formerNames: readonly { name: string; address: string; renamedWallMs: number }[];
}

/** Keeps former names out of one node's membership. */
export class RenamedMembers {
  readonly #options: RenamedMembersOptions;
  readonly #timers: TimerSet;
  readonly #map: ReplicatedMap;
  readonly #unpublished: RenamedMembersOptions["formerNames"][number][];
  /** The former names that stay listed until the new name is. */
  readonly #waiting = new Set<string>();
  /** When each entry has arrived. A stored entry has no time, and is older than every ack. */
  readonly #arrivalsMs = new WeakMap<Entry, number>();

  /** Opens the map. Raises `StoreError` and `WireError`. */
  constructor(options: RenamedMembersOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    this.#unpublished = [...options.formerNames];
    this.#map = options.replication.map({
      name: "renamed",
      maxKeys: MEMBER_RECORDS_MAX,
      refusal: (entry) => decodeRenaming(entry) ? undefined : "its value is malformed",
      isObsolete: (entry) => this.#isOld(decodeRenaming(entry)?.atMs ?? Infinity),
    });
    this.#map.onChange((entry) => {
      this.#arrivalsMs.set(entry, options.clock.nowMs());
      this.#applyWithWaiting(entry.key);
    });
    this.#timers.after(0, () => this.review());
  }

  /** The former names that are not in use again. */
  get names(): string[] {
    return this.#map.entries().map(({ key }) => key).filter((name) => this.#find(name));
  }

  /** Whether a member is only the former name of another one. */
  isFormer(name: string, address: string): boolean {
    return this.#find(name)?.address === address && !this.#waiting.has(name);
  }

  /** Applies all entries. Call it when the node has caught up, since it learns of some members without an event. */
  review(): void {
    for (const { key } of this.#map.entries()) this.#apply(key);
  }

  /** To be called when a member has changed in any way. */
  memberChanged(name: string): void {
    // Deferred, because the membership is in the middle of a change when it emits an event.
    if (this.#unpublished.length > 0) this.#timers.after(0, () => this.#publish());
    if (this.#find(name) || this.#waiting.size > 0) {
      this.#timers.after(0, () => this.#applyWithWaiting(name));
    }
  }

  /** Removes no more members. */
  close(): void {
    this.#timers.close();
  }

  /** Waits for the join, because a new entry is pushed only to the members that are known then. */
  #publish(): void {
    if (this.#options.membership.size === 1) return;
    for (const { name, address, renamedWallMs } of this.#unpublished.splice(0)) {
      const atMs = Math.floor(renamedWallMs);
      const publishedMs = decodeRenaming(this.#map.get(name))?.atMs ?? -Infinity;
      if (publishedMs >= atMs || this.#isOld(atMs)) continue;
      this.#write(name, { address, atMs, isCancelled: false });
    }
  }

  #find(name: string): Renaming | undefined {
    const renaming = decodeRenaming(this.#map.get(name));
    return renaming?.isCancelled ? undefined : renaming;
  }

  #isOld(atMs: number): boolean {
    return this.#options.clock.wallMs() - atMs > RENAMING_KEPT_MS;
  }

  /** Whether a later name of the same machine is listed. It may have been renamed several times. */
  #hasSuccessor(former: string): boolean {
    const names = new Set([former]);
    for (const name of names) if (this.#find(name)) names.add(this.#map.get(name)!.writer);
    return names.values().drop(1).some((name) => this.#options.membership.member(name));
  }

  #applyWithWaiting(name: string): void {
    for (const each of [name, ...this.#waiting]) this.#apply(each);
  }

  #apply(name: string): void {
    const { membership, clock } = this.#options;
    this.#waiting.delete(name);
    const renaming = this.#find(name);
    const member = membership.member(name);
    if (renaming === undefined || member === undefined || this.#timers.closed) return;
    const arrivalMs = this.#arrivalsMs.get(this.#map.get(name)!) ?? -Infinity;
    const isInUse = membership.lastAckMs(name) > arrivalMs;
    if (isInUse) return this.#write(name, { ...renaming, isCancelled: true });
    if (!this.isFormer(name, formatAddress(member.address))) return;
    // This node may never learn the new name of a machine that has failed. The old name then shows that failure.
    if (!this.#hasSuccessor(name)) return void this.#waiting.add(name);
    const isNews = member.state === "left" && clock.nowMs() - member.stateSinceMs < GOSSIP_MS;
    if (isNews) this.#timers.after(GOSSIP_MS, () => this.#apply(name));
    else membership.forget(name);
  }

  #write(name: string, renaming: Renaming): void {
    this.#map.announce(name, encodeMessage(RENAMING, renaming)).catch((error: Error) =>
      this.#options.log.write("error", "store_failed", error.message, { member: name })
    );
  }
}

function decodeRenaming(entry: Entry | undefined): Renaming | undefined {
  return entry?.value && tryDecode(RENAMING, entry.value);
}
