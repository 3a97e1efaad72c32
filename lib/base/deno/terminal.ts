/**
 * The terminal and the environment of `gcheck`.
 * @module
 */
import process from "node:process";
import { EXIT_CODE } from "../errors.ts";
import { onAbort, TERMINATED } from "../platform/on_abort.ts";
import { readVariable } from "./startup/own_process.ts";
import { sleep } from "./write_all.ts";

/** The width of a terminal that reports none, such as a serial line. */
const DEFAULT_COLUMNS = 80;
/** The longest line that a terminal delivers. */
const LINE_MAX_BYTES = 4_096;

/** How long a command may tidy up after SIGTERM. CI runners send SIGKILL a few seconds later. */
const TERMINATION_MS = 5_000;

/** What the standard streams are connected to. */
export interface Terminal {
  /** Whether stdout is a terminal. */
  readonly stdout: boolean;
  /** The width of stdout's terminal; undefined if stdout is not a terminal. */
  readonly columns: number | undefined;
  /**
   * Reads the current height of that terminal; undefined if stdout is not a terminal, or the height is
   * unknown.
   */
  readonly rows: () => number | undefined;
  /** Whether stdin and stderr are terminals. */
  readonly interactive: boolean;
  /** Whether stdout is a terminal with colors, and `NO_COLOR` is not set. */
  readonly color: boolean;
  /** Whether stderr is a terminal that can redraw a line. */
  readonly redraws: boolean;
}

/** Inspects the standard streams and `TERM`. */
export function describeTerminal(): Terminal {
  const isDumb = readVariable("TERM") === "dumb";
  const stdout = Deno.stdout.isTerminal();
  return {
    stdout,
    columns: stdout ? Deno.consoleSize().columns || DEFAULT_COLUMNS : undefined,
    rows: () => (stdout && Deno.consoleSize().rows) || undefined,
    interactive: Deno.stdin.isTerminal() && Deno.stderr.isTerminal(),
    color: stdout && !Deno.noColor && !isDumb,
    redraws: Deno.stderr.isTerminal() && !isDumb,
  };
}

/** Prints the offset of the stdin of a process, which Deno cannot ask for. macOS has no `/proc`. */
const STDIN_OFFSET = 'cat "/proc/$1/fdinfo/0" || lsof -a -p "$1" -d 0 -o -Fo';

/**
 * What stdin is, if it may have input: `pipe` (also a socket, and most here-documents), or `file` for a regular file
 * that is not empty, and is at offset 0. A `while read` loop, or a shell that reads its script from the file, has
 * moved the offset. Reads nothing. For such a file, it starts a shell.
 */
export async function findUnreadInput(): Promise<"file" | "pipe" | undefined> {
  // Deno opens /dev/null in place of a closed stdin.
  const status = process.getBuiltinModule("node:fs").fstatSync(0);
  if (status.isFIFO() || status.isSocket()) return "pipe";
  if (!status.isFile() || status.size === 0) return undefined;
  const { runHelperSync } = await import("./host/helper.ts");
  const position = runHelperSync(STDIN_OFFSET, [String(Deno.pid)]) ?? "";
  return /^(?:pos:\s*|o0[tx])0$/m.test(position) ? "file" : undefined;
}

/** Reads a line from the terminal of stdin. It is empty at the end of the input, and after an abort. */
export async function readTypedLine(signal: AbortSignal): Promise<string> {
  const buffer = new Uint8Array(LINE_MAX_BYTES);
  const aborted = Promise.withResolvers<null>();
  const removeListener = onAbort(signal, () => aborted.resolve(null));
  const count = await Promise.race([aborted.promise, Deno.stdin.read(buffer)]).finally(
    removeListener,
  );
  return new TextDecoder().decode(buffer.subarray(0, count ?? 0));
}

/**
 * Returns a signal that aborts at the first Control-C; a second one exits at once. With `onSigterm`, SIGTERM aborts
 * it too, and then ends the process when the command has returned, after `TERMINATION_MS` at the latest.
 */
export function interruptSignal({ onSigterm = false } = {}): AbortSignal {
  const first = new AbortController();
  Deno.addSignalListener("SIGINT", () => {
    if (first.signal.aborted) Deno.exit(EXIT_CODE.interrupted);
    first.abort();
  });
  if (!onSigterm) return first.signal;
  const terminate = () => {
    Deno.removeSignalListener("SIGTERM", terminate);
    globalThis.addEventListener("unload", raiseSigterm);
    const exit = () => Deno.exit(EXIT_CODE.terminated);
    if (first.signal.aborted) exit();
    setTimeout(exit, TERMINATION_MS);
    first.abort(TERMINATED);
  };
  Deno.addSignalListener("SIGTERM", terminate);
  return first.signal;
}

/**
 * Lets the signal end the process, since systemd and other parents tell that from an exit with 143. An older Deno
 * needs a permission to signal itself, which the client has given up. The exit code then stays.
 */
function raiseSigterm(): void {
  if (Deno.exitCode !== EXIT_CODE.terminated) return;
  try {
    Deno.kill(Deno.pid, "SIGTERM");
  } catch (error) {
    if (error instanceof Deno.errors.NotCapable) return;
    throw error;
  }
  // Another thread handles the signal.
  sleep(TERMINATION_MS);
}
