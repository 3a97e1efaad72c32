/**
 * Sends response bodies. A large body is compressed only once, however many clients receive it. It is
 * streamed to each client in chunks, so that a slow reader needs no copy of its own.
 * @module
 */
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { jsonText } from "../../base/printable.ts";
import type { Context } from "../../base/npm/hono.ts";
import type { AppEnvironment } from "./context.ts";
import { CHUNK_BYTES } from "./unsent.ts";

/** The media type of the API. */
export const JSON_TYPE = "application/json";
/** A smaller body is not worth compressing. */
const COMPRESS_MIN_BYTES = 8 * 1024;

/** Bytes that a `Response` accepts. */
export type Bytes = Uint8Array<ArrayBuffer>;

/** A body that many responses can share. */
export class Body {
  #gzipped: Promise<Bytes> | undefined;
  /** Not compressed. */
  readonly bytes: Bytes;

  /** Text is encoded as UTF-8. */
  constructor(content: string | Bytes) {
    this.bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  }

  /** Compressed in another thread, at the first call. */
  gzipped(): Promise<Bytes> {
    this.#gzipped ??= promisify(gzip)(this.bytes).then((bytes) => new Uint8Array(bytes));
    return this.#gzipped;
  }
}

/** A value as JSON, with a line break. */
export function jsonBody(value: unknown): Body {
  return new Body(`${jsonText(value)}\n`);
}

/** Whether the client can decompress gzip. */
export function acceptsGzip(c: Context): boolean {
  return /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/i.test(c.req.header("accept-encoding") ?? "");
}

/** Answers with a body of a media type, compressed if it is large. */
export async function send(
  c: Context<AppEnvironment>,
  content: Body | string | Bytes,
  type: string,
): Promise<Response> {
  const body = content instanceof Body ? content : new Body(content);
  const isGzipped = body.bytes.length >= COMPRESS_MIN_BYTES && acceptsGzip(c);
  const bytes = isGzipped ? await body.gzipped() : body.bytes;
  const headers = {
    "content-type": type,
    vary: "accept-encoding",
    ...(isGzipped && { "content-encoding": "gzip" }),
  };
  return c.newResponse(bytes.length > CHUNK_BYTES ? c.env.unsent.stream(bytes) : bytes, {
    headers,
  });
}

/** Answers with a value as JSON. */
export function sendJson(c: Context<AppEnvironment>, value: unknown): Promise<Response> {
  return send(c, jsonBody(value), JSON_TYPE);
}
