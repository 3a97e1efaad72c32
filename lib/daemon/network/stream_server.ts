/**
 * Serves TCP connections of other nodes: one message per connection, and at most one reply.
 * @module
 */
import { formatAddress } from "../../base/address.ts";
import {
  type AcceptResult,
  ConnectionLimit,
  EvictionPause,
} from "../../base/platform/connection_limit.ts";
import { StreamError, WireError } from "../../base/errors.ts";
import {
  DECOMPRESSED_MAX_BYTES,
  DECOMPRESSION_WINDOW_MS,
  STREAM_DEADLINE_MS,
  STREAMS_MAX_BYTES,
} from "../../base/limits.ts";
import { shareFiles } from "../../base/platform/file_shares.ts";
import type { ByteStream, StreamListener, Timers } from "../../base/platform/runtime.ts";
import type { StreamSender } from "../../gossip/swim/types.ts";
import type { Envelope } from "../../gossip/wire/envelope.ts";
import { StreamReader } from "../../gossip/wire/stream_reader.ts";
import type { StreamMessage } from "../../gossip/wire/messages.ts";
import type { Drops } from "./drops.ts";
import { readMessage } from "./stream_io.ts";
import type { Lag } from "../../base/platform/lag.ts";
import { isCallMessage } from "../../gossip/transport/call_codec.ts";
import { decodeLinkHeader } from "../../gossip/transport/header.ts";

/** A connection that has sent less than this is not ended when unfinished messages take too much memory. */
const SMALL_BYTES = 64 * 1024;

export interface StreamServerOptions {
  /** Where other nodes connect. Closed by `close`. */
  readonly listener: StreamListener;
  /** Opens what other nodes send. */
  readonly envelope: Envelope;
  /** How many files the program may have open at once. Default: any number. */
  readonly openFilesMax?: number | undefined;
  /** Ends connections at their deadline. */
  readonly timers: Timers;
  /** Lengthens the deadline for calls and for the membership. Default: none. */
  readonly lag?: Pick<Lag, "factor">;
  /** Counts input that is dropped. */
  readonly drops: Pick<Drops, "add">;
  /** Handles a message; returns the sealed reply to write, if any. */
  readonly onMessage: (
    from: StreamSender,
    message: StreamMessage,
    distrust?: string,
  ) => Uint8Array | undefined;
  /** If a message needs a trusted sender: resolves with why the other end of its stream is not one. */
  readonly judgeSender?: (
    stream: ByteStream,
    payload: Uint8Array,
  ) => Promise<string | undefined> | undefined;
  /** Takes over a connection whose message opens a lasting stream. Returns whether it did. */
  readonly adopt?: (stream: ByteStream, payload: Uint8Array) => boolean;
}

/**
 * Limits the number of connections, the number per host, the bytes of unfinished messages, the bytes
 * that are decompressed, and the time of each connection. Over a limit it evicts the oldest connection without a whole message, so
 * that silent connections do not lock other nodes out. Bad bytes close only their own connection.
 */
export class StreamServer {
  readonly #options: StreamServerOptions;
  readonly #limit: ConnectionLimit;
  readonly #unfinished = new Map<ByteStream, number>();
  readonly #pause: EvictionPause;
  #unfinishedBytes = 0;
  readonly #decompression = { leftBytes: DECOMPRESSED_MAX_BYTES };
  /** Cancels the timer that refills the decompression budget. */
  #cancelRefill: (() => void) | undefined;

  /** Accepts nothing until `run`. */
  constructor(options: StreamServerOptions) {
    this.#options = options;
    const { streams: max, streamsPerHost: maxPerHost } = shareFiles(options.openFilesMax);
    this.#limit = new ConnectionLimit({ max, maxPerHost });
    this.#pause = new EvictionPause(options);
  }

  /** Serves until `close`. */
  async run(): Promise<void> {
    while (true) {
      const stream = await this.#options.listener.accept();
      if (stream === undefined) break;
      const result = this.#accept(stream);
      if (result.type === "accepted") void this.#serve(stream);
      else stream.close();
      if (result.type === "refused" || result.evicted !== undefined) {
        await this.#pause.evicted();
      }
    }
  }

  /** Stops accepting and ends what is open. */
  close(): void {
    this.#pause.close();
    this.#cancelRefill?.();
    this.#options.listener.close();
    for (const stream of this.#limit.connections()) stream.close();
  }

  #accept(stream: ByteStream): AcceptResult {
    const result = this.#limit.accept(stream);
    if (result.type === "refused") {
      this.#drop(stream, tooMany("the limit of connections is reached"));
    } else if (result.evicted !== undefined) {
      this.#end(result.evicted, "evicted: the limit of connections is reached");
    }
    return result;
  }

  #drop(stream: ByteStream, { reason, message: detail }: Why): void {
    this.#options.drops.add({ reason, from: formatAddress(stream.remote), detail });
  }

  #end(stream: ByteStream, why: string): void {
    this.#drop(stream, tooMany(why));
    this.#release(stream);
  }

  #release(stream: ByteStream): void {
    stream.close();
    this.#limit.remove(stream);
    this.#finish(stream);
  }

  /** Its bytes are no longer those of an unfinished message. */
  #finish(stream: ByteStream): void {
    this.#unfinishedBytes -= this.#unfinished.get(stream) ?? 0;
    this.#unfinished.delete(stream);
  }

  /** Counts bytes of an unfinished message. */
  #keep(stream: ByteStream, bytes: number): void {
    // The connection may have been evicted while the read was pending.
    if (!this.#limit.has(stream)) return;
    this.#limit.markActive(stream);
    this.#unfinished.set(stream, (this.#unfinished.get(stream) ?? 0) + bytes);
    this.#unfinishedBytes += bytes;
    for (const other of this.#limit.active()) {
      if (this.#unfinishedBytes <= STREAMS_MAX_BYTES) return;
      // Ending a small one frees hardly any memory.
      if ((this.#unfinished.get(other) ?? 0) < SMALL_BYTES) continue;
      this.#end(other, `unfinished messages take over ${STREAMS_MAX_BYTES} bytes`);
    }
  }

  async #serve(stream: ByteStream): Promise<void> {
    const { timers, onMessage } = this.#options;
    let late = false;
    let isAdopted = false;
    let cancel = timers.after(STREAM_DEADLINE_MS, () => {
      late = true;
      const extraMs = STREAM_DEADLINE_MS * ((this.#options.lag?.factor ?? 1) - 1);
      if (extraMs > 0) cancel = timers.after(extraMs, () => stream.close());
      else stream.close();
    });
    try {
      const reader = new StreamReader({
        envelope: this.#options.envelope,
        decompression: this.#decompression,
      });
      // A connection that ends without a byte is a port check, not an error.
      const message = await readMessage(stream, {
        reader,
        onRead: (count) => this.#keep(stream, count),
      });
      if (message === undefined && this.#unfinished.has(stream)) throw cut();
      if (late && message !== undefined && mayCarryAges(message)) throw cut();
      this.#limit.authenticate(stream);
      this.#finish(stream);
      isAdopted = message?.type === "user" && !!this.#options.adopt?.(stream, message.payload);
      if (isAdopted) return;
      const judging = message?.type === "user"
        ? this.#options.judgeSender?.(stream, message.payload)
        : undefined;
      const distrust = judging && await judging;
      if (judging && !this.#limit.has(stream)) return;
      const reply = message &&
        onMessage({ ...stream.remote, compresses: reader.compressed }, message, distrust);
      if (reply !== undefined) await stream.write(reply);
    } catch (error) {
      const why = late ? overdue() : this.#reason(stream, error);
      if (why !== undefined) this.#drop(stream, why);
    } finally {
      cancel();
      if (isAdopted) this.#limit.remove(stream);
      else this.#release(stream);
      this.#refillLater();
    }
  }

  /** Limits the rate of decompression, since a few kilobytes may expand to megabytes. */
  #refillLater(): void {
    if (this.#decompression.leftBytes === DECOMPRESSED_MAX_BYTES) return;
    this.#cancelRefill ??= this.#options.timers.after(DECOMPRESSION_WINDOW_MS, () => {
      this.#cancelRefill = undefined;
      this.#decompression.leftBytes = DECOMPRESSED_MAX_BYTES;
    });
  }

  /** Why an error counts as a drop; `undefined` if the other end only closed the connection. */
  #reason(stream: ByteStream, error: unknown): Why | undefined {
    if (error instanceof WireError) return error;
    if (!(error instanceof StreamError)) throw error;
    return this.#unfinished.has(stream) ? cut() : undefined;
  }
}

/** Why a connection was dropped. */
type Why = Pick<WireError, "reason" | "message">;

function tooMany(message: string): Why {
  return { reason: "too_many", message };
}

function overdue(): Why {
  return {
    reason: "timed_out",
    message: `no whole message and reply within ${STREAM_DEADLINE_MS} ms`,
  };
}

function cut(): WireError {
  return new WireError("truncated", "the connection ended within a message");
}

/** Whether a message may say how old batches are, which is wrong if it is read late. Raises `WireError`. */
function mayCarryAges(message: StreamMessage): boolean {
  return message.type === "user" && !isCallMessage(decodeLinkHeader(message.payload).body);
}
