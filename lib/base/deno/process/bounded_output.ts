/**
 * Reads the output of a process, keeps its first bytes and counts the rest.
 * @module
 */
import { concat, indexOfNeedle } from "@std/bytes";

/**
 * The size of the read buffer: small until a read fills it, and large from then on. Most processes write
 * little, and the 64 KiB that Deno would allocate for each read is not freed until the next full garbage
 * collection.
 */
const FIRST_READ_BYTES = 1024;
const LATER_READ_BYTES = 64 * 1024;

export interface BoundedOutputOptions {
  /** Number of bytes that are kept. */
  readonly limitBytes: number;
  /**
   * A byte sequence that ends the output, even if it is split across chunks. The mark and everything after it
   * are neither kept nor counted.
   */
  readonly endMark?: Uint8Array<ArrayBuffer>;
  /** Gets all output before the end mark as it arrives. A chunk is valid only during the call. */
  readonly onChunk?: (chunk: Uint8Array) => void;
}

/**
 * Reads a stream continuously to its end, so that the writer never blocks. Keeps its first bytes.
 */
export class BoundedOutput {
  /**
   * Resolves when the stream has ended or failed, the end mark was read, or `close` was called.
   * Never rejects.
   */
  readonly ended: Promise<void>;
  readonly #reader: ReadableStreamBYOBReader;
  readonly #limitBytes: number;
  readonly #endMark: Uint8Array<ArrayBuffer> | undefined;
  readonly #onChunk: BoundedOutputOptions["onChunk"];
  /** Bytes that may be the start of the end mark, and are not counted yet. */
  #held: Uint8Array<ArrayBuffer> = new Uint8Array();
  readonly #chunks: Uint8Array<ArrayBuffer>[] = [];
  #keptBytes = 0;
  #droppedBytes = 0;
  #isClosed = false;
  #isWhole = false;

  /** Starts reading a byte stream; keeps the first `limitBytes`. */
  constructor(stream: ReadableStream<Uint8Array<ArrayBuffer>>, options: BoundedOutputOptions) {
    this.#limitBytes = options.limitBytes;
    this.#endMark = options.endMark;
    this.#onChunk = options.onChunk;
    this.#reader = stream.getReader({ mode: "byob" });
    this.ended = this.#read();
  }

  /** Number of bytes that were read and not kept. */
  get droppedBytes(): number {
    return this.#droppedBytes;
  }

  /** Whether the stream was read to its end: no process can write to the pipe any more. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** The bytes that were kept so far. */
  bytes(): Uint8Array<ArrayBuffer> {
    return concat(this.#chunks);
  }

  /** Stops reading and closes this end of the pipe. Resolves when all that was read is kept. */
  async close(): Promise<void> {
    this.#isClosed = true;
    // A broken pipe is closed already.
    await this.#reader.cancel().catch(() => {});
    await this.ended;
  }

  async #read(): Promise<void> {
    try {
      for (let buffer = new Uint8Array(FIRST_READ_BYTES);;) {
        const { done, value } = await this.#reader.read(buffer);
        if (done) break;
        if (this.#take(value)) return;
        const isFull = value.length === FIRST_READ_BYTES;
        buffer = isFull ? new Uint8Array(LATER_READ_BYTES) : new Uint8Array(value.buffer);
      }
      this.#isWhole = !this.#isClosed;
    } catch {
      // The pipe broke: the output ends here.
    }
    this.#keep(this.#held);
  }

  /** Takes a chunk; returns whether it contains the end mark. */
  #take(chunk: Uint8Array<ArrayBuffer>): boolean {
    const mark = this.#endMark;
    if (mark === undefined) {
      this.#keep(chunk);
      return false;
    }
    const bytes = this.#held.length === 0 ? chunk : concat([this.#held, chunk]);
    const at = indexOfNeedle(bytes, mark);
    const end = at === -1 ? startOfCutMark(bytes, mark) : at;
    this.#keep(bytes.subarray(0, end));
    this.#held = at === -1 ? bytes.slice(end) : new Uint8Array();
    return at !== -1;
  }

  #keep(bytes: Uint8Array<ArrayBuffer>): void {
    if (bytes.length > 0) this.#onChunk?.(bytes);
    const room = Math.min(bytes.length, this.#limitBytes - this.#keptBytes);
    if (room > 0) this.#chunks.push(bytes.slice(0, room));
    this.#keptBytes += room;
    this.#droppedBytes += bytes.length - room;
  }
}

/**
 * Returns the index at which a suffix of `bytes` is a prefix of `mark`, or the length of `bytes` if there is
 * none.
 */
function startOfCutMark(bytes: Uint8Array, mark: Uint8Array): number {
  let start = Math.max(0, bytes.length - mark.length + 1);
  while (!bytes.subarray(start).every((byte, index) => byte === mark[index])) start++;
  return start;
}
