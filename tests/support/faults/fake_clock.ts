/**
 * Sets the wall clock of processes with libfaketime, also while they run. Their monotonic clocks go on
 * as they are, so that a step forward looks as after a suspension of the machine.
 * @module
 */
import type { CommandLine } from "../process.ts";

/** Where Debian's package `libfaketime` puts the library, on each architecture. */
const LIBRARIES = ["x86_64", "aarch64"]
  .map((machine) => `/usr/lib/${machine}-linux-gnu/faketime/libfaketime.so.1`);

function library(): string | undefined {
  return LIBRARIES.find((path) => {
    try {
      return Deno.statSync(path).isFile;
    } catch {
      return false;
    }
  });
}

/** What is missing here to fake clocks, for people; undefined if nothing is. */
export function missingForClocks(): string | undefined {
  return library() === undefined ? "libfaketime" : undefined;
}

/** The wall clock of the processes whose command lines it wraps. Disposing of it removes its file. */
export class FakeClock implements Disposable {
  readonly #file = Deno.makeTempFileSync({ prefix: "gossipcheck-clock-" });

  /** Begins with the right time. */
  constructor() {
    this.set(0);
  }

  /** Changes a command line so that its process has this clock. */
  readonly wrap = (line: CommandLine): CommandLine => ({
    ...line,
    environment: {
      ...line.environment,
      LD_PRELOAD: library() ?? "",
      FAKETIME_TIMESTAMP_FILE: this.#file,
      FAKETIME_NO_CACHE: "1",
      DONT_FAKE_MONOTONIC: "1",
    },
  });

  /** Sets the clock ahead of the right time, or back if `aheadMs` is negative. */
  set(aheadMs: number): void {
    const seconds = aheadMs / 1_000;
    // A reader must never see a part of it.
    const next = `${this.#file}.next`;
    Deno.writeTextFileSync(next, `${seconds < 0 ? "" : "+"}${seconds}\n`);
    Deno.renameSync(next, this.#file);
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.#file);
  }
}
