/**
 * The calls between the voters of a schedule: they compare their leases (`voter.ts`), and agree
 * on their successors (`succession.ts`).
 * @module
 */
import { SCHEDULE_COUNT_MAX } from "../../base/limits.ts";
import {
  boolean,
  count,
  type Decoded,
  type Fields,
  list,
  optional,
  row,
} from "../../base/msgpack_codec.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Schedule } from "./catalog.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";
import { LEASE_MAX_MS, type LeaseRequest, LEASES_MAX, SLOTS_MAX } from "./lease_calls.ts";
import { quorumSize, type Roster, SEATS } from "./rosters.ts";

/**
 * The version, epoch and roster of a schedule as the caller knows them. If any of them differs at the callee,
 * it refuses the call.
 */
export interface CallScope extends Pick<LeaseRequest, "schedule" | "version" | "epoch"> {
  /** The id of the roster. */
  readonly roster: string;
}

/** A lease that a voter has granted. */
export interface LeaseTableEntry
  extends Pick<LeaseRequest, "id" | "epoch" | "slot" | "durationMs"> {
  readonly holder: string;
  readonly expired: boolean;
  /** Whether the lease expired so long ago that a holder that is up would have released it. */
  readonly overdue: boolean;
}

const SCOPE: Fields<CallScope> = {
  schedule: SCHEDULE_NAME,
  version: TOKEN,
  epoch: TOKEN,
  roster: TOKEN,
};

/** A voter's leases and reported failures for one schedule. */
export type LeaseTable = Decoded<typeof LEASE_TABLE>;
const LEASE_TABLE = row({
  leases: list(
    row<LeaseTableEntry>({
      holder: MEMBER,
      id: TOKEN,
      epoch: TOKEN,
      slot: optional(count(SLOTS_MAX)),
      durationMs: count(LEASE_MAX_MS),
      expired: boolean,
      overdue: boolean,
    }),
    LEASES_MAX,
  ),
  /** The members that have reported a failed repair in this epoch. */
  failed: list(MEMBER, SCHEDULE_COUNT_MAX),
});

/** Seats that are proposed as the next roster. */
export type Proposal = Decoded<typeof PROPOSAL>;
/** A proposal, in a call and on a voter's disk. */
export const PROPOSAL = row({ ballot: count(), seats: SEATS });

/** Reads the lease table of a voter. */
export const INSPECT: Method<CallScope, LeaseTable | undefined> = {
  name: "arbiters.inspect",
  request: row<CallScope>(SCOPE),
  response: optional(LEASE_TABLE),
};

/** Maximum number of leases that one call asks about. */
export const ASKED_LEASES_MAX = 256;

/** Identifies a lease among those of all members. */
export type LeaseName = Pick<LeaseTableEntry, "holder" | "id">;

const LEASE_NAMES = list(row<LeaseName>({ holder: MEMBER, id: TOKEN }), ASKED_LEASES_MAX);

/** Asks a voter which of the given leases were released, and which failures were reported. */
export const FIND_RELEASED: Method<
  CallScope & { readonly leases: readonly LeaseName[] },
  { readonly released: readonly LeaseName[]; readonly failed: readonly string[] } | undefined
> = {
  name: "arbiters.released",
  request: row({ ...SCOPE, leases: LEASE_NAMES }),
  response: optional(row({ released: LEASE_NAMES, failed: list(MEMBER, SCHEDULE_COUNT_MAX) })),
};

/** Asks a voter to grant no more leases, and to accept no proposal with a lower ballot. */
export type SealRequest = Decoded<typeof SEAL_REQUEST>;
const SEAL_REQUEST = row({
  ...SCOPE,
  ballot: count(),
  /** A random id. Of two attempts with the same ballot, a voter follows only the first. */
  attempt: TOKEN,
});

/** A voter's answer to a `SealRequest`. */
export type SealResponse = Decoded<typeof SEAL_RESPONSE>;
const SEAL_RESPONSE = row({
  /** The highest ballot that the voter has seen. */
  ballot: count(),
  /** The voter's lease table; present if the seal with the caller's ballot is durable. */
  table: optional(LEASE_TABLE),
  /** The last proposal that the voter has accepted. */
  accepted: optional(PROPOSAL),
});

/** Seals a voter: the first phase of Paxos. */
export const SEAL: Method<SealRequest, SealResponse | undefined> = {
  name: "arbiters.seal",
  request: SEAL_REQUEST,
  response: optional(SEAL_RESPONSE),
};

/**
 * Sends a lease table to a future voter. It answers with its state id, once the table and the id are
 * durable. Without a table, the call only tests whether the member can be a voter.
 */
export const COPY: Method<
  CallScope & { readonly table?: LeaseTable | undefined },
  string | undefined
> = {
  name: "arbiters.copy",
  request: row({ ...SCOPE, table: optional(LEASE_TABLE) }),
  response: optional(TOKEN),
};

/** The second phase of Paxos; the response is true if the proposal is accepted and durable. */
export const ACCEPT: Method<CallScope & { readonly proposal: Proposal }, boolean> = {
  name: "arbiters.accept",
  request: row({ ...SCOPE, proposal: PROPOSAL }),
  response: boolean,
};

/** Builds the scope of a call about a schedule. */
export function callScope({ name, entry, epoch }: Schedule, roster: Roster): CallScope {
  return { schedule: name, version: entry.hash, epoch, roster: roster.id };
}

/** Calls members in parallel. Resolves with the responses of those that did not refuse, by name. */
export async function callAll<Request, Response>(
  calls: PeerCalls,
  names: readonly string[],
  method: Method<Request, Response | undefined>,
  request: Request,
): Promise<Map<string, Response>> {
  const responses = new Map<string, Response>();
  await Promise.all(names.map(async (name) => {
    const answer = await calls.call(name, method, request);
    if (answer.ok && answer.response) responses.set(name, answer.response);
  }));
  return responses;
}

/** The key of a lease among those of all members. */
export function leaseKey({ holder, id }: LeaseName): string {
  return `${holder}/${id}`;
}

/**
 * Merges the lease tables of some voters of a roster. A lease that a majority lacks is left
 * out: it was released, or never granted. A lease is overdue if it is overdue at a majority.
 */
export function mergeLeaseTables(tables: readonly LeaseTable[], { seats }: Roster): LeaseTable {
  const majority = quorumSize(seats);
  const unanswered = seats.length - tables.length;
  const copies = [...Map.groupBy(tables.flatMap(({ leases }) => leases), leaseKey).values()];
  return {
    leases: copies.filter(({ length }) => length + unanswered >= majority).map((each) => ({
      ...each[0]!,
      durationMs: Math.max(...each.map(({ durationMs }) => durationMs)),
      expired: each.every(({ expired }) => expired),
      overdue: each.filter(({ overdue }) => overdue).length >= majority,
    })),
    failed: [...new Set(tables.flatMap(({ failed }) => failed))].slice(0, SCHEDULE_COUNT_MAX),
  };
}
