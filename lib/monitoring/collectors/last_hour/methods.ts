/**
 * The calls and the encoding with which other members keep the last hour of a member.
 *
 * A _copy_ is a list of _chunks_. The first chunk has the whole last hour, and each further one has what is new.
 * Keepers store and pass on chunks as opaque bytes, so a copy can carry events that their release does not know.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
import {
  boolean,
  bytes,
  checked,
  count,
  type Decoded,
  list,
  malformed,
  number,
  optional,
  row,
  text,
} from "../../../base/msgpack_codec.ts";
import type { Method } from "../../../gossip/transport/peer_calls.ts";
import { GAUGE } from "../../../model/gauge.ts";
import { MEMBER, SCHEDULE_NAME } from "../../../model/schedule_codec.ts";
import { TIME } from "../../../model/value_codecs.ts";
import { DESCRIPTION_MAX_BYTES, THRESHOLD, THRESHOLDS_MAX } from "../graphs/calls.ts";
import { SAMPLES, TIME_MARKS } from "../graphs/saved_values.ts";
import { VALUES_MAX } from "../graphs/value_index.ts";
import { LABEL_MAX_BYTES } from "../graphs/value_store.ts";

/** How far the first chunk of a copy reaches back. */
export const LAST_HOUR_MS = 3_600_000;
/** Maximum size of the chunks of a copy together, so that a copy fits in one call. */
export const COPY_MAX_BYTES: number = 960 * 1024;
/** Maximum number of chunks in a copy. */
export const CHUNKS_MAX = 200;

/** What a value is. A chunk has it only if the value is new, or its thresholds have changed. */
export type ValueDefinition = Decoded<typeof VALUE_DEFINITION>;
const VALUE_DEFINITION = row({
  label: text({ max: LABEL_MAX_BYTES }),
  unit: text({ max: LABEL_MAX_BYTES }),
  thresholds: list(THRESHOLD, THRESHOLDS_MAX),
  description: optional(text({ max: DESCRIPTION_MAX_BYTES })),
  gauge: optional(GAUGE),
});

/** A check that has run since the chunk before. */
export type ChunkCheck = Decoded<typeof CHUNK_CHECK>;
const CHUNK_CHECK = row({
  schedule: SCHEDULE_NAME,
  check: text({ max: CHECK_NAME_MAX_BYTES }),
  /** Of its last outcome; higher is worse. */
  severity: count(),
  failures: TIME_MARKS,
  values: list(
    row({
      id: count(),
      /** Whether the last run has measured it. */
      isCurrent: boolean,
      samples: SAMPLES,
      definition: optional(VALUE_DEFINITION),
    }),
    VALUES_MAX,
  ),
});

/** A part of a copy. Its times are by the `GraphClock` of its member, except those in events. */
export type CopyChunk = Decoded<typeof CHUNK>;
/** The encoding of a `CopyChunk`. */
export const CHUNK = row({
  /** When it was made. */
  atMs: number,
  checks: list(CHUNK_CHECK, VALUES_MAX),
  /** Deploys, rollbacks and reboots. */
  marks: TIME_MARKS,
  /** Each is an encoded `EVENT`, so that a reader can skip a kind that it does not know. */
  events: list(bytes({ max: COPY_MAX_BYTES })),
});

const CHUNK_BYTES = bytes({ max: COPY_MAX_BYTES });

/** A chunk on its way to a keeper. */
export type SentChunk = Decoded<typeof SENT_CHUNK>;
const SENT_CHUNK = row({
  /** The session of the member. */
  session: text({ max: 128 }),
  /** Rises within a session. */
  sequence: count(),
  /** The sequence of the chunk that it continues. Absent if it replaces the copy. */
  previous: optional(count()),
  chunk: CHUNK_BYTES,
});

/** Adds to the copy of the caller. Answers false if the keeper needs a whole copy, or has no room. */
export const KEEP: Method<SentChunk, boolean> = {
  name: "fleet.keep",
  runsLate: true,
  request: SENT_CHUNK,
  response: boolean,
};

/** A chunk on the disk of a keeper. */
export const STORED_CHUNK = row({
  /** By the keeper's clock. */
  receivedAtMs: TIME,
  chunk: CHUNK_BYTES,
});

/** A copy as a keeper passes it on. */
export type KeptCopy = Decoded<typeof KEPT_COPY>;
const KEPT_COPY = checked(
  row({
    /** The time since its last chunk has left its member. */
    ageMs: count(),
    chunks: list(CHUNK_BYTES, CHUNKS_MAX),
  }),
  (copy, at) => {
    if (copy.chunks.reduce((sum, { length }) => sum + length, 0) <= COPY_MAX_BYTES) return copy;
    throw malformed(at, `at most ${COPY_MAX_BYTES} bytes`);
  },
);

/** Asks for the copy of a member. */
export type CopyRequest = Decoded<typeof COPY_REQUEST>;
const COPY_REQUEST = row({
  member: MEMBER,
  /** If false, the response has only the age. */
  withChunks: boolean,
});

/** Reads the copy of a member; absent if the keeper has none. */
export const KEPT: Method<CopyRequest, { readonly copy?: KeptCopy | undefined }> = {
  name: "fleet.kept",
  request: COPY_REQUEST,
  response: row({ copy: optional(KEPT_COPY) }),
};

/** Gives a new keeper the copy of a member that is down. Answers whether the keeper has a copy now. */
export const HAND_OVER: Method<{ readonly member: string; readonly copy: KeptCopy }, boolean> = {
  name: "fleet.hand_over",
  request: row({ member: MEMBER, copy: KEPT_COPY }),
  response: boolean,
};
