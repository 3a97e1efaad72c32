/**
 * One connection of a client, and its open requests. Replies are read only while a request is waiting for one
 * and no request has many unread replies. A slow reader therefore applies backpressure to the daemon.
 * @module
 */
import { StreamError } from "../../base/errors.ts";
import { CLIENT_FRAME_MAX_BYTES } from "../../base/limits.ts";
import { onAbort } from "../../base/platform/on_abort.ts";
import { decodeReply, encodeRequest } from "./codec.ts";
import type { DaemonIdentity, DialedConnection, Dialer } from "./dialer.ts";
import { CANCEL, isLastReply, PARALLEL_REQUESTS_MAX, RequestFrames } from "./multiplexing.ts";
import type { Reply, Request } from "./protocol.ts";

/** Unread replies of one request at which the connection waits for its reader. */
const UNREAD_MAX = 64;

/**
 * Called with true if a request must wait at the daemon for earlier ones, and with false when its turn has
 * come. Only requests with this callback are counted, and each of them must have a timeout.
 */
export type OnQueued = (isQueued: boolean) => void;

/** A request whose last reply has not arrived. */
interface OpenRequest {
  readonly request: Request;
  /** The replies that have arrived, and that its reader has not taken. */
  readonly replies: Reply[];
  /** Present while its reader waits. */
  wake?: (() => void) | undefined;
}

/** A connection that begins to open when it is made. Each user calls `retain` and `release`. */
export class ClientConnection {
  readonly #dialer: Dialer;
  readonly #staysOpen: boolean;
  readonly #closing = new AbortController();
  readonly #dialed: Promise<DialedConnection>;
  readonly #open = new Map<number, OpenRequest>();
  /** The requests with an `OnQueued`, by id, in the order in which the daemon starts them. */
  readonly #line = new Map<number, OnQueued>();
  #frames: RequestFrames | undefined;
  #users = 0;
  #nextId = 0;
  #isRetired = false;
  #failure: { readonly error: unknown } | undefined;
  #writing = Promise.resolve();
  #resumeReading = () => {};

  /** `staysOpen`: also while it has no user, until `retire`. */
  constructor(dialer: Dialer, options: { readonly staysOpen: boolean }) {
    this.#dialer = dialer;
    this.#staysOpen = options.staysOpen;
    this.#dialed = dialer.dial(this.#closing.signal);
    this.#dialed.then((dialed) => this.#read(dialed)).catch((error) => this.#fail(error));
  }

  /** Whether further requests may use it. */
  get takesRequests(): boolean {
    return !this.#isRetired;
  }

  /** Registers a user of the connection. */
  retain(): this {
    this.#users++;
    return this;
  }

  /** Unregisters a user of the connection. */
  release(): void {
    if (--this.#users === 0 && (this.#isRetired || !this.#staysOpen)) this.#close();
  }

  /** Takes no further requests, and closes when it has no user. */
  retire(): void {
    this.#isRetired = true;
    if (this.#users === 0) this.#close();
  }

  /** Waits until a request may be sent. Rejects as `Dialer.dial` does, and when `signal` aborts. */
  async untilOpen(signal: AbortSignal): Promise<DaemonIdentity> {
    signal.throwIfAborted();
    const aborted = Promise.withResolvers<never>();
    const removeListener = onAbort(signal, () => aborted.reject(signal.reason));
    try {
      const { daemon } = await Promise.race([this.#dialed, aborted.promise]);
      return daemon;
    } finally {
      removeListener();
    }
  }

  /** Sends a request after `untilOpen`, and yields its replies. Ending the iteration cancels the request. */
  async *exchange(
    request: Request,
    signal: AbortSignal,
    onQueued?: OnQueued,
  ): AsyncGenerator<Reply, void, undefined> {
    signal.throwIfAborted();
    const payload = encodeRequest(request);
    const id = this.#nextId++;
    const open: OpenRequest = { request, replies: [] };
    this.#open.set(id, open);
    this.#send(id, payload, signal);
    if (onQueued && this.#line.set(id, onQueued).size > PARALLEL_REQUESTS_MAX) onQueued(true);
    const removeListener = onAbort(signal, () => wake(open));
    try {
      while (open.replies.length > 0 || this.#open.has(id)) {
        signal.throwIfAborted();
        const reply = open.replies.shift();
        if (reply !== undefined) yield reply;
        else if (this.#failure) throw this.#failure.error;
        else await this.#untilWoken(open);
      }
    } finally {
      removeListener();
      this.#leaveLine(id);
      if (this.#open.delete(id)) this.#send(id, CANCEL);
      this.#resumeReading();
    }
  }

  #leaveLine(id: number): void {
    const [next] = this.#line.entries().drop(PARALLEL_REQUESTS_MAX);
    if (this.#line.delete(id) && next !== undefined && id < next[0]) next[1](false);
  }

  #untilWoken(open: OpenRequest): Promise<void> {
    return new Promise((resolve) => {
      open.wake = resolve;
      this.#resumeReading();
    });
  }

  /** Sends a frame after those before it, unless `signal` has aborted by then. */
  #send(id: number, payload: Uint8Array, signal?: AbortSignal): void {
    this.#writing = this.#writing
      .then(() => signal?.aborted ? undefined : this.#frames!.send({ id, payload }))
      .catch((error) => {
        // Leave a broken connection to the reader, which first reads the daemon's reason for closing it.
        if (!(error instanceof StreamError)) this.#fail(error);
      });
  }

  /** Passes each reply to its request, until the connection ends. */
  async #read({ channel, daemon }: DialedConnection): Promise<void> {
    const frames = new RequestFrames(channel);
    this.#frames = frames;
    await daemon.grant;
    for (;;) {
      while (!this.#mayRead()) {
        await new Promise<void>((resolve) => {
          this.#resumeReading = resolve;
        });
      }
      const frame = await frames.receive({ maxBytes: CLIENT_FRAME_MAX_BYTES });
      if (frame === undefined) throw this.#dialer.lost();
      const open = this.#open.get(frame.id);
      if (open === undefined) continue;
      const reply = decodeReply(frame.payload);
      open.replies.push(reply);
      if (isLastReply(open.request, reply)) this.#open.delete(frame.id);
      wake(open);
    }
  }

  /** An idle connection is read too, so that its end is noticed before the next request. */
  #mayRead(): boolean {
    if (this.#open.values().some(({ replies }) => replies.length >= UNREAD_MAX)) return false;
    return this.#open.size === 0 || this.#open.values().some((open) => open.wake !== undefined);
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#close();
    this.#open.forEach(wake);
  }

  #close(): void {
    this.#isRetired = true;
    this.#closing.abort();
  }
}

function wake(open: OpenRequest): void {
  open.wake?.();
  open.wake = undefined;
}
