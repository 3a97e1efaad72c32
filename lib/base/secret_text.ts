/**
 * The text of a secret, from the bytes of a file or of `gcheck secret set`.
 * @module
 */
import { HostError } from "./errors.ts";
import { countFitting } from "./lists.ts";
import { decodeText, findMarkedEncoding } from "./text_encoding.ts";
import { decodeUtf8, utf8Length } from "./utf8.ts";

/** Maximum size of a secret. */
export const SECRET_MAX_BYTES: number = 64 * 1024;

/** Maximum size of a secret of `secret set -binary`. */
export const BINARY_SECRET_MAX_BYTES: number = 32 * 1024;
/** The prefix of the base64 of a binary secret. A text secret cannot contain this character. */
const BINARY_MARK = "\0";

/** How many earlier values of a secret a member keeps in memory to redact them. */
const FORMER_MAX = 8;
/** The maximum total length of those values. */
const FORMER_MAX_LENGTH = 2 * SECRET_MAX_BYTES;

/**
 * Selects the earlier values of a secret that a member may keep: the latest distinct ones. `values` has the
 * oldest first.
 */
export function keepLatestValues(values: readonly string[]): string[] {
  const latestFirst = [...new Set(values.toReversed())].slice(0, FORMER_MAX);
  const count = countFitting(latestFirst, FORMER_MAX_LENGTH, (value) => value.length);
  return latestFirst.slice(0, count).reverse();
}

/**
 * Encodes exactly these bytes as a secret: as text if they are text, and otherwise as marked base64. Raises
 * `HostError` like `decodeSecret`.
 */
export function encodeExactSecret(bytes: Uint8Array, source: string): string {
  if (bytes.length > BINARY_SECRET_MAX_BYTES) {
    throw new HostError(
      `${source} is over ${BINARY_SECRET_MAX_BYTES} bytes long, the maximum of a binary secret`,
    );
  }
  const text = decodeUtf8(bytes);
  const isText = text !== undefined && !text.includes("\0") && utf8Length(text) === bytes.length;
  return isText ? text : BINARY_MARK + bytes.toBase64();
}

/** Whether the value of a secret represents binary data. */
export function isBinarySecret(value: string): boolean {
  return value.startsWith(BINARY_MARK);
}

/** Returns the text of a secret, or the base64 of a binary secret. */
export function secretAsText(value: string): string {
  return isBinarySecret(value) ? value.slice(BINARY_MARK.length) : value;
}

/**
 * Decodes a secret, and removes what editors add: a byte order mark and a final line ending. Raises a
 * `HostError` that names `source`, and never quotes the content.
 */
export function decodeSecret(bytes: Uint8Array, source: string): string {
  if (bytes.length > SECRET_MAX_BYTES) {
    throw new HostError(
      `${source} is over ${SECRET_MAX_BYTES} bytes long, the maximum of a secret`,
    );
  }
  const text = decodeText(bytes, { fatal: true });
  if (text === undefined || text.includes("\0")) {
    throw new HostError(`${source} is not text in UTF-8`);
  }
  // Windows PowerShell writes UTF-16, and turns each line end into CRLF.
  const isWide = findMarkedEncoding(bytes)?.startsWith("UTF-16");
  return (isWide ? text.replaceAll("\r\n", "\n") : text).replace(/^\ufeff+/, "").replace(
    /\r?\n$|\r$/,
    "",
  );
}
