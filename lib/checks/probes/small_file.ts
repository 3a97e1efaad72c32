/**
 * Reads a file of the system's configuration as a whole.
 * @module
 */
import { Buffer } from "node:buffer";
import { HostError } from "../../base/errors.ts";
import type { OpenCall } from "../../base/platform/host.ts";
import type { ProbeContext } from "../check_type.ts";
import { streamChunks } from "./text/file_chunks.ts";

const MIB = 1024 * 1024;

/** The bytes of a file; none if it does not exist. Rejects with `HostError` above `maxMiB`. */
export async function smallFile(
  path: string,
  context: Pick<ProbeContext, "host" | "signal"> & OpenCall,
  maxMiB = 1,
): Promise<Uint8Array> {
  const file = await context.host.openFile(path, context);
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of file ? streamChunks(file, context) : []) {
    size += chunk.length;
    if (size > maxMiB * MIB) throw new HostError(`${path} is larger than ${maxMiB} MiB`);
    chunks.push(Uint8Array.from(chunk));
  }
  return Buffer.concat(chunks);
}
