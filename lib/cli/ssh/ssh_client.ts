/**
 * The client of `-server ssh://`. It logs in at its first request, and again after the connection was lost.
 *
 * Invariants:
 * - Neither a key, nor the agent, nor any forwarding of `~/.ssh/config` reaches the member.
 * - No text of the user is part of the remote command.
 * - The member cannot make the laptop read a token file.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { GossipcheckError, UnreachableError } from "../../base/errors.ts";
import { CLIENT_HANDSHAKE_TIMEOUT_MS } from "../../base/limits.ts";
import { untilAborted } from "../../base/platform/on_abort.ts";
import type { Address, ByteStream, Timers } from "../../base/platform/runtime.ts";
import type { SshProcess } from "../../base/platform/ssh_process.ts";
import { Client, type ClientOptions, type RequestSource } from "../../daemon/api/client.ts";
import type { OnQueued } from "../../daemon/api/client_connection.ts";
import type { Reply } from "../../daemon/api/protocol.ts";
import { formatSshDestination, listSshArguments, type SshDestination } from "./destination.ts";
import { awaitRelay, makeRelayError } from "./login.ts";
import {
  makeRemoteCommand,
  receiveRelayMessage,
  RELAY_ANSWER,
  RELAY_REQUEST,
  sendRelayMessage,
} from "./relay_protocol.ts";
import { Tunnel } from "./tunnel.ts";

/** No terminal, no agent, X11 or Kerberos ticket, no forwarded port, and no command of the configuration. */
const SSH_OPTIONS = [
  ...["-T", "-a", "-x", "-k"],
  ...["-o", "ClearAllForwardings=yes", "-o", "RemoteCommand=none", "-o", "PermitLocalCommand=no"],
];
/** A relay answers within its own timeouts for connecting and for the greeting. A longer silence is the network's. */
const ANSWER_TIMEOUT_MS = 3 * CLIENT_HANDSHAKE_TIMEOUT_MS;

/** The options of a client, with a destination in place of a network. */
export interface SshClientOptions extends
  Pick<
    ClientOptions,
    "clock" | "timers" | "random" | "timeoutMs" | "handshakeTimeoutMs" | "token"
  > {
  readonly destination: SshDestination;
  /** Starts `ssh` with these arguments. */
  readonly startSsh: (args: readonly string[]) => SshProcess;
  /** How long a login may take, with any questions that `ssh` asks. */
  readonly loginTimeoutMs: number;
  /** Whether `ssh` may ask for a password, or about a host key. */
  readonly mayAsk: boolean;
}

/** One run of `ssh`. */
interface Login {
  readonly ssh: SshProcess;
  readonly tunnel: Promise<Tunnel>;
}

/** Sends requests to the daemon of a member, through `ssh`. */
export class SshClient {
  readonly #options: SshClientOptions;
  readonly #client: Client;
  #login: Login | undefined;
  #hasLoggedIn = false;

  constructor(options: SshClientOptions) {
    const { destination, startSsh: _, ...shared } = options;
    this.#options = options;
    const name = formatSshDestination(destination);
    this.#client = new Client({ ...shared, route: { name, connect: () => this.openChannel() } });
  }

  /** As `Client.request`. The first login, at which the user may type a password, counts as time in a queue. */
  async *request(
    source: RequestSource,
    options: { signal: AbortSignal; onQueued?: OnQueued },
  ): AsyncGenerator<Reply> {
    if (!this.#hasLoggedIn) {
      options.signal.throwIfAborted();
      options.onQueued?.(true);
      await untilAborted(this.#logIn().tunnel.then(() => {}), options.signal);
      options.onQueued?.(false);
    }
    yield* this.#client.request(source, options);
  }

  /** As `Client.connect`. */
  connect(signal: AbortSignal): Promise<void> {
    return this.#client.connect(signal);
  }

  /** Ends `ssh`, and with it all open requests. A further request logs in again. */
  close(): void {
    this.#client.close();
    if (this.#login) this.#end(this.#login);
  }

  /** Connects to an address as the member sees it, or to its daemon. Rejects with `UnreachableError`. */
  async openChannel(address?: Address): Promise<ByteStream> {
    const { destination, timers } = this.#options;
    const login = this.#logIn();
    const tunnel = await login.tunnel;
    const channel = tunnel.open();
    const cancel = closeIfSilent(tunnel, timers);
    const answer = await sendRelayMessage(channel, RELAY_REQUEST, { address })
      .then(() => receiveRelayMessage(channel, RELAY_ANSWER))
      .catch((cause) => {
        if (!(cause instanceof GossipcheckError)) throw cause;
        this.#end(login);
        const problem = `the ssh connection to ${destination.hostname} was lost`;
        throw new UnreachableError(problem, { reason: "lost", cause, advice: "try again" });
      }).finally(cancel);
    if (answer.problem === undefined) return channel;
    channel.close();
    throw makeRelayError(destination.hostname, answer);
  }

  /** The login in use, or a new one. */
  #logIn(): Login {
    if (this.#login) return this.#login;
    const { destination, startSsh, token, mayAsk } = this.#options;
    const ssh = startSsh([
      ...SSH_OPTIONS,
      ...mayAsk ? [] : ["-o", "BatchMode=yes"],
      ...listSshArguments(destination),
      makeRemoteCommand(token === undefined ? "login" : "token"),
    ]);
    const login = { ssh, tunnel: this.#openTunnel(ssh) };
    login.tunnel.then(({ ended }) => ended, () => {}).finally(() => this.#end(login));
    this.#login = login;
    return login;
  }

  async #openTunnel(ssh: SshProcess): Promise<Tunnel> {
    const { destination: { hostname }, timers, loginTimeoutMs } = this.#options;
    const late = Promise.withResolvers<never>();
    const cancel = timers.after(loginTimeoutMs, () => {
      const problem = `ssh has not logged in to ${hostname} within ${
        formatDuration(loginTimeoutMs)
      }`;
      const advice = "try the same login with ssh alone, or give a longer -timeout";
      late.reject(new UnreachableError(problem, { advice }));
    });
    await Promise.race([awaitRelay(ssh, hostname), late.promise]).finally(cancel);
    ssh.onLoggedIn();
    this.#hasLoggedIn = true;
    return new Tunnel(ssh.stream);
  }

  #end(login: Login): void {
    if (this.#login === login) this.#login = undefined;
    login.ssh.stream.close();
  }
}

/** Closes a tunnel that falls silent. On a slow link, an answer may wait behind other data. Returns the cancellation. */
function closeIfSilent(tunnel: Tunnel, timers: Timers): () => void {
  let cancel = () => {};
  const watch = () => {
    const before = tunnel.receivedFrames;
    cancel = timers.after(ANSWER_TIMEOUT_MS, () => {
      if (tunnel.receivedFrames === before) tunnel.close();
      else watch();
    });
  };
  watch();
  return () => cancel();
}
