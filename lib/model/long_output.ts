/**
 * Shortens the output of a command to its beginning and its end.
 * @module
 */
import { concat } from "@std/bytes";
import { encodeUtf8 } from "../base/utf8.ts";
import type { BinaryOutput, CommandOutput } from "./check.ts";

/** A cut may move by up to this many bytes, so that it falls between two lines. */
const LINE_SEARCH_BYTES = 512;
const LINE_FEED = 0x0a;

/**
 * Drops the middle of an output, so that at most `maxBytes` of text and as many of binary data remain. If a
 * part was dropped earlier, it must lie within that middle.
 */
export function shortenOutput(output: CommandOutput, maxBytes: number): CommandOutput {
  const { binary } = output;
  return {
    ...output,
    ...shortenText(output, maxBytes),
    ...(binary && { binary: shortenBinary(binary, maxBytes) }),
  };
}

function shortenText(
  { text, end = "", droppedBytes }: CommandOutput,
  maxBytes: number,
): Partial<CommandOutput> {
  const first = encodeUtf8(text);
  const last = encodeUtf8(end);
  if (first.length + last.length <= maxBytes) return {};
  const half = Math.floor(maxBytes / 2);
  const head = headOf(first, half);
  const tail = tailOf(end === "" ? first : last, half);
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  return {
    text: decoder.decode(head),
    end: decoder.decode(tail),
    droppedBytes: droppedBytes + first.length + last.length - head.length - tail.length,
  };
}

/** At most `maxBytes` from the start of UTF-8, up to the end of a line or else of a character. */
function headOf(bytes: Uint8Array, maxBytes: number): Uint8Array {
  if (bytes.length <= maxBytes) return bytes;
  const line = bytes.subarray(0, maxBytes).lastIndexOf(LINE_FEED) + 1;
  if (line > 0 && maxBytes - line < LINE_SEARCH_BYTES) return bytes.subarray(0, line);
  let end = maxBytes;
  while (isContinuation(bytes[end])) end--;
  return bytes.subarray(0, end);
}

/** At most `maxBytes` from the end of UTF-8, from the start of a line or else of a character. */
export function tailOf(bytes: Uint8Array, maxBytes: number): Uint8Array {
  if (bytes.length <= maxBytes) return bytes;
  let start = bytes.length - maxBytes;
  const line = bytes.indexOf(LINE_FEED, start - 1) + 1;
  if (line > 0 && line - start < LINE_SEARCH_BYTES) return bytes.subarray(line);
  while (isContinuation(bytes[start])) start++;
  return bytes.subarray(start);
}

/** Whether a byte of UTF-8 is not the first one of its character. */
export function isContinuation(byte: number | undefined): boolean {
  return byte !== undefined && (byte & 0xc0) === 0x80;
}

function shortenBinary(binary: BinaryOutput, maxBytes: number): BinaryOutput {
  const { bytes, droppedBytes } = binary;
  if (bytes.length <= maxBytes) return binary;
  const half = Math.floor(maxBytes / 2);
  return {
    bytes: concat([bytes.subarray(0, half), bytes.subarray(bytes.length - half)]),
    droppedBytes: droppedBytes + bytes.length - 2 * half,
  };
}
