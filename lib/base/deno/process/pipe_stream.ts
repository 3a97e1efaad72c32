/**
 * A pair of pipes as one `ByteStream`: those of a child process, or this program's stdin and stdout.
 * @module
 */
import { errorText, StreamError } from "../../errors.ts";
import type { Address, ByteStream } from "../../platform/runtime.ts";

/** Reads from one pipe, and writes to another. */
export class PipeStream implements ByteStream {
  /** Pipes have no address. */
  readonly remote: Address = { host: "0.0.0.0", port: 0 };
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #writer: WritableStreamDefaultWriter<Uint8Array>;
  readonly #onClose: () => void;
  #unread: Uint8Array = new Uint8Array();
  #isClosed = false;

  /** Owns both pipes. */
  constructor(
    input: ReadableStream<Uint8Array>,
    output: WritableStream<Uint8Array>,
    onClose: () => void = () => {},
  ) {
    this.#reader = input.getReader();
    this.#writer = output.getWriter();
    this.#onClose = onClose;
  }

  /** Reads into `buffer`; `undefined` at the end. Rejects with `StreamError`. */
  async read(buffer: Uint8Array): Promise<number | undefined> {
    if (this.#unread.length === 0) {
      const { value } = await this.#reader.read().catch(raise);
      if (value === undefined) return undefined;
      this.#unread = value;
    }
    const count = Math.min(buffer.length, this.#unread.length);
    buffer.set(this.#unread.subarray(0, count));
    this.#unread = this.#unread.subarray(count);
    return count;
  }

  /** Writes all bytes. Rejects with `StreamError`. */
  write(bytes: Uint8Array): Promise<void> {
    return this.#writer.write(bytes).catch(raise);
  }

  /** Closes both pipes; idempotent. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#onClose();
    this.#reader.cancel().catch(() => {});
    this.#writer.abort().catch(() => {});
  }
}

/** This program's stdin and stdout. */
export function openStandardStreams(): ByteStream {
  return new PipeStream(Deno.stdin.readable, Deno.stdout.writable);
}

function raise(cause: unknown): never {
  throw new StreamError(`a pipe has failed: ${errorText(cause)}`, { cause });
}
