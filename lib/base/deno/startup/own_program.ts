/**
 * How a daemon starts its own program as a helper.
 * @module
 */
import { fromFileUrl } from "@std/path";
import { readVariable } from "./own_process.ts";

/** The command that starts a helper. To be called at the start, before an upgrade replaces the program. */
export function ownCommand(argument: string): string[] {
  if (Deno.build.standalone) return [Deno.execPath(), argument];
  const cache = readVariable("DENO_DIR");
  const rights = [
    "--allow-read",
    "--allow-write",
    "--allow-ffi",
    "--allow-env",
    "--allow-sys",
    "--allow-run=/bin/sh",
  ];
  const main = Deno.mainModule.startsWith("file:") ? fromFileUrl(Deno.mainModule) : Deno.mainModule;
  return [
    ...cache === undefined ? [] : ["env", `DENO_DIR=${cache}`],
    ...[Deno.execPath(), "run", "--quiet", "--no-prompt", ...rights, main, argument],
  ];
}
