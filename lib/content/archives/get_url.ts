/**
 * Gets the bytes at a URL as its server stores them. `fetch` would not do: it unpacks a tar.gz that a
 * server declares with `Content-Encoding: gzip`, and the checksum is that of the packed file.
 * @module
 */
import { bytesText } from "../../base/byte_size.ts";
import { HostError, ServiceError } from "../../base/errors.ts";
import { showUrl } from "../../base/url_password.ts";
import {
  type AnswerReader,
  encodeHttpRequest,
  type HttpHead,
  type HttpRequest,
} from "../../checks/probes/http/http_exchange.ts";
import { authorizationOf, withoutUser } from "../../checks/probes/http/http_fields.ts";
import { answerTo } from "../../checks/probes/http/http_redirects.ts";
import { addressOf } from "../../checks/probes/http/http_sender.ts";
import type { Timers } from "../../runtime/runtime.ts";
import type { Services, ServiceStream } from "../../runtime/services.ts";
import { chooseProxy } from "./proxy_choice.ts";

/** A download fails if the server sends nothing for this long. */
const STALL_MS = 60_000;
/** Connections need a deadline. A download that advances ends long before this one. */
const TIMEOUT_MS = 24 * 60 * 60 * 1_000;

/** How to reach servers. */
export interface UrlNetwork {
  readonly services: Pick<Services, "clock" | "connect">;
  readonly timers: Timers;
  /** Names the proxies. */
  readonly environment: Readonly<Record<string, string>>;
  /** The CA certificates in PEM that are trusted beside those of the runtime. */
  readonly readTrusted: () => Promise<string>;
}

/** Takes the body of an answer. */
export interface BodySink {
  readonly maxBytes: number;
  /** Gets the size that the server states, if it does. */
  readonly onSize: (bytes: number) => void;
  readonly write: (bytes: Uint8Array) => void;
}

/** Requests a URL, and follows its redirects. Rejects with `HostError`. */
export async function getUrl(url: URL, sink: BodySink, network: UrlNetwork): Promise<void> {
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
  const headers = { ...authorization && { authorization } };
  try {
    await answerTo({ method: "GET", url: withoutUser(url), headers, body: undefined }, {
      follow: true,
      needsBody: false,
      takeBody,
      clock: network.services.clock,
      send(request) {
        advance();
        return send(request, network, stalled.signal);
      },
    });
  } catch (cause) {
    if (stalled.signal.aborted) {
      throw new HostError(`the server sent nothing for ${STALL_MS / 1_000} s`, { cause });
    }
    if (!(cause instanceof ServiceError)) throw cause;
    const message = cause.message.replace(
      /https?:\/\/[^\s"]+/g,
      (text) => showUrl(URL.parse(text) ?? url),
    );
    throw new HostError(message, { cause });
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
  const isEncrypted = request.url.protocol === "https:";
  const stream = isEncrypted
    ? await services.connect(to, {
      ...call,
      proxy,
      tls: { serverName: to.hostname, verify: true, trusted: await readTrusted() },
    })
    : await services.connect(proxy ?? to, call);
  // Without TLS the proxy reads the request; with it, the proxy only opens a tunnel.
  const reading = isEncrypted ? undefined : proxy;
  const login = reading?.authorization && { "proxy-authorization": reading.authorization };
  try {
    const headers = { ...login, ...request.headers };
    await stream.write(encodeHttpRequest({ ...request, headers }, reading !== undefined));
    return stream;
  } catch (error) {
    stream.close();
    throw error;
  }
}
