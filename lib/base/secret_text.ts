/**
 * The text of a secret, from the bytes of a file or of `gcheck secret set`.
 * @module
 */
import { HostError } from "./errors.ts";
import { decodeText, wideEncodingOf } from "./text_encoding.ts";
import { decodeUtf8 } from "./utf8.ts";

/** Maximum size of a secret. */
export const SECRET_MAX_BYTES: number = 64 * 1024;

/**
 * The text without what editors add: a byte order mark and a last line end. Raises `HostError` that
 * names `source`, and never the content.
 */
export function decodeSecret(bytes: Uint8Array, source: string): string {
  if (bytes.length > SECRET_MAX_BYTES) {
    throw new HostError(
      `${source} is over ${SECRET_MAX_BYTES} bytes long, the maximum of a secret`,
    );
  }
  const text = wideEncodingOf(bytes) === undefined ? decodeUtf8(bytes) : decodeText(bytes).text;
  if (text === undefined || text.includes("\0")) {
    throw new HostError(`${source} is not text in UTF-8`);
  }
  return text.replace(/^\ufeff+/, "").replace(/\r?\n$|\r$/, "");
}
