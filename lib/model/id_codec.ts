/**
 * The encodings of batch ids in messages.
 * @module
 */
import { bytes, checked, type Codec, malformed, mapped, text } from "../base/msgpack_codec.ts";
import { type BatchId, ID_BYTES, ID_CHARACTERS, idFromBytes, idToBytes, isBatchId } from "./id.ts";

/** An id as 16 bytes, as nodes send it. */
export const BATCH_ID: Codec<BatchId> = mapped(bytes({ min: ID_BYTES, max: ID_BYTES }), {
  write: (id) => idToBytes(id),
  read: (found) => idFromBytes(found),
});

/** An id as its 26 characters, as clients send it. */
export const BATCH_ID_TEXT: Codec<BatchId> = checked(text({ max: 255 }), (id, at) => {
  if (!isBatchId(id)) throw malformed(at, `a batch id of ${ID_CHARACTERS} characters`);
  return id;
});

/** Ids end to end in one byte string, at most `max` of them. */
export function batchIds(max: number): Codec<readonly BatchId[]> {
  return mapped(bytes({ max: max * ID_BYTES }), {
    write: (ids) => {
      const packed = new Uint8Array(ids.length * ID_BYTES);
      ids.forEach((id, index) => idToBytes(id, { into: packed, offset: index * ID_BYTES }));
      return packed;
    },
    read: (packed, at) => {
      if (packed.length % ID_BYTES !== 0) throw malformed(at, `ids of ${ID_BYTES} bytes each`);
      return Array.from(
        { length: packed.length / ID_BYTES },
        (_, index) => idFromBytes(packed, index * ID_BYTES),
      );
    },
  });
}
