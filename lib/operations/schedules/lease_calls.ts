/**
 * The calls between a member that wants to repair and the voters of its schedule.
 *
 * `-max-repairing N` creates N slots. A member repairs only while a majority of the voters lease it the
 * same slot. Any two majorities share a voter, and a voter leases a slot only once. So each slot has at
 * most one holder, even in a network partition. The shared voter also knows how the previous lease ended,
 * so failed repairs are counted before the next repair starts.
 *
 * If a lease expires without a release, either the repair has taken its holder down, or the voter has
 * missed the release. Such a lease keeps its slot, and blocks further repairs as a failed repair does. It
 * halts the schedule only if a majority still has it (`voter.ts`). `succession.ts` explains how the
 * voters change.
 *
 * A member that stays out of service after a failed repair keeps its lease, so that the failure does not spread.
 * A member that is getting a fix may _borrow_ that slot: each voter first asks the holder, which promises to
 * start no repair without a new grant. A holder that does not answer may be repairing, and lends nothing.
 * @module
 */
import { REASON_MAX_BYTES, SCHEDULE_COUNT_MAX } from "../../base/limits.ts";
import type { Amount } from "../../model/amount.ts";
import type { Method } from "../../gossip/transport/peer_calls.ts";
import {
  boolean,
  count,
  type Decoded,
  list,
  optional,
  row,
  text,
  trailing,
} from "../../base/msgpack_codec.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";

/** Maximum slots of a schedule. */
export const SLOTS_MAX = 10_000;
/** Maximum leases of all schedules at one voter. */
export const LEASES_MAX: number = 2 * SLOTS_MAX;
/** Maximum number of waiting members that a voter names. */
export const WAITING_MAX = 3;
/** Maximum duration of a lease; timers cannot wait much longer. */
export const LEASE_MAX_MS: number = 20 * 24 * 3_600_000;

/** Ends a lease. */
export interface LeaseRelease {
  readonly schedule: string;
  readonly epoch: string;
  readonly id: string;
  /** Whether a repair failed under the lease. */
  readonly failed: boolean;
}

const RELEASE_FIELDS = { schedule: SCHEDULE_NAME, epoch: TOKEN, id: TOKEN, failed: boolean };
const FAILED = list(MEMBER, SCHEDULE_COUNT_MAX);

/** Asks for a lease, or extends the lease with this id. */
export type LeaseRequest = Decoded<typeof LEASE_REQUEST>;
/** A request for a lease, in a call and on a voter's disk. */
export const LEASE_REQUEST = row({
  schedule: SCHEDULE_NAME,
  /** The hash of the definition. A voter with another version or epoch refuses. */
  version: TOKEN,
  epoch: TOKEN,
  /** A random id, which is not used again after its release. */
  id: TOKEN,
  /** The index of the slot, from 0; absent without `maxRepairing`. */
  slot: optional(count(SLOTS_MAX)),
  durationMs: count(LEASE_MAX_MS),
  /** The id of the roster whose votes are counted. */
  roster: optional(TOKEN),
});

/** A voter's answer. */
export type LeaseResponse = Decoded<typeof LEASE_RESPONSE>;
const LEASE_RESPONSE = row({
  /** Whether the lease is durable at the voter. */
  granted: boolean,
  /** The slots of other leases. */
  taken: list(count(SLOTS_MAX), SLOTS_MAX),
  /** The members whose repairs have failed in this epoch, or whose leases have expired. */
  failed: FAILED,
  /** The members in `failed` that have reported their failure. */
  reported: optional(FAILED),
  /** The holders of other leases that have not expired. */
  holders: optional(FAILED),
  /** Whether the voter refuses because the voters are changing, or it knows another roster. */
  changing: optional(boolean),
  /** Why the voter could not store the lease. */
  problem: optional(text({ max: REASON_MAX_BYTES })),
  /** The holders of expired leases that keep their slots. */
  late: optional(FAILED),
  /** True if the holder has already released this lease. */
  isReleased: trailing(boolean),
});

/** Asks a voter for a lease. */
export const LEASE: Method<LeaseRequest, LeaseResponse> = {
  name: "repair.lease",
  request: LEASE_REQUEST,
  response: LEASE_RESPONSE,
};

/** Asks the holder of an expired lease whether it still has the lease with this id. */
export const HAS_LEASE: Method<string, boolean> = {
  name: "repair.holds",
  request: TOKEN,
  response: boolean,
};

/** Asks the holder of the lease with this id to lend its slot. It agrees only if it is idle. */
export const LEND: Method<string, boolean> = {
  name: "repair.lend",
  request: TOKEN,
  response: boolean,
};

/** Says to a waiting member that a slot of this schedule is free. It answers whether it is going to ask for it. */
export const SLOT_FREED: Method<string, boolean> = {
  name: "repair.freed",
  request: SCHEDULE_NAME,
  response: boolean,
};

/** A voter's answer to a release. */
export type ReleaseResponse = Decoded<typeof RELEASE_RESPONSE>;
const RELEASE_RESPONSE = row({
  /** The members that have reported a failed repair in the epoch. */
  failed: FAILED,
  /** Whether the voter may have handed the lease over to new voters that the holder does not know yet. */
  changing: boolean,
  /** The members that have waited longest for a slot. */
  waiting: trailing(list(MEMBER, WAITING_MAX)),
});

/** Ends a lease. `roster` is the id of the newest roster that the holder knows. */
export const END: Method<LeaseRelease & { readonly roster?: string | undefined }, ReleaseResponse> =
  {
    name: "repair.end",
    runsLate: true,
    request: row({ ...RELEASE_FIELDS, roster: optional(TOKEN) }),
    response: RELEASE_RESPONSE,
  };

/**
 * Counts the slots of `-max-repairing`. A percentage of the targeted members is rounded down, to at least 1.
 */
export function countSlots(maxRepairing: Amount, targeted: () => number): number {
  const slots = maxRepairing.type === "count"
    ? maxRepairing.count
    : Math.floor(Number((targeted() * maxRepairing.percent / 100).toFixed(6)));
  return Math.min(SLOTS_MAX, Math.max(1, slots));
}
