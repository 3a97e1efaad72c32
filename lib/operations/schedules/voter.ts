/**
 * The voter's side of repair leases (`lease_calls.ts`). A voter, called an arbiter in flags and JSON, leases
 * slots to members and counts failed repairs.
 *
 * A voter may miss a release, and the holder may go down before it has repeated the release. So if the
 * holder of a lease is down, the voter asks the other voters whether any of them has received it.
 *
 * A voter that has an expired lease reads the lease tables of the other voters:
 *
 * - If a majority lacks the lease, this voter has only missed the release, and drops the lease.
 * - If the lease is overdue at a majority, it counts as a failed repair towards a halt.
 * - Otherwise the lease delays further repairs, but does not halt them.
 *
 * An expired lease keeps its slot until one of these happens:
 * - its holder releases it, or answers that it no longer has it;
 * - an operator resumes the schedule, or forgets the holder.
 *
 * If a timeout freed the slot, a repair that takes a member down would take down one member after another.
 * The lease of a forgotten holder expires at once, and still counts as a failed repair.
 * @module
 */
import { REASON_MAX_BYTES, SCHEDULE_COUNT_MAX } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import {
  boolean,
  type Decoded,
  decodeMessage,
  encodeMessage,
  row,
} from "../../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import {
  ASKED_LEASES_MAX,
  callAll,
  callScope,
  FIND_RELEASED,
  INSPECT,
  leaseKey,
  type LeaseTable,
  mergeLeaseTables,
} from "./voter_calls.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";
import {
  countSlots,
  END,
  HAS_LEASE,
  LEASE,
  LEASE_REQUEST,
  type LeaseRelease,
  type LeaseRequest,
  type LeaseResponse,
  LEASES_MAX,
  LEND,
  SLOTS_MAX,
} from "./lease_calls.ts";
import { quorumSize, type Rosters } from "./rosters.ts";
import type { Seats } from "./seats.ts";
import { SlotQueue } from "./slot_queue.ts";
import { ReleasedLeases } from "./released_leases.ts";

/**
 * A lease lasts longer at the voter than at its holder by this factor, because the holder's clock may be
 * slower.
 */
const CLOCK_RATE_MARGIN = 1.1;
/** A holder that is up repeats its release within this time. */
const OVERDUE_MS = 45_000;
/** How often expired leases are compared with the other voters. */
const REVIEW_MS = 15_000;
/** How long a request for a lease waits for the holders that may lend their slots. */
const LEND_MS = 1_000;

interface HeldLease extends GrantedLease {
  readonly key: string;
  /** The monotonic time at which the lease was last stored or restored. */
  readonly sinceMs: number;
  readonly disarm: () => void;
  /** Whether the lease has expired, and its holder has answered that it no longer has it. */
  isDisowned?: boolean;
}

type GrantedLease = Decoded<typeof STORED_LEASE>;
const STORED_LEASE = row({
  request: LEASE_REQUEST,
  holder: MEMBER,
  /** An expired lease counts as a failed repair until it is released: its holder may be down. */
  expired: boolean,
});

type Failure = Decoded<typeof FAILURE>;
const FAILURE = row({ schedule: SCHEDULE_NAME, epoch: TOKEN, member: MEMBER });

export interface VoterOptions {
  readonly catalog: Pick<Catalog, "get" | "haltIfFailed" | "isRecovering">;
  readonly rosters: Pick<Rosters, "current">;
  readonly seats: Pick<Seats, "matchingSchedule" | "isVoter" | "currentSeal">;
  /** Whether a member is alive or suspect. */
  readonly isUp: (name: string) => boolean;
  /** Whether an operator has forgotten a member. */
  readonly isForgotten: (name: string) => boolean;
  /** Counts the members that a schedule targets and that have not failed. */
  readonly targeted: (schedule: Schedule) => number;
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Serves leases for the schedules of which this node is a voter. */
export class Voter {
  readonly #options: VoterOptions;
  readonly #leaseRecords: Records;
  readonly #failureRecords: Records;
  /** The granted leases, by holder and id. */
  readonly #leases = new Map<string, HeldLease>();
  /** The reported failures, by schedule and member. */
  readonly #failures = new Map<string, Failure>();
  /**
   * Recent releases. A request may arrive after its own release, and another voter may ask about a release
   * that it has missed.
   */
  readonly #released: ReleasedLeases;
  /** The schedules for which `#dropReleased` runs. */
  readonly #asking = new Set<string>();
  /** The schedules for which `#review` runs. */
  readonly #reviewed = new Set<string>();

  /** Restores the stored leases, each with its full duration. Raises `StoreError` and `WireError`. */
  constructor(options: VoterOptions) {
    this.#options = options;
    this.#leaseRecords = options.records("schedules.granted");
    this.#failureRecords = options.records("schedules.failures");
    this.#released = new ReleasedLeases(options.records("schedules.released"));
    for (const [key, bytes] of this.#leaseRecords.list()) {
      this.#track(key, decodeMessage(bytes, { codec: STORED_LEASE, what: "a stored lease" }));
    }
    for (const [key, bytes] of this.#failureRecords.list()) {
      this.#failures.set(key, decodeMessage(bytes, { codec: FAILURE, what: "a stored failure" }));
    }
    const { calls, catalog, seats } = options;
    const waiting = new SlotQueue(options.clock);
    calls.serve(LEASE, async (request, from) => {
      const lenders = this.#listLenders(request, from);
      const lent = lenders.length > 0 ? await this.#borrow(lenders) : [];
      const response = await this.#grant(request, from, lent);
      if (response.granted) waiting.remove(request.schedule, from);
      else if (response.taken.length > 0) waiting.add(request.schedule, from);
      return response;
    });
    calls.serve(END, async (release, from) => {
      const failed = await this.#release(release, from);
      const schedule = release.roster && catalog.get(release.schedule);
      const changing = !!schedule && this.#isChanging(schedule, release.roster);
      return { failed, changing, waiting: waiting.listFirst(release.schedule) };
    });
    calls.serve(FIND_RELEASED, ({ leases, ...scope }) =>
      seats.matchingSchedule(scope) && {
        released: leases.filter((lease) => this.#released.has(lease)),
        failed: this.#reportedFailures(scope),
      });
    calls.serve(INSPECT, (scope) => {
      const schedule = seats.matchingSchedule(scope);
      return schedule && seats.isVoter(schedule) ? this.leaseTable(schedule) : undefined;
    });
  }

  /** Deletes the failures and the expired leases of epochs that have ended. */
  prune(): void {
    for (const [key, failure] of this.#failures) {
      if (this.#countsFailures(failure)) continue;
      this.#failures.delete(key);
      void this.#failureRecords.put(key, undefined, { lazy: true });
    }
    for (const [key, lease] of this.#leases) {
      if (lease.expired && !this.#mattersAfterExpiry(lease)) void this.#drop(key);
    }
  }

  /** Returns this voter's leases and reported failures for a schedule. */
  leaseTable({ name, epoch }: Schedule): LeaseTable {
    const nowMs = this.#options.clock.nowMs();
    return {
      leases: this.#listLeases(name).map(({ request, holder, expired, sinceMs }) => ({
        ...request,
        holder,
        expired,
        overdue: expired && nowMs - sinceMs >= OVERDUE_MS,
      })),
      failed: this.#reportedFailures({ schedule: name, epoch }),
    };
  }

  /**
   * Stores the lease table that a sealed majority of the former voters has handed over. Each lease gets its
   * full duration again. Resolves with whether the whole table is durable.
   */
  async adopt(schedule: Schedule, table: LeaseTable): Promise<boolean> {
    if (this.#leases.size + table.leases.length > 2 * LEASES_MAX) return false;
    const learned = this.#applyMergedTable(schedule, table, this.#listExpired(schedule.name));
    const stored = table.leases.filter((lease) => !this.#released.has(lease))
      .map(({ holder, expired, ...lease }) => {
        const request = { ...lease, schedule: schedule.name, version: schedule.entry.hash };
        const held = this.#leases.get(leaseKey({ holder, id: lease.id }));
        return this.#store({ request, holder, expired: expired && held?.expired !== false });
      });
    return !(await Promise.all(stored)).some(Boolean) && await learned;
  }

  /** The leases whose slot a member may borrow: to get a fix, or because it has shared the slot since one. */
  #listLenders({ schedule: name, id, slot }: LeaseRequest, holder: string): HeldLease[] {
    const { catalog, isUp } = this.#options;
    const key = leaseKey({ holder, id });
    const mayBorrow = this.#leases.has(key) || catalog.isRecovering(name, holder);
    if (!mayBorrow || slot === undefined) return [];
    return this.#listLeases(name)
      .filter((lease) => lease.key !== key && lease.request.slot === slot && isUp(lease.holder));
  }

  /** Resolves with the leases whose holders are idle. */
  async #borrow(leases: readonly HeldLease[]): Promise<HeldLease[]> {
    const answers = await Promise.all(leases.map(async (lease) => {
      const answer = await this.#options.calls.call(lease.holder, LEND, lease.request.id, LEND_MS);
      return answer.ok && answer.response ? [lease] : [];
    }));
    return answers.flat();
  }

  async #grant(
    request: LeaseRequest,
    holder: string,
    lent: readonly HeldLease[],
  ): Promise<LeaseResponse> {
    const { catalog, seats } = this.#options;
    const key = leaseKey({ holder, id: request.id });
    const schedule = catalog.get(request.schedule);
    const refusal = { granted: false, taken: [], failed: [], changing: false };
    if (schedule?.entry.hash !== request.version || schedule.epoch !== request.epoch) {
      return refusal;
    }
    if (this.#isChanging(schedule, request.roster)) return { ...refusal, changing: true };
    if (!seats.isVoter(schedule)) return refusal;
    this.#expireForgotten(schedule.name);
    void this.#dropReleased(schedule);
    // A lease that was granted again since its holder's promise is a new object, and so counts.
    const all = this.#listLeases(schedule.name).filter((lease) =>
      lease.key !== key && !lent.includes(lease)
    );
    const others = all.filter(({ expired }) => !expired);
    const late = all.filter((lease) => lease.expired && this.#keepsSlot(lease));
    const slots = [...others, ...late].map((lease) => lease.request.slot);
    const { maxFailures = Infinity } = schedule.definition.brakes;
    const known = {
      ...refusal,
      taken: slots.filter((slot) => slot !== undefined).slice(0, SLOTS_MAX),
      failed: this.#failedOrExpired(request),
      reported: this.#reportedFailures(request),
      holders: others.slice(0, SCHEDULE_COUNT_MAX).map((lease) => lease.holder),
      late: late.slice(0, SCHEDULE_COUNT_MAX).map((lease) => lease.holder),
    };
    if (this.#released.has({ holder, id: request.id })) return { ...known, isReleased: true };
    const isHalted = known.failed.length >= maxFailures &&
      !catalog.isRecovering(schedule.name, holder);
    const mayGrant = !isHalted &&
      this.#isSlotFree(schedule, request.slot, slots) &&
      this.#leases.size < LEASES_MAX;
    if (!mayGrant) return known;
    const error = await this.#store({ request, holder, expired: false });
    if (error === undefined) return { ...known, granted: true };
    return { ...known, problem: truncateUtf8(error.message, REASON_MAX_BYTES).text };
  }

  /** Whether the voters are changing, or differ from those that the caller knows. */
  #isChanging(schedule: Schedule, roster: string | undefined): boolean {
    const { rosters, seats } = this.#options;
    const isSame = roster === rosters.current(schedule).id;
    return !isSame || seats.currentSeal(schedule) !== undefined;
  }

  /**
   * Whether a slot can be leased. Leases from a version with more slots, or without a limit, occupy the last
   * slots.
   */
  #isSlotFree(
    schedule: Schedule,
    slot: number | undefined,
    others: (number | undefined)[],
  ): boolean {
    const { maxRepairing } = schedule.definition.brakes;
    if (maxRepairing === undefined) return true;
    const slots = countSlots(maxRepairing, () => this.#options.targeted(schedule));
    const beyond = others.filter((other) => other === undefined || other >= slots).length;
    return slot !== undefined && slot < slots - beyond && !others.includes(slot);
  }

  async #release(release: LeaseRelease, member: string): Promise<readonly string[]> {
    const name = { holder: member, id: release.id };
    const key = leaseKey(name);
    this.#released.add(name);
    // If the failure is not stored, the lease stays, and counts as a failure when it expires.
    const error = release.failed && this.#countsFailures(release) &&
      await this.#recordFailure(release, member);
    if (!error && this.#leases.has(key)) {
      this.#released.store(name);
      await this.#drop(key);
    }
    return this.#reportedFailures(release);
  }

  #recordFailure(
    { schedule, epoch }: Omit<Failure, "member">,
    member: string,
  ): ReturnType<Records["put"]> {
    const key = `${schedule}/${member}`;
    const failure = { schedule, epoch, member };
    this.#failures.set(key, failure);
    return this.#failureRecords.put(key, encodeMessage(FAILURE, failure));
  }

  #countsFailures({ schedule: name, epoch }: Omit<Failure, "member">): boolean {
    const schedule = this.#options.catalog.get(name);
    return schedule?.epoch === epoch && schedule.definition.brakes.maxFailures !== undefined;
  }

  #keepsSlot(lease: GrantedLease & Pick<HeldLease, "isDisowned">): boolean {
    const { request, holder, isDisowned } = lease;
    const schedule = this.#options.catalog.get(request.schedule);
    return !isDisowned && !this.#isForgotten(holder) && schedule?.epoch === request.epoch &&
      request.slot !== undefined;
  }

  /** Whether a lease has an effect after it has expired. */
  #mattersAfterExpiry(lease: GrantedLease): boolean {
    return this.#countsFailures(lease.request) || this.#keepsSlot(lease);
  }

  #isForgotten(holder: string): boolean {
    return !this.#options.isUp(holder) && this.#options.isForgotten(holder);
  }

  #expireForgotten(name: string): void {
    for (const lease of this.#listLeases(name).filter(({ holder }) => this.#isForgotten(holder))) {
      if (!this.#mattersAfterExpiry(lease)) void this.#drop(lease.key);
      else if (!lease.expired) void this.#store({ ...lease, expired: true });
    }
  }

  /**
   * Asks whether a holder still has an expired lease: it may have lost its state, or stopped
   * retrying the release. A holder that does not support the call counts as having disowned it.
   */
  async #askHolder(lease: HeldLease): Promise<void> {
    const { calls, isUp } = this.#options;
    if (!isUp(lease.holder) || !this.#keepsSlot(lease)) return;
    const answer = await calls.call(lease.holder, HAS_LEASE, lease.request.id);
    lease.isDisowned = answer.ok ? !answer.response : answer.failure === "unsupported";
    if (!this.#mattersAfterExpiry(lease) && this.#leases.get(lease.key) === lease) {
      await this.#drop(lease.key);
    }
  }

  /** Drops the leases of holders that are down, if another voter has received their release. */
  async #dropReleased(schedule: Schedule | undefined): Promise<void> {
    const { calls, isUp, rosters } = this.#options;
    if (schedule === undefined || this.#asking.has(schedule.name)) return;
    const ofDownHolders = this.#listLeases(schedule.name).filter(({ holder }) => !isUp(holder))
      .slice(0, ASKED_LEASES_MAX);
    if (ofDownHolders.length === 0) return;
    const roster = rosters.current(schedule);
    const asked = roster.seats.map(({ name }) => name).filter(isUp);
    const leases = ofDownHolders.map(({ holder, request: { id } }) => ({ holder, id }));
    this.#asking.add(schedule.name);
    const answers = await callAll(calls, asked, FIND_RELEASED, {
      ...callScope(schedule, roster),
      leases,
    });
    this.#asking.delete(schedule.name);
    for (const { released, failed } of answers.values()) {
      const keys = new Set(released.map(leaseKey));
      const ended = ofDownHolders.filter(({ key }) => keys.has(key));
      if (ended.length > 0) await this.#applyMergedTable(schedule, { leases: [], failed }, ended);
    }
  }

  #reportedFailures(of: Omit<Failure, "member">): string[] {
    return [...this.#failures.values()]
      .filter(({ schedule, epoch }) => schedule === of.schedule && epoch === of.epoch)
      .map(({ member }) => member).slice(0, SCHEDULE_COUNT_MAX);
  }

  #failedOrExpired(of: Omit<Failure, "member">): string[] {
    const presumed = this.#listExpired(of.schedule)
      .filter(({ request }) => request.epoch === of.epoch && this.#countsFailures(request)).map((
        { holder },
      ) => holder);
    return [...new Set([...this.#reportedFailures(of), ...presumed])].slice(0, SCHEDULE_COUNT_MAX);
  }

  #listLeases(name: string): HeldLease[] {
    return [...this.#leases.values()].filter(({ request }) => request.schedule === name);
  }

  #listExpired(name: string): HeldLease[] {
    return this.#listLeases(name).filter(({ expired }) => expired);
  }

  /** Stores a lease. Requests and copies may arrive out of order, so the duration is never shortened. */
  #store({ request, holder, expired }: GrantedLease): ReturnType<Records["put"]> {
    const key = leaseKey({ holder, id: request.id });
    const durationMs = Math.max(request.durationMs, this.#leases.get(key)?.request.durationMs ?? 0);
    const lease = { request: { ...request, durationMs }, holder, expired };
    this.#track(key, lease);
    return this.#leaseRecords.put(key, encodeMessage(STORED_LEASE, lease));
  }

  #track(key: string, lease: GrantedLease): void {
    const { clock, timers } = this.#options;
    const { request, expired } = lease;
    const expire = () =>
      void (this.#mattersAfterExpiry(lease)
        ? this.#store({ ...lease, expired: true })
        : this.#drop(key));
    this.#leases.get(key)?.disarm();
    const disarm = expired
      ? () => {}
      : timers.after(request.durationMs * CLOCK_RATE_MARGIN, expire);
    this.#leases.set(key, { ...lease, key, disarm, sinceMs: clock.nowMs() });
    if (!expired || this.#reviewed.has(request.schedule)) return;
    this.#reviewed.add(request.schedule);
    timers.after(0, () => void this.#review(request.schedule));
  }

  /** Compares the expired leases of a schedule with the other voters, for as long as it has any. */
  async #review(name: string): Promise<void> {
    const { calls, catalog, isUp, rosters, seats, timers } = this.#options;
    this.#expireForgotten(name);
    await Promise.all(this.#listExpired(name).map((lease) => this.#askHolder(lease)));
    await this.#dropReleased(catalog.get(name));
    const schedule = catalog.get(name);
    const expired = this.#listExpired(name);
    if (schedule === undefined || expired.length === 0) return void this.#reviewed.delete(name);
    if (schedule.haltedBy === undefined && seats.isVoter(schedule)) {
      const roster = rosters.current(schedule);
      const asked = roster.seats.map((seat) => seat.name).filter(isUp);
      const tables = await callAll(calls, asked, INSPECT, callScope(schedule, roster));
      if (tables.size >= quorumSize(roster.seats)) {
        const table = mergeLeaseTables([...tables.values()], roster);
        const overdue = table.leases.filter((each) =>
          each.overdue && each.epoch === schedule.epoch
        );
        const failed = new Set([...table.failed, ...overdue.map(({ holder }) => holder)]);
        catalog.haltIfFailed(name, schedule.epoch, failed);
        // No release can follow from a forgotten holder, so its failure is final.
        const final = overdue.filter(({ holder }) => this.#isForgotten(holder));
        await this.#applyMergedTable(schedule, {
          leases: table.leases.filter((lease) => !final.includes(lease)),
          failed: [...table.failed, ...final.map(({ holder }) => holder)],
        }, expired);
      }
    }
    timers.after(REVIEW_MS, () => void this.#review(name));
  }

  /**
   * Stores the failures in a merged lease table. Then drops each `expired` lease that the table lacks,
   * because it was released, perhaps with a failure. Resolves with whether the failures are durable.
   */
  async #applyMergedTable(
    { name, epoch }: Schedule,
    table: LeaseTable,
    expired: HeldLease[],
  ): Promise<boolean> {
    const of = { schedule: name, epoch };
    const failed = this.#countsFailures(of) ? table.failed : [];
    const errors = await Promise.all(failed.map((member) => this.#recordFailure(of, member)));
    if (errors.some(Boolean)) return false;
    const kept = new Set(table.leases.map(leaseKey));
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
