/**
 * The leases that were recently released at this voter.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { decodeMessage, encodeMessage, list } from "../../base/msgpack_codec.ts";
import { TOKEN } from "../../model/schedule_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import { leaseKey, type LeaseName } from "./voter_calls.ts";

/** Maximum number of releases in memory, and of holders on the disk. */
const REMEMBERED_MAX = 1_000;
/** Maximum number of stored releases for each holder. */
const PER_HOLDER = 16;
const IDS = list(TOKEN, PER_HOLDER);

/**
 * Remembers releases. Only those of granted leases are stored, because members that wait for a slot release
 * many leases that were never granted.
 */
export class ReleasedLeases {
  readonly #records: Records;
  /** By `leaseKey`. */
  readonly #recent = new BoundedMap<string, true>({ max: REMEMBERED_MAX });
  /** By holder, the ids of its last granted leases. */
  readonly #stored = new BoundedMap<string, readonly string[]>({ max: REMEMBERED_MAX });

  /** Raises `StoreError` and `WireError`. */
  constructor(records: Records) {
    this.#records = records;
    for (const [holder, bytes] of records.list()) {
      this.#keep(holder, decodeMessage(bytes, { codec: IDS, what: "released leases" }));
    }
  }

  /** Whether a lease is known to be released. */
  has(lease: LeaseName): boolean {
    return this.#recent.get(leaseKey(lease)) ??
      !!this.#stored.get(lease.holder)?.includes(lease.id);
  }

  /** Notes a release for this session. */
  add(lease: LeaseName): void {
    this.#recent.set(leaseKey(lease), true);
  }

  /** Stores the release of a granted lease lazily. It becomes durable with the next durable record. */
  store({ holder, id }: LeaseName): void {
    const ids = [...this.#stored.get(holder) ?? [], id].slice(-PER_HOLDER);
    this.#keep(holder, ids);
    void this.#records.put(holder, encodeMessage(IDS, ids), { lazy: true });
  }

  #keep(holder: string, ids: readonly string[]): void {
    const [evicted] = this.#stored.setAndEvict(holder, ids) ?? [];
    if (evicted !== undefined) void this.#records.put(evicted, undefined, { lazy: true });
  }
}
