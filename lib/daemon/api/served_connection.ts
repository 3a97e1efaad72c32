/**
 * The daemon's end of one connection after its handshake: reads the requests, answers several at once,
 * and closes the connection when it has had none for `CLIENT_FRAME_TIMEOUT_MS`.
 * @module
 */
import type { Caller } from "../../operations/security/tokens/caller.ts";
import { GossipcheckError, StreamError, UsageError, WireError } from "../../base/errors.ts";
import {
  CLIENT_FRAME_MAX_BYTES,
  CLIENT_FRAME_TIMEOUT_MS,
  CLIENT_REQUEST_MAX_BYTES,
} from "../../base/limits.ts";
import { VERSION } from "../../base/version.ts";
import { Slots } from "../../checks/slots.ts";
import { LinkedAbort } from "../../base/platform/on_abort.ts";
import type { ByteStream, Timers } from "../../base/platform/runtime.ts";
import { decodeRequest, encodeReply } from "./codec.ts";
import {
  isLastReply,
  PARALLEL_REQUESTS_MAX,
  type RequestFrame,
  type RequestFrames,
} from "./multiplexing.ts";
import type { Reply, Request } from "./protocol.ts";
import { freeBytes } from "../../base/free_bytes.ts";

/**
 * Maximum concurrent requests about entries. Each one calls other members, which accept only a few concurrent
 * calls.
 */
const PARALLEL_ENTRIES_MAX = 8;
/**
 * A client's deadline is a chain of timers, with these percentages of it. A stall of the daemon uses up only
 * one, and a slow daemon gets enough turns of its event loop to read what the client has sent.
 */
const DEADLINE_STEPS: readonly number[] = [20, 20, 20, 20, ...new Array(20).fill(1)];

export interface ServedConnectionOptions {
  readonly stream: ByteStream;
  readonly frames: RequestFrames;
  readonly caller: Caller;
  readonly timers: Timers;
  /** The replies to a request, as those of `ClientService.handle`. */
  readonly handle: (request: Request, signal: AbortSignal) => AsyncIterable<Reply>;
  /** Counts a request until the result is disposed of, or returns the reply that refuses it. */
  readonly admit: (request: Request) => Reply | Disposable;
  /** Called when the last open request has ended. */
  readonly onIdle: () => void;
  /** Logs or counts an error that has ended a request. */
  readonly report: (error: unknown) => void;
}

/** A request that is being answered. */
interface RunningRequest {
  readonly cancellation: AbortController;
  /** Never rejects. */
  readonly ended: Promise<void>;
}

/** Serves the requests of one authenticated client. */
export class ServedConnection {
  readonly #options: ServedConnectionOptions;
  readonly #running = new Map<number, RunningRequest>();
  readonly #entrySlots = new Slots({ count: PARALLEL_ENTRIES_MAX });
  #writing: Promise<unknown> = Promise.resolve();
  /** Runs while no request is open. */
  #idle: StreamDeadline | undefined;
  #onRequestEnded = () => {};
  #isClosed = false;

  constructor(options: ServedConnectionOptions) {
    this.#options = options;
  }

  /**
   * Serves until the connection ends, then closes it and waits for the handlers. Rejects with
   * `StreamError`, and with `WireError` for bad input.
   */
  async run(): Promise<void> {
    const { frames, stream, timers } = this.#options;
    const first = closeAfter(stream, CLIENT_FRAME_TIMEOUT_MS, timers);
    this.#idle = first;
    try {
      for (;;) {
        const frame = await frames.receive({ maxBytes: CLIENT_REQUEST_MAX_BYTES });
        first.check();
        if (frame === undefined) return;
        if (frame.payload.length === 0) this.#running.get(frame.id)?.cancellation.abort();
        else await this.#start(frame);
      }
    } catch (error) {
      if (!(this.#isClosed && error instanceof StreamError)) throw error;
    } finally {
      this.close();
      await Promise.all(Array.from(this.#running.values(), ({ ended }) => ended));
    }
  }

  /** Starts a request as soon as the connection has room for it. */
  async #start({ id, payload }: RequestFrame): Promise<void> {
    if (this.#running.has(id)) throw new WireError("unexpected", "two open requests have one id");
    const request = await this.#decode({ id, payload });
    while (this.#running.size >= PARALLEL_REQUESTS_MAX) {
      await new Promise<void>((resolve) => {
        this.#onRequestEnded = resolve;
      });
    }
    if (this.#isClosed) return;
    this.#idle?.[Symbol.dispose]();
    const cancellation = new AbortController();
    const ended = this.#answer(id, request, cancellation.signal).catch((error) => {
      this.#options.report(error);
      this.close();
    }).then(() => this.#end(id));
    this.#running.set(id, { cancellation, ended });
  }

  async #decode({ id, payload }: RequestFrame): Promise<Request> {
    try {
      return decodeRequest(payload);
    } catch (error) {
      if (error instanceof WireError) await this.#write(id, badRequest(error));
      throw error;
    }
  }

  async #answer(id: number, request: Request, cancelled: AbortSignal): Promise<void> {
    const { admit, caller, handle, report } = this.#options;
    if (caller.revoked?.aborted) return await this.#write(id, revokedReply(caller));
    const admitted = admit(request);
    if ("type" in admitted) return await this.#write(id, admitted);
    using _counted = admitted;
    using slot = this.#entrySlots.slot();
    // Do not abort `put_entry` on revocation, because the entry may revoke the caller's own token.
    const revoked = request.type === "put_entry" ? undefined : caller.revoked;
    using ending = new LinkedAbort([cancelled, revoked]);
    let isAnswered = false;
    try {
      const isOfEntry = ["entry", "put_entry", "confirm_entry"].includes(request.type);
      const mayStart = !isOfEntry || await slot.take(ending.signal);
      for await (const reply of mayStart ? handle(request, ending.signal) : []) {
        if (ending.signal.aborted) break;
        await this.#write(id, reply);
        isAnswered = isLastReply(request, reply);
      }
    } catch (error) {
      if (error instanceof StreamError) throw error;
      report(error);
      if (!ending.signal.aborted) return await this.#write(id, errorReply(error));
    }
    if (isAnswered || cancelled.aborted) return;
    if (revoked?.aborted) return await this.#write(id, revokedReply(caller));
    // The client must not wait for a last reply that never comes.
    this.close();
  }

  #end(id: number): void {
    const { onIdle, stream, timers } = this.#options;
    this.#running.get(id)?.cancellation.abort();
    this.#running.delete(id);
    this.#onRequestEnded();
    if (this.#isClosed || this.#running.size > 0) return;
    onIdle();
    this.#idle = closeAfter(stream, CLIENT_FRAME_TIMEOUT_MS, timers);
  }

  /** Sends a reply after those before it. Its deadline starts when it is next. */
  #write(id: number, reply: Reply): Promise<void> {
    const { frames, stream, timers } = this.#options;
    const written = this.#writing.then(async () => {
      using deadline = closeAfter(stream, CLIENT_FRAME_TIMEOUT_MS, timers);
      const payload = encodeBounded(reply);
      await frames.send({ id, payload });
      freeBytes(payload);
      deadline.check();
    });
    this.#writing = written.catch(() => {});
    return written;
  }

  /** Closes the connection, and ends its requests. */
  close(): void {
    this.#isClosed = true;
    this.#idle?.[Symbol.dispose]();
    this.#options.stream.close();
    for (const { cancellation } of this.#running.values()) cancellation.abort();
  }
}

/** A deadline of a stream. */
export interface StreamDeadline extends Disposable {
  /** Raises `WireError` if it has passed. */
  check(): void;
}

/** Closes the stream after `delayMs`, unless the result is disposed of before. */
export function closeAfter(stream: ByteStream, delayMs: number, timers: Timers): StreamDeadline {
  let passed = false;
  let cancel: () => void;
  const wait = (step: number) => {
    passed = step === DEADLINE_STEPS.length;
    if (passed) stream.close();
    else cancel = timers.after(delayMs * DEADLINE_STEPS[step]! / 100, () => wait(step + 1));
  };
  wait(0);
  return {
    check() {
      if (passed) throw new WireError("timed_out", `a client took more than ${delayMs} ms`);
    },
    [Symbol.dispose]: () => cancel(),
  };
}

/** The bytes of a reply, or those of an error if they exceed a frame. */
function encodeBounded(reply: Reply): Uint8Array {
  const payload = encodeReply(reply);
  if (payload.length <= CLIENT_FRAME_MAX_BYTES) return payload;
  return encodeReply({
    type: "error",
    code: "too_large",
    message: `the reply is ${payload.length} bytes long; maximum ${CLIENT_FRAME_MAX_BYTES}`,
  });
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
