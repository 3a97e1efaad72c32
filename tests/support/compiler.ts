/**
 * The Deno that builds executables in this run: the one in `DENO_COMPILE`, or else the running one.
 * @module
 */
import { mustRun } from "./process.ts";

const COMPILER = Deno.env.get("DENO_COMPILE");

/**
 * What a test that compiles lacks; undefined if nothing. A run that names a compiler, but no runtime, expects
 * that Deno can download the runtime.
 */
export const MISSING_FOR_COMPILE: string | undefined =
  Deno.env.has("DENORT_BIN") || COMPILER !== undefined ? undefined : "DENORT_BIN or DENO_COMPILE";

/** The shell command with which a user runs that Deno. */
export async function findCompilerCommand(): Promise<string> {
  const printed = await mustRun({ program: COMPILER ?? Deno.execPath(), args: ["--version"] });
  return `npx -y deno@${printed.split(" ")[1]}`;
}
