/**
 * Reads a whole text file of limited size, for checks.
 * @module
 */
import { concat } from "@std/bytes";
import { HostError } from "../../../base/errors.ts";
import { decodeText, wideEncodingOf } from "../../../base/text_encoding.ts";
import type { ProbeContext } from "../../check_type.ts";
import { streamChunks } from "./file_chunks.ts";
import { decodeUtf8OrLatin1 } from "./text_stream.ts";

/**
 * The text of the file at `path`; `undefined` if it does not exist. It may be in UTF-8, UTF-16,
 * UTF-32 or Latin-1. Rejects with `HostError`, also if the file is larger than `maxBytes`.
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
  return await context.host.pace(() =>
    wideEncodingOf(bytes) === undefined
      ? decodeUtf8OrLatin1(bytes).replace(/^\ufeff/, "")
      : decodeText(bytes).text
  );
}
