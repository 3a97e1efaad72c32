/**
 * What the tasks `compile`, `install` and `release` share: programs, checksums and failures.
 * @module
 */
import { join } from "@std/path";
import { createHash } from "node:crypto";
import { print, printError } from "../print.ts";

/** A failure whose message is all that the user needs. */
export class BuildError extends Error {}

/** Whether a task without arguments got none. Otherwise prints its help, or an error with exit code 2. */
export function mayStart(name: string, help: string): boolean {
  const [first] = Deno.args;
  if (first === undefined) return true;
  if (Deno.args.some((word) => ["-h", "-help", "--help"].includes(word))) print(help);
  else {
    printError(`${name}: unknown argument ${JSON.stringify(first)}; expected none: see --help`);
    Deno.exitCode = 2;
  }
  return false;
}

/** Runs a task. If it raises `BuildError`, prints the message and exits with status 1. */
export async function runTask(name: string, task: () => Promise<void>): Promise<void> {
  try {
    await task();
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    printError(`${name}: ${error.message}`);
    Deno.exit(1);
  }
}

/** Runs a program, and returns its stdout followed by its stderr. Raises `BuildError` if it is missing. */
export async function run(
  program: string,
  args: readonly string[],
  variables: Readonly<Record<string, string>> = {},
): Promise<{ readonly ok: boolean; readonly output: string }> {
  try {
    const { success, stdout, stderr } = await new Deno.Command(program, {
      args: [...args],
      env: { NO_COLOR: "1", ...variables },
      stdin: "null",
    }).output();
    const decoder = new TextDecoder();
    return { ok: success, output: decoder.decode(stdout) + decoder.decode(stderr) };
  } catch (cause) {
    if (!(cause instanceof Deno.errors.NotFound)) throw cause;
    throw new BuildError(`${program} was not found: install it`, { cause });
  }
}

/** As `run`, but returns only the output, and raises `BuildError` if the program fails. */
export async function outputOf(...line: Parameters<typeof run>): Promise<string> {
  const { ok, output } = await run(...line);
  if (!ok) throw new BuildError(`${line[0]} ${line[1].join(" ")} failed: ${output.trim()}`);
  return output;
}

/** Writes the file `SHA256SUMS` of a folder, for these paths within it. */
export async function writeChecksums(folder: string, paths: readonly string[]): Promise<void> {
  const lines: string[] = [];
  for (const path of paths) {
    const digest = createHash("sha256").update(await Deno.readFile(join(folder, path)));
    lines.push(`${digest.digest("hex")}  ${path}\n`);
  }
  await Deno.writeTextFile(join(folder, "SHA256SUMS"), lines.join(""));
}
