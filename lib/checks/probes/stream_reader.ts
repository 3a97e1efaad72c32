/**
 * Reads lines and counted bytes from a connection to a service.
 * @module
 */
import { concat } from "@std/bytes";
import type { ServiceStream } from "../../base/platform/services.ts";

/** Buffers what a service sends. Its methods reject as those of the stream do. */
export class ServiceReader {
  readonly #stream: ServiceStream;
  #pending: Uint8Array = new Uint8Array();

  constructor(stream: ServiceStream) {
    this.#stream = stream;
  }

  /** Between 1 and `maxBytes` bytes; none at the end of the stream. */
  async some(maxBytes: number): Promise<Uint8Array> {
    while (this.#pending.length === 0 && await this.#more());
    return this.#take(maxBytes);
  }

  /** Exactly `count` bytes; fewer at the end of the stream. */
  async bytes(count: number): Promise<Uint8Array> {
    while (this.#pending.length < count && await this.#more());
    return this.#take(count);
  }

  /** A line with its line feed; without one at the end of the stream and after `maxBytes`. */
  async line(maxBytes: number): Promise<Uint8Array> {
    for (let searched = 0;;) {
      const end = this.#pending.indexOf(0x0a, searched);
      if (end >= 0) return this.#take(Math.min(end + 1, maxBytes));
      searched = this.#pending.length;
      if (searched >= maxBytes || !await this.#more()) return this.#take(maxBytes);
    }
  }

  #take(count: number): Uint8Array {
    const bytes = this.#pending.subarray(0, count);
    this.#pending = this.#pending.subarray(bytes.length);
    return bytes;
  }

  async #more(): Promise<boolean> {
    const bytes = await this.#stream.read();
    if (bytes !== undefined) this.#pending = concat([this.#pending, bytes]);
    return bytes !== undefined;
  }
}
