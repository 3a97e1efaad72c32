/**
 * Writes whole texts; one call of `writeSync` may write only a part.
 * @module
 */
import { errorText, HostError } from "../errors.ts";

/** Exit code that a shell reports for a program that SIGPIPE ended: the reader closed the pipe. */
const BROKEN_PIPE_STATUS = 141;
/**
 * Maximum bytes of one write: a non-blocking pipe takes all of them or none (`PIPE_BUF` of Linux,
 * pipe(7)). `Deno.stdout.writeSync` does not say what a longer write has written before it failed.
 */
const WRITE_MAX_BYTES = 4096;
/** Time until the next write to a non-blocking pipe that is full. */
const RETRY_MS = 5;
const LINE_FEED = 0x0a;

/**
 * Writes a text as UTF-8, and waits for the reader of a full pipe, also of a non-blocking one: the
 * program that made the pipe may have set `O_NONBLOCK`. Raises any other error of `writeSync`; a
 * part may have been written.
 */
export function writeAll(
  target: { writeSync(bytes: Uint8Array): number },
  text: string,
): void {
  for (let rest = new TextEncoder().encode(text); rest.length > 0;) {
    try {
      rest = rest.subarray(target.writeSync(nextWrite(rest)));
    } catch (error) {
      if (!(error instanceof Deno.errors.WouldBlock)) throw error;
      sleep(RETRY_MS);
    }
  }
}

/**
 * Returns the bytes of the next write, which are whole lines if possible. Stdout is line-buffered, so it
 * writes an incomplete last line separately, and that could fail after the other lines were written.
 */
function nextWrite(rest: Uint8Array): Uint8Array {
  const bytes = rest.subarray(0, WRITE_MAX_BYTES);
  return bytes.subarray(0, bytes.lastIndexOf(LINE_FEED) + 1 || bytes.length);
}

/**
 * Writes a text to stdout. If the reader has closed it, the program ends without a message, as
 * SIGPIPE would end it. Raises `HostError` if the text cannot be written, as on a full disk.
 */
export function printOut(text: string): void {
  try {
    writeAll(Deno.stdout, text);
  } catch (cause) {
    if (cause instanceof Deno.errors.BrokenPipe) Deno.exit(BROKEN_PIPE_STATUS);
    const reason = errorText(cause);
    throw new HostError(
      `cannot write to stdout: ${reason.replace(/ \(os error \d+\)/, "")}; the output is truncated`,
      { cause },
    );
  }
}

/** Writes a text to stderr. Never throws: a message that cannot be written must not end a command. */
export function printMessage(text: string): void {
  try {
    writeAll(Deno.stderr, text);
  } catch {
    // Its reader closed it, or the disk is full.
  }
}

/** Blocks the program. */
export function sleep(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}

/** The width of stderr's terminal; undefined if stderr is not a terminal, or the width is unknown. */
export function messageColumns(): number | undefined {
  try {
    return (Deno.stderr.isTerminal() && Deno.consoleSize().columns) || undefined;
  } catch {
    // The terminal has been closed.
    return undefined;
  }
}
