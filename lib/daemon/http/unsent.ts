/**
 * Streams large bodies to clients in chunks, and limits the memory of bodies that are not read yet.
 * @module
 */
import { HttpError } from "./errors.ts";
import { UNSENT_MAX_BYTES } from "./limits.ts";

/** A smaller body is sent in one chunk. */
export const CHUNK_BYTES: number = 64 * 1024;

/** Counts the large bodies that clients are reading. */
export class Unsent {
  readonly #readers = new Map<Uint8Array, number>();

  /** The bytes as a stream. Raises `HttpError` if too many others are still being read. */
  stream(bytes: Uint8Array): ReadableStream<Uint8Array> {
    const held = this.#readers.keys().reduce((sum, { length }) => sum + length, 0);
    if (held > UNSENT_MAX_BYTES && !this.#readers.has(bytes)) {
      throw new HttpError(
        "busy",
        "clients are still reading too many large responses; try again in a minute",
      );
    }
    let offset = 0;
    // Count the body only from the first read, because the response to HEAD is never read or cancelled.
    return new ReadableStream(
      {
        pull: (controller) => {
          if (offset === 0) this.#count(bytes, 1);
          const chunk = bytes.subarray(offset, offset + CHUNK_BYTES);
          offset += CHUNK_BYTES;
          controller.enqueue(chunk);
          if (offset < bytes.length) return;
          this.#count(bytes, -1);
          controller.close();
        },
        cancel: () => {
          if (offset > 0 && offset < bytes.length) this.#count(bytes, -1);
        },
      },
      { highWaterMark: 0 },
    );
  }

  #count(bytes: Uint8Array, change: 1 | -1): void {
    const readers = (this.#readers.get(bytes) ?? 0) + change;
    if (readers === 0) this.#readers.delete(bytes);
    else this.#readers.set(bytes, readers);
  }
}
