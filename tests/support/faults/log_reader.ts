/**
 * Puts a process between a daemon and the test that reads the daemon's log, and stops it, as a
 * pager or a terminal after Control-S does.
 * @module
 */
import { join } from "@std/path";
import type { CommandLine } from "../process.ts";

/** Gives the pipe of stderr the smallest size, so that few lines fill it (`F_SETPIPE_SZ`). */
const SMALL_PIPE = "use Fcntl; fcntl(STDERR, 1031, 4096) or die";
/** Makes stderr non-blocking, as a program that shares the pipe may do. */
const NON_BLOCKING = "fcntl(STDERR, F_SETFL, O_WRONLY | O_NONBLOCK) or die";

/** What is missing to run a `LogReader` here; `undefined` if nothing is. */
export function missingForLogReader(): string | undefined {
  try {
    new Deno.Command("perl", { args: ["-e", "1"] }).outputSync();
    return undefined;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return "perl";
    throw error;
  }
}

/** A reader of a daemon's log. Disposing of it lets it go on, so that it ends with the daemon. */
export class LogReader implements Disposable {
  readonly #folder: string;

  /** Keeps its files in `folder`. */
  constructor(options: { folder: string }) {
    this.#folder = options.folder;
  }

  /** Returns how to change a command line so that it writes stderr to this reader. */
  readBy(options: { nonBlocking?: boolean } = {}): (line: CommandLine) => CommandLine {
    const [pipe, pid] = [join(this.#folder, "log-pipe"), this.#pidFile];
    const settings = [SMALL_PIPE, ...(options.nonBlocking ? [NON_BLOCKING] : []), "exec @ARGV"];
    const script = `mkfifo '${pipe}'; cat '${pipe}' >&2 & echo $! > '${pid}'
      exec perl -e '${settings.join("; ")}' "$@" 2>'${pipe}'`;
    return (line) => ({
      ...line,
      program: "/bin/sh",
      args: ["-c", script, "sh", line.program, ...line.args],
    });
  }

  /** Reads nothing until `resume`. */
  stop(): void {
    Deno.kill(this.#pid, "SIGSTOP");
  }

  /** Reads on. */
  resume(): void {
    Deno.kill(this.#pid, "SIGCONT");
  }

  [Symbol.dispose](): void {
    try {
      this.resume();
    } catch (error) {
      // It has ended, or was never started.
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }

  get #pidFile(): string {
    return join(this.#folder, "log-reader-pid");
  }

  get #pid(): number {
    return Number(Deno.readTextFileSync(this.#pidFile));
  }
}
