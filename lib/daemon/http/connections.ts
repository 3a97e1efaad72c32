/**
 * Accepts HTTP connections, and relays their bytes to and from the HTTP engine. The number of connections is
 * limited, and each uses two small buffers. A connection on which nothing is sent to the client for too long
 * is closed.
 * @module
 */
import { errorText } from "../../base/errors.ts";
import { ConnectionLimit, EvictionPause } from "../../base/platform/connection_limit.ts";
import type { HttpEngine } from "../../base/platform/http_engine.ts";
import { passBytes } from "../../base/platform/pass_bytes.ts";
import type {
  ByteStream,
  Clock,
  Log,
  StreamListener,
  Timers,
} from "../../base/platform/runtime.ts";
import {
  CONNECTIONS_MAX,
  FILES_PER_CONNECTION,
  REQUEST_MAX_BYTES,
  SEND_STALL_MAX_MS,
} from "./limits.ts";

const REQUEST_BUFFER_BYTES = 4 * 1024;
const ANSWER_BUFFER_BYTES = 32 * 1024;
/** How long answers that are under way may take when the server closes. */
const CLOSE_GRACE_MS = 500;
/**
 * The first bytes of an HTTP/2 connection. It is refused, because it could have hundreds of open requests.
 * Browsers never send this.
 */
const HTTP2_START = "PRI";
/** The time that the engine has to refuse a request that is too long. */
const REFUSAL_MS = 2_000;

export interface ConnectionsOptions {
  readonly listener: StreamListener;
  readonly engine: Pick<HttpEngine, "connect">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Log;
  /** How many files the process may have open. Default: no limit. */
  readonly openFilesMax?: number | undefined;
}

type Pipe = Omit<ByteStream, "remote">;

/** The connections of one listener. */
export class Connections {
  readonly #options: ConnectionsOptions;
  readonly #limit: ConnectionLimit;
  readonly #pause: EvictionPause;
  /** For each client: its connection to the engine. */
  readonly #pipes = new Map<ByteStream, Pipe>();
  #onEmpty = () => {};

  /** Accepts nothing before `run`. */
  constructor(options: ConnectionsOptions) {
    const { openFilesMax = Infinity, timers } = options;
    const max = Math.min(CONNECTIONS_MAX, Math.ceil(openFilesMax / FILES_PER_CONNECTION));
    this.#options = options;
    this.#limit = new ConnectionLimit({ max, maxPerHost: Math.ceil(max / 2) });
    this.#pause = new EvictionPause({ timers });
  }

  /** Serves until `close`. */
  async run(): Promise<void> {
    while (true) {
      const client = await this.#options.listener.accept();
      if (client === undefined) break;
      const result = this.#limit.accept(client);
      const dropped = result.type === "accepted" ? result.evicted : client;
      if (result.type === "accepted") void this.#serve(client);
      if (dropped === undefined) continue;
      this.#end(dropped);
      await this.#pause.evicted();
    }
  }

  /** Stops listening, lets the engine finish its answers for a moment, and closes all connections. */
  async close(): Promise<void> {
    const { listener, timers } = this.#options;
    listener.close();
    this.#pause.close();
    if (this.#limit.size > 0) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#onEmpty = resolve;
      await promise.finally(timers.after(CLOSE_GRACE_MS, resolve));
    }
    for (const client of [...this.#limit.connections()]) this.#end(client);
  }

  async #serve(client: ByteStream): Promise<void> {
    const { clock, timers } = this.#options;
    let sentAtMs = clock.nowMs();
    const endIfSilent = () => {
      const leftMs = sentAtMs + SEND_STALL_MAX_MS - clock.nowMs();
      if (leftMs <= 0) this.#end(client);
      else cancel = timers.after(leftMs, endIfSilent);
    };
    let cancel = timers.after(SEND_STALL_MAX_MS, endIfSilent);
    const pipe = await this.#connect(client);
    if (pipe !== undefined) {
      const input = new BoundedInput(client, timers);
      const write = async (bytes: Uint8Array) => {
        input.answered();
        await client.write(bytes);
        sentAtMs = clock.nowMs();
        this.#limit.markActive(client);
      };
      // If the engine refuses a request, it stops reading. Keep the connection open until its response is
      // sent.
      const requests = passBytes(input, pipe, REQUEST_BUFFER_BYTES);
      void requests.then((end) => end === "source" && this.#end(client));
      await passBytes(pipe, { write }, ANSWER_BUFFER_BYTES);
    }
    cancel();
    this.#end(client);
  }

  /** Undefined if it fails, or if the client was evicted meanwhile. */
  async #connect(client: ByteStream): Promise<Pipe | undefined> {
    const { engine, log } = this.#options;
    try {
      const pipe = await engine.connect();
      this.#pipes.set(client, pipe);
      return this.#limit.has(client) ? pipe : undefined;
    } catch (error) {
      if (this.#limit.has(client)) log.write("error", "http_failed", errorText(error));
      return undefined;
    }
  }

  #end(client: ByteStream): void {
    this.#limit.remove(client);
    client.close();
    this.#pipes.get(client)?.close();
    this.#pipes.delete(client);
    if (this.#limit.size === 0) this.#onEmpty();
  }
}

/**
 * The input from a client. It ends early if the client speaks HTTP/2, or sends too many bytes without getting
 * a response. The engine's own limits are too high for unauthenticated clients.
 */
class BoundedInput {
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
