/**
 * The calls of replication.
 * @module
 */
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import type { Method } from "../transport/peer_calls.ts";
import {
  boolean,
  count,
  type Decoded,
  list,
  oneOf,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import {
  BUCKETS_MAX,
  type DifferencesPage,
  type DifferencesRequest,
  LISTED_VERSIONS_MAX,
} from "./differences.ts";
import { ENTRY, type Entry, ENTRY_NAME, HASH_BYTES, type Version } from "./entry.ts";

const MAPS_MAX = 64;

const HASH = text({ max: 2 * HASH_BYTES });
const VERSION_LIST = list(
  row<Version>({ key: ENTRY_NAME, removals: count(), counter: count(), hash: HASH }),
  LISTED_VERSIONS_MAX,
);

/**
 * `current`: the node has caught up since its start. `ready`: it has not, but all members that were up
 * when it went down are back. `waiting`: they are not.
 */
export type Currency = "current" | "ready" | "waiting";

/** Asks whether the receiver has caught up. */
export const CURRENCY: Method<boolean, Currency> = {
  name: "replica.currency",
  hasPriority: true,
  request: boolean,
  response: oneOf(["current", "ready", "waiting"]),
};

/** The digest of one map. */
export type MapDigest = Decoded<typeof MAP_DIGEST>;
const MAP_DIGEST = row({ name: ENTRY_NAME, digest: HASH });

/** Compares digests; the response names the maps that the receiver has too and that differ. */
export const COMPARE: Method<readonly MapDigest[], readonly string[]> = {
  name: "replica.compare",
  request: list(MAP_DIGEST, MAPS_MAX),
  response: list(ENTRY_NAME, MAPS_MAX),
};

/** Lists the versions that the receiver holds of a map, as many as fit in one response. */
export const VERSIONS: Method<string, readonly Version[]> = {
  name: "replica.versions",
  request: ENTRY_NAME,
  response: VERSION_LIST,
};

/** Lists the versions of a large map that may differ from those of the caller. */
export const DIFFERENCES: Method<DifferencesRequest, DifferencesPage> = {
  name: "replica.differences",
  request: row<DifferencesRequest>({
    name: ENTRY_NAME,
    sums: list(count(), BUCKETS_MAX),
    after: optional(ENTRY_NAME),
  }),
  response: row<DifferencesPage>({
    buckets: list(count(BUCKETS_MAX), BUCKETS_MAX),
    versions: VERSION_LIST,
    more: boolean,
  }),
};

/** One key of one map. */
export type KeyOfMap = Decoded<typeof KEY_OF_MAP>;
const KEY_OF_MAP = row({ name: ENTRY_NAME, key: ENTRY_NAME });

/** Fetches the newest version of a key. */
export const FETCH: Method<KeyOfMap, Entry | undefined> = {
  name: "replica.fetch",
  needsTrust: "response",
  request: KEY_OF_MAP,
  response: optional(ENTRY),
};

/** What a node has made of an entry. `replaced`: it holds a newer version. */
export type Receipt = Decoded<typeof RECEIPT>;
const RECEIPT = row({
  state: oneOf(["held", "replaced", "refused", "missing"]),
  /** Why it is refused. */
  reason: optional(text({ max: REASON_MAX_BYTES })),
});

/** Asks what the receiver has made of an entry. */
export const PUSH_RECEIPT: Method<KeyOfMap & Version, Receipt> = {
  name: "replica.receipt",
  request: row<KeyOfMap & Version>({
    name: ENTRY_NAME,
    key: ENTRY_NAME,
    removals: count(),
    counter: count(),
    hash: HASH,
  }),
  response: RECEIPT,
};

/** An entry for the receiver, and for the members after it by name, up to `last`. */
export type Push = Decoded<typeof PUSH_REQUEST>;
const PUSH_REQUEST = row({
  entry: ENTRY,
  /** Absent if the receiver forwards nothing. */
  last: optional(ENTRY_NAME),
});

/** Pushes an entry; the response says whether the receiver holds it, and so forwards it. */
export const PUSH: Method<Push, boolean> = {
  name: "replica.push",
  needsTrust: "request",
  runsLate: true,
  request: PUSH_REQUEST,
  response: boolean,
};
