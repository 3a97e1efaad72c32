/**
 * The stream and the calls by which members get chunks from each other.
 * @module
 */
import { boolean, count, type Decoded, row } from "../../base/msgpack_codec.ts";
import { type BulkMethod, defineBulkMethod } from "../../gossip/streams/bulk_streams.ts";
import type { Method } from "../../gossip/transport/peer_calls.ts";
import { CHUNK_DIGEST } from "../../model/artifact.ts";

/** Opens a stream for the chunks of one artifact. */
export type ChunkStreamRequest = Decoded<typeof CHUNK_STREAM_REQUEST>;
const CHUNK_STREAM_REQUEST = row({
  list: CHUNK_DIGEST,
  /** Whether the member should act as a relay: pull the chunks that it lacks, and pass them on. */
  relays: boolean,
});

/** The caller sends the digests of chunks, each in a frame. Each gets an answer, in the same order. */
export const PULL_CHUNKS: BulkMethod<ChunkStreamRequest> = defineBulkMethod(
  "content.pull",
  CHUNK_STREAM_REQUEST,
);

/** The kinds of frames on that stream. */
export const CHUNK_FRAME = {
  /** A digest, or the chunk that it names. */
  chunk: 1,
  /** A keep-alive, not an answer: the relay is still waiting for the chunk. */
  waiting: 2,
  /** The member lacks the chunk. */
  lacking: 3,
  /** The relay has asked all members, and none has the chunk. */
  lost: 4,
  /** The relay cannot get or store chunks now. */
  unable: 5,
} as const;

/** Maximum number of outstanding requests on one stream. */
export const ASKED_MAX = 32;

/** A chunk of an artifact. */
export type ChunkOfArtifact = Decoded<typeof CHUNK_OF_ARTIFACT>;
const CHUNK_OF_ARTIFACT = row({ list: CHUNK_DIGEST, chunk: CHUNK_DIGEST });

/** Asks whether a member holds a chunk. */
export const HOLDS_CHUNK: Method<ChunkOfArtifact, boolean> = {
  name: "content.holds",
  request: CHUNK_OF_ARTIFACT,
  response: boolean,
};

/**
 * Asks a holder whether it has a complete replica. The request is the digest of the artifact's list. A holder
 * without a complete replica starts to pull it.
 */
export const HOLDS_ALL: Method<string, boolean> = {
  name: "content.holds_all",
  request: CHUNK_DIGEST,
  response: boolean,
};

/** The progress of the calling member's pull. */
export type PullProgress = Decoded<typeof PULL_PROGRESS>;
const PULL_PROGRESS = row({ list: CHUNK_DIGEST, bytes: count(), neededBytes: count() });

/** Reports progress to the origin of an artifact, which uses it only for display. */
export const TELL_PROGRESS: Method<PullProgress, boolean> = {
  name: "content.progress",
  request: PULL_PROGRESS,
  response: boolean,
};
