/**
 * Implements `gcheck forget` with two replicated maps, keyed by the name of a member. An operator writes
 * `forgotten`, and each node then removes the member whenever it is failed or has left. A node that gets an
 * ack from the member writes `returned`, which cancels the entry, so that the member's next failure counts
 * again. Neither map depends on sessions or incarnations, because a node that was down does not know those.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { MEMBER_RECORDS_MAX } from "../../base/cluster_size.ts";
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  type Codec,
  count,
  type Decoded,
  encodeMessage,
  optional,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { ENTRY, type Entry } from "../replication/entry.ts";
import type { ReplicatedMap } from "../replication/replicated_map.ts";
import { REPLICA_PREFIX, type Replication } from "../replication/replication.ts";
import { isActive } from "../swim/members.ts";
import type { Membership } from "../swim/membership.ts";
import type { Member } from "../swim/types.ts";
import { type OpenRecords, readRecord } from "../../base/platform/records.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";

/** The collection that operators write. */
export const FORGOTTEN = "forgotten";
const RETURNED = "returned";
/**
 * The number of newest entries that are kept for nodes that are down. The limit is a count and not an age,
 * because a wrong clock could expire all entries.
 */
const FORGOTTEN_KEPT = MEMBER_RECORDS_MAX - 500;
/**
 * A member that asks to be forgotten has this long to stop. Until then, its acks do not count as a return.
 */
const LEAVING_MS = 60_000;
const SWEEP_MS = 1_000;
/**
 * Sweep repeatedly, because a new node learns of failed members without an event, in the seconds after a
 * join.
 */
const SWEEPS_AFTER_CHANGE = 10;

/** The value of an entry of `forgotten`. */
export type ForgetRecord = Decoded<typeof FORGET_RECORD>;
/** The encoding of a `ForgetRecord`. */
export const FORGET_RECORD = row({
  /** By the operator's clock, in Unix milliseconds. */
  atMs: count(),
  /** The local user who ran `gcheck`. */
  user: text({ max: NAME_MAX_BYTES }),
  /** Whether the member itself has asked for it, just before it stops. */
  leaving: optional(boolean),
});

/** The value of an entry of `returned`: the time and the counter of the `forgotten` entry that it cancels. */
export type ReturnRecord = Decoded<typeof RETURN_RECORD>;
/** The encoding of a `ReturnRecord`. */
export const RETURN_RECORD = row({ atMs: count(), counter: count() });

export interface ForgottenOptions extends Runtime {
  readonly replication: Pick<Replication, "map">;
  readonly membership: Pick<
    Membership,
    "self" | "size" | "member" | "forget" | "restore" | "lastAckMs"
  >;
  /** Called with each new entry of an operator. */
  readonly onForget: (entry: Entry, record: ForgetRecord) => void;
}

/** Keeps the members that operators have forgotten out of one node's membership. */
export class ForgottenMembers {
  readonly #options: ForgottenOptions;
  readonly #timers: TimerSet;
  readonly #forgotten: ReplicatedMap;
  readonly #returned: ReplicatedMap;
  /** The forgotten members that are listed as alive or suspect, and since when this node knows both. */
  readonly #upSinceMs = new Map<string, number>();
  /** Removed members that this node knew only as failed. It may have missed their return. */
  readonly #neverSeenAlive = new BoundedMap<string, Member>({ max: MEMBER_RECORDS_MAX });
  /** The last result of `names`, and the digests of the maps that it was made of. */
  #names: { readonly digests?: string; readonly names: readonly string[] } = { names: [] };
  #sweepsLeft = 0;
  /** Whether this node has asked to be forgotten since its start. */
  #isLeaving = false;
  /** The time of the oldest entry that is kept; absent if that must be computed. */
  #oldestKeptCacheMs: number | undefined;

  /** Opens the maps. Raises `StoreError` and `WireError`. */
  constructor(options: ForgottenOptions) {
    const { replication, membership, onForget } = options;
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    const rules = <T extends { readonly atMs: number }>(name: string, codec: Codec<T>) => ({
      name,
      maxKeys: MEMBER_RECORDS_MAX,
      refusal: (entry: Entry) => decodeValue(entry, codec) ? undefined : "its value is malformed",
      isObsolete: (entry: Entry) =>
        (decodeValue(entry, codec)?.atMs ?? Infinity) < this.#oldestKeptMs(),
    });
    this.#returned = replication.map(rules(RETURNED, RETURN_RECORD));
    this.#forgotten = replication.map({
      ...rules(FORGOTTEN, FORGET_RECORD),
      byOperators: true,
      writeRefusal: (entry) => {
        if (entry.writer === entry.key && decodeValue(entry, FORGET_RECORD)?.leaving) {
          return undefined;
        }
        const member = membership.member(entry.key);
        return member && isActive(member.state) ? explainNotForgettable(member) : undefined;
      },
    });
    this.#returned.onChange(({ key, writer }) => {
      const fields = { member: key, by: writer };
      options.log.write("info", "member_returned", "a forgotten member has returned", fields);
      this.#restore(key);
    });
    this.#forgotten.onChange((entry, isLocal) => {
      this.#oldestKeptCacheMs = undefined;
      if (isLocal && entry.key === membership.self().name) this.#isLeaving = true;
      onForget(entry, decodeValue(entry, FORGET_RECORD)!);
      this.#upSinceMs.delete(entry.key);
      this.#apply(entry.key);
      this.#keepSweeping();
    });
    for (const { key } of this.#forgotten.entries()) {
      if (membership.member(key) !== undefined) this.memberChanged(key);
    }
    this.#keepSweeping();
  }

  /** The members that operators have forgotten, and that have not returned. */
  get names(): readonly string[] {
    const digests = `${this.#forgotten.digest} ${this.#returned.digest}`;
    if (digests !== this.#names.digests) {
      const keys = this.#forgotten.entries().map(({ key }) => key);
      this.#names = { digests, names: keys.filter((key) => this.isForgotten(key)) };
    }
    return this.#names.names;
  }

  /** To be called when a member has changed in any way. */
  memberChanged(name: string): void {
    // Deferred, because the membership is in the middle of a change when it emits an event.
    if (this.isForgotten(name)) this.#timers.after(0, () => this.#apply(name));
    this.#keepSweeping();
  }

  /** Whether a member has asked to be forgotten, and has not returned. */
  hasRetired(name: string): boolean {
    return isRetirement(this.#forgotten.get(name), this.#returned.get(name));
  }

  /** Whether this node has asked to be forgotten since its start, and has not returned. */
  get isLeaving(): boolean {
    return this.#isLeaving && this.hasRetired(this.#options.membership.self().name);
  }

  /** Calls back when `isLeaving` may have changed. */
  onLeavingChange(listener: () => void): void {
    for (const map of [this.#forgotten, this.#returned]) {
      map.onChange(({ key }) => key === this.#options.membership.self().name && listener());
    }
  }

  /** Removes no more members. */
  close(): void {
    this.#timers.close();
  }

  #oldestKeptMs(): number {
    if (this.#forgotten.size < FORGOTTEN_KEPT) return 0;
    this.#oldestKeptCacheMs ??= this.#forgotten.entries()
      .map((entry) => decodeValue(entry, FORGET_RECORD)?.atMs ?? 0)
      .sort((a, b) => b - a)[FORGOTTEN_KEPT - 1]!;
    return this.#oldestKeptCacheMs;
  }

  /** Whether an operator has forgotten a member, and it has not returned. */
  isForgotten(name: string): boolean {
    return isInForce(this.#forgotten.get(name), this.#returned.get(name));
  }

  #apply(name: string): void {
    const { membership, clock } = this.#options;
    const member = membership.member(name);
    const sinceMs = this.#upSinceMs.get(name) ?? clock.nowMs();
    this.#upSinceMs.delete(name);
    if (member === undefined || !this.isForgotten(name)) return;
    this.#neverSeenAlive.delete(name);
    // Only the member itself knows that it has started again, and is back among the others.
    const isBack = name === membership.self().name && !this.#isLeaving && membership.size > 1;
    const graceMs = this.hasRetired(name) && !isBack ? LEAVING_MS : 0;
    const ackedMs = Math.min(membership.lastAckMs(name), clock.nowMs());
    if (!isActive(member.state)) {
      if (member.incarnation === 0) this.#neverSeenAlive.set(name, member);
      membership.forget(name);
    } else if (ackedMs > sinceMs + graceMs) this.#writeReturn(name);
    // Old gossip can make a member seem alive, so wait for an ack. Some node probes it about once a second.
    else this.#upSinceMs.set(name, sinceMs);
  }

  #writeReturn(name: string): void {
    const entry = this.#forgotten.get(name)!;
    const value = { atMs: decodeValue(entry, FORGET_RECORD)!.atMs, counter: entry.counter };
    this.#returned.write(name, encodeMessage(RETURN_RECORD, value)).catch((error: Error) =>
      this.#options.log.write("error", "store_failed", error.message, { member: name })
    );
  }

  #restore(name: string): void {
    const member = this.#neverSeenAlive.get(name);
    if (member === undefined || this.isForgotten(name)) return;
    this.#neverSeenAlive.delete(name);
    this.#options.membership.restore([{ ...member, goneMs: 0 }]);
  }

  #keepSweeping(): void {
    if (this.#forgotten.size === 0) return;
    if (this.#sweepsLeft === 0) this.#timers.after(SWEEP_MS, () => this.#sweep());
    this.#sweepsLeft = SWEEPS_AFTER_CHANGE;
  }

  #sweep(): void {
    for (const { key } of this.#forgotten.entries()) this.#apply(key);
    if (this.#upSinceMs.size === 0) this.#sweepsLeft--;
    if (this.#sweepsLeft > 0) this.#timers.after(SWEEP_MS, () => this.#sweep());
  }
}

/** Explains why a member that is alive or suspect cannot be forgotten. */
export function explainNotForgettable(
  { name, state }: { readonly name: string; readonly state: string },
): string {
  const remedy = state === "suspect" ? "wait until it is failed" : "stop its daemon first";
  return `member ${JSON.stringify(name)} is ${state}; only one that is failed or has left can be ` +
    `forgotten: ${remedy}`;
}

/** Undefined if there is no entry, or its value is missing or malformed. */
/** As `ForgottenMembers.hasRetired`, for a stored state whose maps are not open. Raises `StoreError`. */
export function hasRetiredIn(records: OpenRecords, name: string): boolean {
  const [forgotten, returned] = [FORGOTTEN, RETURNED].map((map) => {
    const bytes = readRecord(records(REPLICA_PREFIX + map), name);
    return bytes && tryDecode(ENTRY, bytes);
  });
  return isRetirement(forgotten, returned);
}

/** Whether there is an entry of `forgotten` that the member's return has not cancelled. */
function isInForce(forgotten: Entry | undefined, returned: Entry | undefined): boolean {
  return forgotten !== undefined &&
    forgotten.counter > (decodeValue(returned, RETURN_RECORD)?.counter ?? 0);
}

function isRetirement(forgotten: Entry | undefined, returned: Entry | undefined): boolean {
  return isInForce(forgotten, returned) && decodeValue(forgotten, FORGET_RECORD)?.leaving === true;
}

function decodeValue<T>(entry: Entry | undefined, codec: Codec<T>): T | undefined {
  return entry?.value && tryDecode(codec, entry.value);
}
