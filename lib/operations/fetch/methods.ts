/**
 * The calls by which the origin of a fetch pulls a file from a member.
 * @module
 */
import {
  boolean,
  bytes,
  type Codec,
  count,
  type Decoded,
  optional,
  row,
  taggedRow,
} from "../../base/msgpack_codec.ts";
import type { Method } from "../../gossip/transport/peer_calls.ts";
import { BATCH } from "../../model/batch.ts";
import { FETCH_END, FETCH_PART_BYTES, type FetchEnd } from "../../model/fetch.ts";

/** Length of the id of a transfer. */
export const TRANSFER_ID_BYTES = 16;

/** The answer to a `PartRequest`. */
export type PartAnswer =
  /** The member is still reading, or is busy with other transfers: ask again. */
  | { readonly type: "wait" }
  | {
    readonly type: "part";
    /** Of the whole file; 0 if that is not known before its end. */
    readonly sizeBytes: number;
    /** Shorter than the range only at the end of the file. */
    readonly data: Uint8Array;
    /** Present if no byte follows. */
    readonly end?: FetchEnd | undefined;
    /** Whether the bytes are an archive of several files. */
    readonly isArchive?: boolean | undefined;
  }
  | { readonly type: "failed"; readonly end: FetchEnd };

const TRANSFER: Codec<Uint8Array> = bytes({ min: TRANSFER_ID_BYTES, max: TRANSFER_ID_BYTES });

/** Asks for a range of a file. */
export type PartRequest = Decoded<typeof PART_REQUEST>;
const PART_REQUEST = row({
  /** Random, and known only to the origin and this member. */
  transfer: TRANSFER,
  /** Starts the transfer; sent until the first part has come. */
  order: optional(BATCH),
  /** The origin has all bytes before this offset, so the member can drop them. */
  received: count(),
  offset: count(),
  length: count(FETCH_PART_BYTES),
});

/** Reads a range of a file. */
export const READ_PART: Method<PartRequest, PartAnswer> = {
  name: "file.read",
  needsTrust: "request",
  request: PART_REQUEST,
  response: taggedRow<PartAnswer, "type">("type", {
    wait: {},
    part: {
      sizeBytes: count(),
      data: bytes({ max: FETCH_PART_BYTES }),
      end: optional(FETCH_END),
      isArchive: optional(boolean),
    },
    failed: { end: FETCH_END },
  }),
};

/** Ends a transfer, so that the member frees its memory and its file at once. */
export const END_TRANSFER: Method<Uint8Array, boolean> = {
  name: "file.close",
  runsLate: true,
  request: TRANSFER,
  response: boolean,
};
