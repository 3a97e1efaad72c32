/**
 * Opens a connection to the daemon, performs the client's part of the handshake, and builds the error
 * messages.
 * @module
 */
import {
  type NamedToken,
  tokenProof,
  UNSIGNED_TOKEN,
  verifierOf,
} from "../../operations/security/tokens/named_token.ts";
import { DEFAULT_CLIENT_PORT } from "../../base/limits.ts";
import { isOlder, OLDEST_PEER } from "../../base/features.ts";
import type { Address, ByteStream, Network, Random, Timers } from "../../base/platform/runtime.ts";
import { formatAddress, type HostPort } from "../../base/address.ts";
import {
  AddressError,
  GossipcheckError,
  UnreachableError,
  UsageError,
  WireError,
} from "../../base/errors.ts";
import { CLIENT_FRAME_TIMEOUT_MS, CLIENT_HANDSHAKE_MAX_BYTES } from "../../base/limits.ts";
import { VERSION } from "../../base/version.ts";
import { FrameChannel } from "./channel.ts";
import { decodeHandshake, encodeHandshake } from "./codec.ts";
import { encodeFrame, readFrame } from "./frames.ts";
import { isProof, proofOf, type SessionSecrets } from "./proof.ts";
import {
  CLIENT_PROTOCOL_NAME,
  CLIENT_PROTOCOL_VERSION,
  type Handshake,
  type HandshakeRefusal,
  NONCE_BYTES,
} from "./protocol.ts";

const DIAL_ATTEMPTS = 3;

/** A daemon that is reached over the network. */
export interface DirectRoute {
  /** Where connections are made. */
  readonly network: Pick<Network, "connect" | "resolve">;
  /** The daemon's client address; a name is resolved, and all its addresses are tried. */
  readonly server: Address | HostPort;
}

/** A daemon that is reached through another program, such as `ssh`. */
export interface RelayedRoute {
  readonly route: {
    /** The daemon's address in messages. */
    readonly name: string;
    /**
     * Opens a connection, within its own timeout. It sends `greeting`, if possible before the connection is open.
     * Rejects with `UnreachableError`.
     */
    connect(greeting?: Uint8Array): Promise<ByteStream>;
  };
}

/** How a daemon is reached, and how the client authenticates. */
export type DialerOptions = HandshakeOptions & (DirectRoute | RelayedRoute);

interface HandshakeOptions {
  /** For the deadline of connecting and handshake. */
  readonly timers: Timers;
  /** For the nonces. */
  readonly random: Random;
  /** How long connecting and the greeting may take, in milliseconds. */
  readonly timeoutMs: number;
  /** Replaces `timeoutMs` for the greeting. */
  readonly handshakeTimeoutMs?: number;
  /** The token that authenticates both ends; with it, a daemon without a token is refused. */
  readonly token?: Uint8Array | NamedToken;
  /**
   * Finds the token if `token` is absent and the daemon asks for one. `file` is the path that the
   * daemon names, and is not trusted. Raises `UsageError` that says why there is no token.
   */
  readonly findToken?: (file: string) => Uint8Array;
  /** Finds the token of `-token-group`, if `findToken` has found none. */
  readonly findGroupToken?: (file: string) => Uint8Array;
}

/** The daemon that `gcheck` is connected to. */
export interface DaemonIdentity {
  /** Its name in the cluster; proven if there is a token. */
  readonly node: string;
  /** Its release, such as `1.2.3`. */
  readonly release: string;
  /** The daemon's information about the client's token. Waiting for it may take a round trip. */
  readonly grant?: Promise<WelcomedToken>;
}

/** What a daemon says about the client's token. */
export interface WelcomedToken {
  /** Its name for the token; absent for its own token. */
  readonly token?: string;
  /** The paths to which the checks of that token are confined; absent if they are not. */
  readonly confinedTo?: readonly string[];
}

/** A connection on which requests may be sent. Replies may be read once `daemon.grant` has resolved. */
export interface DialedConnection {
  readonly channel: FrameChannel;
  readonly daemon: Required<DaemonIdentity>;
}

/** Opens connections to one daemon. */
export class Dialer {
  readonly #options: DialerOptions;
  readonly #where: string;
  readonly #named: NamedToken | undefined;

  constructor(options: DialerOptions) {
    this.#options = options;
    this.#where = "route" in options ? options.route.name : formatAddress(options.server);
    this.#named = options.token instanceof Uint8Array ? undefined : options.token;
  }

  /**
   * Opens a connection, which is closed when `signal` aborts. Rejects with `UnreachableError`. A daemon
   * under a flood closes connections that have not sent their hello yet. No request has been sent then,
   * so it is safe to try again.
   */
  async dial(signal: AbortSignal): Promise<DialedConnection> {
    for (let attempt = 1;; attempt++) {
      try {
        return await this.#dialOnce(signal);
      } catch (error) {
        if (!isLost(error) || signal.aborted || attempt === DIAL_ATTEMPTS) throw error;
      }
    }
  }

  async #dialOnce(signal: AbortSignal): Promise<DialedConnection> {
    const options = this.#options;
    const nonce = options.random.bytes(NONCE_BYTES);
    const hello = this.#encodeHello(nonce);
    const stream = await ("route" in options ? options.route.connect(hello) : this.connect(signal));
    const unsent = "route" in options ? undefined : hello;
    signal.addEventListener("abort", () => stream.close());
    if (signal.aborted) stream.close();
    let timedOut = false;
    const { timers, timeoutMs, handshakeTimeoutMs = timeoutMs } = this.#options;
    let isGreeted = false;
    const giveUp = (): void => {
      timedOut = true;
      stream.close();
    };
    let cancel = timers.after(handshakeTimeoutMs, giveUp);
    const fail = (error: unknown): never => {
      cancel();
      stream.close();
      if (error instanceof UnreachableError) throw error;
      if (timedOut) throw isGreeted ? this.#stalled(error) : this.#silent(error);
      throw error instanceof WireError ? this.#notGossipcheckd(error) : this.lost(error);
    };
    const { node, release, secrets } = await this.#greet(stream, nonce, unsent).catch(fail).catch(
      (error) => {
        throw isLost(error) && "server" in this.#options ? this.#notGreeted(error) : error;
      },
    );
    // Requests do not wait for the welcome, and a slow daemon still carries them out. So it gets the time of a reply.
    isGreeted = true;
    cancel();
    cancel = timers.after(Math.max(handshakeTimeoutMs, CLIENT_FRAME_TIMEOUT_MS), giveUp);
    const grant = this.#welcome(stream, secrets).finally(cancel).catch(fail);
    return {
      channel: new FrameChannel(stream, { self: "gcheck", secrets }),
      daemon: { node, release, grant },
    };
  }

  /** Opens a connection without a handshake. Rejects with `UnreachableError`. */
  async connect(signal: AbortSignal): Promise<ByteStream> {
    if ("route" in this.#options) return await this.#options.route.connect();
    const { network, server, timeoutMs } = this.#options;
    let cause: unknown;
    for (const address of await this.#resolve(this.#options, signal)) {
      try {
        return await network.connect({ host: address, port: server.port }, { timeoutMs, signal });
      } catch (error) {
        signal.throwIfAborted();
        // An `UnreachableError` says why the TLS handshake has failed.
        if (!(error instanceof GossipcheckError) || error instanceof UnreachableError) throw error;
        cause ??= error;
      }
    }
    // Without -bind, the new daemon would take commands from the whole network, and it has no key.
    const start = `start one with "gossipcheckd -bind 127.0.0.1:2000 -cli-bind ${this.#where}"`;
    throw new UnreachableError(
      `no gossipcheckd answers at ${this.#where}`,
      {
        reason: "no_daemon",
        cause,
        advice: `${start}, or name another with -server, as in -server ssh://HOST`,
      },
    );
  }

  /** Resolves the daemon's host name, with a timeout. */
  async #resolve(
    { network, server }: DirectRoute,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const { timers, timeoutMs } = this.#options;
    // An empty host means all interfaces to a daemon; to a client it is this host.
    const host = ("host" in server ? server.host : server.hostname) || "127.0.0.1";
    const stop = Promise.withResolvers<never>();
    const abort = () => stop.reject(signal.reason);
    signal.addEventListener("abort", abort);
    const cancel = timers.after(timeoutMs, () => {
      const name = JSON.stringify(host);
      stop.reject(
        new AddressError(`cannot resolve the name ${name}: no answer within ${timeoutMs} ms`),
      );
    });
    try {
      return await Promise.race([network.resolve(host), stop.promise]);
    } catch (cause) {
      if (!(cause instanceof AddressError)) throw cause;
      throw new UnreachableError(
        cause.message,
        {
          reason: "no_daemon",
          cause,
          advice: `give -server another name, or an address as in 127.0.0.1:${server.port}; ` +
            "for a host that ssh knows, write ssh://HOST",
        },
      );
    } finally {
      cancel();
      signal.removeEventListener("abort", abort);
    }
  }

  #encodeHello(nonce: Uint8Array): Uint8Array {
    return encodeFrame(encodeHandshake({
      type: "hello",
      protocol: CLIENT_PROTOCOL_NAME,
      version: CLIENT_PROTOCOL_VERSION,
      nonce,
      token: this.#named?.name,
      release: VERSION,
    }));
  }

  /** Sends the `hello`, unless the route has. Reads that of the daemon, and sends the proof. */
  async #greet(
    stream: ByteStream,
    nonce: Uint8Array,
    hello: Uint8Array | undefined,
  ): Promise<Answer> {
    if (hello) await stream.write(hello);
    const greeted = this.#answerHello(await this.#receive(stream), nonce);
    await send(stream, greeted.answer);
    return greeted;
  }

  async #welcome(
    stream: ByteStream,
    secrets: SessionSecrets | undefined,
  ): Promise<WelcomedToken> {
    const welcome = await this.#receive(stream);
    if (welcome.type === "refused") throw this.#refused(welcome);
    if (welcome.type !== "welcome") throw this.#notGossipcheckd();
    const { release, proof, token, confinedTo } = welcome;
    if (secrets && !isProof(proof, { ...secrets, prover: "daemon", texts: [release] })) {
      throw this.#unauthorised("a message was changed on its way");
    }
    return { token, confinedTo };
  }

  async #receive(stream: ByteStream): Promise<Handshake> {
    const payload = await readFrame(stream, { maxBytes: CLIENT_HANDSHAKE_MAX_BYTES });
    if (payload === undefined) throw this.lost();
    return decodeHandshake(payload);
  }

  #answerHello(hello: Handshake, clientNonce: Uint8Array): Answer {
    if (hello.type === "refused") throw this.#refused(hello);
    if (
      hello.type !== "hello" || hello.protocol !== CLIENT_PROTOCOL_NAME ||
      hello.nonce.length !== NONCE_BYTES
    ) throw this.#notGossipcheckd();
    if (hello.version !== CLIENT_PROTOCOL_VERSION) throw this.#otherVersion(hello.version);
    if (hello.node === undefined) throw this.#notGossipcheckd();
    const { node, release } = hello;
    if (release === undefined) throw this.#tooOld("unknown", OLDEST_PEER);
    const nonces = { clientNonce, daemonNonce: hello.nonce };
    const named = this.#named;
    if (hello.proof === undefined) {
      if (this.#options.token === undefined) return { answer: { type: "proof" }, node, release };
      throw this.#unauthorised("it did not prove that it knows the token that gcheck has");
    }
    const { token, proof, about } = this.#offered(hello);
    const secrets = { token, ...nonces };
    if (
      !isProof(proof, { ...secrets, prover: "daemon", texts: [node, about, release] })
    ) {
      throw this.#refused({ code: "unauthorised" });
    }
    const own = proofOf({ ...secrets, prover: "gcheck" });
    return {
      answer: { type: "proof", proof: named ? tokenProof(named, own) : own },
      secrets,
      node,
      release,
    };
  }

  /** Raises `UnreachableError` if the daemon is older than the release `needed`. */
  requireRelease({ release }: DaemonIdentity, needed: string): void {
    if (isOlder(release, needed)) throw this.#tooOld(release, needed);
  }

  #tooOld(release: string, needed: string): UnreachableError {
    return new UnreachableError(
      `the gossipcheckd at ${this.#where} is version ${release}, and this command needs ${needed} ` +
        "or later: upgrade the daemon and restart it",
      { reason: "version" },
    );
  }

  /** Selects the token that this client has from the tokens that the daemon offers. */
  #offered({ proof, tokenFile: file, group }: Handshake & { type: "hello" }): Offered {
    const { token, findToken, findGroupToken } = this.#options;
    if (token instanceof Uint8Array) return { token, proof, about: file };
    if (token) return { token: verifierOf(token).serverKey, proof, about: token.name };
    if (file === undefined || findToken === undefined) {
      throw this.#unauthorised("it asks for a token and gcheck was given none");
    }
    try {
      return { token: this.#find(file, findToken), proof, about: file };
    } catch (error) {
      if (!(error instanceof UnreachableError) || !group || !findGroupToken) throw error;
      return {
        token: this.#find(group.file, findGroupToken),
        proof: group.proof,
        about: group.file,
      };
    }
  }

  #find(file: string, find: (file: string) => Uint8Array): Uint8Array {
    try {
      return find(file);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      throw new UnreachableError(
        `the gossipcheckd at ${this.#where} asks for the token in ${file}: ${error.message}`,
        { reason: "unauthorised", cause: error },
      );
    }
  }

  /** Converts an error from a request into the error to show to the user. */
  explain(error: unknown): unknown {
    if (!(error instanceof GossipcheckError)) return error;
    // A usage error comes from the function that makes the request: nothing was sent.
    if (error instanceof UnreachableError || error instanceof UsageError) return error;
    if (!(error instanceof WireError)) return this.lost(error);
    if (error.reason === "bad_checksum") return this.#unauthorised(error.message);
    return new UnreachableError(
      `the gossipcheckd at ${this.#where} sent what gcheck does not understand: ${error.message}`,
      { reason: "version", cause: error },
    );
  }

  #refused(
    { code, lacksSignature }: { code: HandshakeRefusal; lacksSignature?: boolean },
  ): UnreachableError {
    if (code === "version") return this.#otherVersion(undefined);
    if (this.#named === undefined) {
      return this.#unauthorised("its token is not the one that gcheck has");
    }
    const why = code === "starting"
      ? "yet: it has just started, and must first ask another member which tokens are revoked; try again"
      : lacksSignature
      ? UNSIGNED_TOKEN
      : "(expired, revoked, replaced or of another cluster): " +
        '"gcheck token list" shows those that it accepts';
    return new UnreachableError(
      `the gossipcheckd at ${this.#where} does not accept the token "${this.#named.name}" ${why}`,
      { reason: "unauthorised" },
    );
  }

  #otherVersion(version: number | undefined): UnreachableError {
    const daemon = version === undefined ? "another protocol" : `protocol ${version}`;
    const client = `protocol ${CLIENT_PROTOCOL_VERSION}`;
    return new UnreachableError(
      `the gossipcheckd at ${this.#where} speaks ${daemon}, gcheck ${client}: use one release of both`,
      { reason: "version" },
    );
  }

  #unauthorised(why: string): UnreachableError {
    return new UnreachableError(
      `the gossipcheckd at ${this.#where} and gcheck do not trust each other: ${why}`,
      { reason: "unauthorised" },
    );
  }

  #notGossipcheckd(cause?: unknown): UnreachableError {
    return new UnreachableError(
      `what listens at ${this.#where} is not a gossipcheckd: expected the address of its -cli-bind, or tls:// before that of its -cli-tls-bind`,
      { reason: "not_gossipcheck", cause },
    );
  }

  #silent(cause: unknown): UnreachableError {
    return new UnreachableError(
      `what listens at ${this.#where} says nothing: ` +
        "if it is a gossipcheckd, its process may be suspended or its machine overloaded",
      { reason: "not_gossipcheck", cause },
    );
  }

  #stalled(cause: unknown): UnreachableError {
    return new UnreachableError(
      `the gossipcheckd at ${this.#where} has stopped answering, and may still carry out the command: ` +
        'see "gcheck results" before you repeat it',
      { reason: "lost", cause },
    );
  }

  /** The gossip port closes the connection of a client just as a daemon that is full does. */
  #notGreeted(cause: unknown): UnreachableError {
    return new UnreachableError(
      `what listens at ${this.#where} closed the connection without a greeting: expected the port of ` +
        `-cli-bind (default ${DEFAULT_CLIENT_PORT}), not that of -bind; if the port is right, the daemon ` +
        "has stopped or is full; try again",
      { reason: "lost", cause },
    );
  }

  /** The error for a connection that has ended too early. */
  lost(cause?: unknown): UnreachableError {
    const why = "route" in this.#options
      ? "it stopped or is full, or the network failed"
      : "it stopped or is full";
    return new UnreachableError(
      `the gossipcheckd at ${this.#where} closed the connection: ${why}; try again`,
      { reason: "lost", cause },
    );
  }
}

function isLost(error: unknown): boolean {
  return error instanceof UnreachableError && error.reason === "lost";
}

/** The key of a connection, the daemon's proof of it, and the name or path that the proof covers. */
interface Offered {
  readonly token: Uint8Array;
  readonly proof: Uint8Array | undefined;
  readonly about: string | undefined;
}

/** The answer to the daemon's hello. */
interface Answer {
  readonly answer: Handshake;
  readonly secrets?: SessionSecrets;
  readonly node: string;
  readonly release: string;
}

async function send(stream: ByteStream, message: Handshake): Promise<void> {
  await stream.write(encodeFrame(encodeHandshake(message)));
}
