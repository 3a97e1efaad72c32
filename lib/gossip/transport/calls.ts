/**
 * `PeerCalls` on the transport. A small call and its answer are one datagram each. If the answer does
 * not come soon, or either is large, they are sent over the link, again and again until the deadline.
 * A call carries its deadline. After it, the call is neither sent, run nor answered, so a slow member does
 * no work for callers that have given up.
 * @module
 */
import { errorText, WireError } from "../../base/errors.ts";
import { type Codec, decodeMessage, encodeMessage } from "../../base/msgpack_codec.ts";
import type { NodeReference } from "../../base/address.ts";
import { PACKET_MAX_BYTES } from "../../base/limits.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import {
  type AnswerMessage,
  CALL_VERSIONS,
  type CallMessage,
  decodeCall,
  encodeCall,
} from "./call_codec.ts";
import type { DeliveryPlan, DeliveryRuntime } from "./delivery.ts";
import { CALL_MAX_BYTES, type CallResult, type Method, type PeerCalls } from "./peer_calls.ts";
import { Requests } from "./requests.ts";
import type { MessageSender } from "./transport.ts";
import { type LinkEffects, type LinkPeer, reads } from "./types.ts";
import { CallDelays } from "./call_delays.ts";
import type { OutgoingMessage } from "./send_queue.ts";
import type { Lag } from "../../base/platform/lag.ts";

/** Deadline of a call that states none. */
const CALL_TIMEOUT_MS = 5_000;
/** The answer to a datagram is awaited for a retransmission timeout and this. */
const HANDLER_DELAY_MS = 200;
/** A call without an answer is sent again after this, at first. */
const ANSWER_TIMEOUT_MS = 1_000;
/** A call is sent again after this if the link has given up on it. */
const FAILED_DELAY_MS = 200;
/** Longest delay between two attempts of a call. */
const RETRY_MAX_MS = 10_000;
/** Further calls that wait at once use the link, since datagrams have no congestion control. */
const DATAGRAM_CALLS_MAX = 16;
/** Calls that a node handles or answers at once; further ones are dropped, and come again. */
const SERVED_MAX = 256;
/** Calls of one member that a node handles or answers at once. */
const SERVED_MAX_PER_MEMBER = 32;
/** Calls with priority may exceed the bounds on served calls by this factor. */
const PRIORITY_FACTOR = 1.25;
/** A handler that has not returned after this no longer counts against the bounds on calls. */
const HANDLER_TIMEOUT_MS = 60_000;

const UNANSWERED = { ok: false, failure: "unanswered" } as const;
const UNSUPPORTED = { ok: false, failure: "unsupported" } as const;
const NO_BYTES = new Uint8Array(0);

export interface CallsOptions extends DeliveryRuntime {
  readonly peers: {
    readonly self: NodeReference;
    peer(name: string): (LinkPeer & NodeReference) | undefined;
  };
  readonly transport: MessageSender;
  readonly clock: Clock;
  /** How long a message that is read now may have waited for this process. */
  readonly stalledMs: () => number;
  /** Multiplies the timeout of each call, and the delays between its attempts. */
  readonly lag: Pick<Lag, "factor" | "isSlow">;
  /** Counts input that is dropped, and handlers that fail. */
  readonly drop: LinkEffects["drop"];
}

/** A call that is being handled, or whose answer is being sent. */
interface Served {
  /** Whether every copy of it came as a datagram. */
  datagram: boolean;
  /** The caller's deadline, by this node's clock. */
  untilMs: number;
}

interface Handler
  extends Pick<Method<unknown, unknown>, "hasPriority" | "runsLate" | "needsTrust"> {
  readonly run: (body: Uint8Array, from: string, distrust?: string) => Promise<Uint8Array>;
}

/** An answer with its sender. */
type Answer = AnswerMessage & { readonly from: string; readonly distrust: string | undefined };

/** The calls that one node makes and serves. */
export class Calls implements PeerCalls {
  readonly #options: CallsOptions;
  readonly #requests: Requests<Answer>;
  readonly #handlers = new Map<string, Handler>();
  readonly #delays: CallDelays;
  /** By caller and nonce. */
  readonly #served = new Map<string, Map<string, Served>>();
  /** The nonces of this node's open calls whose answers need trust. */
  readonly #guardedCalls = new Set<string>();
  /** This node's encoded answers that need trust. */
  readonly #guardedAnswers = new WeakSet<Uint8Array>();
  #servedCount = 0;
  #closed = false;

  constructor(options: CallsOptions) {
    this.#options = options;
    this.#requests = new Requests(options);
    this.#delays = new CallDelays(options.clock);
  }

  /** The numbers of calls that wait for an answer, and that this node is handling or answering. */
  get pending(): { readonly made: number; readonly served: number } {
    return { made: this.#requests.size, served: this.#servedCount };
  }

  /** Raises `Error` if the method has a handler already. */
  serve<Request, Response>(
    method: Method<Request, Response>,
    handler: (request: Request, from: string, distrust?: string) => Response | Promise<Response>,
  ): void {
    const { name } = method;
    if (this.#handlers.has(name)) throw new Error(`the method ${name} is served twice`);
    const run: Handler["run"] = async (body, from, distrust) => {
      const request = decodeMessage(body, { codec: method.request, what: `a request of ${name}` });
      return encodeBody(method.response, await handler(request, from, distrust));
    };
    this.#handlers.set(name, { ...method, run });
  }

  supports(name: string): boolean {
    const { peers } = this.#options;
    return name === peers.self.name || reads(peers.peer(name), CALL_VERSIONS.call);
  }

  isSlow(name: string): boolean {
    return this.#options.lag.isSlow || this.#options.transport.isSlow(name);
  }

  async call<Request, Response>(
    to: string,
    method: Method<Request, Response>,
    request: Request,
    timeoutMs: number = CALL_TIMEOUT_MS,
  ): Promise<CallResult<Response>> {
    if (this.#closed || this.#options.peers.peer(to) === undefined) return UNANSWERED;
    if (!this.supports(to)) return UNSUPPORTED;
    timeoutMs *= this.#options.lag.factor;
    let key = "";
    try {
      const body = encodeBody(method.request, request);
      const answer = await new Promise<Answer | undefined>((resolve) =>
        this.#requests.ask(
          (nonce) => {
            if (method.needsTrust === "response") {
              key = nonce.toHex();
              this.#guardedCalls.add(key);
            }
            const call = { type: "call", nonce, method: method.name, body } as const;
            return this.#planOf(to, call, timeoutMs, method.hasPriority);
          },
          timeoutMs,
          (answered) => resolve(answered?.response),
        )
      );
      if (answer?.from !== to || answer.status === "failed") return UNANSWERED;
      if (answer.status === "unsupported") return UNSUPPORTED;
      const what = `a response of ${method.name}`;
      const response = decodeMessage(answer.body, { codec: method.response, what });
      return { ok: true, response, ...(answer.distrust && { distrust: answer.distrust }) };
    } catch (error) {
      this.#dropFor(error, to, method.name);
      return UNANSWERED;
    } finally {
      this.#guardedCalls.delete(key);
    }
  }

  /** Whether a `call` or an `answer` is the message that `needsTrust` of its method names. Raises `WireError`. */
  needsTrust(encoded: Uint8Array): boolean {
    if (this.#guardedAnswers.has(encoded)) return true;
    const message = decodeCall(encoded);
    return message.type === "answer"
      ? this.#guardedCalls.has(message.nonce.toHex())
      : this.#handlers.get(message.method)?.needsTrust === "request";
  }

  /** Handles a `call` or an `answer` of the member `from`. A bad one is dropped. */
  receive(encoded: Uint8Array, from: string, distrust?: string): void {
    let message;
    try {
      message = decodeCall(encoded);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return this.#options.drop(error.reason, { from, detail: error.message });
    }
    // The answer to a call that has timed out, or was sent twice, is no fault.
    if (message.type === "answer") {
      this.#requests.answer(message.nonce, { ...message, from, distrust });
    } else void this.#handle(message, from, distrust);
  }

  /** Ends the calls that wait as `unanswered`, and answers no more. */
  close(): void {
    this.#closed = true;
    this.#requests.abandon();
  }

  #planOf(
    to: string,
    call: Omit<CallMessage, "datagram">,
    timeoutMs: number,
    hasPriority = false,
  ): DeliveryPlan {
    const { clock, lag: { factor } } = this.#options;
    const untilMs = clock.nowMs() + timeoutMs;
    const copy = (datagram: boolean): Uint8Array => {
      const sentMs = Math.max(0, Math.floor(clock.nowMs()));
      const remainingMs = Math.max(0, Math.ceil(untilMs - clock.nowMs()));
      return encodeCall({ ...call, datagram, sentMs, remainingMs });
    };
    let isInFlight = false;
    return {
      answerTimeoutMs: ANSWER_TIMEOUT_MS * factor,
      failedDelayMs: FAILED_DELAY_MS * factor,
      maxDelayMs: RETRY_MAX_MS,
      sendDatagram: () => {
        if (this.#requests.size > DATAGRAM_CALLS_MAX) return undefined;
        if (call.body.length >= PACKET_MAX_BYTES) return undefined;
        if (!this.#sendDatagram(to, copy(true))) return undefined;
        return (this.#options.transport.timeoutMs(to) + HANDLER_DELAY_MS) * factor;
      },
      send: (_, failed) => {
        if (isInFlight) return;
        isInFlight = true;
        this.#send(to, copy(false), {
          hasPriority,
          isAbandoned: () => !this.#requests.has(call.nonce),
          done(ok) {
            isInFlight = false;
            if (!ok) failed();
          },
        });
      },
    };
  }

  async #handle(call: CallMessage, from: string, distrust?: string): Promise<void> {
    const { nonce, method, datagram } = call;
    const { hasPriority = false, runsLate, needsTrust } = this.#handlers.get(method) ?? {};
    const served = { datagram, untilMs: this.#findDeadline(call, from) };
    const isLate = () => this.#options.clock.nowMs() > served.untilMs;
    if (isLate() && !runsLate) return;
    const key = nonce.toHex();
    const ofCaller = this.#served.get(from) ?? new Map<string, Served>();
    const running = ofCaller.get(key);
    if (running !== undefined) {
      running.datagram = false;
      running.untilMs = Math.max(running.untilMs, served.untilMs);
      return;
    }
    const load = Math.max(this.#servedCount / SERVED_MAX, ofCaller.size / SERVED_MAX_PER_MEMBER);
    if (load >= (hasPriority ? PRIORITY_FACTOR : 1)) {
      const detail = `a call of ${method}: ${ofCaller.size} of its sender are in progress, ` +
        `${this.#servedCount} in all`;
      return this.#options.drop("too_many", { from, detail });
    }
    this.#served.set(from, ofCaller.set(key, served));
    this.#servedCount++;
    const end = (): void => {
      if (ofCaller.get(key) !== served) return;
      ofCaller.delete(key);
      this.#servedCount--;
      if (ofCaller.size === 0) this.#served.delete(from);
    };
    const cancelTimeout = this.#options.timers.after(HANDLER_TIMEOUT_MS, end);
    const answer = { type: "answer", nonce, ...await this.#run(call, from, distrust) } as const;
    cancelTimeout();
    if (this.#closed || isLate()) return end();
    const encoded = encodeCall(answer);
    if (needsTrust === "response") this.#guardedAnswers.add(encoded);
    if (served.datagram && this.#sendDatagram(from, encoded)) return end();
    const isAbandoned = () => {
      if (!isLate()) return false;
      // The queue does not call `done` for a message that it never sends.
      end();
      return true;
    };
    this.#send(from, encoded, { hasPriority, isAbandoned, done: end });
  }

  /** The time, by this node's clock, at which the caller has given up at the latest. */
  #findDeadline({ sentMs, remainingMs }: CallMessage, from: string): number {
    const { clock, peers, stalledMs } = this.#options;
    const session = from === peers.self.name ? undefined : peers.peer(from)?.session;
    if (sentMs === undefined || remainingMs === undefined || session === undefined) return Infinity;
    return clock.nowMs() + remainingMs - this.#delays.estimateMs(session, sentMs, stalledMs());
  }

  async #run(
    { method, body }: CallMessage,
    from: string,
    distrust?: string,
  ): Promise<Pick<AnswerMessage, "status" | "body">> {
    const handler = this.#handlers.get(method);
    if (handler === undefined) return { status: "unsupported", body: NO_BYTES };
    try {
      return { status: "ok", body: await handler.run(body, from, distrust) };
    } catch (error) {
      // No request of another node may end this one.
      this.#dropFor(error, from, method);
      return { status: "failed", body: NO_BYTES };
    }
  }

  /** An unverified member may be invented: the link sends it nothing until it has answered a ping. */
  #sendDatagram(to: string, encoded: Uint8Array): boolean {
    const { peers, transport } = this.#options;
    if (to === peers.self.name || peers.peer(to)?.unverified) return false;
    return transport.sendDatagram(to, encoded);
  }

  #send(
    name: string,
    encoded: Uint8Array,
    how: Required<Pick<OutgoingMessage, "done" | "isAbandoned" | "hasPriority">>,
  ): void {
    const { peers, transport } = this.#options;
    if (name === peers.self.name) {
      how.done(true);
      return queueMicrotask(() => this.receive(encoded, name));
    }
    const to = peers.peer(name);
    if (to === undefined || !transport.send({ to, message: encoded, ...how })) how.done(false);
  }

  #dropFor(error: unknown, from: string, method: string): void {
    const reason = error instanceof WireError ? error.reason : "unexpected";
    this.#options.drop(reason, { from, detail: `a call of ${method} failed: ${errorText(error)}` });
  }
}

/** Raises `WireError` if the value is longer than `CALL_MAX_BYTES`. */
function encodeBody<T>(codec: Codec<T>, value: T): Uint8Array {
  const body = encodeMessage(codec, value);
  if (body.length <= CALL_MAX_BYTES) return body;
  throw new WireError("too_large", `${body.length} bytes to send; maximum ${CALL_MAX_BYTES}`);
}
