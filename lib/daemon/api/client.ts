/**
 * The client's end of the client protocol. Requests share one connection.
 * @module
 */
import { CLIENT_FRAME_TIMEOUT_MS } from "../../base/limits.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import { ClientConnection, type OnQueued } from "./client_connection.ts";
import { releaseNeededBy } from "./compatibility.ts";
import { type DaemonIdentity, Dialer, type DialerOptions } from "./dialer.ts";
import type { Reply, Request } from "./protocol.ts";

export type { DaemonIdentity } from "./dialer.ts";

/**
 * How long after its last request a connection may be reused. The daemon closes an idle connection after
 * `CLIENT_FRAME_TIMEOUT_MS`, and a request sent at that moment would be lost.
 */
export const REUSE_MS = CLIENT_FRAME_TIMEOUT_MS / 2;

/** The options of a dialer, and a clock. */
export type ClientOptions = DialerOptions & {
  /**
   * With a clock, the connection stays open between requests, until `close`. Without one, it is closed
   * when no request is open.
   */
  readonly clock?: Pick<Clock, "wallMs">;
};

/** A request, or a function that makes one once the daemon is known. */
export type RequestSource = Request | ((daemon: DaemonIdentity) => Request | Promise<Request>);

/** Sends requests to one daemon. Requests that are made together take one round trip together. */
export class Client {
  readonly #dialer: Dialer;
  readonly #clock: ClientOptions["clock"];
  #shared: ClientConnection | undefined;
  /** By the wall clock, which also counts a suspend. */
  #lastRequestMs = 0;

  constructor(options: ClientOptions) {
    this.#dialer = new Dialer(options);
    this.#clock = options.clock;
  }

  /**
   * Sends one request and yields its replies as they come, up to the last one. Raises
   * `UnreachableError` and, once `signal` aborts, its reason. Ending the iteration ends the request.
   * No request is ever sent twice.
   */
  async *request(
    source: RequestSource,
    options: { signal?: AbortSignal; onQueued?: OnQueued } = {},
  ): AsyncGenerator<Reply, void, undefined> {
    const { signal = new AbortController().signal } = options;
    signal.throwIfAborted();
    const connection = this.#share().retain();
    try {
      const daemon = await connection.untilOpen(signal);
      const request = typeof source === "function" ? await source(daemon) : source;
      this.#dialer.requireRelease(daemon, releaseNeededBy(request));
      yield* connection.exchange(request, signal, options.onQueued);
    } catch (error) {
      // After a timeout, the connection may be one that the network has dropped.
      if (signal.aborted) connection.retire();
      signal.throwIfAborted();
      throw this.#dialer.explain(error);
    } finally {
      connection.release();
    }
  }

  /** Resolves when the daemon has accepted this client. Sends no request. Raises as `request` does. */
  async connect(signal: AbortSignal): Promise<void> {
    const connection = this.#share().retain();
    try {
      await (await connection.untilOpen(signal)).grant;
    } catch (error) {
      signal.throwIfAborted();
      throw this.#dialer.explain(error);
    } finally {
      connection.release();
    }
  }

  /** Begins to open the connection that the next request takes. That request gets any error. */
  dialAhead(): void {
    this.#share();
  }

  /** Closes the connection as soon as no request is open. A further request opens another one. */
  close(): void {
    this.#shared?.retire();
  }

  #share(): ClientConnection {
    const nowMs = this.#clock?.wallMs() ?? 0;
    if (Math.abs(nowMs - this.#lastRequestMs) >= REUSE_MS) this.close();
    this.#lastRequestMs = nowMs;
    if (this.#shared?.takesRequests) return this.#shared;
    const staysOpen = this.#clock !== undefined;
    this.#shared = new ClientConnection(this.#dialer, { staysOpen });
    return this.#shared;
  }
}
