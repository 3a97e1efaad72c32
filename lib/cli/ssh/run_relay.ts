/**
 * The hidden command `gcheck __ssh-relay MODE SERVER`, which `-server ssh://` runs on a member.
 * @module
 */
import { DenoNetwork } from "../../base/deno/net/network.ts";
import { openStandardStreams } from "../../base/deno/process/pipe_stream.ts";
import { DenoRandom, DenoTimers } from "../../base/deno/runtime.ts";
import { readUserId } from "../../base/deno/startup/own_process.ts";
import { revokePermissions } from "../../base/deno/startup/permissions.ts";
import { printOut } from "../../base/deno/write_all.ts";
import { EXIT_CODE, GossipcheckError, UnreachableError, UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import { CLIENT_HANDSHAKE_TIMEOUT_MS } from "../../base/limits.ts";
import { printable } from "../../base/printable.ts";
import { Dialer } from "../../daemon/api/dialer.ts";
import { LOCAL_TOKENS } from "../access/token_files.ts";
import { CLIENT_FLAGS } from "../client_flags.ts";
import { SERVER_ADDRESS, type ServerAddress } from "../flag_values.ts";
import { serveRelay } from "./relay.ts";
import { NO_PERMISSION, type RelayStatus, STATUS_MARK } from "./relay_protocol.ts";

/** Serves the laptop on stdin and stdout. Returns the exit code. */
export async function runRelay([mode, server]: readonly string[]): Promise<number> {
  if (mode !== "login" && mode !== "token") return EXIT_CODE.usage;
  revokePermissions({ processes: false, files: false });
  const network = new DenoNetwork();
  const timeoutMs = CLIENT_HANDSHAKE_TIMEOUT_MS;
  let dialer: Dialer;
  try {
    dialer = new Dialer({
      network,
      timers: new DenoTimers(),
      random: new DenoRandom(),
      server: withSource("GOSSIPCHECK_SERVER", () => parseOwnServer(server)),
      timeoutMs,
      ...LOCAL_TOKENS,
    });
    if (mode === "login") await tryDaemon(dialer);
  } catch (error) {
    if (!(error instanceof GossipcheckError)) throw error;
    const unreachable = error instanceof UnreachableError ? error : undefined;
    if (unreachable?.reason === "unauthorised" && readUserId() !== 0) return NO_PERMISSION;
    report("failed", `${unreachable?.reason} ${unreachable?.problem ?? error.message}`);
    return EXIT_CODE.ok;
  }
  report("ready");
  await serveRelay(openStandardStreams(), {
    mode,
    dialer,
    connect: (address) => network.connect(address, { timeoutMs }),
  });
  return EXIT_CODE.ok;
}

function parseOwnServer(text: string | undefined): ServerAddress {
  const server = SERVER_ADDRESS.parse(text || CLIENT_FLAGS.server.default, undefined as never);
  if (!server.tls && !server.ssh) return server;
  throw new UsageError(`it is ${text}; expected the address of this member's -cli-bind`);
}

/** Finds out whether this account may use the daemon, while the script can still turn to sudo. */
async function tryDaemon(dialer: Dialer): Promise<void> {
  const ended = new AbortController();
  const { daemon } = await dialer.dial(ended.signal);
  await daemon.grant.finally(() => ended.abort());
}

function report(status: RelayStatus, detail = ""): void {
  printOut(`${STATUS_MARK}${status} ${printable(detail)}\n`);
}
