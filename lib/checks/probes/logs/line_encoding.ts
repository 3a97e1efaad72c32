/**
 * Finds the ends of lines in the bytes of a log file, which may be in UTF-16.
 * @module
 */
import { encodeUtf8 } from "../../../base/utf8.ts";
import { findWideEncoding, type WideEncoding } from "../text/text_stream.ts";

const LINE_FEED = 0x0a;

/** The encoding of a log; `undefined` for UTF-8. */
export type LogEncoding = WideEncoding | undefined;

/**
 * The encoding of a file, by its first bytes. After a truncation a log has no byte order mark, so it may
 * keep the `earlier` one. Raises `HostError` for UTF-32.
 */
export function findEncoding(path: string, head: Uint8Array, earlier: LogEncoding): LogEncoding {
  return findWideEncoding(head, path) ??
    (head.length === 0 || head.includes(0) ? earlier : undefined);
}

/** The last offset up to this one at which a character may begin. */
export function alignOffset(offset: number, encoding: LogEncoding): number {
  return encoding === undefined ? offset : offset - offset % 2;
}

/** The number of bytes in the whole lines. The bytes must begin with a character. */
export function measureWholeLines(bytes: Uint8Array, encoding: LogEncoding): number {
  if (encoding === undefined) return bytes.lastIndexOf(LINE_FEED) + 1;
  let end = alignOffset(bytes.length, encoding);
  while (end > 0 && !isLineEnd(bytes, end, encoding)) end -= 2;
  return end;
}

/** The number of bytes in the first line; 0 if it has no end. */
export function measureFirstLine(bytes: Uint8Array, encoding: LogEncoding): number {
  if (encoding === undefined) return bytes.indexOf(LINE_FEED) + 1;
  for (let end = 2; end <= bytes.length; end += 2) if (isLineEnd(bytes, end, encoding)) return end;
  return 0;
}

/** The bytes in the form that patterns search. */
export function narrowLines(bytes: Uint8Array, encoding: LogEncoding): Uint8Array {
  // A decoder may refuse shared memory.
  return encoding === undefined
    ? bytes
    : encodeUtf8(new TextDecoder(encoding).decode(bytes.slice()));
}

function isLineEnd(bytes: Uint8Array, end: number, encoding: LogEncoding): boolean {
  const [low, high] = encoding === "UTF-16LE" ? [end - 2, end - 1] : [end - 1, end - 2];
  return bytes[low] === LINE_FEED && bytes[high] === 0;
}
