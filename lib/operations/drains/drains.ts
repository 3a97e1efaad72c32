/**
 * The members that a roll-out or a schedule has taken out of the load balancer (drained). They are stored in
 * a replicated map, in which each member writes its own entry. A drain is not stored as a silence, because a
 * daemon cannot sign a silence.
 *
 * Invariants:
 * - A member is drained durably before its change starts, so a later session continues the drain.
 * - Only one roll-out or schedule at a time drains a member (`service_guard.ts`).
 * - If a change fails and may have modified the host, the member stays drained, and alerts. If nothing was
 *   modified, the member returns to its earlier state (`states.ts`).
 * - A drain suppresses alerts only during the change, and only for a time limit that the member states. Each
 *   node measures that time itself, so a member that hangs or dies during its change still raises an alert.
 * @module
 */
import { MEMBER_RECORDS_MAX } from "../../base/cluster_size.ts";
import { formatDuration } from "../../base/duration.ts";
import { count, encodeMessage, row, text, tryDecode } from "../../base/msgpack_codec.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { openMap } from "../../gossip/replication/open_map.ts";
import type { ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Drain } from "../../model/views/fleet_model.ts";
import { decodeDrain, encodeDrain, isUnderWay, type StoredDrain } from "./states.ts";

/** The time limit of a drain whose member has not stated one. */
const LIMIT_DEFAULT_MS = 3_600_000;

/** When this node received the version of a drain with this hash, by its own wall clock. */
const RECEIVED = row({ hash: text({ max: 64 }), atMs: count() });

export interface DrainsOptions {
  readonly replication: Pick<Replication, "map">;
  readonly records: OpenRecords;
  readonly clock: Clock;
  /** Whether this node lists a member, in any state. */
  readonly isMember: (name: string) => boolean;
}

/** The drains that one node stores. It keeps only the drains of the members that it lists, and its own. */
export class Drains {
  readonly #map: ReplicatedMap;
  readonly #records: Records;
  readonly #clock: Clock;
  /** For each member that is being changed: when this node received its drain, by the monotonic clock. */
  readonly #receivedMs = new Map<string, number>();

  /** Opens the map. Raises `StoreError` and `WireError`. */
  constructor({ replication, records, clock, isMember }: DrainsOptions) {
    this.#map = openMap(replication, "drains", decodeDrain, {
      needs: isMember,
      maxKeys: MEMBER_RECORDS_MAX,
    });
    this.#records = records("drains.received");
    this.#clock = clock;
    // Restore the times, so that a restart of this node does not extend the limits.
    for (const [name, bytes] of this.#records.list()) {
      const received = tryDecode(RECEIVED, bytes);
      if (received !== undefined && received.hash === this.#map.get(name)?.hash) {
        this.#receivedMs.set(name, clock.nowMs() - Math.max(0, clock.wallMs() - received.atMs));
      } else void this.#records.put(name, undefined, { lazy: true });
    }
    for (const entry of this.#map.entries()) {
      if (!this.#receivedMs.has(entry.key)) this.#receive(entry);
    }
    this.#map.onChange((entry) => this.#receive(entry));
  }

  /** The drain of a member as that member has written it; undefined if it is not drained. */
  of(name: string): StoredDrain | undefined {
    const value = this.#map.get(name)?.value;
    return value && decodeDrain(value);
  }

  /**
   * The drain of a member as the status shows it. A change that has exceeded its time limit counts as failed.
   */
  status(name: string): Drain | undefined {
    const drain = this.of(name);
    if (drain === undefined) return undefined;
    const { state: _, limitMs = LIMIT_DEFAULT_MS, ...shown } = drain;
    const isChanging = isUnderWay(drain);
    if (isChanging && this.#clock.nowMs() - this.#receivedMs.get(name)! >= limitMs) {
      const late = `its change has not ended within ${formatDuration(limitMs)}`;
      return { ...shown, isChanging: false, failure: late };
    }
    return { ...shown, isChanging };
  }

  /** Whether a member stays drained after a repair of a schedule. */
  hasFailed(schedule: string): boolean {
    return [...this.#map.entries()].some(({ key }) => {
      const drain = this.status(key);
      return drain?.schedule === schedule && drain.failure !== undefined;
    });
  }

  /** The names of the members whose drains suppress their alerts now. */
  changing(): string[] {
    return [...this.#receivedMs.keys()].filter((name) => this.status(name)?.isChanging);
  }

  /**
   * Replaces or ends the drain of a member. Rejects with `StoreError` and `UsageError`. The end of a
   * change takes effect on all nodes even if it then rejects with `StoreError`.
   */
  async set(name: string, drain: StoredDrain | undefined): Promise<void> {
    const value = drain && encodeDrain(drain);
    await (isUnderWay(drain) ? this.#map.write(name, value) : this.#map.announce(name, value));
  }

  /** Calls back with the name of a member whose drain has changed. */
  onChange(listener: (name: string) => void): void {
    this.#map.onChange(({ key }) => listener(key));
  }

  #receive({ key: name, hash }: Entry): void {
    if (isUnderWay(this.of(name))) {
      this.#receivedMs.set(name, this.#clock.nowMs());
      const received = { hash, atMs: Math.floor(this.#clock.wallMs()) };
      void this.#records.put(name, encodeMessage(RECEIVED, received), { lazy: true });
    } else if (this.#receivedMs.delete(name)) {
      void this.#records.put(name, undefined, { lazy: true });
    }
  }
}
