/**
 * The settings of `gossipcheckd` for its HTTP server, and for load balancers.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { ValueKind } from "../../base/flags/flag_table.ts";
import { FILE, LISTEN_ADDRESS, wordList } from "../../base/flags/value_kinds.ts";

const URL_MAX_LENGTH = 1_000;

const PUBLIC_URL: ValueKind<string> = {
  placeholder: "URL",
  parse(text) {
    const url = URL.parse(text);
    const isPlain = url !== null && /^https?:$/.test(url.protocol) &&
      url.href === url.origin + url.pathname && url.href.length <= URL_MAX_LENGTH;
    if (isPlain) return url.href.replace(/\/?$/, "/");
    // The error does not quote the URL, which may contain a password.
    throw new UsageError(
      "expected a URL without user and query, such as https://ops.example/fleet/",
    );
  },
};

const WORDS = wordList({ placeholder: "NAME,…" });
const HOST_NAMES: ValueKind<readonly string[]> = {
  ...WORDS,
  parse(text, earlier) {
    const names = WORDS.parse(text, earlier);
    const bad = names.find((name) => !/^[\w.-]+$/.test(name));
    if (bad === undefined) return names;
    throw new UsageError(
      `bad name ${JSON.stringify(bad)}: expected a host name without port and wildcards`,
    );
  },
};

/** Part of `DAEMON_SETTINGS`. */
export const HTTP_SETTINGS = {
  http: {
    field: "http",
    value: LISTEN_ADDRESS,
    unset: "none, so the daemon serves no HTTP",
    meaning: "The address on which to serve the web UI, the JSON API, the metrics and the health " +
      "endpoints, such as `127.0.0.1:3507`. `gcheck ui` prints a login link.",
  },
  "http-tls-cert": {
    field: "httpCertFile",
    value: FILE,
    unset: "none, so -http is not encrypted",
    meaning: "PEM file with a certificate and its chain. The daemon then serves only HTTPS at " +
      "the -http address. SIGHUP reloads the file.",
  },
  "http-tls-key": {
    field: "httpKeyFile",
    value: FILE,
    unset: "none",
    meaning: "PEM file with the private key of -http-tls-cert. It must be readable only by its " +
      "owner and its group.",
  },
  "http-url": {
    field: "httpUrl",
    value: PUBLIC_URL,
    unset: "the address of -http",
    meaning: "The external URL of the web UI, for example behind a reverse proxy. The links in " +
      "alerts, and the link that `gcheck ui` prints, use this URL.",
  },
  "http-hosts": {
    field: "httpHosts",
    value: HOST_NAMES,
    unset: "none",
    meaning: "Additional host names for which to accept HTTP requests. The daemon always accepts " +
      "IP addresses, `localhost`, the host name and the member name. It also accepts the names " +
      "that appear in -http, -http-url and -advertise.",
  },
  "http-open-metrics": {
    field: "httpOpenMetrics",
    on: true,
    meaning: "Serve `/metrics` and `/sd` without a token, even if -http is not a loopback " +
      "address.",
  },
  "agent-check": {
    field: "agentCheck",
    value: LISTEN_ADDRESS,
    unset: "none",
    meaning: "The address on which to answer HAProxy's `agent-check`, such as `:3508`. The " +
      "daemon answers `drain` while this member is drained or in maintenance, and `ready` " +
      'otherwise. With `agent-send "weight\\n"` in HAProxy, it answers `0%` and `100%` instead.',
  },
} as const;
