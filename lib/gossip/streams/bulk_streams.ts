/**
 * Lasting streams for large data, beside the link: they share no queue with its messages.
 *
 * A call opens a stream, so it has the authentication and the protection against replay of all calls. Its
 * answer has a ticket, which is good for one TCP connection, and a key. Each frame on that connection is
 * a length, and bytes under AES-256-GCM whose nonce counts the frames of its direction.
 * @module
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv } from "node:crypto";
import { StreamError } from "../../base/errors.ts";
import { freeBytes } from "../../base/free_bytes.ts";
import { bytes, type Codec, type Decoded, optional, row } from "../../base/msgpack_codec.ts";
import type { ByteStream, Random, Timers } from "../../base/platform/runtime.ts";
import type { Method, PeerCalls } from "../transport/peer_calls.ts";

/** Maximum length of a frame's content. */
export const BULK_FRAME_MAX_BYTES: number = 512 * 1024;
/** Streams that a node serves at once. */
const SERVED_MAX = 16;
/** A stream on which a frame makes no progress for this time is closed. */
const SILENCE_MS = 15_000;
/** A ticket is good for this time. */
const TICKET_MS = 10_000;
/** The first bytes of the message with a ticket. No message of the link has this prefix. */
const TICKET_MARK = [0xc1, 0x62, 0x6c, 0x6b];
const TICKET_BYTES = 16;
const KEY_BYTES = 32;
const LENGTH_BYTES = 4;
const TAG_BYTES = 16;
/** A frame is written in steps of this size, each within `SILENCE_MS`. */
const WRITE_BYTES = 64 * 1024;
/** One read takes up to this many bytes, or a frame that is longer: a read costs more than a small frame. */
const READ_BYTES = 128 * 1024;

/** A kind of stream. The response is absent if the member is busy or refuses. */
export type BulkMethod<Request> = Method<Request, BulkGrant | undefined>;

/** The right to one connection. */
export type BulkGrant = Decoded<typeof BULK_GRANT>;
const BULK_GRANT = row({
  ticket: bytes({ min: TICKET_BYTES, max: TICKET_BYTES }),
  key: bytes({ min: KEY_BYTES, max: KEY_BYTES }),
});

const GRANT = optional(BULK_GRANT);

/** Defines a kind of stream. */
export function defineBulkMethod<Request>(
  name: string,
  request: Codec<Request>,
): BulkMethod<Request> {
  return { name, request, response: GRANT };
}

/** One end of a stream. It allows one `send` and one `receive` at a time; both reject with `StreamError`. */
export interface BulkChannel extends Disposable {
  /** Sends a frame: a kind from 0 to 255, and bytes, which the caller may change once it resolves. */
  send(kind: number, data?: Uint8Array): Promise<void>;
  /** Sends a frame of one kind for each of several short contents, in one write. */
  sendEach(kind: number, contents: readonly Uint8Array[]): Promise<void>;
  /** The next frame. Its bytes are valid until the next call, or until the channel is closed. */
  receive(): Promise<{ readonly kind: number; readonly data: Uint8Array }>;
}

/** The streams of one node. */
export interface BulkService {
  /** Serves a kind of stream. `accept` returns what uses the stream, or undefined to refuse it. */
  serve<Request>(
    method: BulkMethod<Request>,
    accept: (request: Request, from: string, distrust?: string) => Promise<BulkHandler | undefined>,
  ): void;
  /** Opens a stream to another member; undefined if it refuses or does not answer. */
  open<Request>(
    to: string,
    method: BulkMethod<Request>,
    request: Request,
  ): Promise<BulkChannel | undefined>;
}

/** Uses a stream, which is closed when it ends. It may reject with `StreamError`. */
export type BulkHandler = (channel: BulkChannel) => Promise<void>;

export interface BulkStreamsOptions {
  readonly calls: PeerCalls;
  readonly timers: Timers;
  readonly random: Random;
  /** Connects to a member, and sends a first message. Rejects with `StreamError`. */
  readonly connect: (to: string, message: Uint8Array) => Promise<ByteStream>;
  /** Counts a handler that has failed. */
  readonly onError: (error: unknown) => void;
}

/** `BulkService` on calls and TCP. */
export class BulkStreams implements BulkService {
  readonly #options: BulkStreamsOptions;
  readonly #granted = new Map<string, { key: Uint8Array; use: BulkHandler; cancel: () => void }>();
  readonly #open = new Set<SealedChannel>();
  #served = 0;
  #isClosed = false;

  constructor(options: BulkStreamsOptions) {
    this.#options = options;
  }

  serve<Request>(
    method: BulkMethod<Request>,
    accept: (request: Request, from: string, distrust?: string) => Promise<BulkHandler | undefined>,
  ): void {
    const { calls, random, timers } = this.#options;
    calls.serve(method, async (request, from, distrust) => {
      const use = await accept(request, from, distrust);
      if (!use || this.#isClosed || this.#served + this.#granted.size >= SERVED_MAX) {
        return undefined;
      }
      const ticket = random.bytes(TICKET_BYTES);
      const key = random.bytes(KEY_BYTES);
      const cancel = timers.after(TICKET_MS, () => this.#granted.delete(ticket.toHex()));
      this.#granted.set(ticket.toHex(), { key, use, cancel });
      return { ticket, key };
    });
  }

  async open<Request>(
    to: string,
    method: BulkMethod<Request>,
    request: Request,
  ): Promise<BulkChannel | undefined> {
    const result = await this.#options.calls.call(to, method, request);
    if (!result.ok || result.response === undefined) return undefined;
    const { ticket, key } = result.response;
    try {
      const stream = await this.#options.connect(to, Uint8Array.of(...TICKET_MARK, ...ticket));
      const channel = this.#wrap(stream, key, "caller");
      // Until the other end has the stream, it would take further bytes for a part of the message.
      await channel.receive();
      return channel;
    } catch (error) {
      if (error instanceof StreamError) return undefined;
      throw error;
    }
  }

  /** Takes over a connection if its first message has a valid ticket. Returns whether it did. */
  adopt(stream: ByteStream, message: Uint8Array): boolean {
    const isTicket = message.length === TICKET_MARK.length + TICKET_BYTES &&
      TICKET_MARK.every((byte, index) => message[index] === byte);
    const ticket = isTicket ? message.subarray(TICKET_MARK.length).toHex() : "";
    const grant = this.#granted.get(ticket);
    if (grant === undefined) return false;
    this.#granted.delete(ticket);
    grant.cancel();
    void this.#run(this.#wrap(stream, grant.key, "callee"), grant.use);
    return true;
  }

  /** Closes all streams, and opens no more. */
  close(): void {
    this.#isClosed = true;
    for (const { cancel } of this.#granted.values()) cancel();
    this.#granted.clear();
    for (const channel of this.#open) channel[Symbol.dispose]();
  }

  async #run(channel: SealedChannel, use: BulkHandler): Promise<void> {
    this.#served++;
    try {
      await channel.send(0);
      await use(channel);
    } catch (error) {
      if (!(error instanceof StreamError)) this.#options.onError(error);
    } finally {
      this.#served--;
      channel[Symbol.dispose]();
    }
  }

  #wrap(stream: ByteStream, key: Uint8Array, end: "caller" | "callee"): SealedChannel {
    const onClose = () => void this.#open.delete(channel);
    const channel = new SealedChannel({ stream, key, end, timers: this.#options.timers, onClose });
    this.#open.add(channel);
    if (this.#isClosed) channel[Symbol.dispose]();
    return channel;
  }
}

interface SealedChannelOptions {
  readonly stream: ByteStream;
  readonly key: Uint8Array;
  readonly end: "caller" | "callee";
  readonly timers: Timers;
  readonly onClose: () => void;
}

/** Reuses one buffer for each direction, and frees what the cipher allocates. */
class SealedChannel implements BulkChannel {
  readonly #options: SealedChannelOptions;
  readonly #counts = { sent: 0, received: 0 };
  #outgoing = new Uint8Array();
  #incoming = new Uint8Array(READ_BYTES);
  /** The part of `#incoming` that has been read, and belongs to further frames. */
  #ahead = this.#incoming.subarray(0, 0);
  /** Whether bytes have moved in either direction since the last look. */
  #hasMoved = false;
  #cancelWatch: () => void;

  constructor(options: SealedChannelOptions) {
    this.#options = options;
    this.#cancelWatch = this.#watch();
  }

  send(kind: number, data: Uint8Array = new Uint8Array()): Promise<void> {
    return this.sendEach(kind, [data]);
  }

  async sendEach(kind: number, contents: readonly Uint8Array[]): Promise<void> {
    const frameBytes = (data: Uint8Array) => LENGTH_BYTES + 1 + data.length + TAG_BYTES;
    const length = contents.reduce((sum, data) => sum + frameBytes(data), 0);
    if (this.#outgoing.length < length) this.#outgoing = new Uint8Array(length);
    const frames = this.#outgoing;
    let filled = 0;
    for (const data of contents) {
      const end = filled + frameBytes(data);
      this.#seal(frames.subarray(filled, end), kind, data);
      filled = end;
    }
    for (let at = 0; at < length;) {
      const step = length - at < 2 * WRITE_BYTES ? length - at : WRITE_BYTES;
      await this.#options.stream.write(frames.subarray(at, at + step));
      at += step;
      this.#hasMoved = true;
    }
  }

  /** Writes a frame, which fills `frame`. */
  #seal(frame: Uint8Array, kind: number, data: Uint8Array): void {
    const { key, end } = this.#options;
    const headBytes = LENGTH_BYTES + 1;
    new DataView(frame.buffer, frame.byteOffset).setUint32(0, data.length);
    frame[LENGTH_BYTES] = kind;
    const cipher = createCipheriv(
      "aes-256-gcm",
      key,
      nonceOf(this.#counts.sent++, end === "caller"),
    );
    cipher.setAAD(Buffer.from(frame.subarray(0, headBytes)));
    const sealed = cipher.update(data);
    frame.set(sealed, headBytes);
    freeBytes(sealed);
    cipher.final();
    frame.set(cipher.getAuthTag(), frame.length - TAG_BYTES);
  }

  async receive(): Promise<{ readonly kind: number; readonly data: Uint8Array }> {
    try {
      const head = Buffer.from(await this.#fill(LENGTH_BYTES + 1));
      const length = head.readUInt32BE(0);
      if (length > BULK_FRAME_MAX_BYTES) throw new StreamError("a frame of a stream is too long");
      return {
        kind: head[LENGTH_BYTES]!,
        data: this.#open(head, await this.#fill(length + TAG_BYTES)),
      };
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#cancelWatch();
    this.#options.stream.close();
    this.#options.onClose();
  }

  /** Decrypts in place. */
  #open(head: Buffer, sealed: Uint8Array): Uint8Array {
    const { key, end } = this.#options;
    const data = sealed.subarray(0, -TAG_BYTES);
    const nonce = nonceOf(this.#counts.received++, end !== "caller");
    try {
      const decipher = createDecipheriv("aes-256-gcm", key, nonce, { authTagLength: TAG_BYTES });
      decipher.setAAD(head);
      decipher.setAuthTag(Buffer.from(sealed.subarray(-TAG_BYTES)));
      const opened = decipher.update(data);
      decipher.final();
      data.set(opened);
      freeBytes(opened);
      return data;
    } catch (cause) {
      throw new StreamError("a frame of a stream was changed on its way", { cause });
    }
  }

  /** The next bytes of the stream. They are valid until the next call. */
  async #fill(length: number): Promise<Uint8Array> {
    if (this.#ahead.length < length) {
      if (this.#incoming.length < length) this.#incoming = new Uint8Array(length);
      this.#incoming.set(this.#ahead);
      let filled = this.#ahead.length;
      while (filled < length) {
        const room = this.#incoming.subarray(filled, Math.max(length, READ_BYTES));
        const count = await this.#options.stream.read(room);
        if (count === undefined) throw new StreamError("the other end has closed the stream");
        filled += count;
        this.#hasMoved = true;
      }
      this.#ahead = this.#incoming.subarray(0, filled);
    }
    const bytes = this.#ahead.subarray(0, length);
    this.#ahead = this.#ahead.subarray(length);
    return bytes;
  }

  #watch(): () => void {
    return this.#options.timers.after(SILENCE_MS, () => {
      if (!this.#hasMoved) return this[Symbol.dispose]();
      this.#hasMoved = false;
      this.#cancelWatch = this.#watch();
    });
  }
}

function nonceOf(count: number, isOfCaller: boolean): Uint8Array {
  const nonce = new Uint8Array(12);
  nonce[0] = Number(isOfCaller);
  new DataView(nonce.buffer).setBigUint64(4, BigInt(count));
  return nonce;
}
