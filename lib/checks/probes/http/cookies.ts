/**
 * The cookies that the redirects of one check set (RFC 6265, section 5).
 * @module
 */
import { isIp } from "../../../base/address.ts";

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

/** Keeps cookies for the few seconds of a check: one that has not expired when it is set stays. */
export class CookieJar {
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
