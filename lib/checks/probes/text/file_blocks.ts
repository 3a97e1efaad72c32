/**
 * Reads a large file in blocks of the size of an artifact's chunk.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { CHUNK_BYTES } from "../../../model/artifact.ts";
import type { Host, HostCall } from "../../../base/platform/host.ts";

/** Yields the blocks of a file, each valid until the next. Rejects with `HostError`. */
export async function* readBlocks(
  host: Pick<Host, "openFile">,
  path: string,
  call: HostCall,
): AsyncGenerator<Uint8Array, void, undefined> {
  const file = await host.openFile(path, call);
  if (file === undefined) throw new HostError(`${path} was deleted while it was examined`);
  const buffer = new Uint8Array(CHUNK_BYTES);
  try {
    for (let filled = 0;;) {
      const count = await file.read(buffer.subarray(filled));
      filled += count ?? 0;
      if (count !== undefined && filled < buffer.length) continue;
      if (filled > 0) yield buffer.subarray(0, filled);
      if (count === undefined) return;
      filled = 0;
    }
  } finally {
    file.close();
  }
}
