/**
 * Batch ids are ULIDs: 48 bits of time and 80 random bits. They are 26 characters as a string, and 16 bytes
 * on the wire and in memory.
 * @module
 */
import type { Random } from "../base/platform/runtime.ts";
import { WireError } from "../base/errors.ts";

/** A batch's id: the 26 characters of a ULID, so that ids sort by time of issue. */
export type BatchId = string;

/** Bytes of an id. */
export const ID_BYTES = 16;
/** Characters of an id: the first holds 3 bits, the others 5. */
export const ID_CHARACTERS = 26;
/** Crockford's base 32, as ULIDs use it. */
const ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
/** An id in its canonical form. */
const CANONICAL = new RegExp(`^[0-7][${ALPHABET}]{${ID_CHARACTERS - 1}}$`);
/** The codes of the alphabet. */
const CODES: readonly number[] = Array.from(ALPHABET, (character) => character.charCodeAt(0));
/** The value of each character, by its code; -1 if it is not in the alphabet. */
const VALUES: readonly number[] = Array.from(
  { length: 128 },
  (_, code) => ALPHABET.indexOf(String.fromCharCode(code)),
);

/** The latest time in an id: the year 10889. */
const TIME_MAX_MS = 2 ** 48 - 1;

/**
 * Creates an id for a batch issued at `wallMs`. It sorts after `after`, even if that id is from a clock that
 * is ahead.
 */
export function newBatchId(
  options: { readonly wallMs: number; readonly random: Random; readonly after?: BatchId },
): BatchId {
  const { after } = options;
  const bytes = new Uint8Array(ID_BYTES);
  const view = new DataView(bytes.buffer);
  const leastMs = after === undefined ? 0 : issueTimeOf(after) + 1;
  const wallMs = Math.min(TIME_MAX_MS, Math.max(leastMs, Math.floor(options.wallMs)));
  view.setUint16(0, Math.floor(wallMs / 2 ** 32));
  view.setUint32(2, wallMs % 2 ** 32);
  bytes.set(options.random.bytes(ID_BYTES - 6), 6);
  return idFromBytes(bytes);
}

/** When the batch with this id was issued, in Unix milliseconds. Raises `WireError` for an invalid id. */
export function issueTimeOf(id: BatchId): number {
  const bytes = idToBytes(id);
  return bytes.subarray(0, 6).reduce((timeMs, byte) => timeMs * 256 + byte, 0);
}

/** Whether a string is an id in its canonical form. */
export function isBatchId(text: string): boolean {
  return CANONICAL.test(text);
}

/**
 * Converts an id to its 16 bytes, optionally writing them to `into` at `offset`. Raises `WireError` for an
 * invalid id.
 */
export function idToBytes(
  id: BatchId,
  options: { into?: Uint8Array; offset?: number } = {},
): Uint8Array {
  if (!isBatchId(id)) {
    throw new WireError("malformed", `"${id.slice(0, 40)}" is not a batch id of 26 characters`);
  }
  const bytes = options.into ?? new Uint8Array(ID_BYTES);
  const start = options.offset ?? 0;
  let at = start + ID_BYTES;
  let bits = 0;
  let held = 0;
  for (let index = ID_CHARACTERS - 1; at > start; index--) {
    held |= VALUES[id.charCodeAt(index)]! << bits;
    bits += 5;
    if (bits >= 8) {
      bytes[--at] = held & 0xff;
      held >>>= 8;
      bits -= 8;
    }
  }
  return bytes;
}

/** The id in the 16 bytes of `bytes` from `offset`. */
export function idFromBytes(bytes: Uint8Array, offset = 0): BatchId {
  const codes: number[] = [];
  let bits = 2;
  let held = 0;
  for (let at = offset; at < offset + ID_BYTES; at++) {
    held = (held << 8) | bytes[at]!;
    bits += 8;
    while (bits >= 5) {
      bits -= 5;
      codes.push(CODES[(held >>> bits) & 31]!);
    }
  }
  // Build the string in one call: digests contain thousands of ids, and concatenated strings must be
  // flattened later.
  return String.fromCharCode(...codes);
}
