/**
 * Runs a program on a pseudo-terminal, with script(1) of util-linux.
 *
 *     const { code, screen } = await runOnTerminal(commandOf("gcheck", ["list-members"]));
 *
 *     await using session = new TerminalSession(commandOf("gcheck", ["run", "sleep 60"]));
 *     await session.waitFor(/answered/);
 *     await session.type(CONTROL_C);
 *     const { code, screen } = await session.ended();
 * @module
 */
import { type CommandLine, eventually } from "./process.ts";
import { PATIENCE_MS } from "./process_events.ts";

/** The key that makes the terminal send SIGINT. */
export const CONTROL_C = "\x03";

/** Options of a pseudo-terminal. */
export interface TerminalOptions {
  /** Its width. Default 80. */
  readonly columns?: number;
  /** Redirections of the shell that take streams off the terminal, such as `</dev/null`. */
  readonly redirect?: string;
}

/** The exit code of a program, and what its terminal shows at the end. */
export interface TerminalResult {
  readonly code: number;
  /** Stdout and stderr, without colors and erased lines; lines end in `\n`. */
  readonly screen: string;
}

/** A program whose stdin, stdout and stderr are a terminal. Disposing of it kills it. */
export class TerminalSession implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  readonly #keys: WritableStreamDefaultWriter<Uint8Array>;
  readonly #read: Promise<void>;
  /** All that the program has written, with escape sequences. */
  raw = "";

  constructor(line: CommandLine, { columns = 80, redirect = "" }: TerminalOptions = {}) {
    const words = [line.program, ...line.args].map((word) => `'${word.replaceAll("'", "'\\''")}'`);
    const command = `stty cols ${columns} rows 24; exec ${words.join(" ")} ${redirect}`;
    this.#child = new Deno.Command("script", {
      args: ["-qefc", command, "/dev/null"],
      env: { SHELL: "/bin/sh", TERM: "xterm", ...line.environment },
      ...(line.directory !== undefined && { cwd: line.directory }),
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    this.#keys = this.#child.stdin.getWriter();
    this.#read = this.#child.stdout.pipeThrough(new TextDecoderStream()).pipeTo(
      new WritableStream({
        write: (text) => {
          this.raw += text;
        },
      }),
    );
  }

  /** What the terminal shows. */
  get screen(): string {
    // deno-lint-ignore no-control-regex -- escape sequences are what it removes
    const plain = this.raw.replaceAll("\r\n", "\n").replace(/\x1b\[[\d;]*m/g, "");
    const lines: string[] = [];
    for (const line of plain.split("\n")) {
      const erasedAbove = line.split("\x1b[A").length - 1;
      lines.splice(lines.length - erasedAbove, erasedAbove, line.split("\x1b[K").at(-1)!);
    }
    return lines.join("\n");
  }

  /** Waits until the terminal shows a text. */
  async waitFor(pattern: RegExp): Promise<void> {
    await eventually(() => {
      if (!pattern.test(this.screen)) throw new Error(`no ${pattern} in:\n${this.screen}`);
    }, { timeoutMs: PATIENCE_MS });
  }

  /** Presses keys. */
  async type(keys: string): Promise<void> {
    await this.#keys.write(new TextEncoder().encode(keys));
  }

  /** Waits for the end of the program; kills it after `timeoutMs`. */
  async ended(timeoutMs: number = PATIENCE_MS): Promise<TerminalResult> {
    const timer = setTimeout(() => this.#kill(), timeoutMs);
    const { code } = await this.#child.status;
    clearTimeout(timer);
    await this.#read;
    return { code, screen: this.screen };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill();
    await this.ended();
    await this.#keys.close().catch(() => {});
  }

  /** The program gets SIGHUP when its terminal closes. */
  #kill(): void {
    try {
      this.#child.kill("SIGKILL");
    } catch (error) {
      // It has ended.
      if (!(error instanceof TypeError || error instanceof Deno.errors.NotFound)) throw error;
    }
  }
}

/** Runs a program on a terminal to its end. */
export async function runOnTerminal(
  line: CommandLine,
  options: TerminalOptions = {},
): Promise<TerminalResult> {
  await using session = new TerminalSession(line, options);
  return await session.ended();
}

/** A screen with each message on one line, as a pipe gets it. */
export function unwrapped(screen: string): string {
  return screen.replaceAll("\n    ", " ");
}
