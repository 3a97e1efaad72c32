/**
 * Makes the client of a cluster: over TCP, TLS or SSH, and with failover if its file lists several daemons.
 * @module
 */
import { DenoNetwork } from "../../base/deno/net/network.ts";
import { CONFIG_MACHINE } from "../../base/deno/startup/config_machine.ts";
import { UsageError } from "../../base/errors.ts";
import { inFlag } from "../../base/flag_errors.ts";
import type { WarnOfSetting } from "../../base/flags/sources.ts";
import { CLIENT_HANDSHAKE_TIMEOUT_MS } from "../../base/limits.ts";
import { Client, type ClientOptions } from "../../daemon/api/client.ts";
import type { DirectRoute } from "../../daemon/api/dialer.ts";
import type { ClientSettings } from "../client_flags.ts";
import type { ClusterAccess, CommandContext, PortForwarding } from "../commands/context.ts";
import { takesFlag } from "../definitions/groups.ts";
import { configuredToken, TOKEN_VARIABLE } from "../find_token.ts";
import type { ServerAddress } from "../flag_values.ts";
import { withCluster } from "./clusters.ts";
import type { ListedDaemon } from "./failover.ts";
import { LOCAL_TOKENS, readTokenFile } from "./token_files.ts";

/** How long a person may take to answer the questions of `ssh`: the default `LoginGraceTime` of sshd. */
const TYPED_LOGIN_MS = 120_000;
/** A second login at once would ask a second time for a passphrase, or for a touch of the key. */
const TYPED_HEAD_START_MS = 5_000;

/** What the clients of all clusters share. */
export interface AccessSurroundings
  extends Pick<CommandContext, "clock" | "timers" | "random" | "interactive" | "printError"> {
  readonly environment: Readonly<Record<string, string>>;
  readonly warnOfSetting: WarnOfSetting;
  /** Whether `ssh` may ask for a password. */
  readonly mayAsk: boolean;
}

/** A daemon, and with `ssh://` the way to other ports of its member. */
interface OpenedDaemon extends ListedDaemon {
  readonly forwarding?: PortForwarding;
}

/** Completes the settings from their cluster, and makes its client. Raises `UsageError`. */
export async function openAccess(
  typed: ClientSettings,
  surroundings: AccessSurroundings,
): Promise<ClusterAccess> {
  const { environment, timers, warnOfSetting } = surroundings;
  const settings = await withCluster(typed, CONFIG_MACHINE, warnOfSetting);
  const { command, server, servers = [server], tokenFile, caFile } = settings;
  const paths = { flag: tokenFile, variable: environment[TOKEN_VARIABLE] };
  const token = takesFlag(command, "server") ? configuredToken(paths, readTokenFile) : undefined;
  if (takesFlag(command, "ca-file") && caFile !== undefined && !servers.some(({ tls }) => tls)) {
    throw new UsageError("flag -ca-file needs TLS: write the server as tls://HOST");
  }
  const agent = settings.signKeyFile
    ? await (await import("./signing_agent.ts")).openSigningAgent(server.ssh, surroundings)
    : undefined;
  const daemons: OpenedDaemon[] = [];
  for (const server of servers) {
    daemons.push(await openDaemon({ ...settings, server }, token, surroundings));
  }
  if (settings.servers === undefined) {
    const { client, forwarding } = daemons[0]!;
    return { settings, client, agent, findForwarding: () => forwarding };
  }
  const { FailoverClient } = await import("./failover.ts");
  const client = new FailoverClient(daemons, timers);
  const findForwarding = () => daemons.find(({ server }) => server === client.server)!.forwarding;
  return { settings, client, agent, findServer: () => client.server, findForwarding };
}

async function openDaemon(
  settings: ClientSettings,
  token: ClientOptions["token"],
  { clock, timers, random, environment, interactive, mayAsk, printError }: AccessSurroundings,
): Promise<OpenedDaemon> {
  const { command, server, waitsForMissing: isTimeoutGiven } = settings;
  const shortTimeoutMs = Math.min(settings.timeoutMs, CLIENT_HANDSHAKE_TIMEOUT_MS);
  const handshakeTimeoutMs = isTimeoutGiven ? settings.timeoutMs : shortTimeoutMs;
  // The kernel accepts a TCP connection for a busy daemon, but only the daemon can answer TLS.
  const timeoutMs = server.tls ? handshakeTimeoutMs : shortTimeoutMs;
  const shared = { clock, timers, random, token, timeoutMs, handshakeTimeoutMs };
  if (server.ssh === undefined) {
    const network = takesFlag(command, "ca-file")
      ? await openNetwork(server, settings.caFile)
      : new DenoNetwork();
    return { server, client: new Client({ ...shared, ...LOCAL_TOKENS, server, network }) };
  }
  const { SshClient } = await import("../ssh/ssh_client.ts");
  const { startSsh } = await import("../../base/deno/process/ssh.ts");
  const client = new SshClient({
    ...shared,
    destination: server.ssh,
    startSsh: (args, options) =>
      startSsh(args, environment, { ...options, isTerminal: interactive && mayAsk }),
    output: mayAsk ? { print: printError, isTerminal: interactive } : undefined,
    loginTimeoutMs: interactive && !isTimeoutGiven ? TYPED_LOGIN_MS : settings.timeoutMs,
    mayAsk,
  });
  const forwarding: PortForwarding = {
    listen: (address) => new DenoNetwork().listenStreams(address),
    connect: (address) => client.openChannel(address),
  };
  return { server, client, forwarding, ...interactive && { headStartMs: TYPED_HEAD_START_MS } };
}

/** The network of an address with or without TLS. Raises `UsageError` for a bad `-ca-file`. */
async function openNetwork(
  server: ServerAddress,
  caFile: string | undefined,
): Promise<DirectRoute["network"]> {
  const network = new DenoNetwork();
  if (!server.tls) return network;
  const { tlsNetwork } = await import("../../base/deno/net/client_tls.ts");
  const { readCertificates } = await import("../../base/deno/net/tls_identity.ts");
  const given = caFile && inFlag("-ca-file", () => readCertificates(caFile));
  const trusted = async () =>
    given ?? await (await import("../../base/deno/net/tls_socket.ts")).systemCertificates();
  return tlsNetwork(network, { serverName: server.hostname, trusted });
}
