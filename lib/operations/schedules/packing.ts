/**
 * The packed form of a schedule's entry, for one that is too large for the plain form.
 *
 * All versions are compressed together, in one window. So whatever a stage or the previous version shares
 * with the present one is stored once.
 * @module
 */
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { concat } from "@std/bytes";
import { BATCH_BODY_MAX_BYTES } from "../../base/limits.ts";
import { malformed } from "../../base/msgpack_codec.ts";
import { VALUE_MAX_BYTES } from "../../gossip/replication/entry.ts";

/** Maximum size of an entry in the packed form. */
export const PACKED_MAX_BYTES: number = VALUE_MAX_BYTES;
/** Its maximum size when unpacked: the checks of three versions, and their settings. */
export const UNPACKED_MAX_BYTES: number = 4 * BATCH_BODY_MAX_BYTES;
/** The first byte of the packed form. MessagePack never uses it. */
const MARKER = 0xc1;

/** Whether the value of an entry is packed. */
export function isPacked(value: Uint8Array): boolean {
  return value[0] === MARKER;
}

/** Packs a plain value. The result may exceed `PACKED_MAX_BYTES`. */
export function pack(plain: Uint8Array): Uint8Array {
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: 5,
    [constants.BROTLI_PARAM_LGWIN]: Math.log2(UNPACKED_MAX_BYTES),
  };
  return concat([Uint8Array.of(MARKER), brotliCompressSync(plain, { params })]);
}

/** The plain form of a value in either form. Raises `WireError`. */
export function unpack(value: Uint8Array): Uint8Array {
  if (!isPacked(value)) return value;
  try {
    const options = { maxOutputLength: UNPACKED_MAX_BYTES };
    return new Uint8Array(brotliDecompressSync(value.subarray(1), options));
  } catch {
    throw malformed("the schedule", `Brotli data of at most ${UNPACKED_MAX_BYTES} bytes`);
  }
}
