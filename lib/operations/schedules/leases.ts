/**
 * The member's side of repair leases (`lease_calls.ts`): it gets, extends and releases them.
 * @module
 */
import { listSome } from "../../base/lists.ts";
import { backoffMs } from "../../base/platform/backoff.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  count,
  decodeMessage,
  encodeMessage,
  list,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN, VOTERS_MAX } from "../../model/schedule_codec.ts";
import {
  countSlots,
  END,
  HAS_LEASE,
  LEASE,
  LEASE_MAX_MS,
  type LeaseRelease,
  type LeaseResponse,
  LEND,
  type ReleaseResponse,
  SLOT_FREED,
  SLOTS_MAX,
} from "./lease_calls.ts";
import { haltedBlock, type RepairBlock } from "./repair_log.ts";
import { quorumSize, type Roster, type Rosters } from "./rosters.ts";

/** Extra duration of a lease, for the calls and for the durable record that precede the action. */
const START_MS = 20_000;
/** Maximum number of slots that one request tries, one after another. */
const SLOT_ATTEMPTS = 3;
/** How long, and how often, a request is repeated while the voters change. */
const CHANGE_WAIT_MS = 3_000;
const CHANGE_POLL_MS = 200;
/**
 * Maximum number of releases that are being retried. Beyond it, a voter that missed one lets the lease
 * expire.
 */
const RETRIED_MAX = 100;
/** A voter that leaves this many releases unanswered does not count toward the quorum for a new lease. */
const BACKLOG_MAX = 8;

/**
 * After a refusal, a slow node waits for a random time of up to `factor` times the duration of its request.
 * Requests that overlap split the votes, so without this nobody might get the lease.
 */
const SLOW_BACKOFF = { factor: 10, maxMs: 30_000 };

/** The releases that a slow voter has not answered. */
interface ReleaseBacklog {
  /** The ids of up to `BACKLOG_MAX` of their leases. */
  readonly ids: Set<string>;
  /** The one call that is under way. */
  pending?: Promise<ReleaseResponse | undefined> | undefined;
}

/** The durable part of a lease, with which a later session releases it. */
export interface StoredLease extends LeaseRelease {
  /** The voters that may have granted the lease. */
  readonly arbiters: readonly string[];
  /** The leased slot; absent without `-max-repairing`, and once the release has begun. */
  slot?: number;
  /** The check whose repair has rebooted the machine under this lease. */
  rebootedBy?: string;
}

/** A lease of this node, from its first request to its release. */
export interface Lease extends StoredLease {
  id: string;
  arbiters: readonly string[];
  /** The id of the roster that `arbiters` belong to; absent before a request, and after a restart. */
  roster?: string;
  failed: boolean;
  /** The time until which a majority has granted the lease, by this node's monotonic clock. */
  untilMs: number;
  /** Whether it is only kept after a failure, and no repair uses it or asks for it. */
  isIdle?: () => boolean;
}

const STORED_LEASE = row<StoredLease>({
  schedule: SCHEDULE_NAME,
  epoch: TOKEN,
  id: TOKEN,
  failed: boolean,
  arbiters: list(MEMBER, VOTERS_MAX),
  slot: optional(count(SLOTS_MAX)),
  rebootedBy: optional(text({ max: CHECK_NAME_MAX_BYTES })),
});

export interface LeasesOptions extends Runtime {
  /** The name of this node. */
  readonly self: string;
  readonly catalog: Pick<Catalog, "get" | "haltIfFailed">;
  readonly rosters: Pick<Rosters, "current">;
  /** Counts the members that a schedule targets and that have not failed. */
  readonly targeted: (schedule: Schedule) => number;
  /** Whether a member is alive or suspect. */
  readonly isUp: (name: string) => boolean;
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
}

/** The voters' responses to one request, added up. */
interface Votes {
  granted: number;
  readonly taken: Set<number>;
  readonly failed: Set<string>;
  readonly reported: Set<string>;
  readonly holders: Set<string>;
  readonly late: Set<string>;
  changing: boolean;
  isReleased?: boolean;
  problem?: string;
}

/** The leases of one node. */
export class Leases {
  readonly #options: LeasesOptions;
  readonly #records: Records;
  /** By id: the leases whose release has not begun. */
  readonly #held = new Map<string, Lease>();
  /** The ids of the leases that have a slot according to the disk. */
  readonly #storedWithSlot = new Set<string>();
  /** By voter, from an unanswered release until the next answer. */
  readonly #backlogs = new Map<string, ReleaseBacklog>();
  /** By schedule: the refusal that a slow node repeats without asking. */
  readonly #refusals = new Map<string, RepairBlock>();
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
    for (const lease of this.restored) {
      this.#held.set(lease.id, lease);
      if (lease.slot !== undefined) this.#storedWithSlot.add(lease.id);
    }
    options.calls.serve(HAS_LEASE, (id) => this.#held.has(id));
    options.calls.serve(LEND, (id) => this.#lend(id));
  }

  #lend(id: string): boolean {
    const lease = this.#held.get(id);
    if (!lease?.isIdle?.()) return false;
    // The next repair must ask the voters, which refuse while the borrower repairs.
    lease.untilMs = -Infinity;
    return true;
  }

  /**
   * Returns the lease of a schedule that this node keeps across a reboot, if any. `rebootedBy` is the check
   * whose repair has just rebooted the machine.
   */
  keep(schedule: string, rebootedBy: string | undefined): Lease | undefined {
    const lease = this.restored.find((each) =>
      each.schedule === schedule && each.slot !== undefined && (rebootedBy ?? each.rebootedBy)
    );
    if (lease && rebootedBy) this.#store(Object.assign(lease, { rebootedBy }));
    return lease;
  }

  /** Gets a lease that covers a repair of `repairMs`. Resolves with the reason if none is available now. */
  async acquire(schedule: Schedule, repairMs: number): Promise<Lease | RepairBlock> {
    const { calls, clock, random, self, timers } = this.#options;
    const refusal = this.#refusals.get(schedule.name);
    if (refusal !== undefined) return refusal;
    const startMs = clock.nowMs();
    const result = await this.#findLease(schedule, repairMs);
    if ("why" in result && result.why === "no_lease" && calls.isSlow(self)) {
      const maxMs = Math.min(SLOW_BACKOFF.maxMs, SLOW_BACKOFF.factor * (clock.nowMs() - startMs));
      this.#refusals.set(schedule.name, result);
      timers.after(random.next() * maxMs, () => this.#refusals.delete(schedule.name));
    }
    return result;
  }

  async #findLease(schedule: Schedule, repairMs: number): Promise<Lease | RepairBlock> {
    const { isUp, random, rosters, targeted } = this.#options;
    const { maxRepairing } = schedule.definition.brakes;
    const roster = rosters.current(schedule);
    const arbiters = roster.seats.map(({ name }) => name).filter(isUp);
    // Each request that fails would add another release to the backlog.
    const responsive = arbiters.filter((name) =>
      (this.#backlogs.get(name)?.ids.size ?? 0) < BACKLOG_MAX
    );
    if (responsive.length < quorumSize(roster.seats)) return noQuorumBlock(roster);
    const slots = maxRepairing && countSlots(maxRepairing, () => targeted(schedule));
    let free = Array.from({ length: slots ?? 0 }, (_, slot) => slot);
    for (let attempt = 1;; attempt++) {
      const slot = free[Math.floor(random.next() * free.length)];
      const lease: Lease = {
        schedule: schedule.name,
        epoch: schedule.epoch,
        id: this.#makeId(),
        ...(slot !== undefined && { slot }),
        arbiters,
        failed: false,
        untilMs: -Infinity,
      };
      this.#held.set(lease.id, lease);
      this.#store(lease);
      const { block, votes } = await this.#request(schedule, lease, repairMs);
      if (block === undefined) {
        this.#deleteStale();
        return lease;
      }
      void this.release(lease);
      // Only a request for a taken slot shows whether it can be borrowed.
      const mayBorrow = schedule.recovering.includes(this.#options.self);
      const untried = free.filter((other) => other !== slot);
      const untaken = untried.filter((other) => !votes.taken.has(other));
      free = mayBorrow && untaken.length === 0 ? untried : untaken;
      const mayFindSlot = block.why === "no_lease" && votes.taken.size > 0 && free.length > 0;
      if (!mayFindSlot || attempt === SLOT_ATTEMPTS) return block;
    }
  }

  /** Extends a lease to cover a repair that starts now. Resolves with the reason if that fails. */
  async extend(
    schedule: Schedule,
    lease: Lease,
    repairMs: number,
  ): Promise<RepairBlock | undefined> {
    if (!lease.failed && this.covers(lease, repairMs + START_MS / 2)) return undefined;
    const { block, votes } = await this.#request(schedule, lease, repairMs);
    if (block === undefined || !votes.isReleased || !this.#held.has(lease.id)) return block;
    // An earlier session has released this lease, but could not store that. Its id is never granted again.
    const ending = this.release({ ...lease });
    lease.id = this.#makeId();
    this.#held.set(lease.id, lease);
    this.#store(lease);
    await ending;
    return (await this.#request(schedule, lease, repairMs)).block;
  }

  /** Whether a lease lasts for at least this time from now. */
  covers(lease: Lease, durationMs: number): boolean {
    return this.#options.clock.nowMs() + durationMs <= lease.untilMs;
  }

  /** Records that a repair has failed under a lease. */
  fail(lease: Lease): void {
    lease.failed = true;
    this.#store(lease);
  }

  /** Ends a lease. Resolves after the first attempt; voters that did not answer are asked again. */
  async release(lease: Lease, attempt = 0): Promise<void> {
    const { catalog, isUp, random, rosters, timers } = this.#options;
    const failed = new Set<string>();
    const waiting = new Set<string>();
    // A refused request frees nothing, and its member must not make the others ask in vain.
    const freesSlot = lease.slot !== undefined && lease.untilMs > -Infinity;
    lease.untilMs = -Infinity;
    delete lease.slot;
    if (this.#held.delete(lease.id)) this.#store(lease);
    const schedule = catalog.get(lease.schedule);
    const roster = schedule && rosters.current(schedule);
    if (roster !== undefined && roster.id !== lease.roster) {
      // Ask the former voters once too. They have handed the lease over only if they chose their
      // successors, not if an operator changed the voters.
      const former = attempt === 0 ? lease.arbiters.filter(isUp) : [];
      lease.arbiters = [...new Set([...roster.seats.map(({ name }) => name), ...former])];
      lease.roster = roster.id;
    }
    await Promise.all(
      lease.arbiters.filter(isUp).map(async (voter) => {
        const response = await this.#endPaced(voter, lease);
        if (response === undefined) return;
        if (!response.changing) lease.arbiters = lease.arbiters.filter((name) => name !== voter);
        for (const member of response.failed) failed.add(member);
        for (const member of response.waiting ?? []) waiting.add(member);
        catalog.haltIfFailed(lease.schedule, lease.epoch, failed);
      }),
    );
    if (freesSlot) void this.#passOn(lease.schedule, waiting);
    if (lease.arbiters.length === 0 || this.#retried >= RETRIED_MAX) {
      for (const { ids } of this.#backlogs.values()) ids.delete(lease.id);
      return void this.#write(lease.id, undefined);
    }
    this.#retried++;
    timers.after(backoffMs({ attempt, firstMs: 1_000, maxMs: 30_000, random }), () => {
      this.#retried--;
      void this.release(lease, attempt + 1);
    });
  }

  /** Wakes the first of these members that still waits for a slot. */
  async #passOn(schedule: string, waiting: Iterable<string>): Promise<void> {
    const { calls, isUp } = this.#options;
    for (const member of [...waiting].filter(isUp)) {
      const answer = await calls.call(member, SLOT_FREED, schedule);
      if (answer.ok && answer.response) return;
    }
  }

  /** Like `#end`, but a slow voter gets one call at a time. If that call fails, the waiting ones fail too. */
  async #endPaced(voter: string, lease: Lease): Promise<ReleaseResponse | undefined> {
    const slow = this.#backlogs.get(voter);
    let response;
    if (slow === undefined) response = await this.#end(voter, lease);
    else if (slow.pending) response = await slow.pending && await this.#end(voter, lease);
    else {
      slow.pending = this.#end(voter, lease);
      response = await slow.pending;
      slow.pending = undefined;
    }
    if (response !== undefined) this.#backlogs.delete(voter);
    else {
      const backlog = this.#backlogs.get(voter) ?? { ids: new Set<string>() };
      if (backlog.ids.size < BACKLOG_MAX) backlog.ids.add(lease.id);
      this.#backlogs.set(voter, backlog);
    }
    return response;
  }

  async #end(voter: string, lease: Lease): Promise<ReleaseResponse | undefined> {
    const { calls } = this.#options;
    const ended = await calls.call(voter, END, lease);
    return ended.ok ? ended.response : undefined;
  }

  /** Deletes the records that a full disk has left. A later session would take one for the current lease. */
  #deleteStale(): void {
    for (const id of this.#storedWithSlot.difference(this.#held)) void this.#write(id, undefined);
  }

  #makeId(): string {
    return this.#options.random.bytes(12).toHex();
  }

  /** Stores a lease lazily. It becomes durable together with the record of the action, which follows. */
  #store(lease: Lease): void {
    const stored = { ...lease, arbiters: lease.arbiters.slice(0, VOTERS_MAX) };
    void this.#write(lease.id, stored);
  }

  async #write(id: string, lease: StoredLease | undefined): Promise<void> {
    const bytes = lease && encodeMessage(STORED_LEASE, lease);
    const error = await this.#records.put(id, bytes, { lazy: true });
    if (error) return;
    if (lease?.slot === undefined) this.#storedWithSlot.delete(id);
    else this.#storedWithSlot.add(id);
  }

  /** Requests a lease. Retries for `CHANGE_WAIT_MS` while the voters are changing. */
  async #request(
    schedule: Schedule,
    lease: Lease,
    repairMs: number,
  ): Promise<{ block?: RepairBlock; votes: Votes }> {
    const { clock, rosters, timers } = this.#options;
    const durationMs = Math.min(LEASE_MAX_MS, repairMs + START_MS);
    const deadlineMs = clock.nowMs() + CHANGE_WAIT_MS;
    for (;;) {
      const roster = rosters.current(schedule);
      const sentMs = clock.nowMs();
      const votes = await this.#collectVotes(schedule, roster, lease, durationMs);
      const block = this.#isExempt(schedule, roster)
        ? undefined
        : this.#failureBlock(schedule, lease, votes);
      if (block !== undefined) return { block, votes };
      if (votes.granted >= quorumSize(roster.seats)) {
        lease.untilMs = Math.max(lease.untilMs, sentMs + durationMs);
        return { votes };
      }
      if (votes.late.size > 0) {
        const isQueued = votes.taken.size > votes.late.size;
        return { block: { ...slotsKeptBlock(schedule, votes.late), isQueued }, votes };
      }
      if (votes.taken.size > 0) return { block: this.#explainTaken(schedule, votes), votes };
      if (!votes.changing || clock.nowMs() >= deadlineMs) {
        return { block: noQuorumBlock(roster, votes.problem), votes };
      }
      await new Promise<void>((resolve) => timers.after(CHANGE_POLL_MS, resolve));
    }
  }

  /** Whether `-max-failures` does not apply, because this member is getting a fix. */
  #isExempt({ recovering }: Schedule, { seats }: Roster): boolean {
    const { self, isUp } = this.#options;
    const able = seats.filter(({ name }) => isUp(name));
    return recovering.includes(self) && able.length >= quorumSize(seats);
  }

  /** An operator who waits for a deployment must not learn of a dead holder only when its lease expires. */
  #explainTaken({ isStaged, isWithdrawn }: Schedule, { holders }: Votes): RepairBlock {
    const [down] = [...holders].filter((name) => !this.#options.isUp(name)).sort();
    if (down === undefined || !(isStaged || isWithdrawn)) return slotsTakenBlock();
    const reason = `${down} is down, and may still be repairing (-max-repairing); ` +
      `if it is switched off, "gcheck forget ${down}" frees its lease`;
    return { ...slotsTakenBlock(), reason };
  }

  /** Returns the block that `-max-failures` imposes, if any. */
  #failureBlock(schedule: Schedule, lease: Lease, votes: Votes): RepairBlock | undefined {
    const { catalog, self, targeted } = this.#options;
    const { maxFailures = Infinity, maxRepairing } = schedule.definition.brakes;
    const { reported, failed, holders } = votes;
    if (lease.failed) { for (const members of [reported, failed]) members.add(self); }
    if (catalog.haltIfFailed(schedule.name, schedule.epoch, reported)) {
      return haltedBlock(schedule, [...reported].sort());
    }
    if (failed.size >= maxFailures) return unreportedBlock(schedule, failed.difference(reported));
    // One voter may still count a lease as running although the others have leased its slot again.
    const slots = maxRepairing ? countSlots(maxRepairing, () => targeted(schedule)) : Infinity;
    const reached = failed.union(holders).add(self).size;
    return reached >= maxFailures + slots ? this.#explainTaken(schedule, votes) : undefined;
  }

  /** Resolves as soon as a majority has granted the lease, or no longer can. */
  #collectVotes(
    { entry }: Schedule,
    roster: Roster,
    lease: Lease,
    durationMs: number,
  ): Promise<Votes> {
    const asked = roster.seats.map(({ name }) => name).filter(this.#options.isUp);
    if (lease.roster !== roster.id) {
      // The lease may have been copied to all voters of the new roster.
      if (lease.roster !== undefined) lease.arbiters = roster.seats.map(({ name }) => name);
      lease.roster = roster.id;
    }
    lease.arbiters = [...new Set([...lease.arbiters, ...asked])];
    const majority = quorumSize(roster.seats);
    const request = { ...lease, version: entry.hash, durationMs };
    const votes: Votes = {
      granted: 0,
      taken: new Set(),
      failed: new Set(),
      reported: new Set(),
      holders: new Set(),
      late: new Set(),
      changing: false,
    };
    const decided = Promise.withResolvers<Votes>();
    let open = asked.length;
    if (open === 0) decided.resolve(votes);
    asked.forEach(async (voter) => {
      const answer = await this.#options.calls.call(voter, LEASE, request);
      open--;
      if (answer.ok) addVote(votes, voter, answer.response);
      if (votes.granted >= majority || votes.granted + open < majority) decided.resolve(votes);
    });
    return decided.promise;
  }
}

function addVote(votes: Votes, voter: string, response: LeaseResponse): void {
  const { granted, taken, failed, reported = failed, holders = [], changing, problem } = response;
  if (granted) votes.granted++;
  if (changing) votes.changing = true;
  if (response.isReleased) votes.isReleased = true;
  if (problem) votes.problem = `${voter} cannot store it: ${problem}`;
  for (const slot of taken) votes.taken.add(slot);
  for (const member of failed) votes.failed.add(member);
  for (const member of reported) votes.reported.add(member);
  for (const member of holders) votes.holders.add(member);
  for (const member of response.late ?? []) votes.late.add(member);
}

function slotsTakenBlock(): RepairBlock {
  return {
    why: "no_lease",
    reason: "other members are repairing (-max-repairing)",
    isQueued: true,
  };
}

function slotsKeptBlock({ name }: Schedule, members: ReadonlySet<string>): RepairBlock {
  const names = listSome([...members].sort(), 1);
  const reason = `${names} did not come back ` +
    `and pass after a repair (-max-repairing); "gcheck schedule resume ${name}" ends the wait`;
  return { why: "no_lease", reason };
}

function unreportedBlock({ name }: Schedule, members: ReadonlySet<string>): RepairBlock {
  const names = listSome([...members].sort(), 1);
  const reason = `${names} did not report ` +
    `the end of a repair (-max-failures); "gcheck schedule resume ${name}" ends the wait`;
  return { why: "no_lease", reason };
}

function noQuorumBlock({ seats }: Roster, problem?: string): RepairBlock {
  const arbiters = seats.map(({ name }) => name).join(", ");
  const reason = `no majority of the arbiters (${arbiters}) grants a lease`;
  return { why: "no_lease", reason: problem === undefined ? reason : `${reason}; ${problem}` };
}
