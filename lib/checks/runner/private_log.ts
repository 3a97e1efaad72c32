/**
 * A log on the member for service output that may quote a file with `secret: true`. Other members store
 * results too, so a result contains only the path of this log. The role `admin` can read it with `gcheck
 * fetch`. The member verifies and audits a fetch like a command, and no node stores the file in transit.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { quoteWord } from "../../base/quote.ts";
import type { AppendFile, Clock } from "../../base/platform/runtime.ts";

/** The size at which the file is rotated. */
const FILE_MAX_BYTES = 128 * 1024;
const WHY = "since it may quote a file with secret: true";

/** The line in a result if the output could not be written to a private log. */
export const UNKEPT_OUTPUT = `its output is not kept, ${WHY}`;

export interface PrivateLogOptions {
  readonly node: string;
  readonly path: string;
  /** Raises `HostError`. */
  readonly open: (path: string) => AppendFile;
  readonly clock: Clock;
}

/** The private log of one node. Its file is created by the first entry. */
export class PrivateLog {
  readonly #options: PrivateLogOptions;

  constructor(options: PrivateLogOptions) {
    this.#options = options;
  }

  /** Appends redacted output under a heading. Returns the line that replaces the output in the result. */
  keep(heading: string, output: string): string {
    const { node, path, open, clock } = this.#options;
    const lines = output.trimEnd().split("\n").map((line) => `  | ${printable(line)}\n`);
    const time = new Date(clock.wallMs()).toISOString();
    let file: AppendFile | undefined;
    try {
      file = open(path);
      // Rotate before writing, so that the new entry is in the file that the result names.
      if (file.append("") > FILE_MAX_BYTES) file.rotate();
      file.append(`${time} ${printable(heading)}:\n${lines.join("")}`);
    } catch (error) {
      if (error instanceof HostError) return UNKEPT_OUTPUT;
      throw error;
    } finally {
      file?.close();
    }
    const command = `gcheck fetch -nodes ${quoteWord(node)} ${quoteWord(path)} .`;
    return `its output stays on the member, ${WHY}; to get it, run: ${command}`;
  }
}
