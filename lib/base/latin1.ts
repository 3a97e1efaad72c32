/**
 * Turns bytes into a string with one character for each byte, so that code can search and edit data
 * of any encoding. `Buffer.from(text, "latin1")` gives the same bytes back.
 *
 * Neither built-in decoder fits: `TextDecoder("latin1")` is Windows-1252, which changes 27 bytes, and
 * `Buffer.toString("latin1")` takes 20 times as long in Deno 2.6.8.
 * @module
 */
import { isAscii } from "node:buffer";

/** Bytes for each call of `String.fromCharCode`, whose arguments must fit on the stack. */
const CHUNK_BYTES = 8192;

/** Decodes ISO 8859-1: the code of each character is the value of its byte. */
export function decodeLatin1(bytes: Uint8Array): string {
  // ASCII is also UTF-8, whose native decoder is quicker still for a long text.
  if (bytes.length > CHUNK_BYTES && isAscii(bytes)) return new TextDecoder().decode(bytes);
  let text = "";
  for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
    const chunk = bytes.subarray(start, start + CHUNK_BYTES);
    text += Reflect.apply(String.fromCharCode, undefined, chunk);
  }
  return text;
}
