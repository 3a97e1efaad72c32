/**
 * Decodes text files as editors save them: with a byte order mark, in UTF-16, UTF-32 or Latin-1, with
 * CRLF.
 * @module
 */
import { isUtf8 } from "node:buffer";
import { decodeUtf8 } from "./utf8.ts";

/** An encoding in which ASCII characters take several bytes, so that a search for bytes misses them. */
export type WideEncoding = "UTF-16LE" | "UTF-16BE" | "UTF-32LE" | "UTF-32BE";

/** The name of an encoding, as `iconv -f` accepts it. */
export type TextEncoding = "UTF-8" | "Latin1" | WideEncoding;

/** The text of a file. */
export interface DecodedText {
  /** Without a byte order mark, and with LF for each CRLF. */
  readonly text: string;
  /** `Latin1` is a guess: each line that is not UTF-8 is read as that. */
  readonly encoding: TextEncoding;
}

/** Byte order marks. UTF-32LE comes first, because its mark begins with the mark of UTF-16LE. */
const MARKS: readonly (readonly [WideEncoding, readonly number[]])[] = [
  ["UTF-32LE", [0xff, 0xfe, 0, 0]],
  ["UTF-32BE", [0, 0, 0xfe, 0xff]],
  ["UTF-16LE", [0xff, 0xfe]],
  ["UTF-16BE", [0xfe, 0xff]],
];

/** UTF-16 without a byte order mark is recognized by this many ASCII characters at its start. */
const SNIFFED_CHARACTERS = 4;

/**
 * Decodes the bytes of a whole file. Never raises: a broken UTF-16 or UTF-32 unit becomes U+FFFD.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * const bytes = Uint8Array.of(0xff, 0xfe, 0x61, 0, 0x0d, 0, 0x0a, 0);
 * assertEquals(decodeText(bytes), { text: "a\n", encoding: "UTF-16LE" });
 * ```
 */
export function decodeText(bytes: Uint8Array): DecodedText {
  const { text, encoding } = decodeWhole(bytes);
  return { text: text.replace(/^\ufeff+/, "").replaceAll("\r\n", "\n"), encoding };
}

/**
 * The wide encoding of a file, from its first bytes (8 are enough); `undefined` if it has none. For a
 * reader that does not hold the whole file.
 */
export function wideEncodingOf(start: Uint8Array): WideEncoding | undefined {
  const marked = MARKS.find(([, mark]) => mark.every((byte, index) => start[index] === byte));
  if (marked !== undefined) return marked[0];
  if (start.length < 2 * SNIFFED_CHARACTERS) return undefined;
  // An ASCII character in UTF-16 has a zero byte.
  if (start[0] !== 0 && start[1] !== 0) return undefined;
  const units = new DataView(start.buffer, start.byteOffset);
  const isAscii = (littleEndian: boolean) =>
    Array.from({ length: SNIFFED_CHARACTERS }, (_, at) => units.getUint16(2 * at, littleEndian))
      .every((unit) => /[\t\n\r -~]/.test(String.fromCharCode(unit)));
  if (isAscii(true)) return "UTF-16LE";
  return isAscii(false) ? "UTF-16BE" : undefined;
}

/** The first line that is not UTF-8, from 1; `undefined` if all are. */
export function firstLineNotUtf8(bytes: Uint8Array): number | undefined {
  let line = 1;
  for (const each of linesOf(bytes)) {
    if (!isUtf8(each)) return line;
    line++;
  }
  return undefined;
}

/** The lines of a text that are not blank, without `#` comments and the blanks around them. */
export function contentLines(text: string): string[] {
  return text.split(/[\r\n]/).map((line) => line.split(/(?:^|\s)#/, 1)[0]!.trim())
    .filter((line) => line !== "");
}

function* linesOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let start = 0; start < bytes.length;) {
    const end = bytes.indexOf(0x0a, start) + 1 || bytes.length;
    yield bytes.subarray(start, end);
    start = end;
  }
}

function decodeWhole(bytes: Uint8Array): DecodedText {
  const encoding = wideEncodingOf(bytes);
  if (encoding === "UTF-32LE" || encoding === "UTF-32BE") {
    return { text: decodeUtf32(bytes, encoding === "UTF-32LE"), encoding };
  }
  if (encoding !== undefined) return { text: new TextDecoder(encoding).decode(bytes), encoding };
  const text = decodeUtf8(bytes);
  if (text !== undefined) return { text, encoding: "UTF-8" };
  // Decode line by line, so that one old Latin-1 comment does not garble the other lines of a UTF-8 file.
  const latin = new TextDecoder("latin1");
  const lines = Array.from(
    linesOf(bytes),
    (line) => isUtf8(line) ? decodeUtf8(line) : latin.decode(line),
  );
  return { text: lines.join("").replace(/^\xef\xbb\xbf/, ""), encoding: "Latin1" };
}

/** `TextDecoder` has no UTF-32. */
function decodeUtf32(bytes: Uint8Array, littleEndian: boolean): string {
  const units = new DataView(bytes.buffer, bytes.byteOffset);
  let text = "";
  for (let at = 0; at < bytes.length; at += 4) {
    const code = at + 4 <= bytes.length ? units.getUint32(at, littleEndian) : Infinity;
    text += code <= 0x10ffff ? String.fromCodePoint(code) : "\ufffd";
  }
  return text.toWellFormed();
}
