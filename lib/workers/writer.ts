/**
 * The process of the writer, which a daemon starts for each change of files. In the executable it is a small
 * script of its own, since to load the daemon's would double the time of a small copy.
 * @module
 */
import { runWriterProcess } from "../deno/storage/writer_process.ts";
import type { WriterOrder } from "../writer/operations.ts";
import { carryOut } from "../writer/writer.ts";

/** Carries out the order in stdin, and exits with its status. */
export function runWriter(readOrder: (input: string) => WriterOrder = JSON.parse): Promise<never> {
  return runWriterProcess((input, system) => carryOut(readOrder(input), system));
}
