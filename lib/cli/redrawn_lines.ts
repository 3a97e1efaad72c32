/**
 * Lines on stderr that are redrawn in place, for progress.
 * @module
 */
import type { Timers } from "../base/platform/runtime.ts";
import { cutText } from "../model/views/text/display_width.ts";

/** Moves to the start of the line and erases it: ECMA-48, sections 8.3.15 (CR) and 8.3.41 (EL). */
const ERASE_LINE = "\r\x1b[K";
/** Moves up by one line and erases it: section 8.3.22 (CUU). */
const ERASE_ABOVE = "\x1b[A\x1b[K";
/** Time between two redraws. */
const REDRAW_MS = 100;
/** The width of a terminal that states none. */
export const DEFAULT_COLUMNS = 80;

export interface RedrawnLinesOptions {
  /** Whether stderr is a terminal; otherwise nothing is written. */
  readonly live: boolean;
  /** Writes to stderr. */
  readonly write: (text: string) => void;
  readonly timers: Timers;
  /** Read at each redraw. */
  readonly lines: () => readonly string[];
  /** The width of the terminal, if it is known. A wider line could not be redrawn. */
  readonly columns?: number | undefined;
}

/** Lines that are drawn from `start` to `stop`. */
export class RedrawnLines {
  readonly #options: RedrawnLinesOptions;
  #cancel: (() => void) | undefined;
  /** The number of drawn lines above the cursor's line. */
  #linesAbove = 0;

  constructor(options: RedrawnLinesOptions) {
    this.#options = options;
  }

  /** Draws the lines now and every 100 ms. */
  start(): void {
    const { live, write, timers, columns = DEFAULT_COLUMNS } = this.#options;
    if (!live) return;
    const lines = this.#options.lines().map((line) => cutText(line, columns - 1));
    write(this.#erase() + lines.join("\n"));
    this.#linesAbove = lines.length - 1;
    this.#cancel = timers.after(REDRAW_MS, () => this.start());
  }

  /** Erases the lines, and calls `print`. The next redraw puts the lines below that output. */
  above(print: () => void): void {
    if (this.#cancel !== undefined) this.#options.write(this.#erase());
    print();
  }

  /** Erases the lines. */
  stop(): void {
    if (this.#cancel === undefined) return;
    this.#cancel();
    this.#cancel = undefined;
    this.#options.write(this.#erase());
  }

  /** The codes that erase all that is drawn. */
  #erase(): string {
    const codes = ERASE_LINE + ERASE_ABOVE.repeat(this.#linesAbove);
    this.#linesAbove = 0;
    return codes;
  }
}
