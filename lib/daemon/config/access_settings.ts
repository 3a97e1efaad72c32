/**
 * The settings that open a daemon to other users and hosts; part of the table in `settings_table.ts`.
 * @module
 */
import { type HostPort, splitHostPort } from "../../base/address.ts";
import { UsageError } from "../../base/errors.ts";
import { DEFAULT_CLIENT_TLS_PORT } from "../../base/limits.ts";
import type { ValueKind } from "../../base/flags/flag_table.ts";
import { FILE } from "../../base/flags/value_kinds.ts";

const GROUP: ValueKind<string> = {
  placeholder: "GROUP",
  parse: (text) => {
    if (/^[^\s:-][^:\p{C}]{0,63}$/u.test(text)) return text;
    throw new UsageError(`bad value ${JSON.stringify(text)}: expected the name or id of a group`);
  },
};

const TLS_ADDRESS: ValueKind<HostPort> = {
  placeholder: "HOST:PORT",
  parse: (text) => splitHostPort(text, { defaultPort: DEFAULT_CLIENT_TLS_PORT }),
};

/** The settings by the name of their flag. */
export const ACCESS_SETTINGS = {
  "token-group": {
    field: "tokenGroup",
    value: GROUP,
    unset: "none",
    meaning: "A Unix group whose users may use this daemon with admin permissions. These users " +
      "can then run any command on every member that requires no signatures. At each start, the " +
      "daemon writes a new token for the group to `/run/gossipcheck`.",
  },
  "cli-tls-cert": {
    field: "clientCertFile",
    value: FILE,
    unset: "none",
    meaning: "PEM file with a certificate and its chain. The daemon then also accepts TLS " +
      "connections from gcheck, at -cli-tls-bind. SIGHUP reloads the file.",
  },
  "cli-tls-key": {
    field: "clientKeyFile",
    value: FILE,
    unset: "none",
    meaning: "PEM file with the private key of -cli-tls-cert. It must be readable only by its " +
      "owner and its group.",
  },
  "cli-tls-bind": {
    field: "clientTlsBind",
    value: TLS_ADDRESS,
    default: `:${DEFAULT_CLIENT_TLS_PORT}`,
    meaning: "With -cli-tls-cert: the address on which to listen for TLS connections from " +
      "`gcheck -server tls://HOST`.",
  },
} as const;

/** Raises `UsageError` if a setting was given without another setting that it requires. */
export function checkAccessSettings(sources: ReadonlyMap<string, string>): void {
  const needs = [
    ["cli-tls-cert", "cli-tls-key"],
    ["cli-tls-key", "cli-tls-cert"],
    ["cli-tls-bind", "cli-tls-cert"],
    ["http-tls-cert", "http-tls-key"],
    ["http-tls-key", "http-tls-cert"],
    ["http-tls-cert", "http"],
    ["http-hosts", "http"],
  ] as const;
  for (const [one, other] of needs) {
    if (!sources.has(one) || sources.has(other)) continue;
    throw new UsageError(`${sources.get(one)} needs -${other}: give both, or leave it out`);
  }
}
