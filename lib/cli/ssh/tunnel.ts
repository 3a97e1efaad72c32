/**
 * Multiplexes connections over the standard streams of one `ssh`, so that a command logs in once, and sshd need
 * not allow forwarding. Each frame (`daemon/api/frames.ts`) has a type, the id of its channel, and a payload.
 *
 * Invariants:
 * - Only the laptop opens channels. A member cannot make it connect anywhere.
 * - An end has at most `WINDOW_BYTES` unread on a channel, so a slow reader delays no other channel.
 * - A frame that breaks these rules ends the tunnel.
 * @module
 */
import { StreamError, WireError } from "../../base/errors.ts";
import type { ByteStream } from "../../base/platform/runtime.ts";
import { encodeFrame, readFrame } from "../../daemon/api/frames.ts";

/** The types of frames. The payload of `CREDIT` is the number of bytes that were read, in 4 bytes. */
const [OPEN, DATA, CREDIT, CLOSE] = [1, 2, 3, 4] as const;
const HEAD_BYTES = 5;
/** The largest payload of a frame. */
export const CHUNK_BYTES: number = 64 * 1024;
/** As in OpenSSH. */
export const WINDOW_BYTES: number = 2 * 1024 * 1024;

/** The callbacks of one end of a tunnel. */
export interface TunnelListeners {
  /** Only the member's end has it. Gets each channel that the laptop opens. */
  readonly accept?: (channel: ByteStream) => void;
  /** Called once, before any channel notices the end. */
  readonly onClose?: () => void;
}

/** One end of a tunnel. */
export class Tunnel {
  readonly #stream: ByteStream;
  readonly #accept: ((channel: ByteStream) => void) | undefined;
  readonly #onClose: (() => void) | undefined;
  readonly #channels = new Map<number, TunnelChannel>();
  #nextId = 0;
  #receivedFrames = 0;
  #writing = Promise.resolve();
  #isClosed = false;
  /** Resolves when the tunnel has ended, for any reason. */
  readonly ended: Promise<void>;

  /** Owns `stream`. */
  constructor(stream: ByteStream, { accept, onClose }: TunnelListeners = {}) {
    this.#stream = stream;
    this.#accept = accept;
    this.#onClose = onClose;
    this.ended = this.#receive().catch((error) => {
      if (!(error instanceof StreamError || error instanceof WireError)) throw error;
    }).finally(() => this.close());
  }

  /** How many frames have arrived. */
  get receivedFrames(): number {
    return this.#receivedFrames;
  }

  /** Opens a channel, without a round trip. */
  open(): ByteStream {
    const id = this.#nextId++;
    const channel = this.#add(id);
    this.#send(OPEN, id);
    if (this.#isClosed) channel.end();
    return channel;
  }

  /** Closes the stream, and ends all channels. Idempotent. */
  close(): void {
    if (!this.#isClosed) this.#onClose?.();
    this.#isClosed = true;
    this.#stream.close();
    for (const channel of this.#channels.values()) channel.end();
    this.#channels.clear();
  }

  #add(id: number): TunnelChannel {
    const channel = new TunnelChannel(this.#stream.remote, (type, payload) => {
      if (type === CLOSE) this.#channels.delete(id);
      this.#send(type, id, payload);
    });
    this.#channels.set(id, channel);
    return channel;
  }

  #send(type: number, id: number, payload: Uint8Array = new Uint8Array()): void {
    const frame = encodeFrame(Uint8Array.of(type), encodeCount(id), payload);
    this.#writing = this.#writing.then(() => this.#stream.write(frame)).catch(() => this.close());
  }

  async #receive(): Promise<void> {
    while (true) {
      const frame = await readFrame(this.#stream, { maxBytes: HEAD_BYTES + CHUNK_BYTES });
      if (frame === undefined) return;
      this.#receivedFrames++;
      this.#dispatch(frame[0], decodeCount(frame.subarray(1)), frame.subarray(HEAD_BYTES));
    }
  }

  #dispatch(type: number | undefined, id: number, payload: Uint8Array): void {
    // Frames may still arrive for a channel that this end has closed.
    const channel = this.#channels.get(id);
    if (type === OPEN && this.#accept && !channel) this.#accept(this.#add(id));
    else if (type === DATA) channel?.deliver(payload);
    else if (type === CREDIT) channel?.grant(decodeCount(payload));
    else if (type === CLOSE) channel?.end();
    else throw new WireError("unexpected", `a frame of the tunnel has the type ${type}`);
  }
}

type SendFrame = (type: number, payload?: Uint8Array) => void;

/** One connection in a tunnel. */
class TunnelChannel implements ByteStream {
  readonly remote: ByteStream["remote"];
  readonly #send: SendFrame;
  readonly #unread: Uint8Array[] = [];
  /** The bytes that this end may still send, and those that the other end may. */
  #sendWindow = WINDOW_BYTES;
  #receiveWindow = WINDOW_BYTES;
  /** The bytes that were read since the last `CREDIT`. */
  #readBytes = 0;
  #isEnded = false;
  #isClosed = false;
  #changed = Promise.withResolvers<void>();

  constructor(remote: ByteStream["remote"], send: SendFrame) {
    this.remote = remote;
    this.#send = send;
  }

  async read(buffer: Uint8Array): Promise<number | undefined> {
    while (this.#unread.length === 0 && !this.#isEnded) await this.#changed.promise;
    if (this.#isClosed) throw makeClosedError();
    const chunk = this.#unread.shift();
    if (chunk === undefined) return undefined;
    const count = Math.min(chunk.length, buffer.length);
    buffer.set(chunk.subarray(0, count));
    if (count < chunk.length) this.#unread.unshift(chunk.subarray(count));
    this.#readBytes += count;
    // During an upload on a slow link, only these frames show that the tunnel works.
    if (this.#readBytes >= CHUNK_BYTES) {
      this.#send(CREDIT, encodeCount(this.#readBytes));
      this.#receiveWindow += this.#readBytes;
      this.#readBytes = 0;
    }
    return count;
  }

  async write(bytes: Uint8Array): Promise<void> {
    for (let rest = bytes; rest.length > 0;) {
      while (this.#sendWindow === 0 && !this.#isEnded) await this.#changed.promise;
      if (this.#isEnded) throw makeClosedError();
      const count = Math.min(rest.length, this.#sendWindow, CHUNK_BYTES);
      this.#sendWindow -= count;
      this.#send(DATA, rest.subarray(0, count));
      rest = rest.subarray(count);
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#send(CLOSE);
    this.end();
  }

  /** Takes the payload of `DATA`. Raises `WireError`. */
  deliver(chunk: Uint8Array): void {
    if (chunk.length === 0 || chunk.length > this.#receiveWindow) {
      throw new WireError("unexpected", "a frame of the tunnel is empty, or exceeds its window");
    }
    this.#receiveWindow -= chunk.length;
    this.#unread.push(chunk);
    this.#wake();
  }

  /** Takes the count of `CREDIT`. */
  grant(count: number): void {
    this.#sendWindow = Math.min(this.#sendWindow + count, WINDOW_BYTES);
    this.#wake();
  }

  /** Nothing more arrives or can be written. What has arrived can still be read. */
  end(): void {
    this.#isEnded = true;
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}

function makeClosedError(): StreamError {
  return new StreamError("the connection through ssh was closed");
}

function encodeCount(count: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, count);
  return bytes;
}

function decodeCount(bytes: Uint8Array): number {
  if (bytes.length < 4) throw new WireError("truncated", "a frame of the tunnel is too short");
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
}
