/**
 * Hashes of ids and names. They are not cryptographic; a secret seed keeps others from choosing keys
 * that collide.
 * @module
 */

/**
 * The hash of `count` words of 32 bits from `words[at]`, an unsigned 32-bit number: MurmurHash3 by Austin
 * Appleby, the variant `x86_32`.
 */
export function murmur3(
  words: Uint32Array,
  at: number,
  count: number,
  seed: number,
): number {
  let hash = seed;
  for (let index = at; index < at + count; index++) {
    const word = rotated(Math.imul(words[index]!, 0xcc9e2d51), 15);
    hash = rotated(hash ^ Math.imul(word, 0x1b873593), 13);
    hash = (Math.imul(hash, 5) + 0xe6546b64) | 0;
  }
  return avalanche(hash ^ count * 4);
}

/**
 * The hash of the UTF-16 units of a string, an unsigned 32-bit number: FNV-1a (Fowler, Noll and Vo) from the
 * seed, and the last step of MurmurHash3. It must be fast: each node hashes the names of all members for each
 * batch.
 */
export function textHash(text: string, seed: number): number {
  let hash = seed;
  for (let index = 0; index < text.length; index++) {
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  }
  return avalanche(hash);
}

/** Makes each bit depend on all bits. */
function avalanche(hash: number): number {
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** Rotates a word of 32 bits to the left. */
function rotated(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
