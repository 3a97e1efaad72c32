/**
 * The stream format in which a fetch transfers several files. Each record is a kind, a 4-byte length and a
 * body.
 * @module
 */
import { PATH_MAX_BYTES } from "../base/limits.ts";
import {
  checked,
  type Codec,
  decodeMessage,
  encodeMessage,
  malformed,
  taggedRow,
  text,
} from "../base/msgpack_codec.ts";
import { FETCH_END, FETCH_PART_BYTES, type FetchEnd } from "./fetch.ts";

/** A record. Each `file` is followed by its `data` and its `end`. Paths are below the member's folder. */
export type ArchiveRecord =
  | ArchiveMark
  | { readonly type: "data"; readonly data: Uint8Array };

type ArchiveMark =
  | { readonly type: "directory" | "file"; readonly path: string }
  | { readonly type: "end"; readonly end: FetchEnd };

const HEAD_BYTES = 5;
const MARK = 0;
const DATA = 1;

const PATH = checked(text({ min: 1, max: PATH_MAX_BYTES }), (path, at) => {
  if (!/\0|(?:^|\/)\.{0,2}(?:\/|$)/.test(path)) return path;
  throw malformed(at, "a path that stays in its folder");
});

const MARKS: Codec<ArchiveMark> = taggedRow<ArchiveMark, "type">("type", {
  directory: { path: PATH },
  file: { path: PATH },
  end: { end: FETCH_END },
});

/** Encodes a record into a buffer of its own. */
export function encodeArchiveRecord(record: ArchiveRecord): Uint8Array {
  const body = record.type === "data" ? record.data : encodeMessage(MARKS, record);
  const encoded = new Uint8Array(HEAD_BYTES + body.length);
  encoded[0] = record.type === "data" ? DATA : MARK;
  new DataView(encoded.buffer).setUint32(1, body.length);
  encoded.set(body, HEAD_BYTES);
  return encoded;
}

/** Reads records from bytes as they arrive. */
export class ArchiveDecoder {
  #buffer = new Uint8Array(HEAD_BYTES);
  #filled = 0;

  /** Whether the bytes so far end at a record boundary. */
  get isWhole(): boolean {
    return this.#filled === 0;
  }

  /** Yields the records that `bytes` complete, each valid until the next. Raises `WireError`. */
  *push(bytes: Uint8Array): Generator<ArchiveRecord, void, undefined> {
    for (let at = 0;;) {
      const hasHead = this.#filled >= HEAD_BYTES;
      const length = HEAD_BYTES + (hasHead ? new DataView(this.#buffer.buffer).getUint32(1) : 0);
      if (length > FETCH_PART_BYTES) throw malformed("a record of the files", "a shorter one");
      if (hasHead && this.#filled === length) {
        const data = this.#buffer.subarray(HEAD_BYTES, length);
        this.#filled = 0;
        yield this.#buffer[0] === DATA
          ? { type: "data", data }
          : decodeMessage(data, { codec: MARKS, what: "a record of the files" });
        continue;
      }
      if (at === bytes.length) return;
      if (this.#buffer.length < length) {
        this.#buffer = new Uint8Array(this.#buffer.buffer.transfer(length));
      }
      const taken = bytes.subarray(at, at + length - this.#filled);
      this.#buffer.set(taken, this.#filled);
      this.#filled += taken.length;
      at += taken.length;
    }
  }
}
