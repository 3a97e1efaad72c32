/**
 * The arbiter's side of repair leases (`lease_calls.ts`): it leases slots and counts failed repairs.
 * @module
 */
import { BoundedMap } from "../base/bounded_map.ts";
import type { PeerCalls } from "../cluster/transport/peer_calls.ts";
import { boolean, decodeMessage, encodeMessage, row } from "../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../runtime/records.ts";
import type { Timers } from "../runtime/runtime.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { COUNT_MAX, MEMBER, SCHEDULE_NAME, TOKEN } from "./definition.ts";
import {
  LEASE,
  LEASE_REQUEST,
  type LeaseRequest,
  type LeaseResponse,
  RELEASE,
  type Release,
  SLOTS_MAX,
  slotsOf,
} from "./lease_calls.ts";

/** A lease lasts this much longer here than at its holder, whose clock may be slower. */
const CLOCK_RATE_MARGIN = 1.1;
/** Maximum leases of all schedules. */
const LEASES_MAX = 2 * SLOTS_MAX;

interface StoredLease {
  readonly request: LeaseRequest;
  readonly holder: string;
  /** It frees its slot, and counts as a failed repair until it is released: its holder may be down. */
  readonly expired: boolean;
}

interface Failure {
  readonly schedule: string;
  readonly epoch: string;
  readonly member: string;
}

const STORED_LEASE = row<StoredLease>({ request: LEASE_REQUEST, holder: MEMBER, expired: boolean });
const FAILURE = row<Failure>({ schedule: SCHEDULE_NAME, epoch: TOKEN, member: MEMBER });

/** Options of an `Arbiter`. */
export interface ArbiterOptions {
  /** The name of this node. */
  readonly self: string;
  readonly catalog: Pick<Catalog, "get" | "haltIfFailed">;
  /** The number of members that a schedule is for, and that have not failed. */
  readonly targeted: (schedule: Schedule) => number;
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
  readonly timers: Timers;
}

/** Serves leases for the schedules that name this node as an arbiter. */
export class Arbiter {
  readonly #options: ArbiterOptions;
  readonly #leaseRecords: Records;
  readonly #failureRecords: Records;
  /** By holder and id. */
  readonly #leases = new Map<string, StoredLease & { readonly disarm: () => void }>();
  /** By schedule and member. */
  readonly #failures = new Map<string, Failure>();
  /** A request may arrive after the release of its lease. */
  readonly #released = new BoundedMap<string, true>({ max: 1_000 });

  /** Stored leases last their whole duration again. Raises `StoreError` and `WireError`. */
  constructor(options: ArbiterOptions) {
    this.#options = options;
    this.#leaseRecords = options.records("schedules.granted");
    this.#failureRecords = options.records("schedules.failures");
    for (const [key, bytes] of this.#leaseRecords.list()) {
      this.#hold(key, decodeMessage(bytes, { codec: STORED_LEASE, what: "a stored lease" }));
    }
    for (const [key, bytes] of this.#failureRecords.list()) {
      this.#failures.set(key, decodeMessage(bytes, { codec: FAILURE, what: "a stored failure" }));
    }
    options.calls.serve(LEASE, (request, from) => this.#lease(request, from));
    options.calls.serve(RELEASE, (release, from) => this.#release(release, from));
  }

  /** Deletes the failures of epochs that have ended. */
  prune(): void {
    for (const [key, failure] of this.#failures) {
      if (this.#counts(failure)) continue;
      this.#failures.delete(key);
      void this.#failureRecords.put(key, undefined, { lazy: true });
    }
    for (const [key, { expired, request }] of this.#leases) {
      if (expired && !this.#counts(request)) void this.#drop(key);
    }
  }

  async #lease(request: LeaseRequest, holder: string): Promise<LeaseResponse> {
    const { catalog, self } = this.#options;
    const key = `${holder}/${request.id}`;
    const schedule = catalog.get(request.schedule);
    if (
      schedule?.entry.hash !== request.version || schedule.epoch !== request.epoch ||
      !schedule.definition.brakes.arbiters.includes(self)
    ) return { granted: false, taken: [], failed: [] };
    const others = [...this.#leases]
      .filter(([other, lease]) =>
        other !== key && !lease.expired && lease.request.schedule === request.schedule
      ).map(([, lease]) => lease.request.slot);
    const taken = others.filter((slot) => slot !== undefined).slice(0, SLOTS_MAX);
    const failed = this.#failed(request);
    const { maxFailures = Infinity } = schedule.definition.brakes;
    const mayGrant = failed.length < maxFailures && this.#isFree(schedule, request.slot, others) &&
      this.#released.get(key) === undefined && this.#leases.size < LEASES_MAX;
    if (!mayGrant) return { granted: false, taken, failed };
    // Extensions may arrive out of order, and must not shorten the lease.
    const durationMs = Math.max(request.durationMs, this.#leases.get(key)?.request.durationMs ?? 0);
    const error = await this.#store(key, {
      request: { ...request, durationMs },
      holder,
      expired: false,
    });
    return { granted: error === undefined, taken, failed };
  }

  /** Leases from a version with more slots, or with no bound, take the place of the last slots. */
  #isFree(schedule: Schedule, slot: number | undefined, others: (number | undefined)[]): boolean {
    const { maxRepairing } = schedule.definition.brakes;
    if (maxRepairing === undefined) return true;
    const slots = slotsOf(maxRepairing, () => this.#options.targeted(schedule));
    const beyond = others.filter((other) => other === undefined || other >= slots).length;
    return slot !== undefined && slot < slots - beyond && !others.includes(slot);
  }

  async #release(release: Release, member: string): Promise<readonly string[]> {
    const key = `${member}/${release.id}`;
    this.#released.set(key, true);
    if (release.failed && this.#counts(release)) {
      const failure = { schedule: release.schedule, epoch: release.epoch, member };
      const failureKey = `${release.schedule}/${member}`;
      this.#failures.set(failureKey, failure);
      const error = await this.#failureRecords.put(failureKey, encodeMessage(FAILURE, failure));
      // The stored lease then stays, and counts as a failure when it expires.
      if (error !== undefined) return this.#failed(release);
    }
    if (this.#leases.has(key)) await this.#drop(key);
    return this.#failed(release);
  }

  #counts({ schedule: name, epoch }: Omit<Failure, "member">): boolean {
    const schedule = this.#options.catalog.get(name);
    return schedule?.epoch === epoch && schedule.definition.brakes.maxFailures !== undefined;
  }

  #failed(of: Omit<Failure, "member">): string[] {
    const presumed = [...this.#leases.values()].filter(({ expired }) => expired)
      .map(({ request, holder }) => ({ ...request, member: holder }));
    const members = [...this.#failures.values(), ...presumed]
      .filter(({ schedule, epoch }) => schedule === of.schedule && epoch === of.epoch)
      .map(({ member }) => member);
    return [...new Set(members)].slice(0, COUNT_MAX);
  }

  #store(key: string, lease: StoredLease): ReturnType<Records["put"]> {
    this.#hold(key, lease);
    return this.#leaseRecords.put(key, encodeMessage(STORED_LEASE, lease));
  }

  #hold(key: string, lease: StoredLease): void {
    this.#leases.get(key)?.disarm();
    const durationMs = lease.request.durationMs * CLOCK_RATE_MARGIN;
    const disarm = lease.expired
      ? () => {}
      : this.#options.timers.after(durationMs, () => this.#expire(key, lease));
    this.#leases.set(key, { ...lease, disarm });
  }

  #expire(key: string, lease: StoredLease): void {
    const { request } = lease;
    if (!this.#counts(request)) return void this.#drop(key);
    void this.#store(key, { ...lease, expired: true });
    const failed = new Set(this.#failed(request));
    this.#options.catalog.haltIfFailed(request.schedule, request.epoch, failed);
  }

  #drop(key: string): ReturnType<Records["put"]> {
    this.#leases.get(key)?.disarm();
    this.#leases.delete(key);
    return this.#leaseRecords.put(key, undefined);
  }
}
