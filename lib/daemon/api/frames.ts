/**
 * Frames of a 4-byte big-endian length and that many bytes, on a `ByteStream`.
 * @module
 */
import { concat } from "@std/bytes";
import type { ByteStream } from "../../base/platform/runtime.ts";
import { WireError } from "../../base/errors.ts";
import { freeBytes } from "../../base/free_bytes.ts";

const HEADER_BYTES = 4;
/** Memory grows with what has arrived, not with what was declared. */
const CHUNK_BYTES = 64 * 1024;

/** The parts of a payload, with their length in front. */
export function encodeFrame(...parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const frame = concat([new Uint8Array(HEADER_BYTES), ...parts]);
  new DataView(frame.buffer).setUint32(0, frame.length - HEADER_BYTES);
  return frame;
}

/**
 * The next frame's payload; `undefined` if the stream ends between two frames. Raises `WireError` for
 * a declared length over `maxBytes` (before anything is allocated) and for an end within a frame, and
 * the stream's `StreamError`.
 */
export async function readFrame(
  stream: ByteStream,
  options: { maxBytes: number },
): Promise<Uint8Array | undefined> {
  const header = new Uint8Array(HEADER_BYTES);
  const got = await fill(stream, header);
  if (got === 0) return undefined;
  if (got < HEADER_BYTES) throw cut();
  const length = new DataView(header.buffer).getUint32(0);
  if (length > options.maxBytes) {
    throw new WireError(
      "too_large",
      `a frame is ${length} bytes long; maximum ${options.maxBytes}`,
    );
  }
  const chunks: Uint8Array[] = [];
  for (let lacking = length; lacking > 0;) {
    const chunk = new Uint8Array(Math.min(lacking, CHUNK_BYTES));
    if (await fill(stream, chunk) < chunk.length) throw cut();
    chunks.push(chunk);
    lacking -= chunk.length;
  }
  if (chunks.length === 1) return chunks[0];
  const payload = concat(chunks);
  chunks.forEach(freeBytes);
  return payload;
}

/** Reads until `buffer` is full or the stream ends. Returns how many bytes came. */
async function fill(stream: ByteStream, buffer: Uint8Array): Promise<number> {
  let got = 0;
  while (got < buffer.length) {
    const read = await stream.read(buffer.subarray(got));
    if (read === undefined) break;
    got += read;
  }
  return got;
}

function cut(): WireError {
  return new WireError("truncated", "the connection ended within a frame");
}
