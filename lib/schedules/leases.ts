/**
 * The member's side of repair leases (`lease_calls.ts`): it gets, extends and releases them.
 * @module
 */
import { backoffMs } from "../runtime/backoff.ts";
import type { PeerCalls } from "../cluster/transport/peer_calls.ts";
import { boolean, decodeMessage, encodeMessage, list, row } from "../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../runtime/records.ts";
import type { Clock, Random, Timers } from "../runtime/runtime.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { ARBITERS_MAX, MEMBER, SCHEDULE_NAME, TOKEN } from "./definition.ts";
import { LEASE, LEASE_MAX_MS, RELEASE, type Release, slotsOf } from "./lease_calls.ts";
import { haltedHold, type Hold } from "./repair_log.ts";

/** Added to a lease for the calls and for the durable record before the action. */
const START_MS = 20_000;
/** Slots that are tried at once, one after another. */
const SLOT_ATTEMPTS = 3;
/** Releases that are retried at once; an arbiter that misses one lets the lease expire. */
const RETRIED_MAX = 100;

/** What a later session needs to release a lease. */
export interface StoredLease extends Release {
  /** The arbiters that may hold it. */
  readonly arbiters: readonly string[];
}

/** A lease of this node, from its first request to its release. */
export interface Lease extends StoredLease {
  readonly slot?: number;
  arbiters: readonly string[];
  failed: boolean;
  /** Until when a majority holds it, by this node's monotonic clock. */
  untilMs: number;
}

const STORED_LEASE = row<StoredLease>({
  schedule: SCHEDULE_NAME,
  epoch: TOKEN,
  id: TOKEN,
  failed: boolean,
  arbiters: list(MEMBER, ARBITERS_MAX),
});

/** Options of `Leases`. */
export interface LeasesOptions {
  /** The name of this node. */
  readonly self: string;
  readonly catalog: Pick<Catalog, "haltIfFailed">;
  /** The number of members that a schedule is for, and that have not failed. */
  readonly targeted: (schedule: Schedule) => number;
  /** Whether a member is alive or suspect. */
  readonly isUp: (name: string) => boolean;
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

/** What the arbiters have answered to one request. */
interface Votes {
  granted: number;
  readonly taken: Set<number>;
  readonly failed: Set<string>;
}

/** The leases of one node. */
export class Leases {
  readonly #options: LeasesOptions;
  readonly #records: Records;
  #retried = 0;

  /** The leases that an earlier session did not release. */
  readonly restored: readonly Lease[];

  /** Raises `StoreError` and `WireError`. */
  constructor(options: LeasesOptions) {
    this.#options = options;
    this.#records = options.records("schedules.leases");
    this.restored = this.#records.list().map(([, bytes]) => ({
      ...decodeMessage(bytes, { codec: STORED_LEASE, what: "a stored lease" }),
      untilMs: -Infinity,
    }));
  }

  /** Gets a lease that covers a repair of `repairMs`, or says why there is none now. */
  async acquire(schedule: Schedule, repairMs: number): Promise<Lease | Hold> {
    const { isUp, random, targeted } = this.#options;
    const { arbiters: all, maxRepairing } = schedule.definition.brakes;
    const arbiters = all.filter(isUp);
    if (2 * arbiters.length <= all.length) return noMajority(schedule);
    const slots = maxRepairing && slotsOf(maxRepairing, () => targeted(schedule));
    let free = Array.from({ length: slots ?? 0 }, (_, slot) => slot);
    for (let attempt = 1;; attempt++) {
      const slot = free[Math.floor(random.next() * free.length)];
      const lease: Lease = {
        schedule: schedule.name,
        epoch: schedule.epoch,
        id: random.bytes(12).toHex(),
        ...(slot !== undefined && { slot }),
        arbiters,
        failed: false,
        untilMs: -Infinity,
      };
      this.#store(lease);
      const { hold, votes } = await this.#ask(schedule, lease, repairMs);
      if (hold === undefined) return lease;
      void this.release(lease);
      free = free.filter((other) => other !== slot && !votes.taken.has(other));
      const mayFindSlot = hold.why === "no_lease" && votes.taken.size > 0 && free.length > 0;
      if (!mayFindSlot || attempt === SLOT_ATTEMPTS) return hold;
    }
  }

  /** Makes a lease cover a repair that starts now; resolves with the reason if it does not. */
  async extend(schedule: Schedule, lease: Lease, repairMs: number): Promise<Hold | undefined> {
    if (!lease.failed && this.covers(lease, repairMs + START_MS / 2)) return undefined;
    return (await this.#ask(schedule, lease, repairMs)).hold;
  }

  /** Whether a lease lasts for at least this time from now. */
  covers(lease: Lease, durationMs: number): boolean {
    return this.#options.clock.nowMs() + durationMs <= lease.untilMs;
  }

  /** Notes that a repair has failed under a lease. */
  fail(lease: Lease): void {
    lease.failed = true;
    this.#store(lease);
  }

  /** Ends a lease. Resolves after the first attempt; arbiters that did not answer are asked again. */
  async release(lease: Lease, attempt = 0): Promise<void> {
    const { calls, catalog, isUp, random, timers } = this.#options;
    const failed = new Set<string>();
    lease.untilMs = -Infinity;
    await Promise.all(
      lease.arbiters.filter(isUp).map(async (arbiter) => {
        const released = await calls.call(arbiter, RELEASE, lease);
        if (!released.ok) return;
        lease.arbiters = lease.arbiters.filter((name) => name !== arbiter);
        for (const member of released.response) failed.add(member);
        catalog.haltIfFailed(lease.schedule, lease.epoch, failed);
      }),
    );
    if (lease.arbiters.length === 0 || this.#retried >= RETRIED_MAX) {
      return void this.#records.put(lease.id, undefined, { lazy: true });
    }
    this.#retried++;
    timers.after(backoffMs({ attempt, firstMs: 1_000, maxMs: 30_000, random }), () => {
      this.#retried--;
      void this.release(lease, attempt + 1);
    });
  }

  /** The record becomes durable with that of the action, which follows it. */
  #store(lease: Lease): void {
    void this.#records.put(lease.id, encodeMessage(STORED_LEASE, lease), { lazy: true });
  }

  async #ask(
    schedule: Schedule,
    lease: Lease,
    repairMs: number,
  ): Promise<{ hold?: Hold; votes: Votes }> {
    const { catalog, clock, self } = this.#options;
    const majority = Math.floor(schedule.definition.brakes.arbiters.length / 2) + 1;
    const durationMs = Math.min(LEASE_MAX_MS, repairMs + START_MS);
    const sentMs = clock.nowMs();
    const votes = await this.#poll(schedule, lease, { durationMs, majority });
    if (lease.failed) votes.failed.add(self);
    if (catalog.haltIfFailed(schedule.name, schedule.epoch, votes.failed)) {
      return { hold: haltedHold(schedule, [...votes.failed].sort()), votes };
    }
    if (votes.granted < majority) {
      return { hold: votes.taken.size > 0 ? slotsTaken() : noMajority(schedule), votes };
    }
    lease.untilMs = Math.max(lease.untilMs, sentMs + durationMs);
    return { votes };
  }

  /** Resolves as soon as a majority has granted the lease, or no longer can. */
  #poll(
    { entry }: Schedule,
    lease: Lease,
    { durationMs, majority }: { readonly durationMs: number; readonly majority: number },
  ): Promise<Votes> {
    const request = { ...lease, version: entry.hash, durationMs };
    const votes: Votes = { granted: 0, taken: new Set(), failed: new Set() };
    const decided = Promise.withResolvers<Votes>();
    let open = lease.arbiters.length;
    lease.arbiters.forEach(async (arbiter) => {
      const answer = await this.#options.calls.call(arbiter, LEASE, request);
      open--;
      if (answer.ok) {
        const { granted, taken, failed } = answer.response;
        if (granted) votes.granted++;
        for (const slot of taken) votes.taken.add(slot);
        for (const member of failed) votes.failed.add(member);
      }
      if (votes.granted >= majority || votes.granted + open < majority) decided.resolve(votes);
    });
    return decided.promise;
  }
}

function slotsTaken(): Hold {
  return { why: "no_lease", reason: "other members are repairing (-max-repairing)" };
}

function noMajority({ definition }: Schedule): Hold {
  const arbiters = definition.brakes.arbiters.join(", ");
  return { why: "no_lease", reason: `no majority of the arbiters (${arbiters}) grants a lease` };
}
