/**
 * Reads a whole text file of limited size, for checks.
 * @module
 */
import { concat } from "@std/bytes";
import { HostError } from "../../../base/errors.ts";
import { decodeLines, decodeText } from "../../../base/text_encoding.ts";
import type { ProbeContext } from "../../check_type.ts";
import { streamChunks } from "./file_chunks.ts";
import { findWideEncoding } from "./text_stream.ts";

/**
 * The text of the file at `path`; `undefined` if it does not exist. Bytes that cannot be decoded
 * become `UNDECODED`. Rejects with `HostError`, also if the file is larger than `maxBytes`.
 */
export async function readText(
  path: string,
  { maxBytes, context }: { readonly maxBytes: number; readonly context: ProbeContext },
): Promise<string | undefined> {
  const file = await context.host.openFile(path, context);
  if (file === undefined) return undefined;
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  let length = 0;
  for await (const chunk of streamChunks(file, context)) {
    length += chunk.length;
    if (length > maxBytes) throw new HostError(`${path} is larger than ${maxBytes} bytes`);
    chunks.push(chunk.slice());
  }
  const bytes = concat(chunks);
  const decode = findWideEncoding(bytes, path) === undefined ? decodeText : decodeLines;
  return await context.host.pace(() => decode(bytes));
}
