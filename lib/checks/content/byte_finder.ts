/**
 * Searches a stream of chunks for a byte string. A match may span any number of chunks, and the time
 * is linear in the length of the stream for every needle: the search is that of Knuth, Morris and Pratt
 * (1977), and while nothing matches it skips ahead as Horspool's does (1980), by pairs of bytes.
 * @module
 */

/** Longest skip: it is stored in a byte. */
const SKIP_MAX_BYTES = 255;
/** A pair of bytes has a hash of 12 bits, so that the table of skips stays in the processor's cache. */
const PAIR_SHIFT = 4;

/** A search for one needle in one stream. */
export class ByteFinder {
  readonly #needle: Uint8Array;
  /** At `i`: the length of the longest proper prefix of `needle[0..i]` that is also its suffix. */
  readonly #fallback: Uint32Array;
  /** Index of the last byte of the window, which is the needle or, of a long one, its start. */
  readonly #last: number;
  /** By the hash of the pair that ends a window: at how many places from its start no match begins. */
  readonly #skips = new Uint8Array(0x100 << PAIR_SHIFT);
  #matched = 0;

  /** Begins a search; `needle` must have at least one byte. */
  constructor(needle: Uint8Array) {
    this.#needle = needle;
    this.#fallback = new Uint32Array(needle.length);
    for (let index = 1, length = 0; index < needle.length; index++) {
      while (length > 0 && needle[index] !== needle[length]) {
        length = this.#fallback[length - 1]!;
      }
      if (needle[index] === needle[length]) length++;
      this.#fallback[index] = length;
    }
    this.#last = Math.min(needle.length - 1, SKIP_MAX_BYTES);
    this.#skips.fill(this.#last);
    for (let end = 1; end <= this.#last; end++) {
      this.#skips[pairHash(needle, end)] = this.#last - end;
    }
  }

  /** Searches the next chunk; returns true once the needle is complete. */
  push(chunk: Uint8Array): boolean {
    const needle = this.#needle;
    let matched = this.#matched;
    for (let index = 0; index < chunk.length && matched < needle.length; index++) {
      if (matched === 0) index = this.#candidate(chunk, index);
      if (index === -1) break;
      const byte = chunk[index];
      while (matched > 0 && needle[matched] !== byte) matched = this.#fallback[matched - 1]!;
      if (needle[matched] === byte) matched++;
    }
    this.#matched = matched;
    return matched === needle.length;
  }

  /** The first index from `start` on at which a match may begin; -1 if there is none. */
  #candidate(chunk: Uint8Array, start: number): number {
    const last = this.#last;
    if (last === 0) return chunk.indexOf(this.#needle[0]!, start);
    const skips = this.#skips;
    let end = start + last;
    while (end < chunk.length) {
      const skip = skips[pairHash(chunk, end)]!;
      // The usual case has a branch of its own: the processor then goes on before it has the skip.
      if (skip === last) end += last;
      else if (skip === 0) break;
      else end += skip;
    }
    return end - last;
  }
}

/** The hash of the two bytes that end at index `end`. */
function pairHash(bytes: Uint8Array, end: number): number {
  return bytes[end - 1]! << PAIR_SHIFT ^ bytes[end]!;
}
