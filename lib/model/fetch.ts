/**
 * The request of `gcheck fetch`, and how it ends on a member. The request is the body of an order, so it is
 * signed and verified like a batch. A node never accepts a fetch as a batch, or a batch as a fetch.
 * @module
 */
import { PATH_MAX_BYTES, REASON_MAX_BYTES } from "../base/limits.ts";
import {
  boolean,
  checked,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
  list,
  malformed,
  oneOf,
  optional,
  record,
  row,
  text,
} from "../base/msgpack_codec.ts";

/** The bytes of a file in one call between nodes, and in one reply to `gcheck`. */
export const FETCH_PART_BYTES: number = 512 * 1024;
/** Maximum bytes of one file that are in flight, and that its member keeps in memory. */
export const FETCH_WINDOW_BYTES: number = 4 * FETCH_PART_BYTES;

/** The file to fetch. */
export interface WantedFile {
  /** Absolute. */
  readonly path: string;
  /** A larger file is not sent. */
  readonly maxBytes: number;
  /** Whether `path` has wildcards, and backslashes before special characters. */
  readonly isPattern?: boolean | undefined;
  /** Patterns of what is left out of a folder. */
  readonly exclude?: readonly string[] | undefined;
}

/** How a fetch can end on a member. */
export const FETCH_STATUSES = [
  "fetched",
  "missing",
  "refused",
  "error",
  "unreached",
  "left_out",
] as const;

/** One of `FETCH_STATUSES`. */
export type FetchStatus = typeof FETCH_STATUSES[number];

/** The end of a fetch on one member. */
export type FetchEnd = Decoded<typeof FETCH_END>;
/** A `FetchEnd` as it travels. */
export const FETCH_END = record({
  status: oneOf(FETCH_STATUSES),
  /** Why there is no file; for `fetched`, what has happened to the file meanwhile. */
  reason: optional(text({ max: REASON_MAX_BYTES })),
  /** For `fetched`: the SHA-256 of what the member has read, in hexadecimal. */
  sha256: optional(text({ min: 64, max: 64 })),
  /** For `fetched`: when the file was last changed, in Unix milliseconds. */
  modifiedMs: optional(count(8.64e15)),
});

const BODY = row<WantedFile & { readonly type: "fetch" }>({
  type: oneOf(["fetch"]),
  path: checked(text({ max: PATH_MAX_BYTES }), (path, at) => {
    if (path.startsWith("/") && !path.includes("\0")) return path;
    throw malformed(at, "an absolute path");
  }),
  maxBytes: count(),
  isPattern: optional(boolean),
  exclude: optional(list(text({ max: PATH_MAX_BYTES }), 1_000)),
});

/** The body of an order to fetch a file. */
export function encodeWantedFile(file: WantedFile): Uint8Array<ArrayBuffer> {
  return encodeMessage(BODY, { type: "fetch", ...file });
}

/** Reads such a body. Raises `WireError`. */
export function decodeWantedFile(body: Uint8Array): WantedFile {
  const { type: _, ...wanted } = decodeMessage(body, { codec: BODY, what: "the order of a fetch" });
  return wanted;
}
