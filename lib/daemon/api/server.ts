/**
 * The daemon's end of the client protocol.
 *
 * Invariants:
 * - No request is read before the handshake is complete. The token itself is never sent.
 * - The number of connections is limited. At the limit, the oldest unauthenticated connection is closed.
 * - The handshake, the sending of each reply and an idle connection have deadlines. So a client that has no
 *   open request, or does not read its replies, occupies a slot only briefly.
 * - Clients that wait for results have their own limit, so they cannot block short requests.
 * @module
 */
import { type Caller, confinementOf } from "../../operations/security/tokens/caller.ts";
import type {
  ByteStream,
  Log,
  Random,
  StreamListener,
  Timers,
} from "../../base/platform/runtime.ts";
import { formatAddress } from "../../base/address.ts";
import { ConnectionLimit, EvictionPause } from "../../base/platform/connection_limit.ts";
import { type DropReason, errorText, StreamError, WireError } from "../../base/errors.ts";
import {
  CLIENT_HANDSHAKE_MAX_BYTES,
  CLIENT_HANDSHAKE_TIMEOUT_MS,
  CLIENT_PROMPT_MAX,
  CLIENT_WAITING_MAX,
  CLIENT_WAITING_REQUESTS_MAX,
} from "../../base/limits.ts";
import { shareFiles } from "../../base/platform/file_shares.ts";
import { VERSION } from "../../base/version.ts";
import { FrameChannel } from "./channel.ts";
import { decodeHandshake, encodeHandshake } from "./codec.ts";
import { beginAuthentication, type Credentials } from "./credentials.ts";
import { encodeFrame, readFrame } from "./frames.ts";
import { RequestFrames } from "./multiplexing.ts";
import { proofOf } from "./proof.ts";
import {
  CLIENT_PROTOCOL_NAME,
  CLIENT_PROTOCOL_VERSION,
  type Handshake,
  type HandshakeRefusal,
  NONCE_BYTES,
  type Reply,
  type Request,
} from "./protocol.ts";
import { closeAfter, ServedConnection, type StreamDeadline } from "./served_connection.ts";

/** Answers requests. */
export interface ClientService {
  /** This node's name in the cluster, which is sent to clients. */
  readonly node: string;
  /**
   * The replies to one request, in the order of its definition. They are pulled as fast as the
   * client reads them, so the service must bound or coalesce the replies that it queues. Must end soon
   * after `signal` aborts (the client has cancelled it, or disconnected). A `UsageError` reaches the client as
   * `bad_request`, any other error as `internal`.
   */
  handle(request: Request, signal: AbortSignal, caller: Caller): AsyncIterable<Reply>;
}

export interface ClientServerOptions extends Credentials {
  /** Where clients connect; the server closes it. */
  readonly listener: StreamListener;
  /** Handles the requests. */
  readonly service: ClientService;
  /** Where refusals and broken connections are logged. */
  readonly log: Log;
  /** Counts dropped input by its reason and logs its sender and what was wrong. */
  readonly drop: (input: { reason: DropReason; from: string; detail: string }) => void;
  /** For the deadlines. */
  readonly timers: Timers;
  /** For the nonces. */
  readonly random: Random;
  /** How many files the program may have open at once. Default: any number. */
  readonly openFilesMax?: number;
  /** If set, the requests of all accounts but this program's own and root are refused with this reason. */
  readonly strangerRefusal?: string | undefined;
  /** The release that is named to clients. Default `VERSION`. */
  readonly release?: string;
}

/** Serves one listener from `run` to `close`. */
export class ClientServer {
  readonly #options: ClientServerOptions;
  readonly #connections = new Map<ByteStream, Promise<void>>();
  readonly #served = new Map<ByteStream, ServedConnection>();
  readonly #limit: ConnectionLimit;
  readonly #maxUnauthenticated: number;
  readonly #pause: EvictionPause;
  #limitLogged = false;
  /** The open requests that wait for results, each with its connection. */
  readonly #waiting = new Map<Request, ByteStream>();
  #closed = false;

  constructor(options: ClientServerOptions) {
    this.#options = options;
    const { unauthenticatedClients } = shareFiles(options.openFilesMax);
    const maxAuthenticated = CLIENT_WAITING_MAX + CLIENT_PROMPT_MAX;
    this.#maxUnauthenticated = unauthenticatedClients;
    this.#limit = new ConnectionLimit({
      max: maxAuthenticated + unauthenticatedClients,
      maxAuthenticated,
    });
    this.#pause = new EvictionPause(options);
  }

  /** How many connections are open. */
  get connections(): number {
    return this.#connections.size;
  }

  /** Accepts connections until `close`, then waits for the handlers to end. Never rejects. */
  async run(): Promise<void> {
    for (;;) {
      const stream = await this.#options.listener.accept();
      if (stream === undefined) break;
      // A connection may have been accepted just before `close`.
      if (this.#closed) stream.close();
      else await this.#accept(stream);
    }
    await Promise.all(this.#connections.values());
  }

  /** Stops accepting, closes every connection and so ends `run`. */
  close(): void {
    this.#closed = true;
    this.#pause.close();
    this.#options.listener.close();
    for (const stream of this.#connections.keys()) stream.close();
    for (const served of this.#served.values()) served.close();
  }

  /** Accepts a connection; if there are too many, the oldest one that is not authenticated is closed. */
  async #accept(stream: ByteStream): Promise<void> {
    const result = this.#limit.accept(stream);
    if (result.type === "refused") stream.close();
    else this.#connections.set(stream, this.#serve(stream));
    if (result.type === "accepted" && result.evicted === undefined) return;
    if (result.type === "accepted") result.evicted?.close();
    this.#logLimitReached();
    await this.#pause.evicted();
  }

  /** Logs once each time that the connections reach their bound. */
  #logLimitReached(): void {
    if (this.#limitLogged) return;
    this.#limitLogged = true;
    const connections = this.#limit.size;
    this.#options.log.write(
      "warn",
      "client_connections_exhausted",
      `${connections} connections are open to gcheck's port: each new connection closes the oldest ` +
        "unauthenticated connection",
      { connections },
    );
  }

  async #serve(stream: ByteStream): Promise<void> {
    try {
      const client = await this.#handshake(stream);
      if (client === undefined) return;
      // Without a token, a connection counts as authenticated only after a valid request.
      if (this.#options.token !== undefined) this.#limit.authenticate(stream);
      const { service, timers, strangerRefusal } = this.#options;
      const refusal = strangerRefusal && await this.#judgeAccount(stream, strangerRefusal);
      const served = new ServedConnection({
        ...client,
        stream,
        timers,
        handle: (request, signal) => service.handle(request, signal, client.caller),
        admit: (request) => refusal || this.#admit(stream, request),
        onIdle: () => this.#limit.release(stream),
        report: (error) => this.#report(stream, error),
      });
      this.#served.set(stream, served);
      await served.run();
    } catch (error) {
      this.#report(stream, error);
    } finally {
      stream.close();
      this.#connections.delete(stream);
      this.#served.delete(stream);
      this.#limit.remove(stream);
      if (this.#limit.size < this.#maxUnauthenticated / 2) this.#limitLogged = false;
    }
  }

  async #judgeAccount(stream: ByteStream, message: string): Promise<Reply | undefined> {
    if ((await stream.findPeerAccount?.() ?? "other") !== "other") return undefined;
    const remote = formatAddress(stream.remote);
    this.#options.log.write("warn", "client_unauthorised", message, { remote });
    return { type: "error", code: "forbidden", message };
  }

  #report(stream: ByteStream, error: unknown): void {
    const remote = formatAddress(stream.remote);
    const message = errorText(error);
    if (error instanceof StreamError) {
      this.#options.log.write("debug", "client_gone", message, { remote });
    } else if (error instanceof WireError) {
      this.#options.drop({ reason: error.reason, from: remote, detail: message });
    } else {
      this.#options.log.write("error", "client_failed", message, { remote });
    }
  }

  /** The handshake; undefined if the client did not pass it. */
  async #handshake(stream: ByteStream): Promise<Authenticated | undefined> {
    using deadline = closeAfter(stream, CLIENT_HANDSHAKE_TIMEOUT_MS, this.#options.timers);
    const { random, release = VERSION, service: { node } } = this.#options;
    const hello = await receive(stream, deadline);
    if (hello === undefined) return undefined;
    if (
      hello.type !== "hello" || hello.protocol !== CLIENT_PROTOCOL_NAME ||
      hello.nonce.length !== NONCE_BYTES
    ) throw new WireError("unexpected", "a client's first message is not gcheck's hello");
    this.#limit.markActive(stream);
    if (hello.version !== CLIENT_PROTOCOL_VERSION) this.#logVersion(stream, hello.version);
    else if (hello.release === undefined) return await refuse(stream, "version");
    const nonces = { clientNonce: hello.nonce, daemonNonce: random.bytes(NONCE_BYTES) };
    const authentication = beginAuthentication(
      { node, release, name: hello.token, ...nonces },
      this.#options,
    );
    if (typeof authentication === "string") {
      return await this.#turnAway(stream, authentication, hello.token);
    }
    await send(stream, {
      type: "hello",
      protocol: CLIENT_PROTOCOL_NAME,
      version: CLIENT_PROTOCOL_VERSION,
      nonce: nonces.daemonNonce,
      node,
      release,
      ...authentication.fields,
    });
    const answer = await receive(stream, deadline);
    // A gcheck of another version, or without the token, disconnects here: it has seen the daemon's hello.
    if (answer === undefined) return undefined;
    if (hello.version !== CLIENT_PROTOCOL_VERSION) return await refuse(stream, "version");
    if (answer.type !== "proof") {
      throw new WireError("unexpected", "a client's second message is not its proof");
    }
    const session = authentication.verify(answer.proof);
    if (session === undefined) return await this.#turnAway(stream, "unauthorised", hello.token);
    const { caller, secrets } = session;
    const proof = secrets && proofOf({ prover: "daemon", ...secrets, texts: [release] });
    const confinedTo = confinementOf(caller);
    await send(stream, { type: "welcome", release, token: caller.token, confinedTo, proof });
    const channel = new FrameChannel(stream, { self: "daemon", secrets });
    return { caller, frames: new RequestFrames(channel) };
  }

  /** Refuses a client for its token, whose name it may have stated. */
  #turnAway(stream: ByteStream, code: HandshakeRefusal, token?: string): Promise<undefined> {
    if (code === "unauthorised") {
      this.#options.log.write("warn", "client_unauthorised", "a client does not know the token", {
        remote: formatAddress(stream.remote),
        token,
      });
    }
    const isNamed = code === "unauthorised" && token !== undefined;
    return refuse(
      stream,
      code,
      (isNamed && this.#options.tokens?.lacksSignature(token)) || undefined,
    );
  }

  #logVersion(stream: ByteStream, version: number): void {
    this.#options.log.write(
      "warn",
      "client_version_unsupported",
      `unsupported client protocol version ${version} (this daemon speaks ` +
        `${CLIENT_PROTOCOL_VERSION}): use one release of gcheck and gossipcheckd`,
      { remote: formatAddress(stream.remote) },
    );
  }

  /** Counts a request; returns the refusal if the daemon has no room for it. */
  #admit(stream: ByteStream, request: Request): Reply | Disposable {
    const waits = waitsForResults(request);
    if (!this.#limit.authenticate(stream)) return waits ? TOO_MANY_WAITING : BUSY;
    if (waits) {
      const clients = new Set(this.#waiting.values()).add(stream);
      if (clients.size > CLIENT_WAITING_MAX) return TOO_MANY_WAITING;
      if (this.#waiting.size >= CLIENT_WAITING_REQUESTS_MAX) return TOO_MANY_BATCHES;
      this.#waiting.set(request, stream);
    }
    return { [Symbol.dispose]: () => void this.#waiting.delete(request) };
  }
}

const BUSY: Reply = {
  type: "error",
  code: "busy",
  message: `the daemon handles ${CLIENT_WAITING_MAX + CLIENT_PROMPT_MAX} requests of gcheck, its ` +
    "maximum: try again",
};

const TOO_MANY_WAITING: Reply = {
  type: "error",
  code: "busy",
  message:
    `${CLIENT_WAITING_MAX} clients wait for results of this daemon, its maximum: try again, ` +
    "or do not wait",
};

const TOO_MANY_BATCHES: Reply = {
  type: "error",
  code: "busy",
  message: `clients wait for ${CLIENT_WAITING_REQUESTS_MAX} batches of this daemon, its maximum: ` +
    "try again, or use another member",
};

/** Whether a request may take as long as the actions of a batch. */
function waitsForResults(request: Request): boolean {
  if (request.type === "fetch") return true;
  return (request.type === "check" || request.type === "results") && request.wait === true;
}

/** A client that has passed the handshake. */
interface Authenticated {
  readonly frames: RequestFrames;
  readonly caller: Caller;
}

async function send(stream: ByteStream, message: Handshake): Promise<void> {
  await stream.write(encodeFrame(encodeHandshake(message)));
}

async function receive(
  stream: ByteStream,
  deadline: StreamDeadline,
): Promise<Handshake | undefined> {
  const payload = await readFrame(stream, { maxBytes: CLIENT_HANDSHAKE_MAX_BYTES });
  deadline.check();
  return payload === undefined ? undefined : decodeHandshake(payload);
}

async function refuse(
  stream: ByteStream,
  code: HandshakeRefusal,
  lacksSignature?: boolean,
): Promise<undefined> {
  await send(stream, { type: "refused", code, lacksSignature });
  return undefined;
}
