/**
 * One request and its answer in HTTP/1.1 (RFC 9112), on a connection that ends with it. What the
 * server sends is limited, and malformed answers are refused.
 * @module
 */
import { ServiceError } from "../../../base/errors.ts";
import { HTTP_BODY_MAX_BYTES, HTTP_HEAD_MAX_BYTES } from "../../../base/limits.ts";
import { quote } from "../../../base/quote.ts";
import type { ServiceStream } from "../../../base/platform/services.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { VERSION } from "../../../base/version.ts";
import { ServiceReader } from "../stream_reader.ts";

/** A request. */
export interface HttpRequest {
  readonly method: string;
  /** Without user and password. */
  readonly url: URL;
  /** Further headers, or others than the usual ones, by their name in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

/** The status line and the headers of an answer. */
export interface HttpHead {
  readonly status: number;
  /** The values of each header, by its name in lower case. */
  readonly headers: ReadonlyMap<string, readonly string[]>;
}

type WritePart = (part: Uint8Array) => void;

/** Methods whose requests mostly have no body. */
const WITHOUT_CONTENT = new Set(["GET", "HEAD"]);
const SWITCHING_PROTOCOLS = 101;
/** Answers without a body, whatever their headers say (RFC 9112, section 6.3). */
const WITHOUT_BODY = new Set([SWITCHING_PROTOCOLS, 204, 304]);

/** Encodes a request; one that a proxy reads has the whole URL. */
export function encodeHttpRequest(request: HttpRequest, isForProxy: boolean): Uint8Array {
  const { method, url, headers, body } = request;
  const lines = new Map([
    ["host", url.host],
    ["user-agent", `gossipcheck/${VERSION}`],
    ["accept", "*/*"],
    ["accept-encoding", "identity"],
    ["connection", "close"],
    ...Object.entries(headers),
  ]);
  if (body !== undefined || !WITHOUT_CONTENT.has(method)) {
    lines.set("content-length", String(utf8Length(body ?? "")));
  }
  const head = [...lines].map(([name, value]) => `${name}: ${value}\r\n`).join("");
  const target = `${isForProxy ? url.origin : ""}${url.pathname}${url.search}`;
  return new TextEncoder().encode(`${method} ${target} HTTP/1.1\r\n${head}\r\n${body ?? ""}`);
}

/** The elements of a header that is a list, in lower case. */
export function headerList({ headers }: HttpHead, name: string): string[] {
  return (headers.get(name) ?? []).flatMap((value) => value.split(","))
    .map((element) => element.trim().toLowerCase()).filter((element) => element !== "");
}

/** Reads the answer to a request. Its methods reject with `ServiceError`. */
export class AnswerReader {
  readonly #reader: ServiceReader;
  readonly #request: HttpRequest;
  /** How many more bytes the body may have; negative once it is too long. */
  #room = 0;
  /** Bytes of the lines since the start, or since the last chunk. */
  #lineBytes = 0;

  constructor(stream: ServiceStream, request: HttpRequest) {
    this.#reader = new ServiceReader(stream);
    this.#request = request;
  }

  /** Reads up to the body of the final answer. */
  async head(): Promise<HttpHead> {
    while (true) {
      const first = await this.#line();
      const digits = /^HTTP\/1\.[01] +([1-9]\d\d)(?:\s|$)/.exec(first)?.[1];
      if (digits === undefined) throw this.#broken(`sent no HTTP answer, but ${quote(first)}`);
      const status = Number(digits);
      const headers = await this.#headers();
      if (status >= 200 || status === SWITCHING_PROTOCOLS) return { status, headers };
    }
  }

  /** Reads the body, still compressed if it is; `undefined` if it is over `maxBytes`. */
  async body(head: HttpHead, maxBytes = HTTP_BODY_MAX_BYTES): Promise<Uint8Array | undefined> {
    if (!this.#hasBody(head)) return new Uint8Array();
    const body = new Uint8Array(maxBytes);
    let filled = 0;
    const isWhole = await this.passBody(head, maxBytes, (part) => {
      body.set(part, filled);
      filled += part.length;
    });
    return isWhole ? body.slice(0, filled) : undefined;
  }

  /** Gives the body to `write`, part by part. Stops and returns false if it is over `maxBytes`. */
  async passBody(head: HttpHead, maxBytes: number, write: WritePart): Promise<boolean> {
    if (!this.#hasBody(head)) return true;
    this.#room = maxBytes;
    const codings = headerList(head, "transfer-encoding").filter((name) => name !== "identity");
    if (codings.at(-1) === "chunked") await this.#chunks(write);
    else await this.#bytes(codings.length > 0 ? Infinity : this.#length(head), write);
    return !this.#isFull;
  }

  #hasBody({ status }: HttpHead): boolean {
    return this.#request.method !== "HEAD" && !WITHOUT_BODY.has(status);
  }

  get #isFull(): boolean {
    return this.#room < 0;
  }

  async #headers(): Promise<HttpHead["headers"]> {
    const headers = new Map<string, string[]>();
    let values: string[] | undefined;
    while (true) {
      const line = await this.#line();
      if (line === "") break;
      // A folded line continues the last header (section 5.2).
      if (values !== undefined && /^[ \t]/.test(line)) {
        values.push(`${values.pop()} ${line.trim()}`.trim());
        continue;
      }
      const colon = line.indexOf(":");
      if (colon < 1) throw this.#broken(`sent the malformed header ${quote(line)}`);
      const name = line.slice(0, colon).trim().toLowerCase();
      values = headers.get(name) ?? [];
      values.push(line.slice(colon + 1).trim());
      headers.set(name, values);
    }
    return headers;
  }

  /** `Infinity` if the body ends with the connection. */
  #length(head: HttpHead): number {
    const lengths = [...new Set(headerList(head, "content-length"))].join(", ");
    if (lengths === "") return Infinity;
    if (/^\d{1,15}$/.test(lengths)) return Number(lengths);
    throw this.#broken(`sent the malformed content length ${quote(lengths)}`);
  }

  async #chunks(write: WritePart): Promise<void> {
    while (true) {
      const line = await this.#line();
      const size = /^([0-9a-f]{1,16})[ \t]*(?:;.*)?$/i.exec(line)?.[1];
      if (size === undefined) throw this.#broken(`sent the malformed chunk size ${quote(line)}`);
      const count = parseInt(size, 16);
      if (count === 0) break;
      await this.#bytes(count, write);
      if (this.#isFull) return;
      this.#lineBytes = 0;
      if (await this.#line() !== "") throw this.#broken("sent a chunk longer than its size");
    }
    // The trailer fields (section 7.1.2).
    while (await this.#line() !== "");
  }

  /** Adds `count` bytes to the body, or all up to the end of the stream, until it is full. */
  async #bytes(count: number, write: WritePart): Promise<void> {
    for (let rest = count; rest > 0 && !this.#isFull;) {
      const part = await this.#reader.some(Math.min(rest, this.#room + 1));
      if (part.length === 0) {
        if (count === Infinity) return;
        throw this.#broken("closed the connection before the end of its answer");
      }
      this.#room -= part.length;
      if (!this.#isFull) write(part);
      rest -= part.length;
    }
  }

  /** Reads a line without its line ending. The size limit applies to all header lines together. */
  async #line(): Promise<string> {
    const line = await this.#reader.line(HTTP_HEAD_MAX_BYTES - this.#lineBytes);
    this.#lineBytes += line.length;
    if (line.at(-1) === 0x0a) return new TextDecoder().decode(line).replace(/\r?\n$/, "");
    if (this.#lineBytes >= HTTP_HEAD_MAX_BYTES) {
      throw this.#broken(`sent over ${HTTP_HEAD_MAX_BYTES} bytes of headers`);
    }
    throw this.#broken(
      this.#lineBytes === 0
        ? "closed the connection without an answer"
        : "closed the connection before the end of its answer",
    );
  }

  #broken(what: string): ServiceError {
    return new ServiceError(`${this.#request.url.host} ${what}`, { failure: "broken" });
  }
}
