/**
 * The entries of `-peers`: addresses, and lists of addresses in DNS or in a file.
 * @module
 */
import { formatAddress, type HostPort, splitHostPort } from "./address.ts";
import { UsageError } from "./errors.ts";

/** A list of peers that may change: SRV records, or a file with one peer a line. */
export interface PeerList {
  readonly list: "srv" | "file";
  /** The DNS name, or the absolute path. */
  readonly name: string;
  /** The port of lines without one. */
  readonly defaultPort: number;
}

/** An entry of `-peers`. */
export type PeerEntry = HostPort | PeerList;

/** Formats a peer as it is typed. */
export function formatPeer(peer: PeerEntry): string {
  return "list" in peer ? `${peer.list}:${peer.name}` : formatAddress(peer);
}

/** Parses `HOST[:PORT]`, `srv:NAME` or `file:PATH`. Raises `UsageError` and `AddressError`. */
export function parsePeer(text: string, defaultPort: number): PeerEntry {
  // "srv:3505" is a host named srv.
  const [, list, name = ""] = /^(srv|file):(?!\d+$)(.+)$/.exec(text) ?? [];
  if (list === undefined) return parsePeerAddress(text, defaultPort);
  if (list === "srv") return { list, name, defaultPort };
  if (name.startsWith("/")) return { list: "file", name, defaultPort };
  throw new UsageError(`${JSON.stringify(text)} has a relative path: expected file:/PATH`);
}

/** Parses `HOST[:PORT]`. Raises `UsageError` and `AddressError`. */
export function parsePeerAddress(text: string, defaultPort: number): HostPort {
  const address = splitHostPort(text, { defaultPort });
  const shown = JSON.stringify(text);
  if (address.hostname === "") throw new UsageError(`${shown} has no host: expected host:port`);
  if (address.port !== 0) return address;
  throw new UsageError(`${shown} has no port, and -bind has none to use: expected host:port`);
}
