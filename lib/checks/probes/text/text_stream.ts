/**
 * Decodes text that is read in chunks, and divides it into blocks of whole lines.
 * @module
 */
import { Buffer, isUtf8 } from "node:buffer";
import { concat } from "@std/bytes";
import { HostError } from "../../../base/errors.ts";
import { decodeLatin1 } from "../../../base/latin1.ts";
import { wideEncodingOf } from "../../../base/text_encoding.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
/** Bytes from which the encoding of a file is recognized. */
const HEAD_BYTES = 8;
/** Maximum length of a line that is searched as a whole. */
const LINE_MAX_BYTES = 4 * 1024 * 1024;

/** In a text with one character for each byte: multi-byte UTF-8 characters, or a byte that starts none. */
const NOT_ASCII =
  /((?:[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}){1,256})|[\x80-\xff]/g;

/**
 * Decodes UTF-8, and each byte that is not part of a UTF-8 character as Latin-1 (Windows-1252). A log
 * may have lines in both. A byte order mark is kept.
 */
export function decodeUtf8OrLatin1(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isUtf8(buffer)) return buffer.toString();
  const latin1 = new TextDecoder("latin1").decode(Uint8Array.from({ length: 256 }, (_, at) => at));
  return decodeLatin1(bytes).replace(
    NOT_ASCII,
    (byte, utf8?: string) =>
      utf8 === undefined ? latin1[byte.charCodeAt(0)]! : Buffer.from(utf8, "latin1").toString(),
  );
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
 * The chunks of the file at `path`; the last one may be empty. Raises `HostError` for UTF-32. With `isBinary`,
 * nothing is decoded.
 */
export async function* narrowed(
  content: AsyncIterable<Uint8Array>,
  path: string,
  { isBinary = false } = {},
): AsyncGenerator<TextChunk, void> {
  let head: Uint8Array | undefined = new Uint8Array();
  let decoder: TextDecoder | undefined;
  const makeChunk = (raw: Uint8Array, isLast: boolean): TextChunk => {
    if (head !== undefined && !isBinary) decoder = wideDecoder(raw, path);
    head = undefined;
    const narrow = decoder ? encodeUtf8(decoder.decode(raw, { stream: !isLast })) : raw;
    return { raw, narrow, isLast };
  };
  for await (const read of content) {
    const raw: Uint8Array = head?.length ? concat([head, read]) : read;
    if (head !== undefined && raw.length < HEAD_BYTES) head = raw.slice();
    else yield makeChunk(raw, false);
  }
  yield makeChunk(head ?? new Uint8Array(), true);
}

function wideDecoder(head: Uint8Array, path: string): TextDecoder | undefined {
  const encoding = wideEncodingOf(head);
  if (!encoding?.startsWith("UTF-32")) return encoding && new TextDecoder(encoding);
  throw new HostError(
    `${path} is in ${encoding}; expected UTF-8, UTF-16 or Latin-1: convert it with iconv`,
  );
}

/** Recognizes a file that begins as UTF-16 does, but may be binary data. */
export class BinaryDetector {
  #hasText = false;
  #hasAscii = false;
  #isBroken = false;

  /** Whether the decoded text has an invalid unit or a NUL, or no ASCII character, not even a line end. */
  get mayBeBinary(): boolean {
    return this.#isBroken || (this.#hasText && !this.#hasAscii);
  }

  /** Examines the next chunk. */
  push({ raw, narrow }: TextChunk): void {
    if (narrow === raw || narrow.length === 0) return;
    const text = Buffer.from(narrow.buffer, narrow.byteOffset, narrow.length).toString();
    this.#hasText = true;
    this.#hasAscii ||= /[\t\n\r -~]/.test(text);
    this.#isBroken ||= text.includes("\0") || text.includes("\ufffd");
  }
}

/** Converts chunks of UTF-8 or Latin-1 with any line ends to UTF-8 with LF. */
export class TextCleaner {
  /** A CR or the start of a character, which the next chunk may continue. */
  #held: Uint8Array = new Uint8Array();

  /** Converts the next chunk. */
  push({ narrow, isLast }: TextChunk): Uint8Array {
    const bytes = concat([this.#held, narrow]);
    const tail = bytes.subarray(-3);
    const start = tail.findLastIndex((byte) => byte >= 0xc0 || byte === CARRIAGE_RETURN);
    const end = isLast || start === -1 ? bytes.length : bytes.length - tail.length + start;
    this.#held = bytes.slice(end);
    return encodeUtf8(decodeUtf8OrLatin1(bytes.subarray(0, end)).replaceAll("\r\n", "\n"));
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
