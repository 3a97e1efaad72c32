/**
 * The arbiter's side of repair leases (`lease_calls.ts`): it leases slots and counts failed repairs.
 *
 * An arbiter that holds an expired lease reads the ledgers of the others. If a majority lacks the
 * lease, this arbiter has only missed the release, and drops it. If it is overdue for a majority, it
 * counts for a halt. In between it holds further repairs and halts none. It keeps its slot until its
 * holder releases or disowns it, or an operator resumes the schedule or forgets the holder: a slot that
 * time freed would take the members down one after another. The lease of a forgotten holder expires
 * at once, and still counts as a failed repair.
 * @module
 */
import { BoundedMap } from "../base/bounded_map.ts";
import { REASON_MAX_BYTES, SCHEDULE_COUNT_MAX } from "../base/limits.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import type { PeerCalls } from "../cluster/transport/peer_calls.ts";
import { boolean, decodeMessage, encodeMessage, row } from "../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../runtime/records.ts";
import type { Clock, Timers } from "../runtime/runtime.ts";
import { callAll, INSPECT, joinLedgers, leaseKey, type Ledger, scopeOf } from "./arbiter_calls.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../status/schedule_codec.ts";
import {
  END,
  HOLDS,
  LEASE,
  LEASE_REQUEST,
  type LeaseRequest,
  type LeaseResponse,
  LEASES_MAX,
  RELEASE,
  type Release,
  SLOTS_MAX,
  slotsOf,
} from "./lease_calls.ts";
import { majorityOf, type Rosters } from "./rosters.ts";
import type { Seats } from "./seats.ts";

/** A lease lasts this much longer here than at its holder, whose clock may be slower. */
const CLOCK_RATE_MARGIN = 1.1;
/** A holder that is up repeats its release within this time. */
const OVERDUE_MS = 45_000;
/** How often expired leases are compared with the other arbiters. */
const REVIEW_MS = 15_000;

interface StoredLease {
  readonly request: LeaseRequest;
  readonly holder: string;
  /** It counts as a failed repair until it is released: its holder may be down. */
  readonly expired: boolean;
}

interface HeldLease extends StoredLease {
  readonly key: string;
  /** When it was last stored or restored. */
  readonly sinceMs: number;
  readonly disarm: () => void;
  /** Whether it has expired, and its holder has said that it no longer has it. */
  isDisowned?: boolean;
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
  readonly catalog: Pick<Catalog, "get" | "haltIfFailed">;
  readonly rosters: Pick<Rosters, "of">;
  readonly seats: Pick<Seats, "scheduleOf" | "isSeated" | "sealOf">;
  /** Whether a member is alive or suspect. */
  readonly isUp: (name: string) => boolean;
  /** Whether an operator has forgotten a member. */
  readonly isForgotten: (name: string) => boolean;
  /** The number of members that a schedule is for, and that have not failed. */
  readonly targeted: (schedule: Schedule) => number;
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Serves leases for the schedules of which this node is an arbiter. */
export class Arbiter {
  readonly #options: ArbiterOptions;
  readonly #leaseRecords: Records;
  readonly #failureRecords: Records;
  /** By holder and id. */
  readonly #leases = new Map<string, HeldLease>();
  /** By schedule and member. */
  readonly #failures = new Map<string, Failure>();
  /** A request may arrive after the release of its lease. */
  readonly #released = new BoundedMap<string, true>({ max: 1_000 });
  /** The schedules for which `#review` runs. */
  readonly #reviewed = new Set<string>();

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
    const { calls, catalog, seats } = options;
    calls.serve(LEASE, (request, from) => this.#lease(request, from));
    calls.serve(RELEASE, (release, from) => this.#release(release, from));
    calls.serve(END, async (release, from) => {
      const failed = await this.#release(release, from);
      const schedule = release.roster && catalog.get(release.schedule);
      return { failed, changing: !!schedule && this.#isChanging(schedule, release.roster) };
    });
    calls.serve(INSPECT, (scope) => {
      const schedule = seats.scheduleOf(scope);
      return schedule && seats.isSeated(schedule) ? this.ledger(schedule) : undefined;
    });
  }

  /** Deletes the failures and the expired leases of epochs that have ended. */
  prune(): void {
    for (const [key, failure] of this.#failures) {
      if (this.#counts(failure)) continue;
      this.#failures.delete(key);
      void this.#failureRecords.put(key, undefined, { lazy: true });
    }
    for (const [key, lease] of this.#leases) {
      if (lease.expired && !this.#outlasts(lease)) void this.#drop(key);
    }
  }

  /** What this node knows of the repairs of a schedule. */
  ledger({ name, epoch }: Schedule): Ledger {
    const nowMs = this.#options.clock.nowMs();
    return {
      leases: this.#leasesOf(name).map(({ request, holder, expired, sinceMs }) => ({
        ...request,
        holder,
        expired,
        overdue: expired && nowMs - sinceMs >= OVERDUE_MS,
      })),
      failed: this.#reported({ schedule: name, epoch }),
    };
  }

  /**
   * Stores the joined ledger of a sealed majority. Its leases last their whole duration again.
   * Resolves with whether all of it is durable.
   */
  async adopt(schedule: Schedule, ledger: Ledger): Promise<boolean> {
    if (this.#leases.size + ledger.leases.length > 2 * LEASES_MAX) return false;
    const learned = this.#learn(schedule, ledger, this.#expiredOf(schedule.name));
    const stored = ledger.leases.filter((lease) => !this.#released.get(leaseKey(lease)))
      .map(({ holder, expired, ...lease }) => {
        const request = { ...lease, schedule: schedule.name, version: schedule.entry.hash };
        const held = this.#leases.get(leaseKey({ holder, id: lease.id }));
        return this.#store({ request, holder, expired: expired && held?.expired !== false });
      });
    return !(await Promise.all(stored)).some(Boolean) && await learned;
  }

  async #lease(request: LeaseRequest, holder: string): Promise<LeaseResponse> {
    const { catalog, seats } = this.#options;
    const key = leaseKey({ holder, id: request.id });
    const schedule = catalog.get(request.schedule);
    const refusal = { granted: false, taken: [], failed: [], changing: false };
    if (schedule?.entry.hash !== request.version || schedule.epoch !== request.epoch) {
      return refusal;
    }
    if (this.#isChanging(schedule, request.roster)) return { ...refusal, changing: true };
    if (!seats.isSeated(schedule)) return refusal;
    this.#expireForgotten(schedule.name);
    const all = this.#leasesOf(schedule.name).filter((lease) => lease.key !== key);
    const others = all.filter(({ expired }) => !expired);
    const late = all.filter((lease) => lease.expired && this.#keepsSlot(lease));
    const slots = [...others, ...late].map((lease) => lease.request.slot);
    const { maxFailures = Infinity } = schedule.definition.brakes;
    const holders = this.#counts(request) ? others : [];
    const known = {
      ...refusal,
      taken: slots.filter((slot) => slot !== undefined).slice(0, SLOTS_MAX),
      failed: this.#failed(request),
      reported: this.#reported(request),
      holders: holders.slice(0, SCHEDULE_COUNT_MAX).map((lease) => lease.holder),
      late: late.slice(0, SCHEDULE_COUNT_MAX).map((lease) => lease.holder),
    };
    const mayGrant = known.failed.length < maxFailures &&
      this.#isFree(schedule, request.slot, slots) &&
      this.#released.get(key) === undefined && this.#leases.size < LEASES_MAX;
    if (!mayGrant) return known;
    const error = await this.#store({ request, holder, expired: false });
    if (error === undefined) return { ...known, granted: true };
    return { ...known, problem: truncateUtf8(error.message, REASON_MAX_BYTES).text };
  }

  /** A caller without a roster is of release 0.2.0, and counts the arbiters of the definition. */
  #isChanging(schedule: Schedule, roster: string | undefined): boolean {
    const { rosters, seats } = this.#options;
    const { id, seats: present } = rosters.of(schedule);
    const { arbiters } = schedule.definition.brakes;
    const isSame = roster === undefined
      ? present.length === arbiters.length && present.every(({ name }) => arbiters.includes(name))
      : roster === id;
    return !isSame || seats.sealOf(schedule) !== undefined;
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
    const key = leaseKey({ holder: member, id: release.id });
    this.#released.set(key, true);
    // If the failure is not stored, the lease stays, and counts as a failure when it expires.
    const error = release.failed && this.#counts(release) && await this.#fail(release, member);
    if (!error && this.#leases.has(key)) await this.#drop(key);
    return this.#reported(release);
  }

  #fail({ schedule, epoch }: Omit<Failure, "member">, member: string): ReturnType<Records["put"]> {
    const [key, failure] = [`${schedule}/${member}`, { schedule, epoch, member }];
    this.#failures.set(key, failure);
    return this.#failureRecords.put(key, encodeMessage(FAILURE, failure));
  }

  #counts({ schedule: name, epoch }: Omit<Failure, "member">): boolean {
    const schedule = this.#options.catalog.get(name);
    return schedule?.epoch === epoch && schedule.definition.brakes.maxFailures !== undefined;
  }

  #keepsSlot(lease: StoredLease & Pick<HeldLease, "isDisowned">): boolean {
    const { request, holder, isDisowned } = lease;
    const schedule = this.#options.catalog.get(request.schedule);
    return !isDisowned && !this.#isGone(holder) && schedule?.epoch === request.epoch &&
      request.slot !== undefined;
  }

  /** Whether a lease has an effect after it has expired. */
  #outlasts(lease: StoredLease): boolean {
    return this.#counts(lease.request) || this.#keepsSlot(lease);
  }

  #isGone(holder: string): boolean {
    return !this.#options.isUp(holder) && this.#options.isForgotten(holder);
  }

  #expireForgotten(name: string): void {
    for (const lease of this.#leasesOf(name).filter(({ holder }) => this.#isGone(holder))) {
      if (!this.#outlasts(lease)) void this.#drop(lease.key);
      else if (!lease.expired) void this.#store({ ...lease, expired: true });
    }
  }

  /** A holder may have lost its state, or given up a release. One of release 0.2.0 cannot say. */
  async #askHolder(lease: HeldLease): Promise<void> {
    const { calls, isUp } = this.#options;
    if (!isUp(lease.holder) || !this.#keepsSlot(lease)) return;
    const answer = await calls.call(lease.holder, HOLDS, lease.request.id);
    lease.isDisowned = answer.ok ? !answer.response : answer.failure === "unsupported";
    if (!this.#outlasts(lease) && this.#leases.get(lease.key) === lease) {
      await this.#drop(lease.key);
    }
  }

  #reported(of: Omit<Failure, "member">): string[] {
    return [...this.#failures.values()]
      .filter(({ schedule, epoch }) => schedule === of.schedule && epoch === of.epoch)
      .map(({ member }) => member).slice(0, SCHEDULE_COUNT_MAX);
  }

  #failed(of: Omit<Failure, "member">): string[] {
    const presumed = this.#expiredOf(of.schedule)
      .filter(({ request }) => request.epoch === of.epoch && this.#counts(request)).map((
        { holder },
      ) => holder);
    return [...new Set([...this.#reported(of), ...presumed])].slice(0, SCHEDULE_COUNT_MAX);
  }

  #leasesOf(name: string): HeldLease[] {
    return [...this.#leases.values()].filter(({ request }) => request.schedule === name);
  }

  #expiredOf(name: string): HeldLease[] {
    return this.#leasesOf(name).filter(({ expired }) => expired);
  }

  /** Requests and copies may arrive out of order, and must not shorten a lease. */
  #store({ request, holder, expired }: StoredLease): ReturnType<Records["put"]> {
    const key = leaseKey({ holder, id: request.id });
    const durationMs = Math.max(request.durationMs, this.#leases.get(key)?.request.durationMs ?? 0);
    const lease = { request: { ...request, durationMs }, holder, expired };
    this.#hold(key, lease);
    return this.#leaseRecords.put(key, encodeMessage(STORED_LEASE, lease));
  }

  #hold(key: string, lease: StoredLease): void {
    const { clock, timers } = this.#options;
    const { request, expired } = lease;
    const expire = () =>
      void (this.#outlasts(lease) ? this.#store({ ...lease, expired: true }) : this.#drop(key));
    this.#leases.get(key)?.disarm();
    const disarm = expired
      ? () => {}
      : timers.after(request.durationMs * CLOCK_RATE_MARGIN, expire);
    this.#leases.set(key, { ...lease, key, disarm, sinceMs: clock.nowMs() });
    if (!expired || this.#reviewed.has(request.schedule)) return;
    this.#reviewed.add(request.schedule);
    timers.after(0, () => void this.#review(request.schedule));
  }

  /** Compares the expired leases of a schedule with the other arbiters, for as long as it has any. */
  async #review(name: string): Promise<void> {
    const { calls, catalog, isUp, rosters, seats, timers } = this.#options;
    this.#expireForgotten(name);
    await Promise.all(this.#expiredOf(name).map((lease) => this.#askHolder(lease)));
    const [schedule, expired] = [catalog.get(name), this.#expiredOf(name)];
    if (schedule === undefined || expired.length === 0) return void this.#reviewed.delete(name);
    if (schedule.haltedBy === undefined && seats.isSeated(schedule)) {
      const roster = rosters.of(schedule);
      const asked = roster.seats.map((seat) => seat.name).filter(isUp);
      const ledgers = await callAll(calls, asked, INSPECT, scopeOf(schedule, roster));
      if (ledgers.size >= majorityOf(roster.seats)) {
        const ledger = joinLedgers([...ledgers.values()], roster);
        const overdue = ledger.leases.filter((each) =>
          each.overdue && each.epoch === schedule.epoch
        );
        const failed = new Set([...ledger.failed, ...overdue.map(({ holder }) => holder)]);
        catalog.haltIfFailed(name, schedule.epoch, failed);
        // No release can follow from a forgotten holder, so its failure is final.
        const final = overdue.filter(({ holder }) => this.#isGone(holder));
        await this.#learn(schedule, {
          leases: ledger.leases.filter((lease) => !final.includes(lease)),
          failed: [...ledger.failed, ...final.map(({ holder }) => holder)],
        }, expired);
      }
    }
    timers.after(REVIEW_MS, () => void this.#review(name));
  }

  /**
   * Stores the failures of a joined ledger, and then drops those of `expired` that it lacks: they were
   * released, perhaps with a failure. Resolves with whether the failures are durable.
   */
  async #learn({ name, epoch }: Schedule, ledger: Ledger, expired: HeldLease[]): Promise<boolean> {
    const of = { schedule: name, epoch };
    const failed = this.#counts(of) ? ledger.failed : [];
    const errors = await Promise.all(failed.map((member) => this.#fail(of, member)));
    if (errors.some(Boolean)) return false;
    const kept = new Set(ledger.leases.map(leaseKey));
    for (const lease of expired) {
      if (!kept.has(lease.key) && this.#leases.get(lease.key) === lease) void this.#drop(lease.key);
    }
    return true;
  }

  #drop(key: string): ReturnType<Records["put"]> {
    this.#leases.get(key)?.disarm();
    this.#leases.delete(key);
    return this.#leaseRecords.put(key, undefined);
  }
}
