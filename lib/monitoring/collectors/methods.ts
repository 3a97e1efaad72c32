/**
 * The calls between members and collectors, and for details and history.
 * @module
 */
import type { Method } from "../../gossip/transport/peer_calls.ts";
import {
  boolean,
  bytes,
  type Codec,
  count,
  list,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import { MEMBER, SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import type { HistoryEvent, HistoryQuery, RunState } from "../../model/views/fleet_model.ts";
import { EVENT, QUERY, RUN_STATE, TIME } from "./codec.ts";

/** Maximum size of an encoded summary: 64 KiB, and a byte for each check of the largest schedules. */
export const SUMMARY_MAX_BYTES: number = 576 * 1024;
/** Maximum size of the items in one response. */
export const PAGE_MAX_BYTES: number = 256 * 1024;

/** The summary of a member, on its way to a collector. */
export interface Publication {
  /** The session of the member. */
  readonly session: string;
  /** Rises within a session. */
  readonly sequence: number;
  /** How long the summary stays current after it is received. */
  readonly validMs: number;
  /** An encoded `SUMMARY`; collectors pass it on as it is. */
  readonly summary: Uint8Array;
}

/** A publication as a collector passes it on. `validMs` is the remaining validity. */
export interface Collected extends Publication {
  readonly name: string;
  readonly heardAtMs: number;
  /** Set if the collector has it from before its own start, and so does not know its validity. */
  readonly isRestored?: boolean | undefined;
}

/** A publication on its way through a member that reaches the collector. */
export interface Relayed {
  readonly collector: string;
  /** The member whose summary it is. */
  readonly member: string;
  readonly publication: Publication;
}

/** How far a reader has read a collector. */
export interface Cursor {
  /** The session of the collector. If the collector has another session now, the reader gets everything. */
  readonly session: string;
  readonly revision: number;
}

/** The summaries that a collector has received after a cursor. */
export interface CollectedPage {
  readonly collected: readonly Collected[];
  readonly cursor: Cursor;
  readonly more: boolean;
}

/** Selects a page of the checks of a member. */
export interface ChecksRequest {
  /** Start at the first schedule whose name is not before this one. Default: the first schedule. */
  readonly schedule?: string;
  /** The number of its checks to skip. */
  readonly skip: number;
  /** Whether to leave out the checks that pass, and measured values. */
  readonly findings?: boolean;
}

/** A run with some of its checks. */
export interface ChecksPage {
  readonly run?: RunState;
  readonly next?: ChecksRequest;
}

/** Selects a page of the events that a member has recorded. */
export interface EventsRequest {
  readonly query: HistoryQuery;
  /** Only events with a lower number. */
  readonly before?: number;
  /** Whether to include the changes that were made through other nodes: every node records them. */
  readonly all?: boolean;
}

/** Events, the newest first. */
export interface EventsPage {
  readonly events: readonly HistoryEvent[];
  /** `before` of the next page; absent on the last one. */
  readonly next?: number;
}

const SESSION = text({ max: 128 });
const PUBLICATION = {
  session: SESSION,
  sequence: count(),
  validMs: count(),
  summary: bytes({ max: SUMMARY_MAX_BYTES }),
};
const CURSOR = row<Cursor>({ session: SESSION, revision: count() });
const CHECKS_REQUEST = row<ChecksRequest>({
  schedule: optional(SCHEDULE_NAME),
  skip: count(),
  findings: optional(boolean),
});

/** A collected summary, in a response and on a collector's disk. */
export const COLLECTED: Codec<Collected> = row<Collected>({
  name: MEMBER,
  heardAtMs: TIME,
  ...PUBLICATION,
  isRestored: optional(boolean),
});

/** Gives a collector the summary of the caller. */
export const PUBLISH: Method<Publication, boolean> = {
  name: "fleet.publish",
  hasPriority: true,
  runsLate: true,
  request: row<Publication>(PUBLICATION),
  response: boolean,
};

/** Gives a summary to its collector, or to a member that passes it on. Answers whether it has arrived. */
export const RELAY: Method<Relayed, boolean> = {
  name: "fleet.relay",
  hasPriority: true,
  request: row<Relayed>({ collector: MEMBER, member: MEMBER, publication: PUBLISH.request }),
  response: boolean,
};

/** Reads a collector. */
export const READ: Method<Cursor, CollectedPage> = {
  name: "fleet.read",
  hasPriority: true,
  request: CURSOR,
  response: row<CollectedPage>({ collected: list(COLLECTED), cursor: CURSOR, more: boolean }),
};

/** Reads all checks of a member. */
export const CHECKS: Method<ChecksRequest, ChecksPage> = {
  name: "fleet.checks",
  request: CHECKS_REQUEST,
  response: row<ChecksPage>({ run: optional(RUN_STATE), next: optional(CHECKS_REQUEST) }),
};

/** Reads the events that a member has recorded. */
export const EVENTS: Method<EventsRequest, EventsPage> = {
  name: "fleet.events",
  request: row<EventsRequest>({ query: QUERY, before: optional(count()), all: optional(boolean) }),
  response: row<EventsPage>({ events: list(EVENT), next: optional(count()) }),
};
