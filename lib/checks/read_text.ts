/**
 * Reads a whole text file of limited size, for checks.
 * @module
 */
import { HostError } from "../errors.ts";
import type { ProbeContext } from "./check_type.ts";
import { contentOf } from "./file_content.ts";

/**
 * The text of the file at `path`; `undefined` if it does not exist. Invalid UTF-8 is replaced by
 * U+FFFD. Rejects with `HostError`, also if the file is larger than `maxBytes`.
 */
export async function readText(
  path: string,
  { maxBytes, context }: { readonly maxBytes: number; readonly context: ProbeContext },
): Promise<string | undefined> {
  const file = await context.host.openFile(path, context);
  if (file === undefined) return undefined;
  const decoder = new TextDecoder();
  let text = "";
  let bytes = 0;
  for await (const piece of contentOf(file, context)) {
    bytes += piece.length;
    if (bytes > maxBytes) throw new HostError(`${path} is larger than ${maxBytes} bytes`);
    text += decoder.decode(piece, { stream: true });
  }
  return text + decoder.decode();
}
