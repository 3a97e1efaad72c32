/**
 * The client of a cluster whose file lists several daemons.
 * @module
 */
import type { Client, RequestSource } from "../../daemon/api/client.ts";
import type { OnQueued } from "../../daemon/api/client_connection.ts";
import type { Reply } from "../../daemon/api/protocol.ts";
import { REQUESTS } from "../../daemon/api/requests.ts";
import { UnreachableError } from "../../base/errors.ts";
import { onAbort } from "../../base/platform/on_abort.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import type { ServerAddress } from "../flag_values.ts";

/** How long to try one daemon before also trying the next one in parallel (as in RFC 8305). */
const HEAD_START_MS = 1_000;

/** One of the daemons. */
export interface ListedDaemon {
  readonly server: ServerAddress;
  readonly client: Pick<Client, "connect" | "request" | "close">;
  /** Replaces `HEAD_START_MS`. */
  readonly headStartMs?: number;
}

/**
 * Uses the first daemon that accepts a connection, and switches to another if that daemon goes down. No
 * request is sent twice. After a request that may write, the client stays with the same daemon, because
 * that daemon is the origin of the change.
 */
export class FailoverClient {
  readonly #timers: Timers;
  /** All daemons, with the daemon in use first. */
  #daemons: readonly ListedDaemon[];
  #choosing: Promise<ListedDaemon> | undefined;
  #origin: ListedDaemon | undefined;

  constructor(daemons: readonly ListedDaemon[], timers: Timers) {
    this.#daemons = daemons;
    this.#timers = timers;
  }

  /** The address of the daemon in use. */
  get server(): ServerAddress {
    return (this.#origin ?? this.#daemons[0]!).server;
  }

  /** As `Client.request`. */
  async *request(
    source: RequestSource,
    options: { signal: AbortSignal; onQueued?: OnQueued },
  ): AsyncGenerator<Reply> {
    // A login has a timeout of its own, since the user may have to answer it.
    const onLogin = this.#daemons.every(({ server }) => server.ssh) ? options.onQueued : undefined;
    onLogin?.(true);
    const daemon = this.#origin ?? await this.#choose(options.signal);
    onLogin?.(false);
    if (typeof source === "function" || REQUESTS[source.type].role !== "view") {
      this.#origin = daemon;
    }
    yield* daemon.client.request(source, options);
  }

  /** Chooses a daemon. Concurrent requests share one attempt to connect. */
  #choose(signal: AbortSignal): Promise<ListedDaemon> {
    signal.throwIfAborted();
    this.#choosing ??= this.#connect().finally(() => {
      this.#choosing = undefined;
    });
    const aborted = Promise.withResolvers<never>();
    const removeListener = onAbort(signal, () => aborted.reject(signal.reason));
    return Promise.race([this.#choosing, aborted.promise]).finally(removeListener);
  }

  async #connect(): Promise<ListedDaemon> {
    const daemons = this.#daemons;
    const ended = new AbortController();
    const first = Promise.withResolvers<ListedDaemon>();
    const errors = new Map<ListedDaemon, UnreachableError>();
    let started = 0;
    let cancelTimer = () => {};
    const tryNext = () => {
      cancelTimer();
      const daemon = daemons[started++];
      if (daemon === undefined || ended.signal.aborted) return;
      cancelTimer = this.#timers.after(daemon.headStartMs ?? HEAD_START_MS, tryNext);
      daemon.client.connect(ended.signal).then(() => first.resolve(daemon), (error) => {
        if (!(error instanceof UnreachableError)) return first.reject(error);
        if (errors.set(daemon, error).size < daemons.length) return tryNext();
        const reasons = daemons.map((each) => errors.get(each)!.problem);
        first.reject(
          new UnreachableError(reasons.join("; "), { reason: error.reason, cause: error }),
        );
      });
    };
    tryNext();
    const chosen = await first.promise.finally(() => {
      cancelTimer();
      ended.abort();
    });
    const others = daemons.filter((each) => each !== chosen);
    for (const { client } of others) client.close();
    this.#daemons = [chosen, ...others];
    return chosen;
  }
}
