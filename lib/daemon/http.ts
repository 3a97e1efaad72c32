/**
 * Opens the address of `-http`, and connects the HTTP server with the other parts of a daemon. Only a
 * daemon with that setting loads this file.
 * @module
 */
import type { Caller } from "../operations/security/tokens/caller.ts";
import type { LoginLink } from "./api/request_handler.ts";
import {
  type Address,
  formatAddress,
  type HostPort,
  isLoopback,
  isUnspecified,
} from "../base/address.ts";
import { errorText, UsageError } from "../base/errors.ts";
import type { HttpEndpoint } from "../base/http_endpoint.ts";
import { bindListener } from "./network/bind.ts";
import type { HttpContext, HttpSettings } from "./http/context.ts";
import { Connections, HttpServer } from "./http/server.ts";
import type { HttpEngine } from "../base/platform/http_engine.ts";
import type { StreamListener, Timers } from "../base/platform/runtime.ts";
import type { DaemonEvents } from "./events.ts";
import type { DaemonOptions, DaemonRuntime } from "./settings.ts";
import { httpTlsPort, type TlsPort } from "./tls_port.ts";

/** The events after which the list of batches may differ. */
const BATCH_EVENTS = ["batch_accepted", "progress", "batch_settled", "batch_expired"] as const;

export interface HttpOptions {
  readonly settings: DaemonOptions;
  readonly runtime: DaemonRuntime;
  /** The value of `-http`. */
  readonly bind: HostPort;
  /** The name of the node, and the address that it advertises. */
  readonly name: string;
  readonly address: Address;
}

/** The parts of a daemon that exist only after the address is open. */
export interface HttpParts extends
  Pick<
    HttpContext,
    | "requests"
    | "tokens"
    | "sessions"
    | "metrics"
    | "readReceivers"
    | "readHostFigures"
    | "readGraphs"
    | "cluster"
  > {
  readonly events: DaemonEvents;
}

/** The HTTP server of a daemon, from `open` to `close`. */
export class HttpService {
  readonly #options: HttpOptions;
  readonly #engine: HttpEngine;
  readonly #connections: Connections;
  readonly #tlsPort: TlsPort | undefined;
  #server: HttpServer | undefined;

  /** The address that it is bound to. */
  readonly address: Address;
  /** Whether it speaks TLS. */
  readonly tls: boolean;

  /** Binds the address. Rejects with `AddressError`, `UsageError` and `HostError`. */
  static async open(options: HttpOptions): Promise<HttpService> {
    const { bind, runtime: { network } } = options;
    const listen = (local: Address) => network.listenStreams(local);
    const tls = httpTlsPort(options.settings, options.runtime);
    const listener = await tls?.listen(bind, "-http") ??
      await bindListener(network, { bind, flag: "-http", listen });
    try {
      return new HttpService(options, listener, tls);
    } catch (error) {
      listener.close();
      throw error;
    }
  }

  /** Accepts no connection before `serve`. */
  constructor(options: HttpOptions, listener: StreamListener, tls: TlsPort | undefined) {
    const { runtime, name } = options;
    if (runtime.startHttpEngine === undefined) throw new UsageError("this runtime has no HTTP");
    this.#options = options;
    this.address = listener.local;
    this.#tlsPort = tls;
    this.tls = tls !== undefined;
    this.#engine = runtime.startHttpEngine({
      socketPath: runtime.stateFile({ name, file: "http.sock" }),
      answer: async (request) =>
        await this.#server?.answer(request) ?? new Response(null, { status: 503 }),
    });
    const timers = containedTimers(runtime);
    this.#connections = new Connections({ ...runtime, timers, listener, engine: this.#engine });
  }

  /**
   * The endpoint that the node publishes for this server; undefined, with a warning, if it has no known
   * address.
   */
  endpoint(): HttpEndpoint | undefined {
    const { bind, address: advertised, runtime: { log } } = this.#options;
    const hostname = publishedHost(bind, this.address, advertised);
    if (hostname !== undefined) return { tls: this.tls, hostname, port: this.address.port };
    const message = "-http is on IPv4 only and this node advertises an IPv6 address, so that /sd " +
      `does not list it: use -http :${this.address.port}`;
    log.write("warn", "http_not_published", message);
    return undefined;
  }

  /** Begins to answer requests. */
  serve({ events, ...parts }: HttpParts): void {
    const { name: node, runtime: { clock, random, log } } = this.#options;
    const reached = this.#settings();
    this.#server = new HttpServer({
      ...parts,
      node,
      settings: reached,
      watch(changed) {
        const ends = BATCH_EVENTS.map((type) => events.on(type, () => changed("batches")));
        ends.push(events.on("member_changed", () => changed("members")));
        ends.push(events.on("rollback_changed", () => changed("schedules")));
        return () => ends.forEach((end) => end());
      },
      page: this.#options.runtime.readPage?.(),
      clock,
      timers: containedTimers(this.#options.runtime),
      random,
      log,
    });
    void this.#connections.run();
    const bind = formatAddress(this.address);
    log.write("info", "http_started", 'serving HTTP; "gcheck ui" logs in', {
      url: reached.url,
      bind,
    });
    if (this.tls || isLoopback(this.address.host) || reached.url.startsWith("https:")) return;
    const message = "tokens and results cross the network unencrypted over -http: give " +
      "-http-tls-cert and -http-tls-key";
    log.write("warn", "http_not_encrypted", message, { bind });
  }

  /** A link that logs a caller in. */
  link(caller: Caller): LoginLink | undefined {
    const link = this.#server?.link(caller);
    const { tls, address: { host, port } } = this;
    const loopback = host.includes(":") ? "::1" : "127.0.0.1";
    return link && { ...link, listens: { host: isUnspecified(host) ? loopback : host, port, tls } };
  }

  /** Reads the certificate again. If it is invalid, the earlier certificate stays in use. */
  async reload(): Promise<void> {
    await this.#tlsPort?.reload();
  }

  /** Notifies open web UIs that the daemon is stopping. Other requests are answered until `close`. */
  stop(): void {
    this.#server?.stop();
  }

  /** Closes the address and all connections. */
  async close(): Promise<void> {
    await Promise.all([this.#connections.close(), this.#engine.close()]);
  }

  #settings(): HttpSettings {
    const { settings, runtime, bind, name, address: advertised } = this.#options;
    const { tls, address: { host, port } } = this;
    const own = isUnspecified(host)
      ? settings.advertise?.hostname ?? advertised.host
      : bind.hostname;
    const url = settings.httpUrl ??
      `${tls ? "https" : "http"}://${formatAddress({ hostname: own, port })}/`;
    const hosts = [
      runtime.hostname,
      name,
      own,
      settings.advertise?.hostname,
      URL.parse(url)?.hostname,
    ];
    return {
      port,
      tls,
      url,
      hosts: [...hosts.filter((each) => each !== undefined), ...settings.httpHosts ?? []],
      opensMetrics: settings.httpOpenMetrics === true || isLoopback(host),
    };
  }
}

/**
 * Timers that only log the error of a callback. Such an error affects only HTTP clients, and must not end the
 * daemon.
 */
function containedTimers({ timers, log }: DaemonRuntime): Timers {
  return {
    after: (delayMs, callback) =>
      timers.after(delayMs, () => {
        try {
          callback();
        } catch (error) {
          log.write("error", "http_failed", errorText(error));
        }
      }),
  };
}

/**
 * The host that a node publishes for its HTTP server. It is empty if the advertised address applies, and
 * undefined if the server listens only on another address family. A host name is kept, because a certificate
 * may contain it.
 *
 * @param bind the value of `-http`
 * @param bound the address that was bound for it
 */
export function publishedHost(
  bind: HostPort,
  bound: Address,
  advertised: Address,
): string | undefined {
  if (isLoopback(bound.host)) return bound.host;
  if (!isUnspecified(bound.host)) return bind.hostname;
  return bind.hostname === "0.0.0.0" && advertised.host.includes(":") ? undefined : "";
}
