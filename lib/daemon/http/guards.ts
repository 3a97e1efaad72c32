/**
 * Protects the operator's browser. It sets the content security policy, and refuses cross-site requests and
 * DNS rebinding, in which another site points its own host name at this host.
 * @module
 */
import { isIp } from "../../base/address.ts";
import type { Context, MiddlewareHandler } from "../../base/npm/hono.ts";
import { HttpError } from "./errors.ts";

const HEADERS = Object.entries({
  "content-security-policy": "default-src 'none'; script-src 'self'; style-src 'self'; " +
    "img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; " +
    "frame-ancestors 'none'",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "same-origin",
  "x-content-type-options": "nosniff",
  // Without `no-transform`, Deno 2.6 and proxies compress the response, which buffers the event stream.
  "cache-control": "no-store, no-transform",
});

/** Adds the headers that every answer has, unless its route has set them. */
export function withSafeHeaders(response: Response): Response {
  for (const [name, value] of HEADERS) {
    if (!response.headers.has(name)) response.headers.set(name, value);
  }
  return response;
}

/** Refuses a `Host` that is neither an IP address, nor `localhost`, nor one of the names. */
export function hostGuard(names: readonly string[]): MiddlewareHandler {
  const known = new Set(["localhost", ...names].map(plainName));
  return (c, next) => {
    const host = hostOf(c);
    const name = plainName(
      /^(?:\[([^\]]*)\]|([^:]*))(?::\d*)?$/.exec(host)?.slice(1).join("") ?? "",
    );
    if (known.has(name) || isIp(name)) return next();
    const shown = JSON.stringify(host.slice(0, 100));
    throw new HttpError(
      "forbidden",
      `this daemon does not answer for the host ${shown}: use its IP address, or add the name to -http-hosts`,
    );
  };
}

/**
 * Refuses requests that a page of another origin has caused; another port is another origin.
 * `publicUrl` is the address of a proxy, which may send another `Host`.
 */
export function crossSiteGuard(publicUrl: string | undefined): MiddlewareHandler {
  const publicOrigin = publicUrl === undefined ? undefined : new URL(publicUrl).origin;
  return (c, next) => {
    const site = c.req.header("sec-fetch-site");
    const origin = c.req.header("origin");
    // Browsers send `Sec-Fetch-Site` only over TLS and to loopback, and `Origin` with every write.
    const isOwn = site === undefined
      ? origin === undefined || origin === publicOrigin ||
        URL.parse(origin)?.host === hostOf(c)
      : site === "same-origin" || site === "none";
    if (isOwn) return next();
    throw new HttpError(
      "forbidden",
      "the request comes from a page of another site; behind a proxy, set -http-url to its address",
    );
  };
}

/**
 * The requested host. An HTTP/1.0 client may send none, and the URL then contains a socket path. Such a
 * client is not a browser, so it counts as `localhost`.
 */
function hostOf(c: Context): string {
  return c.req.header("host") ?? /^[^/]*\/\/(?!%2F)([^/]*)/.exec(c.req.url)?.[1] ?? "localhost";
}

function plainName(name: string): string {
  return name.toLowerCase().replace(/\.$/, "");
}
