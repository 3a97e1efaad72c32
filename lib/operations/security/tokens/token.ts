/**
 * The token that authenticates clients to a daemon: 32 random bytes, written as 64 hex digits.
 * @module
 */
import { Buffer } from "node:buffer";
import { UsageError } from "../../../base/errors.ts";
import type { Random } from "../../../base/platform/runtime.ts";
import { contentLines } from "../../../base/text_encoding.ts";

/** Length of a token: as many bytes as a key of HMAC-SHA256 makes use of. */
export const TOKEN_BYTES = 32;

/** The text of a new token's file. */
export function newTokenText(random: Random): string {
  return `${Buffer.from(random.bytes(TOKEN_BYTES)).toString("hex")}\n`;
}

/**
 * The token in the text, which may also have blank lines and comments. Raises `UsageError` that names
 * `source` and never its content.
 */
export function parseToken(text: string, options: { source: string }): Uint8Array<ArrayBuffer> {
  const digits = contentLines(text).join(" ");
  if (!/^[0-9a-f]{64}$/i.test(digits)) {
    throw new UsageError(
      `${options.source} contains no token: expected ${2 * TOKEN_BYTES} hex digits`,
    );
  }
  return new Uint8Array(Buffer.from(digits, "hex"));
}
