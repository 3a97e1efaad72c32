/**
 * The flags that say which daemon `gcheck` talks to, and how.
 * @module
 */
import { formatAddress, type HostPort, splitHostPort } from "../../base/address.ts";
import { UsageError } from "../../base/errors.ts";
import { DEFAULT_CLIENT_PORT, DEFAULT_CLIENT_TLS_PORT } from "../../base/limits.ts";
import type { ValueKind } from "../../config/flag_table.ts";
import { REMOTE_ADDRESS } from "../../config/value_kinds.ts";

/** The address of a daemon. */
export interface ServerAddress extends HostPort {
  /** Present for the daemon's port with TLS. */
  readonly tls?: true;
}

/** `web-1`, `web-1:5924` or `tls://web-1`. */
export const SERVER_ADDRESS: ValueKind<ServerAddress> = {
  placeholder: "[tls://]HOST[:PORT]",
  parse: (text, earlier) => {
    const [, scheme, rest = text] = /^(\w+):\/\/(.*)$/s.exec(text) ?? [];
    const shown = JSON.stringify(text);
    if (scheme !== undefined && scheme !== "tls") {
      throw new UsageError(`${shown} has an unknown scheme: expected tls://HOST, or HOST`);
    }
    // The resolver would take a mere port for an IPv4 address.
    const isPort = /^\d+$/.test(rest);
    const defaultPort = scheme ? DEFAULT_CLIENT_TLS_PORT : DEFAULT_CLIENT_PORT;
    const address = formatAddress(splitHostPort(rest, isPort ? {} : { defaultPort }));
    return { ...REMOTE_ADDRESS.parse(address, earlier), ...(scheme && { tls: true }) };
  },
};

/** The name of a cluster, which is that of its file. */
export const CLUSTER_NAME: ValueKind<string> = {
  placeholder: "NAME",
  parse: (text) => {
    if (/^\w[\w.-]{0,63}$/.test(text)) return text;
    throw new UsageError(
      "bad name: expected up to 64 letters, digits, dots, hyphens and underscores",
    );
  },
};
