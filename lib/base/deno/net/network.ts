/**
 * UDP, TCP and name resolution on Deno.
 * @module
 */
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import process from "node:process";
import { formatAddress } from "../../address.ts";
import { AddressError, StreamError } from "../../errors.ts";
import { DATAGRAM_MAX_BYTES, LISTEN_BACKLOG } from "../../limits.ts";
import { KeyedLimiter } from "../../platform/keyed_limiter.ts";
import type { SocketOptions } from "./socket_options.ts";
import type { SocketLookup } from "./socket_lookup.ts";
import { SocketOwners } from "./socket_owners.ts";
import { defaultInterfaces4, defaultInterfaces6, ROUTE_FILES } from "./routes.ts";
import { readThroughShellSync } from "../host/helper.ts";
import type {
  Address,
  ByteStream,
  Datagram,
  DatagramSocket,
  Network,
  PeerAccount,
  StreamListener,
} from "../../platform/runtime.ts";
import { startTimer } from "../runtime.ts";
import { sendAll } from "./service_socket.ts";
import { type InterfaceAddress, readInterfaces } from "../startup/own_process.ts";

/** How an IPv6 socket names an IPv4 peer (RFC 4291, section 2.5.5.2). */
const MAPPED_PREFIX = "::ffff:";

/** Names of interfaces that lead only to containers and virtual machines on this host. */
const BRIDGES = /^(?:docker|br-|veth|virbr|vnet|lxcbr|lxdbr|incusbr|cni|flannel|podman|cali|vmnet)/;

/**
 * Maximum number of concurrent lookups. Each occupies one of Deno's 32 threads for blocking calls until a
 * name server answers.
 */
const LOOKUPS = { active: 8, total: 8 };

/** The network of the host that this program runs on. */
export class DenoNetwork implements Network {
  readonly #lookups = new KeyedLimiter(LOOKUPS);
  readonly #socketOptions: SocketOptions | undefined;
  readonly #socketLookup: SocketLookup | undefined;
  #interfaces: readonly InterfaceAddress[] | undefined;

  /**
   * With `socketOptions`, the connections that it opens can discard what they have not sent. With `socketLookup`,
   * those that it accepts find the account of their peer without a helper.
   */
  constructor(socketOptions?: SocketOptions, socketLookup?: SocketLookup) {
    this.#socketLookup = socketLookup;
    this.#socketOptions = socketOptions;
  }

  /** Binds a UDP socket; port 0 binds a free port. Raises `AddressError`. */
  listenDatagrams(local: Address): DatagramSocket {
    try {
      const { host: hostname, port } = local;
      return new DenoDatagramSocket(Deno.listenDatagram({ transport: "udp", hostname, port }));
    } catch (error) {
      throw listenError(error, { local, transport: "UDP" });
    }
  }

  /** Binds a TCP socket; port 0 binds a free port. Raises `AddressError`. */
  listenStreams(local: Address): StreamListener {
    try {
      const { host: hostname, port } = local;
      const listener = Deno.listen({ hostname, port, tcpBacklog: LISTEN_BACKLOG });
      return new DenoStreamListener(listener, new SocketOwners(this.#socketLookup));
    } catch (error) {
      throw listenError(error, { local, transport: "TCP" });
    }
  }

  /**
   * Opens a connection. Rejects with `StreamError` if it is refused, unreachable, aborted or not
   * open after `timeoutMs`.
   */
  async connect(
    to: Address,
    options: { timeoutMs: number; signal?: AbortSignal },
  ): Promise<ByteStream> {
    return new DenoByteStream(await this.connectTcp(to, options), this.#socketOptions);
  }

  /** As `connect`, for a caller that starts TLS on the connection. */
  async connectTcp(
    to: Address,
    options: { timeoutMs: number; signal?: AbortSignal },
  ): Promise<Deno.TcpConn> {
    // The remaining time is negative if the deadline has already passed.
    const timeoutMs = Math.max(0, Math.ceil(options.timeoutMs));
    // Not `AbortSignal.timeout`, whose timer would wake the program long after the connection is open.
    const late = new AbortController();
    const cancelTimer = startTimer(timeoutMs, () => late.abort());
    const timeout = late.signal;
    const signal = options.signal === undefined
      ? timeout
      : AbortSignal.any([timeout, options.signal]);
    try {
      const connection = await Deno.connect({ hostname: to.host, port: to.port, signal });
      // The signal may have aborted between the end of the handshake and this line.
      if (signal.aborted) {
        connection.close();
        throw signal.reason;
      }
      // Each message is one write: Nagle's algorithm would only delay it.
      connection.setNoDelay(true);
      return connection;
    } catch (error) {
      const reason = timeout.aborted ? `no answer within ${timeoutMs} ms` : shortReason(error);
      throw new StreamError(`cannot connect to ${formatAddress(to)} (TCP): ${reason}`, {
        cause: error,
      });
    } finally {
      cancelTimer();
    }
  }

  /**
   * Resolves a name to its IPv4 and IPv6 addresses; an IP address is returned as it is. Uses the
   * resolver of the operating system, `/etc/hosts` included, a few at a time. Rejects with
   * `AddressError`.
   */
  async resolve(hostname: string): Promise<string[]> {
    if (isIP(hostname) !== 0) return [hostname];
    await this.#lookups.acquire(hostname, { signal: new AbortController().signal });
    // Otherwise `lookup` of Deno up to 2.6 prints that its module punycode is deprecated (DEP0040).
    Object.assign(process, { noDeprecation: true });
    try {
      const found = await lookup(hostname, { all: true });
      return [...new Set(found.map(({ address }) => unmapped(address)))];
    } catch (error) {
      throw new AddressError(
        `cannot resolve the name ${JSON.stringify(hostname)}: ${resolveReason(error)}`,
        { cause: error },
      );
    } finally {
      this.#lookups.release(hostname);
    }
  }

  /** The addresses of the host's network interfaces, loopback included, without zones. */
  interfaceAddresses(): string[] {
    return this.#readInterfaces().map(addressIn);
  }

  /** The addresses of bridges to containers and virtual machines. */
  bridgeAddresses(): string[] {
    return this.#readInterfaces().filter(isBridge).map(addressIn);
  }

  /**
   * The addresses of the interfaces that have a default route, the preferred one first, those of IPv4
   * before those of IPv6.
   */
  defaultRouteAddresses(): string[] {
    const [table4 = "", table6 = ""] = readThroughShellSync(ROUTE_FILES);
    const interfaces = this.#readInterfaces();
    const addresses = (family: "IPv4" | "IPv6", names: readonly string[]) =>
      names.flatMap((name) =>
        interfaces.filter((one) => one.name === name && one.family === family).map(addressIn)
      );
    return [
      ...addresses("IPv4", defaultInterfaces4(table4)),
      ...addresses("IPv6", defaultInterfaces6(table6)),
    ];
  }

  /**
   * Lists the interfaces. If that fails, for example without a free descriptor, returns the previous result.
   */
  #readInterfaces(): readonly InterfaceAddress[] {
    try {
      this.#interfaces = readInterfaces();
      return this.#interfaces;
    } catch (error) {
      if (this.#interfaces === undefined) throw error;
      return this.#interfaces;
    }
  }
}

function isBridge({ name }: InterfaceAddress): boolean {
  return BRIDGES.test(name);
}

function addressIn({ address }: InterfaceAddress): string {
  return address.split("%", 1)[0] ?? address;
}

class DenoDatagramSocket implements DatagramSocket {
  readonly #socket: Deno.DatagramConn;
  readonly #isIpv6: boolean;
  readonly #buffer = new Uint8Array(DATAGRAM_MAX_BYTES);
  #closed = false;
  readonly local: Address;

  constructor(socket: Deno.DatagramConn) {
    this.#socket = socket;
    this.local = addressOf(socket.addr);
    this.#isIpv6 = isIP(this.local.host) === 6;
  }

  send(to: Address, bytes: Uint8Array): void {
    if (this.#closed) return;
    // An IPv6 socket reaches IPv4 peers by their IPv4-mapped address.
    const hostname = this.#isIpv6 && isIP(to.host) === 4 ? MAPPED_PREFIX + to.host : to.host;
    // A packet that cannot be sent is lost, which SWIM tolerates.
    this.#socket.send(bytes, { transport: "udp", hostname, port: to.port }).catch(() => {});
  }

  async receive(): Promise<Datagram | undefined> {
    while (!this.#closed) {
      try {
        const [bytes, from] = await this.#socket.receive(this.#buffer);
        return { from: addressOf(from), bytes: bytes.slice() };
      } catch {
        // On an open socket it is an ICMP error for a packet that was sent (ECONNREFUSED) or similar,
        // and the next datagram may be valid. The pause limits the load if an error persists.
        if (!this.#closed) await new Promise((resolve) => setTimeout(resolve, 1));
      }
    }
    return undefined;
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#socket.close();
  }
}

class DenoStreamListener implements StreamListener {
  readonly #listener: Deno.TcpListener;
  readonly #owners: SocketOwners;
  #closed = false;
  readonly local: Address;

  constructor(listener: Deno.TcpListener, owners: SocketOwners) {
    this.#owners = owners;
    this.#listener = listener;
    this.local = addressOf(listener.addr);
  }

  async accept(): Promise<ByteStream | undefined> {
    while (!this.#closed) {
      try {
        const connection = await this.#listener.accept();
        connection.setNoDelay(true);
        return new AcceptedStream(connection, this.#owners);
      } catch {
        // The listener is closed, or a connection ended before it was accepted, or the process has no
        // free file descriptor. The pause limits the load of the retries in the last case.
        if (!this.#closed) await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }
    return undefined;
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#listener.close();
  }
}

/** A connection of Deno, with TLS or without, as a `ByteStream`. */
export class DenoByteStream implements ByteStream {
  readonly #connection: Deno.Conn;
  readonly #socketOptions: SocketOptions | undefined;
  #closed = false;
  readonly remote: Address;

  constructor(connection: Deno.Conn, socketOptions?: SocketOptions) {
    this.#socketOptions = socketOptions;
    this.#connection = connection;
    this.remote = addressOf(connection.remoteAddr);
  }

  /** Reads into `buffer`; `undefined` at the end. Rejects with `StreamError`. */
  async read(buffer: Uint8Array): Promise<number | undefined> {
    try {
      return await this.#connection.read(buffer) ?? undefined;
    } catch (error) {
      throw this.#error("read from", error);
    }
  }

  /** Writes all bytes. Rejects with `StreamError`. */
  async write(bytes: Uint8Array): Promise<void> {
    try {
      await sendAll(this.#connection, bytes);
    } catch (error) {
      throw this.#error("write to", error);
    }
  }

  /** Closes the connection; idempotent. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#connection.close();
  }

  /** Makes `close` reset the connection. */
  discardOnClose(): void {
    if (!this.#closed) {
      this.#socketOptions?.prepareReset(addressOf(this.#connection.localAddr), this.remote);
    }
  }

  #error(doing: string, error: unknown): StreamError {
    const reason = this.#closed ? "the connection was closed" : shortReason(error);
    return new StreamError(`cannot ${doing} ${formatAddress(this.remote)} (TCP): ${reason}`, {
      cause: error,
    });
  }
}

class AcceptedStream extends DenoByteStream {
  readonly #local: Address;
  readonly #owners: SocketOwners;

  constructor(connection: Deno.Conn, owners: SocketOwners) {
    super(connection);
    this.#local = addressOf(connection.localAddr);
    this.#owners = owners;
  }

  findPeerAccount(): Promise<PeerAccount> {
    return this.#owners.findAccount({ local: this.#local, remote: this.remote });
  }
}

function addressOf(address: Deno.Addr): Address {
  // The address of a connection of `Deno.startTls` names no transport.
  if (!("hostname" in address)) {
    throw new AddressError(`expected an IP socket, found a ${address.transport} one`);
  }
  return { host: unmapped(address.hostname), port: address.port };
}

function unmapped(host: string): string {
  if (!host.startsWith(MAPPED_PREFIX)) return host;
  const rest = host.slice(MAPPED_PREFIX.length);
  return isIP(rest) === 4 ? rest : host;
}

/** Says in plain words why an address cannot be bound. */
function listenError(
  error: unknown,
  { local, transport }: { local: Address; transport: "UDP" | "TCP" },
): AddressError {
  const where = `cannot listen on ${formatAddress(local)} (${transport})`;
  const reason = error instanceof Deno.errors.AddrInUse
    ? "another program uses that port"
    : error instanceof Deno.errors.AddrNotAvailable
    ? "this host has no such address"
    : error instanceof Deno.errors.PermissionDenied
    ? "this user is not allowed to use that port"
    : shortReason(error);
  return new AddressError(`${where}: ${reason}`, { cause: error });
}

function shortReason(error: unknown): string {
  if (error instanceof Deno.errors.ConnectionRefused) return "connection refused";
  if (error instanceof Deno.errors.ConnectionReset) return "connection reset";
  if (error instanceof Deno.errors.BrokenPipe) return "the other end closed the connection";
  if (error instanceof Deno.errors.NetworkUnreachable) return "network unreachable";
  if (error instanceof DOMException && error.name === "AbortError") return "aborted";
  if (!(error instanceof Error)) return String(error);
  return error.message.replace(/ \(os error \d+\)/, "");
}

function resolveReason(error: unknown): string {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  if (code === "ENOTFOUND") return "no such name";
  if (code === "EAI_AGAIN") return "the name server does not answer";
  return shortReason(error);
}
