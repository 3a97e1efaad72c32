/**
 * Decodes text that is read in chunks, and divides it into blocks of whole lines.
 * @module
 */
import { Buffer } from "node:buffer";
import { concat } from "@std/bytes";
import { HostError } from "../../../base/errors.ts";
import { findMarkedEncoding } from "../../../base/text_encoding.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";

const LINE_FEED = 0x0a;
/** Length of the longest byte order mark. */
const HEAD_BYTES = 4;
/** Maximum length of a line that is searched as a whole. */
const LINE_MAX_BYTES = 4 * 1024 * 1024;

/** An encoding in which ASCII characters take two bytes, so that a search for bytes misses them. */
export type WideEncoding = "UTF-16LE" | "UTF-16BE";

/** The encoding of a file with the byte order mark of UTF-16. Raises `HostError` for that of UTF-32. */
export function findWideEncoding(head: Uint8Array, path: string): WideEncoding | undefined {
  const encoding = findMarkedEncoding(head);
  if (encoding !== "UTF-32LE" && encoding !== "UTF-32BE") {
    return encoding === "UTF-8" ? undefined : encoding;
  }
  throw new HostError(`${path} is in ${encoding}; expected UTF-8 or UTF-16: convert it with iconv`);
}

/** Decodes a block of UTF-8, which may be in shared memory. A byte order mark is kept. */
export function decodeBlock(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
}

/** A chunk of a file. */
export interface TextChunk {
  /** As it is in the file. */
  readonly raw: Uint8Array;
  /** In UTF-8 if the file is in UTF-16; otherwise `raw` itself. */
  readonly narrow: Uint8Array;
  /** Whether the file ends with it. */
  readonly isLast: boolean;
}

/**
 * The chunks of the file at `path`; the last one may be empty. Raises `HostError` for UTF-32, and for
 * invalid UTF-16, which may be binary data.
 */
export async function* narrowed(
  content: AsyncIterable<Uint8Array>,
  path: string,
): AsyncGenerator<TextChunk, void> {
  let head: Uint8Array | undefined = new Uint8Array();
  let decoder: TextDecoder | undefined;
  const makeChunk = (raw: Uint8Array, isLast: boolean): TextChunk => {
    const encoding = head && findWideEncoding(raw, path);
    if (encoding) decoder = new TextDecoder(encoding, { fatal: true });
    head = undefined;
    try {
      const narrow = decoder ? encodeUtf8(decoder.decode(raw, { stream: !isLast })) : raw;
      return { raw, narrow, isLast };
    } catch {
      throw new HostError(`${path} has the byte order mark of UTF-16, but is not valid UTF-16`);
    }
  };
  for await (const read of content) {
    const raw: Uint8Array = head?.length ? concat([head, read]) : read;
    if (head !== undefined && raw.length < HEAD_BYTES) head = raw.slice();
    else yield makeChunk(raw, false);
  }
  yield makeChunk(head ?? new Uint8Array(), true);
}

/** Converts chunks with any bytes and line ends to valid UTF-8 with LF. */
export class TextCleaner {
  readonly #decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  /** A CR, which the next chunk may continue. */
  #held = "";

  /** Converts the next chunk. */
  push({ narrow, isLast }: TextChunk): Uint8Array {
    const text = this.#held + this.#decoder.decode(narrow, { stream: !isLast });
    this.#held = !isLast && text.endsWith("\r") ? "\r" : "";
    return encodeUtf8(text.slice(0, text.length - this.#held.length).replaceAll("\r\n", "\n"));
  }
}

/** Joins and divides chunks so that each block ends with a line. */
export class LineBlocks {
  /** Shared memory, which a worker thread reads without a copy; copying costs more than searching. */
  #buffer = new Uint8Array(new SharedArrayBuffer(0));
  /** The start of a line that has not ended. */
  #held: Uint8Array = new Uint8Array();

  /**
   * The lines that end in the next chunk, valid until the next call. Raises `HostError` if a line is too
   * long.
   */
  push({ narrow, isLast }: TextChunk): Uint8Array {
    const end = isLast ? narrow.length : narrow.lastIndexOf(LINE_FEED) + 1;
    if (end === 0 && !isLast) {
      this.#held = concat([this.#held, narrow]);
      if (this.#held.length <= LINE_MAX_BYTES) return new Uint8Array();
      throw new HostError(
        `the file has a line of over ${LINE_MAX_BYTES} bytes, too long for a search of its lines`,
      );
    }
    const length = this.#held.length + end;
    if (this.#buffer.length < length) {
      this.#buffer = new Uint8Array(new SharedArrayBuffer(2 * length));
    }
    this.#buffer.set(this.#held);
    this.#buffer.set(narrow.subarray(0, end), this.#held.length);
    this.#held = narrow.slice(end);
    return this.#buffer.subarray(0, length);
  }
}
