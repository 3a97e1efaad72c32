/**
 * Remembers the members that a node has forgotten only because they stayed down for `-forget-after`. They no
 * longer count in the verdict, but the status names them, so that a dead server does not vanish unnoticed.
 * @module
 */
import { formatAddress } from "../../base/address.ts";
import { META_MAX_BYTES, NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  bytes,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import { decodeMeta } from "../swim/meta.ts";
import type { Member } from "../swim/types.ts";
import { matchesTarget, type Target } from "../../model/target.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/** How long such a member is named. */
const EXPIRED_KEPT_MS = 30 * 24 * 3_600_000;
/** The number of newest members that are kept. Their names fit in one reply. */
const EXPIRED_MAX = 1_000;

/** The record of one member, whose key is its name. */
export type MemberExpiry = Decoded<typeof MEMBER_EXPIRY>;
/** The encoding of a `MemberExpiry`. */
export const MEMBER_EXPIRY = row({
  /** When it was forgotten, in Unix milliseconds. */
  atMs: count(),
  address: text({ max: NAME_MAX_BYTES }),
  /** Its last metadata, with its tags. */
  meta: bytes({ max: META_MAX_BYTES }),
});

export interface ExpiredMembersOptions {
  readonly clock: Clock;
  readonly records: OpenRecords;
  /** Whether the absence of a member needs no note: it is listed again, was renamed, or an operator forgot it. */
  readonly isAccountedFor: (name: string, address: string) => boolean;
}

/** The expired members of one node. */
export class ExpiredMembers {
  readonly #options: ExpiredMembersOptions;
  readonly #records: Records;
  /** Oldest first. */
  readonly #members: Map<string, MemberExpiry>;

  /** Raises `StoreError` and `WireError`. */
  constructor(options: ExpiredMembersOptions) {
    this.#options = options;
    this.#records = options.records("members.expired");
    const stored = this.#records.list().map(([name, value]) =>
      [name, decodeMessage(value, { codec: MEMBER_EXPIRY, what: "an expired member" })] as const
    );
    this.#members = new Map(stored.sort(([, a], [, b]) => a.atMs - b.atMs));
  }

  /** Notes a member that was down and is no longer listed, unless that is expected. */
  add(member: Pick<Member, "name" | "address" | "meta">): void {
    const { clock, isAccountedFor } = this.#options;
    const { name, meta } = member;
    const address = formatAddress(member.address);
    if (this.#members.has(name) || isAccountedFor(name, address)) return;
    const { presence } = decodeMeta(meta);
    if (presence === undefined || presence.ephemeral) return;
    const expiry = { atMs: Math.floor(clock.wallMs()), address, meta };
    this.#members.set(name, expiry);
    void this.#records.put(name, encodeMessage(MEMBER_EXPIRY, expiry), { lazy: true });
    if (this.#members.size > EXPIRED_MAX) this.#delete(this.#members.keys().next().value!);
  }

  /** Drops a member if it needs no note any more. To be called when it has changed in any way. */
  review(name: string): void {
    const { clock, isAccountedFor } = this.#options;
    const expiry = this.#members.get(name);
    if (expiry === undefined) return;
    const isOld = clock.wallMs() - expiry.atMs > EXPIRED_KEPT_MS;
    if (isOld || isAccountedFor(name, expiry.address)) this.#delete(name);
  }

  /** The sorted names of those that a target would select. */
  list(target: Target = {}): string[] {
    for (const name of this.#members.keys()) this.review(name);
    const selected = [...this.#members].filter(([name, { meta }]) => {
      const { tags, presence } = decodeMeta(meta);
      return matchesTarget(target, { name, tags, facts: presence?.facts });
    });
    return selected.map(([name]) => name).sort();
  }

  #delete(name: string): void {
    this.#members.delete(name);
    void this.#records.put(name, undefined, { lazy: true });
  }
}
