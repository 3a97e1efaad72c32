/**
 * Reads files of any size in constant memory.
 * @module
 */
import type { OpenFile } from "../../../base/platform/host.ts";

/** Bytes that are read at a time. */
const READ_BYTES = 256 * 1024;
/** Bytes that a fast search reads of a large file at a time: each read costs two thread switches. */
const LARGE_READ_BYTES = 2 * 1024 * 1024;
/** A file is large after this many reads that have filled their buffer. */
const LARGE_AFTER_READS = 32;
/**
 * glibc allocates large blocks 16 bytes after the start of a page. On some AMD CPUs, the kernel copies to
 * such an address at a quarter of the speed. This offset aligns the buffer with the next cache line.
 */
const BUFFER_OFFSET_BYTES = 48;

/**
 * Reads an open file in chunks, each valid until the next one is requested. It closes the file, even if the
 * consumer stops early. Set `isQuick` if the consumer can process megabytes without blocking the event loop.
 * Rejects with `HostError`.
 */
export async function* streamChunks(
  file: OpenFile,
  { signal, isQuick = false }: { readonly signal: AbortSignal; readonly isQuick?: boolean },
): AsyncGenerator<Uint8Array, void> {
  try {
    if (file.content !== undefined) return yield file.content;
    let buffer = readBuffer(READ_BYTES);
    let other = readBuffer(READ_BYTES);
    let next = file.read(buffer);
    for (let fullReads = 0;;) {
      const count = await next;
      signal.throwIfAborted();
      if (count === undefined) return;
      if (count === buffer.length) fullReads++;
      if (isQuick && fullReads >= LARGE_AFTER_READS && other.length === READ_BYTES) {
        other = readBuffer(LARGE_READ_BYTES);
      }
      // The next chunk is read while this one is searched.
      next = file.read(other);
      next.catch(() => {});
      yield buffer.subarray(0, count);
      [buffer, other] = [other, buffer];
    }
  } finally {
    file.close();
  }
}

function readBuffer(bytes: number): Uint8Array {
  return new Uint8Array(BUFFER_OFFSET_BYTES + bytes).subarray(BUFFER_OFFSET_BYTES);
}
