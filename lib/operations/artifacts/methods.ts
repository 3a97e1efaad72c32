/**
 * The stream and the calls by which members get chunks from each other.
 * @module
 */
import { boolean, count, row } from "../../base/msgpack_codec.ts";
import { type BulkMethod, defineBulkMethod } from "../../gossip/streams/bulk_streams.ts";
import type { Method } from "../../gossip/transport/peer_calls.ts";
import { CHUNK_DIGEST } from "../../model/artifact.ts";

/** Opens a stream for the chunks of one artifact. */
export interface ChunkStreamRequest {
  readonly list: string;
  /** Whether the member should act as a relay: pull the chunks that it lacks, and pass them on. */
  readonly relays: boolean;
}

/** The caller sends the digests of chunks, each in a frame. Each gets an answer, in the same order. */
export const PULL_CHUNKS: BulkMethod<ChunkStreamRequest> = defineBulkMethod(
  "content.pull",
  row<ChunkStreamRequest>({ list: CHUNK_DIGEST, relays: boolean }),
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
export interface ChunkOfArtifact {
  readonly list: string;
  readonly chunk: string;
}

/** Asks whether a member holds a chunk. */
export const HOLDS_CHUNK: Method<ChunkOfArtifact, boolean> = {
  name: "content.holds",
  request: row<ChunkOfArtifact>({ list: CHUNK_DIGEST, chunk: CHUNK_DIGEST }),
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
export interface PullProgress {
  readonly list: string;
  readonly bytes: number;
  readonly neededBytes: number;
}

/** Reports progress to the origin of an artifact, which uses it only for display. */
export const TELL_PROGRESS: Method<PullProgress, boolean> = {
  name: "content.progress",
  request: row<PullProgress>({ list: CHUNK_DIGEST, bytes: count(), neededBytes: count() }),
  response: boolean,
};
