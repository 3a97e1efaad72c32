/**
 * The kinds of values that describe a request in HTTP.
 * @module
 */
import { Buffer } from "node:buffer";
import { UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { CUT_PASSWORD, hasCutPassword } from "../../../base/url_password.ts";
import { type Kind, mapOf, TEXT } from "../../fields/kinds.ts";

/** One byte in a URL. */
const ESCAPE = /%[0-9a-f]{2}/gi;

/** A URL with the scheme http or https, perhaps with user and password. */
export const HTTP_URL: Kind<URL> = {
  name: "URL",
  schema: { type: "string", pattern: "^[Hh][Tt][Tt][Pp][Ss]?://" },
  read(value) {
    const text = TEXT.read(value);
    if (hasCutPassword(text, true)) throw new UsageError(CUT_PASSWORD);
    const url = URL.parse(text);
    if (url !== null && /^https?:$/.test(url.protocol)) return url;
    const shown = quote(text.replace(/^(\w+:\/\/)?[^]*@/, "$1…@").replace(/([?#])[^]+/, "$1…"));
    throw new UsageError(`is ${shown}; expected a URL such as https://example.com/status`);
  },
};

/** The URL of a proxy that is spoken to without encryption. */
export const PROXY_URL: Kind<URL> = {
  ...HTTP_URL,
  read(value) {
    if (hasCutPassword(TEXT.read(value), false)) throw new UsageError(CUT_PASSWORD);
    const url = HTTP_URL.read(value);
    if (url.protocol === "http:") return url;
    throw new UsageError(
      `is ${quote(url.origin)}; expected the URL of a proxy such as http://a:3128`,
    );
  },
};

/** A text that fits in a header. */
const HEADER_VALUE: Kind<string> = {
  name: "string",
  schema: TEXT.schema,
  read(value) {
    const text = TEXT.read(value);
    if (!/(?!\t)\p{Cc}/u.test(text)) return text;
    throw new UsageError("has a control character, which is not allowed in a header");
  },
};

/** Headers of a request, by name. */
export const HEADERS: Kind<Readonly<Record<string, string>>> = {
  ...mapOf(HEADER_VALUE),
  syntax: "header",
  read(value) {
    const headers = mapOf(HEADER_VALUE).read(value);
    const wrong = Object.keys(headers).find((name) => !/^[!#$%&'*+.^_`|~0-9a-z-]+$/i.test(name));
    if (wrong === undefined) return headers;
    throw new UsageError(`has ${quote(wrong)}, which is not the name of a header`);
  },
};

/**
 * The value of an Authorization header (RFC 7617) for a user and a password, by default those in the
 * URL; `undefined` if there is neither.
 */
export function authorizationOf(
  url: URL,
  username?: string,
  password?: string,
): string | undefined {
  if (!(username || password || url.username || url.password)) return undefined;
  const bytesOf = (given: string | undefined, escaped: string) =>
    given === undefined
      ? Buffer.from(escaped.replaceAll(ESCAPE, byteOf), "latin1")
      : Buffer.from(given);
  const parts = [
    bytesOf(username, url.username),
    Buffer.from(":"),
    bytesOf(password, url.password),
  ];
  return `Basic ${Buffer.concat(parts).toString("base64")}`;
}

function byteOf(escape: string): string {
  return String.fromCharCode(parseInt(escape.slice(1), 16));
}

/** A URL as it is sent and shown: without user and password. */
export function withoutUser(url: URL): URL {
  return Object.assign(new URL(url), { username: "", password: "" });
}
