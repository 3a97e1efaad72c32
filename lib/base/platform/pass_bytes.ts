/**
 * Copies one connection to another, with backpressure.
 * @module
 */
import type { ByteStream } from "./runtime.ts";

/** Copies until one side ends or fails, and returns which one. It closes neither. */
export async function passBytes(
  source: Pick<ByteStream, "read">,
  sink: Pick<ByteStream, "write">,
  bufferBytes: number,
): Promise<"source" | "sink"> {
  const buffer = new Uint8Array(bufferBytes);
  while (true) {
    const count = await source.read(buffer).catch(() => undefined);
    if (count === undefined) break;
    try {
      await sink.write(buffer.subarray(0, count));
    } catch {
      return "sink";
    }
  }
  return "source";
}
