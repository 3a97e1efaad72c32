/**
 * The program `gcheck`, the client of an operator: parses the arguments, runs the command, and maps
 * its outcome to the exit status. Help, the version and refused arguments load no more than this.
 * @module
 */
import { parseClientArguments } from "./lib/cli/client_settings.ts";
import { printMessage, printOut } from "./lib/deno/write_all.ts";
import { errorText, EXIT_STATUS, GossipcheckError } from "./lib/errors.ts";
import { printable } from "./lib/printable.ts";

/** Prints an error as one line and exits with its status; an unknown error is an internal error. */
function fail(error: unknown): never {
  const known = error instanceof GossipcheckError;
  const message = errorText(error);
  printMessage(`gcheck: ${known ? "" : "internal error: "}${printable(message)}\n`);
  Deno.exit(known ? error.exitStatus : EXIT_STATUS.failed);
}

async function main(args: readonly string[]): Promise<number> {
  const settings = parseClientArguments(args);
  if ("help" in settings) {
    printOut(settings.help);
    return EXIT_STATUS.ok;
  }
  const { runClient } = await import("./lib/cli/run_client.ts");
  return await runClient(settings);
}

/** Runs `gcheck` with the arguments of its command line, and exits with its status. */
export async function runGcheck(args: readonly string[]): Promise<never> {
  // For an end without an answer, if nothing is left to wait for.
  Deno.exitCode = EXIT_STATUS.failed;
  globalThis.addEventListener("unhandledrejection", (event) => fail(event.reason));
  globalThis.addEventListener("error", (event) => fail(event.error));
  try {
    Deno.exit(await main(args));
  } catch (error) {
    fail(error);
  }
}

if (import.meta.main) runGcheck(Deno.args);
