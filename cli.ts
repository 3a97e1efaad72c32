/**
 * The program `gcheck`, the client of an operator: parses the arguments, runs the command, and maps
 * its outcome to the exit code. Help, the version and refused arguments load no more than this.
 * @module
 */
import { introHelp } from "./lib/cli/client_help.ts";
import { parseClientArguments } from "./lib/cli/client_settings.ts";
import { formatError, formatFailure } from "./lib/cli/output.ts";
import { messageColumns, printMessage, printOut } from "./lib/base/deno/write_all.ts";
import { errorText, EXIT_CODE, explainPermission, GossipcheckError } from "./lib/base/errors.ts";
import { withoutTokens } from "./lib/base/secret_paths.ts";
import "./lib/daemon/workers/threads.ts";

/**
 * Prints an error as one line, wrapped on a terminal, and exits with its status, or as the format of `-output` demands. An
 * unknown error is an internal error.
 */
function fail(thrown: unknown, output: string): never {
  const error = explainPermission(thrown);
  const known = error instanceof GossipcheckError;
  const message = `${known ? "" : "internal error: "}${withoutTokens(errorText(error))}`;
  printMessage(formatError(message, messageColumns()));
  const failure = formatFailure(output, message);
  try {
    if (failure !== undefined) printOut(failure.text);
  } finally {
    // Also if stdout is closed.
    Deno.exit(failure?.exitCode ?? (known ? error.exitCode : EXIT_CODE.failed));
  }
}

/** The value of `-output` in a command line that may not be valid. */
function outputIn(args: readonly string[]): string {
  return /(?:^|\0)--?o(?:utput)?[=\0]([^\0]*)/.exec(args.join("\0"))?.[1] ?? "text";
}

/** Runs `gcheck` with the arguments of its command line, and exits with its status. */
export async function runGcheck(args: readonly string[]): Promise<never> {
  // For an end without an answer, if nothing is left to wait for.
  Deno.exitCode = EXIT_CODE.failed;
  let output = outputIn(args);
  globalThis.addEventListener("unhandledrejection", (event) => fail(event.reason, output));
  globalThis.addEventListener("error", (event) => fail(event.error, output));
  try {
    if (args[0] === "__complete") {
      const { complete } = await import("./lib/cli/completion/complete.ts");
      printOut(await complete(args.slice(1)));
      Deno.exit(EXIT_CODE.ok);
    }
    if (args[0] === "__ssh-relay") {
      const { runRelay } = await import("./lib/cli/ssh/run_relay.ts");
      Deno.exit(await runRelay(args.slice(1)));
    }
    if (args.length === 0) {
      printMessage(introHelp());
      Deno.exit(EXIT_CODE.usage);
    }
    const settings = parseClientArguments(args);
    if ("help" in settings) {
      printOut(settings.help);
      Deno.exit(EXIT_CODE.ok);
    }
    output = settings.output;
    const { runClient } = await import("./lib/cli/run_client.ts");
    Deno.exit(await runClient(settings));
  } catch (error) {
    fail(error, output);
  }
}

if (import.meta.main) runGcheck(Deno.args);
