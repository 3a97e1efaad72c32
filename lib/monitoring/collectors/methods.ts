/**
 * The calls between members and collectors, and for details and history.
 * @module
 */
import type { Method } from "../../gossip/transport/peer_calls.ts";
import {
  boolean,
  bytes,
  count,
  type Decoded,
  list,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import { MEMBER, SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import { EVENT } from "./codec.ts";
import { TIME } from "../../model/value_codecs.ts";
import { QUERY, RUN_STATE } from "../../model/views/fleet_model.ts";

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

const SESSION = text({ max: 128 });
const PUBLICATION = {
  session: SESSION,
  sequence: count(),
  validMs: count(),
  summary: bytes({ max: SUMMARY_MAX_BYTES }),
};

/** How far a reader has read a collector. */
export type Cursor = Decoded<typeof CURSOR>;
const CURSOR = row({
  /** The session of the collector. If the collector has another session now, the reader gets everything. */
  session: SESSION,
  revision: count(),
});

/** Selects a page of the checks of a member. */
export type ChecksRequest = Decoded<typeof CHECKS_REQUEST>;
const CHECKS_REQUEST = row({
  /** Start at the first schedule whose name is not before this one. Default: the first schedule. */
  schedule: optional(SCHEDULE_NAME),
  /** The number of its checks to skip. */
  skip: count(),
  /** Whether to leave out the checks that pass, and measured values. */
  findings: optional(boolean),
});

/** A publication as a collector passes it on. `validMs` is the remaining validity. */
export type Collected = Decoded<typeof COLLECTED>;
/** A collected summary, in a response and on a collector's disk. */
export const COLLECTED = row({
  name: MEMBER,
  heardAtMs: TIME,
  ...PUBLICATION,
  /** Set if the collector has it from before its own start, and so does not know its validity. */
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

/** A publication on its way through a member that reaches the collector. */
export type Relayed = Decoded<typeof RELAYED>;
const RELAYED = row({
  collector: MEMBER,
  /** The member whose summary it is. */
  member: MEMBER,
  publication: PUBLISH.request,
});

/** Gives a summary to its collector, or to a member that passes it on. Answers whether it has arrived. */
export const RELAY: Method<Relayed, boolean> = {
  name: "fleet.relay",
  hasPriority: true,
  request: RELAYED,
  response: boolean,
};

/** The summaries that a collector has received after a cursor. */
export type CollectedPage = Decoded<typeof COLLECTED_PAGE>;
const COLLECTED_PAGE = row({ collected: list(COLLECTED), cursor: CURSOR, more: boolean });

/** Reads a collector. */
export const READ: Method<Cursor, CollectedPage> = {
  name: "fleet.read",
  hasPriority: true,
  request: CURSOR,
  response: COLLECTED_PAGE,
};

/** A run with some of its checks. */
export type ChecksPage = Decoded<typeof CHECKS_PAGE>;
const CHECKS_PAGE = row({ run: optional(RUN_STATE), next: optional(CHECKS_REQUEST) });

/** Reads all checks of a member. */
export const CHECKS: Method<ChecksRequest, ChecksPage> = {
  name: "fleet.checks",
  request: CHECKS_REQUEST,
  response: CHECKS_PAGE,
};

/** Selects a page of the events that a member has recorded. */
export type EventsRequest = Decoded<typeof EVENTS_REQUEST>;
const EVENTS_REQUEST = row({
  query: QUERY,
  /** Only events with a lower number. */
  before: optional(count()),
  /** Whether to include the changes that were made through other nodes: every node records them. */
  all: optional(boolean),
});

/** Events, the newest first. */
export type EventsPage = Decoded<typeof EVENTS_PAGE>;
const EVENTS_PAGE = row({
  events: list(EVENT),
  /** `before` of the next page; absent on the last one. */
  next: optional(count()),
});

/** Reads the events that a member has recorded. */
export const EVENTS: Method<EventsRequest, EventsPage> = {
  name: "fleet.events",
  request: EVENTS_REQUEST,
  response: EVENTS_PAGE,
};
