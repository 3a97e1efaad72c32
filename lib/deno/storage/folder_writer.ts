/**
 * The helper process that writes a folder. It needs the C library, which a daemon has given up.
 * @module
 */
import { errorText, HostError } from "../../base/errors.ts";
import type { FolderReader, OpenDirectory } from "../../runtime/folders.ts";
import { printMessage, printOut } from "../write_all.ts";
import { makeFolderReader } from "./folder_reader.ts";
import { openRootDirectory } from "./open_directory.ts";

/** Passes stdin to `write`, prints what that returns or raises, and exits. */
export async function runFolderWriter(
  write: (input: string, reader: FolderReader, root: OpenDirectory) => string,
): Promise<never> {
  try {
    const root = openRootDirectory();
    for (const name of ["ffi", "net", "run", "write"] as const) {
      Deno.permissions.revokeSync({ name });
    }
    printOut(write(await new Response(Deno.stdin.readable).text(), makeFolderReader(), root));
  } catch (error) {
    printMessage(`${error instanceof HostError ? "" : "internal error: "}${errorText(error)}\n`);
    Deno.exit(1);
  }
  Deno.exit(0);
}
