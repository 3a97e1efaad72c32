/**
 * Sends the requests of an `http` check: directly or through a proxy, with or without TLS.
 *
 * Invariants:
 * - Requests are encrypted only by the runtime's TLS library, never by our own handshake code.
 * - With `verify`, a separate handshake decides whether a server is trusted before any request is sent to it.
 *   The runtime's verdict is not enough, since it also trusts CAs that the host has removed.
 * - With `verify`, a body or a secret header is sent only on a connection that the runtime has verified too.
 * @module
 */
import { formatAddress, type HostPort } from "../../../base/address.ts";
import { HostError, ServiceError } from "../../../base/errors.ts";
import type {
  Proxy,
  ServiceCall,
  ServiceStream,
  ServiceTls,
} from "../../../base/platform/services.ts";
import { encodePem } from "../tls/certificate.ts";
import { encodeHttpRequest, type HttpRequest } from "./http_exchange.ts";
import { authorizationOf } from "./http_fields.ts";
import type { Chain } from "../tls/certificate_path.ts";
import { inspectTls, type TlsPeer, type TlsServer } from "../tls/tls_handshake.ts";
import { obsoleteError, type TlsTrust, verifyPeer } from "../tls/tls_trust.ts";

const DEFAULT_PORTS: Readonly<Record<string, number>> = { "http:": 80, "https:": 443 };
/** The request headers that are assumed to contain no secret. */
export const PUBLIC_HEADER: RegExp =
  /^(?:host|user-agent|accept.*|content-type|connection|cache-control)$/;

/** How a check reaches its servers. */
export interface SenderOptions extends TlsTrust {
  /** The time that is left. */
  call(): ServiceCall;
  /** The first request of the check, with all of its headers. */
  readonly first: HttpRequest;
  /** Whether its URL has a secret, or a password in its query. */
  readonly isUrlSecret?: boolean;
  /** Replaces the host of the first request as the one to connect to. */
  readonly address: string | undefined;
  readonly proxy: URL | undefined;
  readonly verify: boolean;
  readonly client: ServiceTls["client"];
}

/** A server that is trusted, and the path that proves it. */
interface Verified {
  readonly peer: TlsPeer;
  readonly path: Chain;
}

/** Opens a connection for each request of one check. */
export class HttpSender {
  readonly #options: SenderOptions;
  readonly #proxy: Proxy | undefined;
  /** By the origin of their URLs. */
  readonly #verified = new Map<string, Verified>();
  /** How long the handshakes that carry no request have taken. */
  verificationMs = 0;

  constructor(options: SenderOptions) {
    const { proxy } = options;
    this.#options = options;
    this.#proxy = proxy && { ...addressOf(proxy), authorization: authorizationOf(proxy) };
  }

  /** Sends a request, and returns its connection. Rejects with `ServiceError` or `HostError`. */
  async send(request: HttpRequest): Promise<ServiceStream> {
    const { first, address } = this.#options;
    const { url } = request;
    const named = addressOf(url);
    const isReplaced = address !== undefined && url.hostname === first.url.hostname;
    const to = isReplaced ? { ...named, hostname: address } : named;
    if (url.protocol === "https:") return await this.#sendEncrypted(request, to, named.hostname);
    const proxy = this.#proxy;
    // A proxy that reads a request connects to the host in its URL; only a tunnel leads elsewhere.
    if (proxy === undefined || isReplaced) {
      return await this.#write(to, encodeHttpRequest(request, false), { proxy });
    }
    const { authorization } = proxy;
    const headers = {
      ...authorization && { "proxy-authorization": authorization },
      ...request.headers,
    };
    return await this.#write(proxy, encodeHttpRequest({ ...request, headers }, true), {});
  }

  async #sendEncrypted(
    request: HttpRequest,
    to: HostPort,
    serverName: string,
  ): Promise<ServiceStream> {
    const { services, call, verify, further, client } = this.#options;
    const proxy = this.#proxy;
    const connect = () => services.connect(to, { ...call(), proxy });
    const server = { subject: formatAddress(to), serverName, connect };
    const verified = verify ? await this.#verify(request.url.origin, server) : undefined;
    const tls = {
      serverName,
      client,
      verify: verified !== undefined && this.#verifiesAgain(server, verified.path),
      trusted: verified &&
        encodePem([verified.path.at(-1)!, ...further.filter(({ isCa }) => isCa)]),
    };
    try {
      return await this.#write(to, encodeHttpRequest(request, false), { proxy, tls });
    } catch (error) {
      if (!(error instanceof ServiceError) || error.failure !== "broken") throw error;
      const peer = verified?.peer ?? await inspectTls(server);
      mustBeCurrent(server, peer);
      throw peer.asksForCertificate ? clientError(server, client) : libraryError(server, error);
    }
  }

  async #verify(origin: string, server: TlsServer): Promise<Verified> {
    const known = this.#verified.get(origin);
    if (known !== undefined) return known;
    const { clock } = this.#options.services;
    const startMs = clock.nowMs();
    const peer = await inspectTls(server);
    const verified = { peer, path: await verifyPeer(server, peer, this.#options) };
    mustBeCurrent(server, peer);
    this.#verified.set(origin, verified);
    this.verificationMs += clock.nowMs() - startMs;
    return verified;
  }

  /**
   * Whether the runtime can also verify the connection that carries the request. If it cannot, that
   * connection could reach a different server, so this raises `HostError` if the request may contain a
   * secret.
   */
  #verifiesAgain({ subject }: TlsServer, path: Chain): boolean {
    const obstacle = obstacleIn(path);
    if (obstacle === undefined) return true;
    const { first: { headers, body }, isUrlSecret } = this.#options;
    if (
      !isUrlSecret && body === undefined &&
      Object.keys(headers).every((name) => PUBLIC_HEADER.test(name))
    ) {
      return false;
    }
    throw new HostError(
      `${subject}: cannot send a password, headers or a body safely, since its certificate ` +
        `${obstacle}; issue one with subjectAltName and CA:FALSE, or set verify to false`,
    );
  }

  async #write(
    to: HostPort,
    bytes: Uint8Array,
    options: { readonly proxy?: Proxy | undefined; readonly tls?: ServiceTls },
  ): Promise<ServiceStream> {
    const { services, call } = this.#options;
    const stream = await services.connect(to, { ...call(), ...options });
    try {
      await stream.write(bytes);
      return stream;
    } catch (error) {
      stream.close();
      throw error;
    }
  }
}

/** The host and the port of a URL. */
export function addressOf({ protocol, hostname, port }: URL): HostPort {
  return {
    hostname: hostname.replace(/^\[(.*)\]$/, "$1"),
    port: port === "" ? DEFAULT_PORTS[protocol]! : Number(port),
  };
}

/**
 * Describes a property of a server certificate that OpenSSL accepts, but the runtime's TLS library rejects.
 */
export function obstacleIn([leaf, issuer]: Chain): string | undefined {
  if (leaf.isCa) return "is that of a CA";
  if (leaf.names.length === 0) return "has no subjectAltName";
  const isTrustedItself = issuer === undefined && leaf.issuer.id !== leaf.subject.id;
  return isTrustedItself ? "is trusted without its CA" : undefined;
}

function mustBeCurrent(server: TlsServer, peer: TlsPeer): void {
  if (peer.isObsolete) throw obsoleteError(server, peer);
  if (!peer.needsOlder) return;
  throw new HostError(
    `${server.subject}: it accepts no cipher suite that http supports (ECDHE with AES-GCM or ` +
      "ChaCha20, without P-521); use a tls check, or a command check with curl",
  );
}

function clientError({ subject }: TlsServer, client: ServiceTls["client"]): ServiceError {
  const what = client === undefined
    ? "requires the certificate of a client"
    : "does not accept the certificate of the client";
  return new ServiceError(`${subject}: it ${what}`, { failure: "broken" });
}

/**
 * Our own handshake succeeded, so the server probably works for other clients: report an error, not a
 * failure.
 */
function libraryError({ subject }: TlsServer, cause: ServiceError): HostError {
  const reason = cause.message.replace(`${subject}: `, "");
  return new HostError(
    `${subject}: it speaks TLS, but not with the TLS library of this program (${reason}); use a ` +
      "tls check, or a command check with curl",
    { cause },
  );
}
