/**
 * One connection to the API of Docker's engine, over which any number of readings travel.
 *
 * `docker system dial-stdio` carries it, as it does for Docker's own SSH contexts. So it leads to the engine of the
 * current context, with that context's credentials.
 * @module
 */
import { concat } from "@std/bytes";
import { ServiceError, StreamError } from "../../../base/errors.ts";
import type { ByteStream } from "../../../base/platform/runtime.ts";
import { AnswerReader, encodeHttpRequest, type HttpHead } from "../http/http_exchange.ts";

const READ_BYTES = 64 * 1024;
/** As for the output of `docker`. */
const BODY_MAX_BYTES = 16 * 1024 * 1024;

/** What the engine has answered. The body may contain secrets. */
export interface EngineAnswer {
  readonly status: number;
  readonly body: string;
}

/** Sends one GET request at a time. After any failure it is closed, and answers nothing more. */
export class EngineConnection {
  readonly #stream: ByteStream;
  readonly #buffer = new Uint8Array(READ_BYTES);
  #last: Promise<unknown> = Promise.resolve();
  /** The engine's own version of the API, once it has answered. */
  #version: string | undefined;
  #isClosed = false;

  /** Owns the stream. */
  constructor(stream: ByteStream) {
    this.#stream = stream;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether it has worked, and no longer does, as after a restart of Docker. */
  get isLost(): boolean {
    return this.#isClosed && this.#version !== undefined;
  }

  /** Asks for a path without a version, such as `/containers/json`. Resolves with `undefined` if that fails. */
  get(path: string): Promise<EngineAnswer | undefined> {
    const answer = this.#last.then(() => this.#get(path)).catch((error) => {
      this.close();
      if (error instanceof ServiceError || error instanceof StreamError) return undefined;
      throw error;
    });
    this.#last = answer.catch(() => {});
    return answer;
  }

  /** Ends the program that carries it. Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#stream.close();
  }

  async #get(path: string): Promise<EngineAnswer> {
    this.#version ??= await this.#readVersion();
    const { head, body } = await this.#exchange(`/v${this.#version}${path}`);
    return { status: head.status, body };
  }

  async #readVersion(): Promise<string> {
    const { head } = await this.#exchange("/_ping");
    const [version = ""] = head.headers.get("api-version") ?? [];
    if (head.status === 200 && /^\d+\.\d+$/.test(version)) return version;
    throw new StreamError("the engine has not named the version of its API");
  }

  async #exchange(path: string): Promise<{ head: HttpHead; body: string }> {
    if (this.#isClosed) throw new StreamError("the connection to Docker is closed");
    const url = new URL(path, "http://docker");
    const request = { method: "GET", url, headers: { connection: "keep-alive" }, body: undefined };
    await this.#stream.write(encodeHttpRequest(request, false));
    const reader = new AnswerReader({
      read: async () => {
        const count = await this.#stream.read(this.#buffer);
        return count === undefined ? undefined : this.#buffer.slice(0, count);
      },
      write: (bytes) => this.#stream.write(bytes),
      close: () => this.close(),
    }, request);
    const head = await reader.head();
    const parts: Uint8Array[] = [];
    if (!await reader.passBody(head, BODY_MAX_BYTES, (part) => parts.push(part))) {
      throw new StreamError(`the engine has sent more than ${BODY_MAX_BYTES} bytes`);
    }
    return { head, body: new TextDecoder().decode(concat(parts)) };
  }
}
