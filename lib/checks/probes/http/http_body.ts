/**
 * Turns the body of an HTTP answer into text: decompresses it, and decodes its character set.
 * @module
 */
import { Buffer, isAscii } from "node:buffer";
import { HostError } from "../../../base/errors.ts";
import { HTTP_BODY_MAX_BYTES } from "../../../base/limits.ts";
import { quote } from "../../../base/quote.ts";
import { decodeText, findMarkedEncoding } from "../../../base/text_encoding.ts";

/** What the headers of an answer say of its body. */
export interface BodyFormat {
  /** Its content and transfer codings, in the order in which the server applied them. */
  readonly codings: readonly string[];
  readonly contentType: string;
}

/** The limit of curl. */
const CODINGS_MAX = 5;

/**
 * The text of a body; `undefined` stands for one that is too long. `subject` names it in messages.
 * Rejects with `HostError` if it is too long or cannot be decoded.
 */
export async function bodyText(
  body: Uint8Array | undefined,
  { codings, contentType }: BodyFormat,
  subject: string,
): Promise<string> {
  const undecided = (what: string) => new HostError(`${subject} ${what} and cannot be compared`);
  if (body?.length === 0) return "";
  const applied = codings.filter((name) => !["identity", "chunked", "none"].includes(name));
  if (applied.length > CODINGS_MAX) throw undecided(`is compressed ${applied.length} times`);
  for (const coding of applied.toReversed()) {
    try {
      body &&= await decompress(body, coding);
    } catch {
      throw undecided(
        `is damaged, or not compressed with gzip, deflate or br (${coding})`,
      );
    }
  }
  if (body === undefined) throw undecided("is longer than 1 MiB");
  const charset = /;\s*charset\s*=\s*["']?([^\s;"']+)/i.exec(contentType)?.[1];
  // ASCII is the same in nearly every character set.
  const text = decodeText(body, { charset }) ??
    (isAscii(body) && !body.includes(0) ? decodeText(body) : undefined);
  if (text !== undefined) return text;
  throw undecided(`is in the unknown character set ${quote(findMarkedEncoding(body) ?? charset!)}`);
}

/** `undefined` if the result is too long. Throws if the coding is unknown or the data are damaged. */
async function decompress(bytes: Uint8Array, coding: string): Promise<Uint8Array | undefined> {
  const zlib = await import("node:zlib");
  const options = { maxOutputLength: HTTP_BODY_MAX_BYTES };
  try {
    if (coding === "gzip" || coding === "x-gzip") return zlib.gunzipSync(bytes, options);
    if (coding === "deflate") {
      // Some servers leave out the header of zlib, which is a multiple of 31 (RFC 1950).
      const hasHeader = (bytes[0]! & 0x0f) === 8 && (bytes[0]! * 256 + bytes[1]!) % 31 === 0;
      return hasHeader ? zlib.inflateSync(bytes, options) : zlib.inflateRawSync(bytes, options);
    }
    if (coding !== "br") throw new Error("unknown coding");
    // Deno does not report damaged Brotli data. Append a byte: only a complete stream ends just before it.
    const padded = Buffer.concat([bytes, Uint8Array.of(0)]);
    const withInfo = { ...options, info: true };
    const { buffer, engine } = zlib.brotliDecompressSync(padded, withInfo) as unknown as {
      readonly buffer: Uint8Array;
      readonly engine: { readonly bytesWritten: number };
    };
    if (engine.bytesWritten !== bytes.length) throw new Error("damaged stream");
    return buffer;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
