/**
 * Connects checks to network services, on Deno. Needs `--allow-net`.
 * @module
 */
import { formatAddress, type HostPort } from "../../address.ts";
import { GossipcheckError, HostError, ServiceError } from "../../errors.ts";
import type {
  ServiceCall,
  ServiceOptions,
  ServiceQuestion,
  Services,
  ServiceStream,
} from "../../platform/services.ts";
import { CallEnd } from "./call_end.ts";
import { firstAnswer } from "./datagrams.ts";
import { firstConnection } from "./first_connection.ts";
import { openTunnel } from "./http_tunnel.ts";
import { NameLookups } from "./names.ts";
import { DenoClock, startTimer } from "../runtime.ts";
import { DenoSocket, openTcp, type ServiceSocket } from "./service_socket.ts";
import { tlsError } from "./tls_errors.ts";
import { encrypt, systemCertificates } from "./tls_socket.ts";
import { ProbeTurns } from "./probe_turns.ts";

/** Errors of a connection that are the fault of this host: it lacks descriptors, ports or memory. */
const OWN_CODES = new Set(["EMFILE", "ENFILE", "ENOBUFS", "ENOMEM", "EADDRNOTAVAIL"]);

/** Time until a datagram without an answer is sent again. */
const RESEND_MS = 2_000;

/** The network as this program sees it. */
export class DenoServices implements Services {
  /** The clock of this host. */
  readonly clock = new DenoClock();
  readonly #names = new NameLookups();
  readonly #turns = new ProbeTurns({ after: startTimer });

  /** Waits until the checks that have started before have ended, or only wait for their servers. */
  awaitTurn(ended: AbortSignal): Promise<void> {
    return this.#turns.take(ended);
  }

  /**
   * Opens a TCP connection to the first address that accepts. Rejects with `ServiceError`, or with
   * `HostError` if this host cannot tell.
   */
  async connect(to: HostPort, options: ServiceOptions): Promise<ServiceStream> {
    const { tls, proxy, prepare, ...call } = options;
    const end = new CallEnd(formatAddress(to), call);
    const onTraffic = () => this.#turns.noteTraffic();
    const use = async (connection: Deno.TcpConn) => {
      onTraffic();
      if (proxy !== undefined) await openTunnel(connection, to, proxy, end);
      const local = connection.localAddr.hostname;
      const open = (socket: ServiceSocket) => new DenoServiceStream(socket, end, local, onTraffic);
      const plain = open(new DenoSocket(connection));
      const wish = await prepare?.(plain).catch((error) => {
        plain.close();
        throw error;
      });
      if (tls === undefined || wish === "plain") return plain;
      plain.release();
      return open(await encrypt(connection, tls, end));
    };
    return await this.#reach(proxy ?? to, { end, use });
  }

  /** The CA certificates that the host trusts, in PEM. */
  trustedCertificates(): Promise<string> {
    return systemCertificates();
  }

  /** The addresses of a name; none if it does not exist. Rejects as `connect` does. */
  async addresses(hostname: string, call: ServiceCall): Promise<readonly string[]> {
    const end = new CallEnd(hostname, call);
    try {
      return await end.race(this.#names.addresses(hostname, end.signal));
    } finally {
      end.clear();
    }
  }

  /** Asks a service by UDP. Rejects as `connect` does. */
  async ask(
    to: HostPort,
    { request, isAnswer, ...call }: ServiceQuestion,
  ): Promise<Uint8Array> {
    const end = new CallEnd(formatAddress(to), call);
    const { signal } = end;
    try {
      const addresses = await this.#someAddresses(to.hostname, end);
      return await firstAnswer(addresses, {
        port: to.port,
        pauseMs: RESEND_MS,
        request,
        isAnswer,
        signal,
      });
    } catch (error) {
      throw signal.aborted ? signal.reason : connectError(error, end);
    } finally {
      end.clear();
    }
  }

  async #someAddresses(hostname: string, end: CallEnd): Promise<readonly string[]> {
    const addresses = await end.race(this.#names.addresses(hostname, end.signal));
    if (addresses.length > 0) return addresses;
    throw new ServiceError(`${end.subject}: the name does not exist`, { failure: "unknown_name" });
  }

  /** `use` owns the connection that it gets. */
  async #reach<T>({ hostname, port }: HostPort, { end, use }: {
    readonly end: CallEnd;
    readonly use: (connection: Deno.TcpConn) => Promise<T>;
  }): Promise<T> {
    const { signal } = end;
    let connection: Deno.TcpConn | undefined;
    try {
      const addresses = await this.#someAddresses(hostname, end);
      const open = (address: string, signal: AbortSignal) => openTcp({ address, port, signal });
      connection = await firstConnection(addresses, { open, signal });
      return await use(connection);
    } catch (error) {
      end.clear();
      if (signal.aborted) throw signal.reason;
      throw connection === undefined ? connectError(error, end) : brokenBy(error, end);
    }
  }
}

class DenoServiceStream implements ServiceStream {
  readonly #socket: ServiceSocket;
  readonly #end: CallEnd;
  readonly #onTraffic: () => void;
  #closed = false;
  readonly localAddress: string;

  constructor(socket: ServiceSocket, end: CallEnd, localAddress: string, onTraffic: () => void) {
    this.#onTraffic = onTraffic;
    this.localAddress = localAddress;
    this.#socket = socket;
    this.#end = end;
    end.signal.addEventListener("abort", () => this.close());
    if (end.signal.aborted) this.close();
  }

  read(): Promise<Uint8Array | undefined> {
    return this.#run(this.#socket.read());
  }

  write(bytes: Uint8Array): Promise<void> {
    return this.#run(this.#socket.write(bytes));
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#end.clear();
    this.#socket.close();
  }

  /** Hands the socket and the deadline over to another stream. */
  release(): void {
    this.#closed = true;
  }

  async #run<T>(call: Promise<T>): Promise<T> {
    this.#onTraffic();
    try {
      const result = await this.#end.race(call);
      this.#onTraffic();
      return result;
    } catch (error) {
      throw this.#end.signal.aborted ? this.#end.signal.reason : brokenBy(error, this.#end);
    }
  }
}

/** Why no connection was opened. */
function connectError(error: unknown, end: CallEnd): unknown {
  if (error instanceof GossipcheckError) return error;
  if (error instanceof Deno.errors.NotCapable) {
    return new HostError(`${end.subject}: cannot connect: grant --allow-net`, { cause: error });
  }
  // The name is already resolved, so this error can only be about the zone of an IPv6 address.
  if (plainMessage(error).startsWith("failed to lookup address")) {
    return new HostError(`${end.subject}: this host has no interface of that name`, {
      cause: error,
    });
  }
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  const message = `${end.subject}: ${plainMessage(error)}`;
  return OWN_CODES.has(code)
    ? new HostError(message, { cause: error })
    : new ServiceError(message, { failure: "unreached", cause: error });
}

/** What went wrong on an open connection. */
function brokenBy(cause: unknown, { subject }: CallEnd): GossipcheckError {
  if (cause instanceof GossipcheckError) return cause;
  return tlsError(cause, subject) ??
    new ServiceError(`${subject}: ${plainMessage(cause)}`, { failure: "broken", cause });
}

function plainMessage(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  const short = message.replace(/ \(os error \d+\)/, "").split("\n")[0] ?? "";
  return short.charAt(0).toLowerCase() + short.slice(1);
}
