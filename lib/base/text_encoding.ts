/**
 * Turns bytes into text. The encoding is UTF-8, unless a byte order mark or the caller names another
 * one. It is never guessed.
 * @module
 */
import { UsageError } from "./errors.ts";

/** What `decodeText` returns in place of bytes that it cannot decode. */
export const UNDECODED = "\ufffd";

/** Byte order marks in hex. The mark of UTF-32LE comes first, because it begins with that of UTF-16LE. */
const MARKS = [
  ["fffe0000", "UTF-32LE"],
  ["0000feff", "UTF-32BE"],
  ["fffe", "UTF-16LE"],
  ["feff", "UTF-16BE"],
  ["efbbbf", "UTF-8"],
] as const;

/** An encoding that a byte order mark names. `TextDecoder` has no UTF-32. */
export type MarkedEncoding = (typeof MARKS)[number][1];

/** The encoding that the first four bytes of a file name; `undefined` if they are no byte order mark. */
export function findMarkedEncoding(start: Uint8Array): MarkedEncoding | undefined {
  const hex = start.slice(0, 4).toHex();
  return MARKS.find(([mark]) => hex.startsWith(mark))?.[1];
}

/**
 * Decodes a whole file, without its byte order mark. Returns `undefined` if the encoding is not
 * supported, or with `fatal` if the bytes are not valid in it.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * assertEquals(decodeText(Uint8Array.of(0xff, 0xfe, 0x61, 0)), "a");
 * assertEquals(decodeText(Uint8Array.of(0x61, 0xfc)), "a" + UNDECODED);
 * assertEquals(decodeText(Uint8Array.of(0x61, 0xfc), { charset: "iso-8859-1" }), "aü");
 * ```
 */
export function decodeText(
  bytes: Uint8Array,
  { charset = "UTF-8", fatal = false }: { charset?: string | undefined; fatal?: boolean } = {},
): string | undefined {
  try {
    return new TextDecoder(findMarkedEncoding(bytes) ?? charset, { fatal }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Why a user's file is not text, and what to do. It follows the name of the file. */
export const NOT_TEXT = "is not text in UTF-8; save it as UTF-8";

/** The first line of a user's file that has a NUL or cannot be decoded, from 1; `undefined` if none has. */
export function findInvalidLine(
  bytes: Uint8Array,
  { skipsComments = false } = {},
): number | undefined {
  if (decodeText(bytes, { fatal: true })?.includes("\0") === false) return undefined;
  const isInvalid = (line: string) =>
    /[\0\ufffd]/.test(line) && !(skipsComments && /^\s*#[^\0\r]*\r?$/.test(line));
  return (decodeText(bytes) ?? UNDECODED).split("\n").findIndex(isInvalid) + 1 || undefined;
}

/** The text of a user's file, with LF for each CRLF. */
export function decodeLines(bytes: Uint8Array): string {
  return (decodeText(bytes) ?? "").replace(/^\ufeff+/, "").replaceAll("\r\n", "\n");
}

/**
 * Decodes a file of settings, keys or rules. Raises a `UsageError` that names `source` and the line
 * if it is not text. A comment line may have any bytes, so that it cannot keep a daemon from starting.
 */
export function decodeUserFile(bytes: Uint8Array, source: string): string {
  const line = findInvalidLine(bytes, { skipsComments: true });
  if (line !== undefined) throw new UsageError(`${source} line ${line} ${NOT_TEXT}`);
  return decodeLines(bytes);
}

/** The lines of a text that are not blank, without `#` comments and the blanks around them. */
export function contentLines(text: string): string[] {
  return text.split(/[\r\n]/).map((line) => line.split(/(?:^|\s)#/, 1)[0]!.trim())
    .filter((line) => line !== "");
}
