/**
 * Replaces the voters of a schedule that retire or have been missing for long. It also gives a
 * seat back to a voter that has lost its state. Any voter may start such a change at any time. It has
 * four steps:
 *
 * 1. _Seal._ A majority of the roster durably stops granting leases, and returns its lease tables.
 * 2. _Copy._ A majority of the next roster stores the merge of these tables.
 * 3. _Accept._ A majority of the old roster accepts the next roster.
 * 4. _Publish._ The next roster is written to the replicated map, and grants leases from then on.
 *
 * Invariants:
 * - A roster has only one successor, however many voters propose one: steps 1 and 3 are single-decree Paxos
 *   (Lamport, "Paxos Made Simple"). If a proposer dies, the sealed voters propose again. A proposal that
 *   one of them has accepted was already copied, and needs only steps 3 and 4.
 * - No lease or failure is lost, so any number of seats may change at once. A lease needs the votes of a
 *   majority of one roster, and that majority overlaps the sealed majority. So after step 1, the old roster
 *   grants nothing more, and the tables contain every lease and failure that counts. After step 2, every
 *   majority of the next roster has a member that knows them.
 * - A member that has lost its state does not vote. A seat names a member and the random id of its state,
 *   which step 2 returns. A member with another id neither grants nor promises until a later step 2 has given
 *   it the table.
 * - A seat without an id has never voted. If such seats and lost states leave no majority, then all remaining
 *   voters together count as a majority in steps 1 and 3. This is safe, because every earlier majority
 *   includes one of them, and no later majority can form without them. It does not apply if the lost states
 *   alone are a majority.
 * - Clocks and the membership decide only when a change is tried, and who is proposed.
 *
 * Generation 0 has no state ids, so it is replaced at once by a roster of the same members.
 * @module
 */
import { GossipcheckError } from "../../base/errors.ts";
import { isTooOld } from "../../base/features.ts";
import { rendezvous } from "../../base/rendezvous.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { TargetedMember } from "../../model/target.ts";
import { backoffMs } from "../../base/platform/backoff.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import type { Voter } from "./voter.ts";
import {
  ACCEPT,
  callAll,
  callScope,
  COPY,
  type LeaseTable,
  mergeLeaseTables,
  type Proposal,
  SEAL,
} from "./voter_calls.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { VOTERS_MAX } from "../../model/schedule_codec.ts";
import { hasNamedVoters } from "./definition.ts";
import {
  chooseVoters,
  quorumSize,
  type Roster,
  type Rosters,
  type Seat,
  type VoterCandidate,
} from "./rosters.ts";
import type { Seats } from "./seats.ts";

/** An automatically chosen voter is replaced when it has been missing for this long. */
export const REPLACE_AFTER_MS: number = 10 * 60_000;
/** How often a voter checks whether the roster must change. */
const WATCH_MS = 5_000;
/** The voters' first checks are staggered by this delay, so that their proposals rarely collide. */
const STAGGER_MS = 500;
/** Longest delay between two attempts. */
const RETRY_MAX_MS = 30_000;
/** Attempts in which generation 0 waits for all voters that are up. */
const FIRST_ATTEMPTS = 3;
/** Maximum number of members without a seat that one attempt asks. */
const CANDIDATES_MAX = 2 * VOTERS_MAX;

/** The membership, as the choice of voters needs it. */
export interface VoterMembers {
  /** The members that are alive or suspect and run schedules, this node included. */
  scheduling(): readonly TargetedMember[];
  /** A member in any state, this node included; `undefined` if it is unknown or forgotten. */
  member(name: string): (VoterCandidate & { readonly version?: string }) | undefined;
}

export interface SuccessionOptions extends Runtime {
  /** The name of this node. */
  readonly self: string;
  readonly catalog: Pick<Catalog, "get">;
  readonly rosters: Rosters;
  readonly seats: Seats;
  readonly voter: Pick<Voter, "leaseTable" | "adopt">;
  readonly members: VoterMembers;
  /** Whether a member is alive or suspect. */
  readonly isUp: (name: string) => boolean;
  /** Whether a member is forgotten. A retiring member is forgotten before it stops, and still votes. */
  readonly isForgotten: (name: string) => boolean;
  readonly calls: PeerCalls;
}

/** A voter's volatile state for one schedule. */
interface Watch {
  /** Since when each voter is missing, by name. */
  missingSinceMs: ReadonlyMap<string, number>;
  /** Attempts since the roster last needed no change. */
  attempts: number;
  /** The highest ballot seen. */
  ballot: number;
}

/** One attempt to change a roster. */
interface Plan {
  /** The present voters that can vote, and how many of them must. */
  readonly participants: string[];
  readonly quorum: number;
  /** The next voters, and those of them that can take the lease table. */
  readonly names: string[];
  readonly copied: string[];
}

/** What every step of an attempt needs. */
interface RosterChange {
  readonly schedule: Schedule;
  /** The roster that is replaced. */
  readonly roster: Roster;
  readonly plan: Plan;
}

/** The result of step 1. */
interface Sealed {
  readonly ballot: number;
  readonly tables: LeaseTable[];
  /** The seats of the latest proposal that a voter has accepted, if any. */
  readonly acceptedSeats: readonly Seat[] | undefined;
}

/** Takes part in the changes of the voters of all schedules. */
export class Succession {
  readonly #options: SuccessionOptions;
  /** The schedules of which this node is a voter, by name. */
  readonly #watches = new Map<string, Watch>();

  constructor(options: SuccessionOptions) {
    this.#options = options;
    const { voter, calls, seats } = options;
    calls.serve(SEAL, async (request) => {
      const schedule = seats.matchingSchedule(request);
      if (schedule === undefined) return undefined;
      const promised = seats.promise(schedule, request);
      const seal = seats.currentSeal(schedule);
      const table = voter.leaseTable(schedule);
      return await promised ? { ...seal!, table } : seal && { ballot: seal.ballot };
    });
    calls.serve(COPY, async ({ table, ...scope }) => {
      const schedule = seats.matchingSchedule(scope);
      if (schedule === undefined || (table && !await voter.adopt(schedule, table))) {
        return undefined;
      }
      return await seats.stateId();
    });
    calls.serve(ACCEPT, async (request) => {
      const schedule = seats.matchingSchedule(request);
      return schedule !== undefined && await seats.accept(schedule, request.proposal);
    });
  }

  /** The voters of a schedule that are down or have lost their state. */
  missing(schedule: Schedule): string[] {
    const { isUp, rosters } = this.#options;
    const stateless = rosters.stateless(schedule);
    return seatNames(rosters.current(schedule).seats)
      .filter((name) => !isUp(name) || stateless.includes(name));
  }

  /** To be called at the start, and when a schedule or its roster has changed. */
  update(name: string): void {
    const rank = this.#seatIndex(name);
    if (rank < 0 || this.#watches.has(name)) return;
    const watch = { missingSinceMs: new Map(), attempts: 0, ballot: 0 };
    this.#watches.set(name, watch);
    this.#options.timers.after((rank + 1) * STAGGER_MS, () => void this.#review(name, watch));
  }

  /** The index of this node's seat; -1 if it has none. */
  #seatIndex(name: string): number {
    const { catalog, rosters, self } = this.#options;
    const schedule = catalog.get(name);
    return schedule ? seatNames(rosters.current(schedule).seats).indexOf(self) : -1;
  }

  async #review(name: string, watch: Watch): Promise<void> {
    const { catalog, clock, random, rosters, seats, self, timers } = this.#options;
    if (this.#seatIndex(name) < 0) {
      this.#watches.delete(name);
      return;
    }
    const schedule = catalog.get(name)!;
    if (!seats.isVoter(schedule) && !rosters.stateless(schedule).includes(self)) {
      await this.#tryWrite(rosters.publishStateLoss(schedule));
    }
    watch.missingSinceMs = new Map(
      this.missing(schedule).map((name) => [name, watch.missingSinceMs.get(name) ?? clock.nowMs()]),
    );
    const isSettled = !this.#needsChange(schedule, watch) || await this.#tryChange(schedule, watch);
    watch.attempts = isSettled ? 0 : watch.attempts + 1;
    const delayMs = isSettled
      ? WATCH_MS
      : backoffMs({ attempt: watch.attempts, firstMs: STAGGER_MS, maxMs: RETRY_MAX_MS, random });
    timers.after(delayMs, () => void this.#review(name, watch));
  }

  #needsChange(schedule: Schedule, watch: Watch): boolean {
    const { isUp, rosters, seats } = this.#options;
    const { generation, seats: present } = rosters.current(schedule);
    if (seatNames(present).filter(isUp).length < quorumSize(present)) return false;
    return generation === 0 || seats.currentSeal(schedule) !== undefined ||
      rosters.stateless(schedule).some(isUp) ||
      !hasSameNames(this.#choose(schedule, watch, isUp), seatNames(present));
  }

  /** Chooses the members of the next roster. `canVote`: whether a member can take a seat now. */
  #choose(schedule: Schedule, watch: Watch, canVote: (name: string) => boolean): string[] {
    const { clock, isForgotten, members, rosters } = this.#options;
    const names = seatNames(rosters.current(schedule).seats);
    if (hasNamedVoters(schedule.definition)) return names;
    const known = names.filter((name) => !isForgotten(name))
      .flatMap((name) => members.member(name) ?? []);
    const kept = known.filter(({ name }) =>
      clock.nowMs() - (watch.missingSinceMs.get(name) ?? Infinity) < REPLACE_AFTER_MS
    ).sort((a, b) => Number(canVote(b.name)) - Number(canVote(a.name)));
    // A full roster needs no list of all members.
    if (kept.length === VOTERS_MAX && !kept.some(({ ephemeral }) => ephemeral)) return names;
    const others = this.#candidates().filter(({ name }) => canVote(name) && !isForgotten(name));
    const chosen = chooseVoters(schedule.name, others, kept);
    // Do not shrink to one voter: two voters and a third that may return are safer.
    const isWorse = chosen.length === 1 &&
      known.filter(({ ephemeral }) => !ephemeral).length >= 3;
    return isWorse || chosen.length === 0 ? names : chosen;
  }

  #candidates(): VoterCandidate[] {
    const { members } = this.#options;
    return members.scheduling().flatMap(({ name }) => members.member(name) ?? [])
      .filter((member) => !isTooOld(member));
  }

  /** Tries one change. Resolves with whether the next roster is published. */
  async #tryChange(schedule: Schedule, watch: Watch): Promise<boolean> {
    const roster = this.#options.rosters.current(schedule);
    const plan = await this.#plan(schedule, roster, watch);
    if (plan === undefined) return false;
    const change = { schedule, roster, plan };
    const sealed = await this.#seal(change, watch);
    if (sealed === undefined) return false;
    // A proposal that a voter has accepted may already be chosen, so it must be proposed again.
    const next = sealed.acceptedSeats ?? await this.#copy(change, sealed.tables);
    if (next === undefined) return false;
    if (!await this.#accept(change, { ballot: sealed.ballot, seats: next })) return false;
    return await this.#publish(change, next);
  }

  /** Step 1. Resolves with undefined if too few voters have promised. */
  async #seal({ schedule, roster, plan }: RosterChange, watch: Watch): Promise<Sealed | undefined> {
    const { calls, random, seats } = this.#options;
    const ballot = Math.max(watch.ballot, seats.currentSeal(schedule)?.ballot ?? 0) + 1;
    watch.ballot = ballot;
    const request = { ...callScope(schedule, roster), ballot, attempt: random.bytes(8).toHex() };
    const replies = await callAll(calls, plan.participants, SEAL, request);
    const seals = [...replies.values()];
    watch.ballot = Math.max(ballot, ...seals.map((seal) => seal.ballot));
    const tables = seals.flatMap(({ table }) => table ?? []);
    if (tables.length < plan.quorum) return undefined;
    const proposals = seals.flatMap(({ accepted }) => accepted ?? []);
    const [latest] = proposals.sort((a, b) => b.ballot - a.ballot);
    return { ballot, tables, acceptedSeats: latest?.seats };
  }

  /** Step 2. Resolves with the next seats; undefined if too few of their members have stored the table. */
  async #copy(
    { schedule, roster, plan }: RosterChange,
    tables: LeaseTable[],
  ): Promise<Seat[] | undefined> {
    const { calls, rosters } = this.#options;
    const request = { ...callScope(schedule, roster), table: mergeLeaseTables(tables, roster) };
    const ids = await callAll(calls, plan.copied, COPY, request);
    if (ids.size < quorumSize(plan.names)) return undefined;
    const stateless = rosters.stateless(schedule);
    const intact = roster.seats.filter(({ name }) => !stateless.includes(name));
    return seatsFor(plan.names, ids, intact);
  }

  /** Step 3. Resolves with whether enough voters have accepted. */
  async #accept({ schedule, roster, plan }: RosterChange, proposal: Proposal): Promise<boolean> {
    const request = { ...callScope(schedule, roster), proposal };
    const accepted = await callAll(this.#options.calls, plan.participants, ACCEPT, request);
    return accepted.size >= plan.quorum;
  }

  /** Step 4. Resolves with whether this node has written the next roster. */
  async #publish({ schedule, roster }: RosterChange, next: readonly Seat[]): Promise<boolean> {
    const { log, rosters } = this.#options;
    if (!await this.#tryWrite(rosters.publishNext(schedule, roster, next))) return false;
    const [before, arbiters] = [roster.seats, next].map((each) => seatNames(each).join(","));
    if (before !== arbiters) {
      const fields = { schedule: schedule.name, before, arbiters };
      log.write("info", "arbiters_replaced", "replaced arbiters of a schedule", fields);
    }
    return true;
  }

  /**
   * Asks the voters and some other members whether they can take part in a change. Resolves with
   * `undefined` if the change is impossible or would change nothing, so that no voter is sealed in vain.
   */
  async #plan(
    schedule: Schedule,
    roster: Roster,
    watch: Watch,
  ): Promise<Plan | undefined> {
    const { calls, isUp, rosters, seats } = this.#options;
    const present = seatNames(roster.seats);
    const wanted = this.#choose(schedule, watch, isUp);
    // Also ask a varying set of spare members, in case the preferred ones cannot take a seat.
    const spare = hasSameNames(wanted, present) && watch.missingSinceMs.size === 0
      ? []
      : rendezvous(
        `${schedule.name} ${watch.attempts}`,
        this.#candidates().filter(({ ephemeral }) => !ephemeral).map(({ name }) => name),
        CANDIDATES_MAX,
      );
    const asked = [...new Set([...present, ...wanted, ...spare])].filter(isUp);
    const ids = await callAll(calls, asked, COPY, callScope(schedule, roster));
    const participants = seatNames(
      roster.seats.filter(({ name, stateId }) =>
        ids.has(name) && (roster.generation === 0 || ids.get(name) === stateId)
      ),
    );
    const stateless = rosters.stateless(schedule);
    const quorum = successionQuorum(
      roster.seats,
      stateless.filter((it) => !participants.includes(it)),
    );
    const names = this.#choose(schedule, watch, (name) => ids.has(name));
    const isNeeded = roster.generation === 0
      // A voter that is up may get the definition late.
      ? present.every((name) => ids.has(name) || !isUp(name)) ||
        watch.attempts >= FIRST_ATTEMPTS
      : !hasSameNames(names, present) || stateless.some((name) => ids.has(name));
    const copied = names.filter((name) => ids.has(name));
    const isPossible = participants.length >= quorum && copied.length >= quorumSize(names);
    if (!isPossible || !(isNeeded || seats.currentSeal(schedule))) return undefined;
    return { participants, quorum, names, copied };
  }

  /** Resolves with false if another node was first or the disk is full; the next review retries. */
  async #tryWrite(write: Promise<void>): Promise<boolean> {
    try {
      await write;
      return true;
    } catch (error) {
      if (error instanceof GossipcheckError) return false;
      throw error;
    }
  }
}

/** The number of votes needed to replace a roster, given that the `stateless` voters cannot vote. */
function successionQuorum(seats: readonly Seat[], stateless: readonly string[]): number {
  const majority = quorumSize(seats);
  const lost = seats.filter(({ name, stateId }) => stateId && stateless.includes(name));
  return lost.length < majority ? Math.min(majority, seats.length - stateless.length) : majority;
}

/**
 * Builds the next seats. A member that has missed the copy keeps its state id, because it still knows every
 * lease that it has granted.
 */
function seatsFor(names: string[], ids: ReadonlyMap<string, string>, before: Seat[]): Seat[] {
  return names.map((name) => ({
    name,
    stateId: ids.get(name) ?? before.find((seat) => seat.name === name)?.stateId,
  }));
}

function seatNames(seats: readonly Seat[]): string[] {
  return seats.map(({ name }) => name);
}

function hasSameNames(names: readonly string[], others: readonly string[]): boolean {
  return names.length === others.length && names.every((name) => others.includes(name));
}
