/**
 * Frees large buffers immediately. The garbage collector would run only after tens of megabytes have
 * accumulated.
 * @module
 */

/** Smaller buffers may be part of a pool of `node:buffer`. */
const FREED_MIN_BYTES = 16 * 1024;

/** Frees the whole buffer behind `bytes`. No other view of it may be used afterwards. */
export function freeBytes({ buffer }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength >= FREED_MIN_BYTES) buffer.transfer(0);
}
