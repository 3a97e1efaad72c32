/**
 * The value `ssh://[USER@]HOST[:PORT]` of `-server`.
 * @module
 */
import { formatAddress, splitHostPort } from "../../base/address.ts";
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";

/** A destination of `ssh`. Its configuration decides what is absent. */
export interface SshDestination {
  readonly user?: string;
  /** A host name, an IP address, or an alias of `~/.ssh/config`. */
  readonly hostname: string;
  readonly port?: number;
}

// `ssh` puts both into the shell commands of `ProxyCommand` and `Match exec`, without quotes.
const USER = /^\w[\w.@+-]*$/;
const HOST = /^[\w:][\w.:+-]*$/;

/** Whether `ssh://` accepts this host. */
export function isSshHost(name: string): boolean {
  return HOST.test(name);
}

/** Parses what follows `ssh://`. Raises `UsageError`. */
export function parseSshDestination(text: string): SshDestination {
  const at = text.lastIndexOf("@");
  const user = at === -1 ? undefined : text.slice(0, at);
  if (user?.includes(":")) {
    throw new UsageError("ssh:// takes no password: expected ssh://[USER@]HOST[:PORT]");
  }
  if (user !== undefined && !USER.test(user)) throw makeNameError("user", user);
  const address = text.slice(at + 1);
  const hasPort = /^(?:\[.*\]|[^:]*):[^:]*$/s.test(address);
  const { hostname, port } = splitHostPort(address, { defaultPort: 22 });
  if (!HOST.test(hostname)) throw makeNameError("host", hostname);
  if (port === 0) throw new UsageError("bad port 0 in ssh://: expected 1 to 65535");
  return { ...user !== undefined && { user }, hostname, ...hasPort && { port } };
}

function makeNameError(kind: string, name: string): UsageError {
  return new UsageError(
    `bad ${kind} ${quote(name)} in ssh://: expected letters, digits, dots, underscores and ` +
      "hyphens, and no hyphen first; for any other name, use an alias in ~/.ssh/config",
  );
}

/** The destination as `-server` takes it. */
export function formatSshDestination({ user, hostname, port }: SshDestination): string {
  const address = formatAddress({ hostname, port: port ?? 0 });
  const host = port === undefined ? address.slice(0, -":0".length) : address;
  return `ssh://${user === undefined ? "" : `${user}@`}${host}`;
}

/** The arguments of `ssh` that name the destination. The remote command may follow them. */
export function listSshArguments({ user, hostname, port }: SshDestination): string[] {
  return [
    ...user === undefined ? [] : ["-l", user],
    ...port === undefined ? [] : ["-p", String(port)],
    "--",
    hostname,
  ];
}
