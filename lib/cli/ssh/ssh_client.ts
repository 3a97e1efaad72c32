/**
 * The client of `-server ssh://`. It logs in at its first request, and again after the connection was lost.
 *
 * Invariants:
 * - Neither a key, nor the agent, nor any forwarding of `~/.ssh/config` reaches the member.
 * - No text of the user is part of the remote command.
 * - The member cannot make the laptop read a token file.
 * - Failed logins back off, and a refused one is never repeated: fail2ban would lock the user out.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { GossipcheckError, UnreachableError } from "../../base/errors.ts";
import { pause, untilAborted } from "../../base/platform/on_abort.ts";
import type { Address, ByteStream } from "../../base/platform/runtime.ts";
import type { SshProcess, SshRunOptions } from "../../base/platform/ssh_process.ts";
import { Client, type ClientOptions, type RequestSource } from "../../daemon/api/client.ts";
import type { OnQueued } from "../../daemon/api/client_connection.ts";
import type { Reply } from "../../daemon/api/protocol.ts";
import { formatSshDestination, listSshArguments, type SshDestination } from "./destination.ts";
import { watchTunnel } from "./keep_alive.ts";
import { awaitRelay, makeRelayError, openRelayStream } from "./login.ts";
import { LoginMessages, type LoginOutput } from "./login_messages.ts";
import {
  makeRemoteCommand,
  receiveRelayMessage,
  RELAY_ANSWER,
  RELAY_REQUEST,
  sendRelayMessage,
} from "./relay_protocol.ts";
import { ResumableRequest } from "./resumption.ts";
import { startWatchedSsh } from "./silent_master.ts";
import { Tunnel } from "./tunnel.ts";

/** No terminal, no agent, X11 or Kerberos ticket, no forwarded port, and no command of the configuration. */
const SSH_OPTIONS = [
  ...["-T", "-a", "-x", "-k"],
  ...["-o", "ClearAllForwardings=yes", "-o", "RemoteCommand=none", "-o", "PermitLocalCommand=no"],
];
/** The pause after a failed login doubles from the first to the second value. */
const [BACKOFF_MIN_MS, BACKOFF_MAX_MS] = [1_000, 10_000];
/** How long a batch, an upload or a secret waits for the network to return. */
const RECONNECT_MS = 60_000;
/** How often such a request is resumed. Others are resumed once. */
const RESUMPTIONS_MAX = 10;

/** The options of a client, with a destination in place of a network. */
export interface SshClientOptions extends
  Pick<
    ClientOptions,
    "clock" | "timers" | "random" | "timeoutMs" | "handshakeTimeoutMs" | "token"
  > {
  readonly destination: SshDestination;
  readonly startSsh: (args: readonly string[], options: SshRunOptions) => SshProcess;
  /** Where to show what `ssh` prints during a login; nowhere if absent. */
  readonly output?: LoginOutput | undefined;
  /** How long a login may take, with any questions that `ssh` asks. */
  readonly loginTimeoutMs: number;
  /** Whether `ssh` may ask for a password, or about a host key. */
  readonly mayAsk: boolean;
}

/** One run of `ssh`. */
interface Login {
  readonly ssh: SshProcess;
  /** It takes writes at once, which spares a round trip. */
  readonly tunnel: Tunnel;
  /** Resolves when the relay runs. Rejects with `UnreachableError`. */
  readonly ready: Promise<unknown>;
  /** Drops the messages that were not shown yet. */
  readonly discardMessages: () => void;
}

/** Sends requests to the daemon of a member, through `ssh`. */
export class SshClient {
  readonly #options: SshClientOptions;
  readonly #client: Client;
  readonly #messages: LoginMessages | undefined;
  #login: Login | undefined;
  #hasLoggedIn = false;
  /** The error of the last login, for as long as no other may be tried. */
  #failure: UnreachableError | undefined;
  #backoffMs = BACKOFF_MIN_MS;
  #lostTunnels = 0;
  /** After a silence, a shared connection may be the silent one. */
  #mayReuse = true;

  constructor(options: SshClientOptions) {
    const { destination, startSsh: _, output, ...shared } = options;
    this.#options = options;
    this.#messages = output && new LoginMessages(output, options.timers);
    const name = formatSshDestination(destination);
    const connect = (greeting?: Uint8Array) => this.openChannel(undefined, greeting);
    this.#client = new Client({ ...shared, route: { name, connect } });
  }

  /**
   * As `Client.request`, but it goes on after a lost connection, by the rules of `resumption.ts`.
   * A login, at which the user may type a password, counts as time in a queue.
   */
  async *request(
    source: RequestSource,
    options: { signal: AbortSignal; onQueued?: OnQueued },
  ): AsyncGenerator<Reply> {
    if (!this.#hasLoggedIn) {
      options.signal.throwIfAborted();
      this.#client.dialAhead();
      await this.#awaitLogin(options);
    }
    const request = new ResumableRequest(source);
    const send = (each: RequestSource) => this.#client.request(each, options);
    for (let resumptions = 0;; resumptions++) {
      const lostBefore = this.#lostTunnels;
      try {
        return yield* request.attempt(send);
      } catch (error) {
        if (!(error instanceof UnreachableError)) throw error;
        const { isPatient } = request;
        const isLost = this.#lostTunnels > lostBefore || (isPatient && this.#failure !== undefined);
        if (!isLost && resumptions === 0) throw error;
        const mayResume = isLost && request.canResume &&
          resumptions < (isPatient ? RESUMPTIONS_MAX : 1);
        if (!mayResume) throw request.explain(error);
        await this.#awaitLogin(options, isPatient ? RECONNECT_MS : 0).catch((failure) => {
          throw failure instanceof UnreachableError ? request.explain(failure) : failure;
        });
      }
    }
  }

  /** As `Client.connect`. */
  connect(signal: AbortSignal): Promise<void> {
    return this.#client.connect(signal);
  }

  /** Ends `ssh`, and with it all open requests. A further request logs in again. */
  close(): void {
    this.#client.close();
    this.#login?.discardMessages();
    if (this.#login) this.#end(this.#login);
  }

  /**
   * Connects to an address as the member sees it, or to its daemon, and sends the `greeting` there. Rejects with
   * `UnreachableError`.
   */
  async openChannel(address?: Address, greeting?: Uint8Array): Promise<ByteStream> {
    const { destination } = this.#options;
    const login = this.#logIn();
    const channel = login.tunnel.open();
    // If a write fails, the answer or its absence says why.
    await sendRelayMessage(channel, RELAY_REQUEST, { address })
      .then(() => greeting && channel.write(greeting)).catch(() => {});
    await login.ready;
    const answer = await receiveRelayMessage(channel, RELAY_ANSWER)
      .catch((cause) => {
        if (!(cause instanceof GossipcheckError)) throw cause;
        this.#end(login);
        const problem = `the ssh connection to ${destination.hostname} was lost`;
        throw new UnreachableError(problem, { reason: "lost", cause, advice: "try again" });
      });
    if (answer.problem === undefined) return channel;
    channel.close();
    throw makeRelayError(destination.hostname, answer);
  }

  /** Failed logins are repeated for `patienceMs`, unless they are refused. */
  async #awaitLogin(
    { signal, onQueued }: { signal: AbortSignal; onQueued?: OnQueued },
    patienceMs = 0,
  ): Promise<void> {
    const { timers } = this.#options;
    let mayRepeat = patienceMs > 0;
    const cancel = timers.after(patienceMs, () => {
      mayRepeat = false;
    });
    using _timer = { [Symbol.dispose]: cancel };
    while (true) {
      signal.throwIfAborted();
      onQueued?.(true);
      try {
        await untilAborted(this.#logIn().ready.then(() => {}), signal);
        return onQueued?.(false);
      } catch (error) {
        const mayPass = error instanceof UnreachableError && error.reason !== "unauthorised";
        if (!mayPass || !mayRepeat) throw error;
      }
      await pause(BACKOFF_MIN_MS, timers, signal);
    }
  }

  /** The login in use, or a new one. During a back-off, raises the `UnreachableError` of the last one. */
  #logIn(): Login {
    if (this.#login) return this.#login;
    if (this.#failure) throw copyError(this.#failure);
    const { destination, startSsh, token, mayAsk, timers } = this.#options;
    const messages = this.#messages?.begin();
    const args = [
      ...SSH_OPTIONS,
      ...mayAsk ? [] : ["-o", "BatchMode=yes"],
      ...listSshArguments(destination),
      makeRemoteCommand(token === undefined ? "login" : "token"),
    ];
    const ssh = startWatchedSsh(
      (options) => startSsh(args, options),
      { mayReuse: this.#mayReuse, onMessage: (text) => messages?.add(text) },
      timers,
    );
    const login = { ssh, ...this.#openTunnel(ssh), discardMessages: () => messages?.discard() };
    login.ready.then(() => messages?.end(false), (error) => {
      messages?.end(true);
      if (this.#login === login && error instanceof UnreachableError) this.#backOff(error);
      this.#end(login);
    });
    this.#login = login;
    return login;
  }

  #openTunnel(ssh: SshProcess): Pick<Login, "tunnel" | "ready"> {
    let isOpen = false;
    const ready = this.#awaitRelay(ssh).then((unread) => {
      isOpen = true;
      watchTunnel(tunnel, this.#options.timers, () => {
        this.#mayReuse = false;
        tunnel.close();
      });
      return unread;
    });
    const tunnel: Tunnel = new Tunnel(openRelayStream(ssh, ready), {
      onClose: () => {
        if (!isOpen || this.#login?.ssh !== ssh) return;
        this.#login = undefined;
        this.#lostTunnels++;
      },
    });
    return { tunnel, ready };
  }

  /** As `awaitRelay`, within the time of a login. */
  async #awaitRelay(ssh: SshProcess): Promise<Uint8Array> {
    const { destination: { hostname }, timers, loginTimeoutMs } = this.#options;
    const late = Promise.withResolvers<never>();
    const cancel = timers.after(loginTimeoutMs, () => {
      const problem = `ssh has not logged in to ${hostname} within ${
        formatDuration(loginTimeoutMs)
      }`;
      const advice = "try the same login with ssh alone, or give a longer -timeout";
      this.#mayReuse = false;
      late.reject(new UnreachableError(problem, { advice }));
    });
    const unread = await Promise.race([awaitRelay(ssh, hostname), late.promise]).finally(cancel);
    ssh.onLoggedIn();
    this.#hasLoggedIn = true;
    this.#backoffMs = BACKOFF_MIN_MS;
    return unread;
  }

  #backOff(error: UnreachableError): void {
    this.#failure = copyError(error);
    if (error.reason === "unauthorised") return;
    this.#options.timers.after(this.#backoffMs, () => {
      this.#failure = undefined;
    });
    this.#backoffMs = Math.min(2 * this.#backoffMs, BACKOFF_MAX_MS);
  }

  #end(login: Login): void {
    if (this.#login === login) this.#login = undefined;
    login.ssh.stream.close();
  }
}

/** Commands append their own advice to the message of an error. */
function copyError({ problem, reason, message }: UnreachableError): UnreachableError {
  return Object.assign(new UnreachableError(problem, { reason }), { message });
}
