/**
 * Downloads the bytes at a URL exactly as the server stores them. `fetch` is not suitable: it decompresses a
 * tar.gz that is served with `Content-Encoding: gzip`, but the checksum is for the compressed file.
 * @module
 */
import { formatAddress } from "../../../base/address.ts";
import { bytesText } from "../../../base/byte_size.ts";
import { HostError, ServiceError } from "../../../base/errors.ts";
import { showUrl } from "../../../base/url_password.ts";
import {
  type AnswerReader,
  encodeHttpRequest,
  type HttpHead,
  type HttpRequest,
} from "../../../checks/probes/http/http_exchange.ts";
import { authorizationOf, withoutUser } from "../../../checks/probes/http/http_fields.ts";
import { answerTo } from "../../../checks/probes/http/http_redirects.ts";
import { addressOf, obstacleIn, PUBLIC_HEADER } from "../../../checks/probes/http/http_sender.ts";
import { inspectTls, type TlsServer } from "../../../checks/probes/tls/tls_handshake.ts";
import { verifyPeer } from "../../../checks/probes/tls/tls_trust.ts";
import type { Timers } from "../../../base/platform/runtime.ts";
import type { ServiceOptions, Services, ServiceStream } from "../../../base/platform/services.ts";
import { adviseOnProxy, chooseProxy } from "./proxy_choice.ts";

/** A download fails if the server sends nothing for this long. */
const STALL_MS = 60_000;
/**
 * Connections require a deadline. This one is so long that a download which makes progress never reaches it.
 */
const TIMEOUT_MS = 24 * 60 * 60 * 1_000;

/** How to reach servers. */
export interface UrlNetwork {
  readonly services: Pick<Services, "clock" | "connect">;
  readonly timers: Timers;
  /** The environment variables that configure proxies. */
  readonly environment: Readonly<Record<string, string>>;
  /** Reads the CA certificates, in PEM, that are trusted in addition to those of the runtime. */
  readonly readTrusted: () => Promise<string>;
}

/** What to request. The headers are sent only to the host and port of the URL. */
export interface UrlRequest {
  readonly url: URL;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** Receives the body of a response. */
export interface BodySink {
  readonly maxBytes: number;
  /** Called with the size that the server announces, if it announces one. */
  readonly onSize: (bytes: number) => void;
  readonly write: (bytes: Uint8Array) => void;
}

/** Requests a URL, and follows its redirects. Rejects with `HostError`. */
export async function getUrl(
  { url, headers: given }: UrlRequest,
  sink: BodySink,
  network: UrlNetwork,
): Promise<void> {
  const stalled = new AbortController();
  let cancelTimer = () => {};
  const advance = () => {
    cancelTimer();
    cancelTimer = network.timers.after(STALL_MS, () => stalled.abort());
  };
  const takeBody = async (reader: AnswerReader, head: HttpHead) => {
    if (head.status !== 200) throw new HostError(`the server answered with status ${head.status}`);
    const stated = Number(head.headers.get("content-length")?.[0] ?? 0);
    if (stated > 0) sink.onSize(stated);
    const write = (bytes: Uint8Array) => {
      advance();
      sink.write(bytes);
    };
    if (!(stated > sink.maxBytes) && await reader.passBody(head, sink.maxBytes, write)) return;
    throw new HostError(`it is over ${bytesText(sink.maxBytes)} long: use gcheck copy -max-size`);
  };
  const authorization = authorizationOf(url);
  const headers = { ...authorization && { authorization }, ...given };
  try {
    await answerTo(
      { method: "GET", url: withoutUser(url), headers, body: undefined },
      {
        follow: true,
        needsBody: false,
        takeBody,
        isCredential: (name) => !PUBLIC_HEADER.test(name),
        clock: network.services.clock,
        send(request) {
          advance();
          return send(request, network, stalled.signal);
        },
      },
    );
  } catch (cause) {
    if (stalled.signal.aborted) {
      throw new HostError(`the server sent nothing for ${STALL_MS / 1_000} s`, { cause });
    }
    if (!(cause instanceof ServiceError)) throw cause;
    const message = cause.message.replace(
      /https?:\/\/[^\s"]+/g,
      (text) => showUrl(URL.parse(text) ?? url),
    );
    const advice = cause.failure === "broken" ? "" : adviseOnProxy(url, network.environment);
    throw new HostError(message + advice, { cause });
  } finally {
    cancelTimer();
  }
}

/** Sends a request on a connection of its own. */
async function send(
  request: HttpRequest,
  { services, environment, readTrusted }: UrlNetwork,
  signal: AbortSignal,
): Promise<ServiceStream> {
  const to = addressOf(request.url);
  const chosen = chooseProxy(request.url, environment);
  const proxy = chosen && { ...addressOf(chosen), authorization: authorizationOf(chosen) };
  const call = { timeoutMs: TIMEOUT_MS, signal };
  const write = async (address: typeof to, options: ServiceOptions, bytes: Uint8Array) => {
    const stream = await services.connect(address, options);
    try {
      await stream.write(bytes);
      return stream;
    } catch (error) {
      stream.close();
      throw error;
    }
  };
  if (request.url.protocol !== "https:") {
    // Without TLS the proxy reads the request; with it, the proxy only opens a tunnel.
    const login = proxy?.authorization && { "proxy-authorization": proxy.authorization };
    const headers = { ...login, ...request.headers };
    const bytes = encodeHttpRequest({ ...request, headers }, proxy !== undefined);
    return await write(proxy ?? to, call, bytes);
  }
  const bytes = encodeHttpRequest(request, false);
  const tls = { serverName: to.hostname, verify: true, trusted: await readTrusted() };
  try {
    return await write(to, { ...call, proxy, tls }, bytes);
  } catch (error) {
    if (signal.aborted || (error instanceof ServiceError && error.failure !== "broken")) {
      throw error;
    }
    const connect = () => services.connect(to, { ...call, proxy });
    const server = { subject: formatAddress(to), serverName: to.hostname, connect };
    const obstacle = await findLibraryObstacle(server, services, tls.trusted);
    // A `HostError` of the runtime does not say what is wrong with the certificate.
    if (typeof obstacle !== "string") throw (error instanceof HostError && obstacle) || error;
    // The runtime cannot verify this certificate. If the request has nothing confidential, connect without
    // verification: the checksum protects the response.
    const isPublic = Object.keys(request.headers).every((name) => PUBLIC_HEADER.test(name));
    if (isPublic && request.url.search === "") {
      return await write(to, { ...call, proxy, tls: { ...tls, verify: false } }, bytes);
    }
    throw new HostError(
      `${server.subject}: cannot send a password, headers or a query safely, since its certificate ` +
        `${obstacle}; issue one with subjectAltName and CA:FALSE`,
    );
  }
}

/**
 * Diagnoses a certificate that the runtime has refused. Returns a string with the reason if curl would trust
 * the certificate, or the error if curl would refuse it too.
 */
async function findLibraryObstacle(
  server: TlsServer,
  { clock }: UrlNetwork["services"],
  trusted: string,
): Promise<string | ServiceError | undefined> {
  const services = { clock, trustedCertificates: () => Promise.resolve(trusted) };
  try {
    return obstacleIn(
      await verifyPeer(server, await inspectTls(server), { services, further: [] }),
    );
  } catch (error) {
    if (error instanceof ServiceError) return error;
    if (error instanceof HostError) return undefined;
    throw error;
  }
}
