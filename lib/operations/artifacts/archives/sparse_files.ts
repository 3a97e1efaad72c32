/**
 * The sparse files of pax archives in GNU's format 1.0, which bsdtar writes by default for a file with
 * holes. The extended header has the name and the size, and the body starts with a map of the data.
 * @module
 */
import { concat } from "@std/bytes";
import type { SizedFile } from "../../../base/platform/url_files.ts";
import { readChunks } from "./decompress.ts";

/** The unit of a tar archive. */
export const TAR_BLOCK_BYTES = 512;
/** A longer extended header is not read. */
const HEADER_MAX_BYTES = 64 * 1024;
const MAP_MAX_BYTES = 4 * 2 ** 20;
const ZEROS_BYTES = 2 ** 20;

/** What the extended header says of a sparse file. */
export interface SparseHeader {
  readonly path: string;
  readonly size: number;
}

/**
 * Buffers the most recent bytes of an archive's stream, because the tar reader does not expose GNU's extended
 * headers.
 */
export class RecentBytes {
  readonly #chunks: Uint8Array[] = [];
  /** The position of the first chunk in the stream, and the size of all. */
  #start = 0;
  #sizeBytes = 0;

  /** Adds the next chunk, which must not change afterwards. */
  add(chunk: Uint8Array): void {
    while (this.#sizeBytes - (this.#chunks[0]?.length ?? 0) >= HEADER_MAX_BYTES) {
      const { length } = this.#chunks.shift()!;
      this.#start += length;
      this.#sizeBytes -= length;
    }
    this.#chunks.push(chunk);
    this.#sizeBytes += chunk.length;
  }

  /** Reads the headers between two positions; undefined unless they are those of format 1.0. */
  readSparseHeader(start: number, end: number): SparseHeader | undefined {
    if (start < this.#start || end - start > HEADER_MAX_BYTES) return undefined;
    const bytes = concat(this.#chunks).subarray(start - this.#start, end - this.#start);
    const records = readRecords(bytes.subarray(TAR_BLOCK_BYTES, -TAR_BLOCK_BYTES));
    const [major, path, size] = ["major", "name", "realsize"]
      .map((key) => records.get(`GNU.sparse.${key}`) ?? "");
    return major === "1" && path && /^\d+$/.test(size!) ? { path, size: Number(size) } : undefined;
  }
}

/** The records `LENGTH KEY=VALUE` of an extended header. */
function readRecords(bytes: Uint8Array): Map<string, string> {
  const decoder = new TextDecoder();
  const records = new Map<string, string>();
  for (let at = 0;;) {
    const length = parseInt(decoder.decode(bytes.subarray(at, at + 20)));
    const record = length > 0 ? decoder.decode(bytes.subarray(at, at + length)) : "";
    const [, key, value] = /^\d+ ([^=]+)=(.*)\n$/s.exec(record) ?? [];
    if (key === undefined) return records;
    records.set(key, value!);
    at += length;
  }
}

/** The content of a sparse file whose body is at the end of `file`. Raises `Error` if its map is wrong. */
export function* expandSparseFile(
  file: SizedFile,
  { bodyOffset, size }: { readonly bodyOffset: number; readonly size: number },
): Generator<Uint8Array> {
  const end = file.sizeBytes;
  const head = file.readAt(bodyOffset, new Uint8Array(Math.min(MAP_MAX_BYTES, end - bodyOffset)));
  const damaged = () => new Error("the map of a sparse file is wrong");
  let mapBytes = 0;
  const readNumber = () => {
    const [line] =
      /^\d{1,15}\n/.exec(String.fromCharCode(...head.subarray(mapBytes, mapBytes + 16))) ?? [];
    if (line === undefined) throw damaged();
    mapBytes += line.length;
    return Number(line);
  };
  const extents: (readonly [offset: number, length: number])[] = [];
  for (let count = readNumber(); count > 0; count--) extents.push([readNumber(), readNumber()]);
  let start = bodyOffset + Math.ceil(mapBytes / TAR_BLOCK_BYTES) * TAR_BLOCK_BYTES;
  let written = 0;
  for (const [offset, length] of [...extents, [size, 0] as const]) {
    if (offset < written || offset + length > size || start + length > end) throw damaged();
    for (; written < offset; written += ZEROS_BYTES) {
      yield new Uint8Array(Math.min(ZEROS_BYTES, offset - written));
    }
    yield* readChunks(file, { start, end: start + length });
    start += length;
    written = offset + length;
  }
  if (start !== end) throw damaged();
}
