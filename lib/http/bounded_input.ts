/**
 * Bounds what one connection can make the engine hold, whose own limits are too generous for strangers.
 * @module
 */
import type { ByteStream, Timers } from "../runtime/runtime.ts";
import { REQUEST_MAX_BYTES } from "./limits.ts";

/** How a connection of HTTP/2 begins, which could have hundreds of requests open. No browser sends it. */
const HTTP2_START = "PRI";
/** The time that the engine has to refuse a request that is too long. */
const REFUSAL_MS = 2_000;

/** The bytes of a client. They end early if they are HTTP/2, or if too many have no answer. */
export class BoundedInput {
  readonly #client: Pick<ByteStream, "read">;
  readonly #timers: Timers;
  #start = "";
  #unanswered = 0;

  constructor(client: Pick<ByteStream, "read">, timers: Timers) {
    this.#client = client;
    this.#timers = timers;
  }

  /** As `ByteStream.read`. */
  async read(buffer: Uint8Array): Promise<number | undefined> {
    if (this.#unanswered >= REQUEST_MAX_BYTES) {
      await new Promise<void>((resolve) => this.#timers.after(REFUSAL_MS, resolve));
      if (this.#unanswered >= REQUEST_MAX_BYTES) return undefined;
    }
    const count = await this.#client.read(buffer);
    if (count === undefined) return undefined;
    this.#unanswered += count;
    const lacking = Math.min(count, HTTP2_START.length - this.#start.length);
    this.#start += String.fromCharCode(...buffer.subarray(0, lacking));
    return this.#start === HTTP2_START ? undefined : count;
  }

  /** To be called whenever the engine has bytes for the client. */
  answered(): void {
    this.#unanswered = 0;
  }
}
