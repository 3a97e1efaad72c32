/**
 * Where a member serves HTTP, as it publishes this to the others.
 * @module
 */
import { formatAddress, type HostPort, isIp } from "./address.ts";

/** An HTTP server of a member. An empty host name stands for the address of the member. */
export interface HttpEndpoint extends HostPort {
  readonly tls: boolean;
}

const ENDPOINT = /^http(s?):\/\/(?:\[([\da-f:]+)\]|([\w.-]*)):([1-9]\d{0,4})$/;

/** Formats an endpoint as one word: `http://:8080`, `https://[fd00::5]:8443`. */
export function formatEndpoint(endpoint: HttpEndpoint): string {
  return `${endpoint.tls ? "https" : "http"}://${formatAddress(endpoint)}`;
}

/** Parses the output of `formatEndpoint`; undefined for any other string. */
export function parseEndpoint(text: string): HttpEndpoint | undefined {
  const [, secure, ipv6, name = "", port] = ENDPOINT.exec(text) ?? [];
  if (port === undefined || Number(port) > 65_535 || (ipv6 && !isIp(ipv6))) return undefined;
  return { tls: secure === "s", hostname: ipv6 ?? name, port: Number(port) };
}
