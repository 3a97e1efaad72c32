/**
 * Sends a request, and follows the redirects of the answers (RFC 9110, section 15.4).
 * @module
 */
import { isIp } from "../../../base/address.ts";
import { ServiceError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import type { Clock } from "../../../base/platform/runtime.ts";
import type { ServiceStream } from "../../../base/platform/services.ts";
import { AnswerReader, type HttpHead, type HttpRequest } from "./http_exchange.ts";
import { authorizationOf, withoutUser } from "./http_fields.ts";

/** As in browsers and in Go. */
const REDIRECTS_MAX = 10;
const REDIRECTS = new Set([301, 302, 303, 307, 308]);
/** Redirects after which the request keeps its method and its body. */
const KEEPING = new Set([307, 308]);
const CREDENTIALS = new Set(["authorization", "cookie"]);

/** How to send a request. */
export interface Sending {
  readonly follow: boolean;
  /** Whether the body of the last answer is read. */
  readonly needsBody: boolean;
  /** In place of `needsBody`: reads the body of the last answer itself. */
  readonly takeBody?: (reader: AnswerReader, head: HttpHead) => Promise<void>;
  /** Selects the headers that are not sent to another port of the host. Default: Authorization and Cookie. */
  readonly isCredential?: (name: string) => boolean;
  readonly clock: Clock;
  /** Sends a request on a connection of its own. */
  send(request: HttpRequest): Promise<ServiceStream>;
}

/** The last answer. */
export interface HttpAnswer extends HttpHead {
  /** The URL that gave it. */
  readonly url: URL;
  /** `undefined` if it is too long or was not needed. */
  readonly body: Uint8Array | undefined;
}

/** The last answer to a request. Rejects with `ServiceError` or `HostError`. */
export async function answerTo(first: HttpRequest, sending: Sending): Promise<HttpAnswer> {
  const cookies = new CookieJar();
  let request = first;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const { url } = request;
    const stream = await sending.send(withCookies(request, cookies));
    try {
      const reader = new AnswerReader(stream, request);
      const head = await reader.head();
      const next = sending.follow ? redirectOf(first, request, head, sending) : undefined;
      if (next === undefined) {
        await sending.takeBody?.(reader, head);
        const body = sending.needsBody ? await bodyOf(reader, head, url) : undefined;
        return { ...head, url, body };
      }
      for (const cookie of head.headers.get("set-cookie") ?? []) {
        cookies.set(cookie, url, sending.clock.wallMs());
      }
      request = next;
    } finally {
      stream.close();
    }
  }
  throw broken(`${first.url} redirects more than ${REDIRECTS_MAX} times`);
}

async function bodyOf(reader: AnswerReader, head: HttpHead, url: URL): Promise<HttpAnswer["body"]> {
  try {
    return await reader.body(head);
  } catch (error) {
    if (!(error instanceof ServiceError) || error.failure !== "unreached") throw error;
    throw broken(`${url} answered with status ${head.status}, but its body did not end in time`);
  }
}

function withCookies(request: HttpRequest, cookies: CookieJar): HttpRequest {
  const pairs = cookies.for(request.url);
  if (pairs.length === 0) return request;
  if (request.headers.cookie !== undefined) pairs.push(request.headers.cookie);
  return { ...request, headers: { ...request.headers, cookie: pairs.join("; ") } };
}

/** The request that follows the last one; `undefined` if the answer is no redirect. */
function redirectOf(
  first: HttpRequest,
  last: HttpRequest,
  head: HttpHead,
  { isCredential = (name) => CREDENTIALS.has(name) }: Sending,
): HttpRequest | undefined {
  const [location = ""] = head.headers.get("location") ?? [];
  if (!REDIRECTS.has(head.status) || location === "") return undefined;
  const url = URL.parse(location, last.url);
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw broken(`${last.url} redirects to ${quote(location)}; expected a URL of http or https`);
  }
  const authorization = authorizationOf(url);
  const headers = {
    ...headersFor(url, first, isCredential),
    ...authorization && { authorization },
  };
  const next = { ...last, url: withoutUser(url), headers };
  if (KEEPING.has(head.status)) return next;
  return { ...next, method: last.method === "HEAD" ? "HEAD" : "GET", body: undefined };
}

/**
 * The headers to send after a redirect. Headers may contain secrets, so they go only to the original host,
 * and never from HTTPS to HTTP. Credentials also go only to the original port, or from port 80 to 443.
 */
function headersFor(
  url: URL,
  first: HttpRequest,
  isCredential: (name: string) => boolean,
): HttpRequest["headers"] {
  const isDowngrade = first.url.protocol === "https:" && url.protocol === "http:";
  if (url.hostname !== first.url.hostname || isDowngrade) return {};
  if (url.port === first.url.port) return first.headers;
  return Object.fromEntries(
    Object.entries(first.headers).filter(([name]) => !isCredential(name)),
  );
}

function broken(message: string): ServiceError {
  return new ServiceError(message, { failure: "broken" });
}

/** Bounds of RFC 6265, section 6.1; further and longer cookies are dropped. */
const COOKIES_MAX = 50;
const COOKIE_MAX_LENGTH = 4_096;

interface Cookie {
  /** `name=value`. */
  readonly pair: string;
  readonly domain: string;
  readonly isForSubdomains: boolean;
  readonly path: string;
  readonly isSecure: boolean;
}

/**
 * The cookies that the redirects of one check set (RFC 6265, section 5). A check takes only seconds,
 * so a cookie that has not expired when it is set stays.
 */
class CookieJar {
  readonly #cookies = new Map<string, Cookie>();

  /** Takes the value of a Set-Cookie header in the answer from a URL. */
  set(header: string, url: URL, nowMs: number): void {
    if (header.length > COOKIE_MAX_LENGTH || /\p{Cc}/u.test(header)) return;
    const [first = "", ...rest] = header.split(";");
    const [name, value] = splitPair(first);
    if (name === "" || !first.includes("=")) return;
    const attributes = new Map(rest.map(splitPair).map(([key, text]) => [key.toLowerCase(), text]));
    const named = attributes.get("domain")?.replace(/^\./, "").toLowerCase() || undefined;
    const domain = named ?? url.hostname;
    // A cookie for a top-level domain would reach other sites.
    if (domain !== url.hostname && !(domain.includes(".") && isBelow(url.hostname, domain))) return;
    const given = attributes.get("path") ?? "";
    const path = given.startsWith("/") ? given : url.pathname.replace(/\/[^/]*$/, "") || "/";
    const key = `${name};${domain};${path}`;
    const maxAge = parseInt(attributes.get("max-age") ?? "");
    const hasExpired = Number.isNaN(maxAge)
      ? Date.parse(attributes.get("expires") ?? "") <= nowMs
      : maxAge <= 0;
    this.#cookies.delete(key);
    if (hasExpired || this.#cookies.size === COOKIES_MAX) return;
    this.#cookies.set(key, {
      pair: `${name}=${value}`,
      domain,
      isForSubdomains: named !== undefined,
      path,
      isSecure: attributes.has("secure"),
    });
  }

  /** The cookies for a request to a URL, each as `name=value`, those of longer paths first. */
  for({ protocol, hostname, pathname }: URL): string[] {
    return [...this.#cookies.values()]
      .filter(({ domain, isForSubdomains, path, isSecure }) =>
        (hostname === domain || (isForSubdomains && isBelow(hostname, domain))) &&
        (pathname === path || pathname.startsWith(path.replace(/\/?$/, "/"))) &&
        (!isSecure || protocol === "https:")
      )
      .toSorted((a, b) => b.path.length - a.path.length)
      .map(({ pair }) => pair);
  }
}

function splitPair(text: string): [string, string] {
  const [name = "", ...value] = text.split("=");
  return [name.trim(), value.join("=").trim()];
}

function isBelow(hostname: string, domain: string): boolean {
  return !isIp(hostname) && hostname.endsWith(`.${domain}`);
}
