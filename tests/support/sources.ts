/**
 * Builds in a copy of the working tree.
 * @module
 */
import { dirname } from "@std/path";
import { type CommandLine, mustRun } from "./process.ts";
import { PROJECT } from "./programs.ts";

/** A script of `sh -e` in a folder, with this Deno on its PATH. */
export function shell(directory: string, script: string): CommandLine {
  const environment = {
    PATH: `${dirname(Deno.execPath())}:${Deno.env.get("PATH")}`,
    DENO_NO_UPDATE_CHECK: "1",
    DENO_TLS_CA_STORE: "system,mozilla",
  };
  // The task that runs the tests has set INIT_CWD; a user's shell has not.
  return { program: "sh", args: ["-ec", `unset INIT_CWD; ${script}`], directory, environment };
}

/** Copies the working tree to `source` in a folder: a build there leaves this `dist/` alone. */
export function copySources(folder: string): Promise<string> {
  return mustRun(shell(
    folder,
    `mkdir source
    tar -c -C '${PROJECT}' --exclude=./dist --exclude=./.git . | tar -x -C source`,
  ));
}
