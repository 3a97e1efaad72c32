/**
 * The daemon's end of the client protocol. Connections are bounded in number, and every step has a
 * deadline, so that a client that sends or reads nothing holds one slot for a short time.
 * @module
 */
import { type Caller, confinementOf } from "../access/caller.ts";
import type { ByteStream, Log, Random, StreamListener, Timers } from "../runtime/runtime.ts";
import { formatAddress } from "../base/address.ts";
import { ConnectionLimit, EvictionPause } from "../runtime/connection_limit.ts";
import {
  type DropReason,
  errorText,
  GossipcheckError,
  StreamError,
  UsageError,
  WireError,
} from "../base/errors.ts";
import {
  CLIENT_FRAME_MAX_BYTES,
  CLIENT_FRAME_TIMEOUT_MS,
  CLIENT_HANDSHAKE_MAX_BYTES,
  CLIENT_HANDSHAKE_TIMEOUT_MS,
  CLIENT_PROMPT_MAX,
  CLIENT_REQUEST_MAX_BYTES,
  CLIENT_WAITING_MAX,
} from "../base/limits.ts";
import { shareFiles } from "../runtime/file_shares.ts";
import { VERSION } from "../base/version.ts";
import { FrameChannel } from "./channel.ts";
import { decodeHandshake, decodeRequest, encodeHandshake, encodeReply } from "./codec.ts";
import { type Credentials, offerTo } from "./credentials.ts";
import { encodeFrame, readFrame } from "./frames.ts";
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

/** Answers requests. */
export interface ClientService {
  /** This node's name in the cluster, which is sent to clients. */
  readonly node: string;
  /**
   * The replies to one request, in the order of its definition. They are pulled as fast as the
   * client reads them, so the service must bound or coalesce the replies that it queues. Must end soon
   * after `signal` aborts (the client has disconnected). A `UsageError` reaches the client as
   * `bad_request`, any other error as `internal`.
   */
  handle(request: Request, signal: AbortSignal, caller: Caller): AsyncIterable<Reply>;
}

/** Options of `ClientServer`. */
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
  /** The release that is named to clients. Default `VERSION`. */
  readonly release?: string;
}

/** Serves one listener from `run` to `close`. */
export class ClientServer {
  readonly #options: ClientServerOptions;
  readonly #connections = new Map<ByteStream, Promise<void>>();
  readonly #limit: ConnectionLimit;
  readonly #maxUnauthenticated: number;
  readonly #pause: EvictionPause;
  #limitLogged = false;
  /** Number of open requests that wait for results. */
  #waiting = 0;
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
      `${connections} connections are open to gcheck's port: for each further one, the oldest that ` +
        "is not authenticated is closed",
      { connections },
    );
  }

  async #serve(stream: ByteStream): Promise<void> {
    try {
      const client = await this.#handshake(stream);
      if (client === undefined) return;
      // Without a token, a connection counts as authenticated only after a valid request.
      if (this.#options.token !== undefined) this.#limit.authenticate(stream);
      await this.#answer(stream, client);
    } catch (error) {
      this.#report(stream, error);
    } finally {
      stream.close();
      this.#connections.delete(stream);
      this.#limit.remove(stream);
      if (this.#limit.size < this.#maxUnauthenticated / 2) this.#limitLogged = false;
    }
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
    using deadline = this.#deadline(stream, CLIENT_HANDSHAKE_TIMEOUT_MS);
    const { random, service: { node } } = this.#options;
    const hello = await receive(stream, deadline);
    if (hello === undefined) return undefined;
    if (
      hello.type !== "hello" || hello.protocol !== CLIENT_PROTOCOL_NAME ||
      hello.nonce.length !== NONCE_BYTES
    ) throw new WireError("unexpected", "a client's first message is not gcheck's hello");
    this.#limit.markActive(stream);
    if (hello.version !== CLIENT_PROTOCOL_VERSION) this.#logVersion(stream, hello.version);
    const nonces = { clientNonce: hello.nonce, daemonNonce: random.bytes(NONCE_BYTES) };
    const offer = offerTo({ node, name: hello.token, ...nonces }, this.#options);
    if (typeof offer === "string") return await this.#turnAway(stream, offer, hello.token);
    await send(stream, {
      type: "hello",
      protocol: CLIENT_PROTOCOL_NAME,
      version: CLIENT_PROTOCOL_VERSION,
      nonce: nonces.daemonNonce,
      node,
      ...offer.fields,
    });
    const answer = await receive(stream, deadline);
    // A gcheck of another version, or without the token, disconnects here: it has seen the daemon's hello.
    if (answer === undefined) return undefined;
    if (hello.version !== CLIENT_PROTOCOL_VERSION) return await refuse(stream, "version");
    if (answer.type !== "proof") {
      throw new WireError("unexpected", "a client's second message is not its proof");
    }
    const session = offer.verify(answer.proof);
    if (session === undefined) return await this.#turnAway(stream, "unauthorised", hello.token);
    const { caller, secrets } = session;
    const { release = VERSION } = this.#options;
    const proof = secrets && proofOf({ prover: "daemon", ...secrets, texts: [release] });
    const confinedTo = confinementOf(caller);
    await send(stream, { type: "welcome", release, token: caller.token, confinedTo, proof });
    return { caller, channel: new FrameChannel(stream, { self: "daemon", secrets }) };
  }

  /** Refuses a client for its token, whose name it may have stated. */
  #turnAway(stream: ByteStream, code: HandshakeRefusal, token?: string): Promise<undefined> {
    if (code === "unauthorised") {
      this.#options.log.write("warn", "client_unauthorised", "a client does not know the token", {
        remote: formatAddress(stream.remote),
        token,
      });
    }
    return refuse(stream, code);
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

  async #answer(stream: ByteStream, { channel, caller }: Authenticated): Promise<void> {
    const request = await this.#request(stream, channel);
    if (request === undefined) return;
    if (request instanceof WireError) {
      await this.#write(stream, channel, badRequest(request));
      throw request;
    }
    const waits = waitsForResults(request);
    if (!this.#limit.authenticate(stream) || (waits && this.#waiting >= CLIENT_WAITING_MAX)) {
      return await this.#write(stream, channel, waits ? TOO_MANY_WAITING : BUSY);
    }
    if (waits) this.#waiting++;
    const disconnected = new AbortController();
    const watching = this.#watch(stream, disconnected);
    // An entry may be the revocation of the caller's own token.
    const revoked = request.type === "put_entry" ? undefined : caller.revoked;
    const revoke = () => disconnected.abort();
    revoked?.addEventListener("abort", revoke);
    try {
      for await (
        const reply of this.#options.service.handle(request, disconnected.signal, caller)
      ) {
        if (disconnected.signal.aborted) break;
        await this.#write(stream, channel, reply);
      }
      if (revoked?.aborted) await this.#write(stream, channel, revokedReply(caller));
    } catch (error) {
      if (!disconnected.signal.aborted && !(error instanceof StreamError)) {
        await this.#write(stream, channel, errorReply(error));
      }
      throw error;
    } finally {
      revoked?.removeEventListener("abort", revoke);
      if (waits) this.#waiting--;
      disconnected.abort();
      stream.close();
      await watching;
    }
  }

  /** Reads the client's request; returns the error if it cannot be decoded. */
  async #request(
    stream: ByteStream,
    channel: FrameChannel,
  ): Promise<Request | WireError | undefined> {
    using deadline = this.#deadline(stream, CLIENT_FRAME_TIMEOUT_MS);
    const payload = await channel.receive({ maxBytes: CLIENT_REQUEST_MAX_BYTES });
    deadline.check();
    if (payload === undefined) return undefined;
    try {
      return decodeRequest(payload);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return error;
    }
  }

  /** Aborts the request when the client disconnects; a client sends nothing after its request. */
  async #watch(stream: ByteStream, disconnected: AbortController): Promise<void> {
    try {
      await stream.read(new Uint8Array(1));
    } catch (error) {
      if (!(error instanceof StreamError)) throw error;
    } finally {
      disconnected.abort();
      stream.close();
    }
  }

  async #write(
    stream: ByteStream,
    channel: FrameChannel,
    reply: Reply,
  ): Promise<void> {
    let payload = encodeReply(reply);
    if (payload.length > CLIENT_FRAME_MAX_BYTES) {
      payload = encodeReply({
        type: "error",
        code: "too_large",
        message: `the reply is ${payload.length} bytes long; maximum ${CLIENT_FRAME_MAX_BYTES}`,
      });
    }
    using deadline = this.#deadline(stream, CLIENT_FRAME_TIMEOUT_MS);
    await channel.send(payload);
    deadline.check();
  }

  /** Closes the stream after `delayMs` unless disposed before; `check` raises after that. */
  #deadline(stream: ByteStream, delayMs: number): Deadline {
    let passed = false;
    const cancel = this.#options.timers.after(delayMs, () => {
      passed = true;
      stream.close();
    });
    return {
      check() {
        if (passed) throw new WireError("timed_out", `a client took more than ${delayMs} ms`);
      },
      [Symbol.dispose]: cancel,
    };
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

/** Whether a request may take as long as the actions of a batch. */
function waitsForResults(request: Request): boolean {
  return (request.type === "check" || request.type === "results") && request.wait === true;
}

/** A client that has passed the handshake. */
interface Authenticated {
  readonly channel: FrameChannel;
  readonly caller: Caller;
}

interface Deadline extends Disposable {
  check(): void;
}

async function send(stream: ByteStream, message: Handshake): Promise<void> {
  await stream.write(encodeFrame(encodeHandshake(message)));
}

async function receive(stream: ByteStream, deadline: Deadline): Promise<Handshake | undefined> {
  const payload = await readFrame(stream, { maxBytes: CLIENT_HANDSHAKE_MAX_BYTES });
  deadline.check();
  return payload === undefined ? undefined : decodeHandshake(payload);
}

async function refuse(stream: ByteStream, code: HandshakeRefusal): Promise<undefined> {
  await send(stream, { type: "refused", code });
  return undefined;
}

function badRequest({ reason, message }: WireError): Reply {
  const hint = reason === "unknown_type" ? `; this gossipcheckd is version ${VERSION}` : "";
  return { type: "error", code: "bad_request", message: message + hint };
}

function revokedReply({ token }: Caller): Reply {
  const message = `token ${JSON.stringify(token)} was revoked, or has expired`;
  return { type: "error", code: "forbidden", message };
}

function errorReply(error: unknown): Reply {
  const message = error instanceof GossipcheckError ? error.message : "the daemon's log says more";
  return { type: "error", code: error instanceof UsageError ? "bad_request" : "internal", message };
}
