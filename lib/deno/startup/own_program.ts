/**
 * How a daemon starts its own program as a helper.
 * @module
 */
import { fromFileUrl } from "@std/path";
import { WRITE_FOLDER } from "../../base/called_program.ts";

/** The command that writes a folder. To be called at the start, before an upgrade replaces the program. */
export function folderWriterCommand(): string[] {
  if (Deno.build.standalone) return [Deno.execPath(), WRITE_FOLDER];
  const cache = Deno.env.get("DENO_DIR");
  const rights = ["--allow-read", "--allow-ffi", "--allow-env", "--allow-sys"];
  const main = Deno.mainModule.startsWith("file:") ? fromFileUrl(Deno.mainModule) : Deno.mainModule;
  return [
    ...cache === undefined ? [] : ["env", `DENO_DIR=${cache}`],
    ...[Deno.execPath(), "run", "--quiet", "--no-prompt", ...rights, main, WRITE_FOLDER],
  ];
}
