/**
 * The help texts of `gossipcheckd`.
 * @module
 */
import type { FlagTable } from "../../base/flags/flag_table.ts";
import { briefFlagLine, programHelp } from "../../base/flags/help.ts";
import { DAEMON_SETTINGS } from "./settings_table.ts";

type Briefs = { readonly [Name in keyof typeof DAEMON_SETTINGS]?: string };

const PROGRAM = {
  summary: "The daemon that runs on every server of a cluster, and runs checks and repairs.",
  usage: "gossipcheckd [flags]",
};

/** Each flag in a few words, by the heading of its group. */
const GROUPS = {
  "Basic flags": {
    "bind": "address for other members",
    "cli-bind": "address for gcheck",
    "gossip-group": "number of peers to forward a batch to",
    "no-cli": "do not listen for gcheck",
    "peers": "members to contact in order to join their cluster",
  },
  "Configuration and log": {
    "config": "file or directory with these settings",
    "check-config": "validate and print the settings, and exit",
    "log-level": "debug, info, warn or error",
    "log-format": "text or json",
  },
  "Membership": {
    "name": "unique name of this member",
    "tags": "labels by which targets select this member",
    "advertise": "address at which other members reach this one",
    "advertise-interval": "time between anti-entropy rounds",
    "forget-after": "how long a down member counts",
    "ephemeral": "mark this member as autoscaled",
    "label": "keep clusters on one network apart",
    "cluster-id": "share state only with the cluster of this id",
    "cluster-name": "name of the cluster in notifications",
  },
  "Encryption and access": {
    "keyring-file": "file with the cluster keys",
    "encrypt": "the cluster key itself; prefer -keyring-file",
    "plaintext": "handling of unencrypted traffic",
    "token-file": "file with the access token for gcheck",
    "token-group": "Unix group that gets admin permissions",
    "cli-tls-cert": "certificate for gcheck over TLS",
    "cli-tls-key": "private key of that certificate",
    "cli-tls-bind": "address for gcheck over TLS",
    "insecure": "run anyone's commands, without a key or token",
  },
  "What may run": {
    "trusted-keys": "run only batches signed with these keys",
    "allow-member-lists": "with -trusted-keys, let templates list members",
    "no-actions": "run checks, but no actions",
    "allow-actions": "allowlist of commands for actions",
    "allow-commands": "allowlist of commands for checks",
    "exact-commands": "also restrict their environment, directory and user",
    "checks": "run only these check types",
    "action-env": "environment variables to pass to actions",
    "check-env": "environment variables that check files may use",
    "max-parallel": "maximum number of checks at once",
  },
  "Storage": {
    "state-dir": 'directory of the state, or "none"',
    "state-moved": "use state that another machine has written",
    "restore-cluster": "restore the archived state of a former cluster",
    "max-store-size": "maximum size of the artifact cache",
    "secrets-dir": "directory of local secrets",
  },
  "Alerts": {
    "notify": "receivers of notifications",
    "notify-wait": "time in which changes are grouped",
    "alert-left-after": "delay of a shutdown's alert",
    "heartbeat": "dead man's switch to call every minute",
    "heartbeat-proxy": "HTTP proxy for the heartbeat",
    "heartbeat-ca-file": "further CA certificates for the heartbeat",
  },
  "Web UI, metrics and load balancers": {
    "http": "address for the web UI, API and metrics",
    "http-tls-cert": "certificate for HTTPS",
    "http-tls-key": "private key of that certificate",
    "http-url": "external URL of the web UI, for links",
    "http-hosts": "further host names to accept in requests",
    "http-open-metrics": "serve /metrics and /sd without a token",
    "agent-check": "address for HAProxy's agent check",
  },
} satisfies Record<string, Briefs>;

/** `gossipcheckd -h`: one line for each flag, in groups. */
export function briefDaemonHelp(): string {
  const flags: FlagTable = DAEMON_SETTINGS;
  const groups = Object.entries(GROUPS).flatMap(([heading, briefs]) => [
    `${heading}:`,
    ...Object.entries(briefs).map(([name, brief]) => briefFlagLine(name, flags[name]!, brief)),
    "",
  ]);
  const more = '"gossipcheckd --help" describes each flag in full.';
  return [PROGRAM.summary, "", `Usage: ${PROGRAM.usage}`, "", ...groups, more, ""].join("\n");
}

/** `gossipcheckd -help`: the full description of each flag. */
export function daemonHelp(): string {
  return programHelp(DAEMON_SETTINGS, { ...PROGRAM, basicFlags: GROUPS["Basic flags"] });
}
