/**
 * A line on stderr that is redrawn in place, for progress.
 * @module
 */
import type { Timers } from "../runtime/runtime.ts";
import { cutText } from "../status/text/display_width.ts";

/** Moves to the start of the line and erases it: ECMA-48, sections 8.3.15 (CR) and 8.3.41 (EL). */
const ERASE_LINE = "\r\x1b[K";
/** Time between two redraws. */
const REDRAW_MS = 100;
const DEFAULT_COLUMNS = 80;

/** Options of `RedrawnLine`. */
export interface RedrawnLineOptions {
  /** Whether stderr is a terminal; otherwise nothing is written. */
  readonly live: boolean;
  /** Writes to stderr. */
  readonly write: (text: string) => void;
  readonly timers: Timers;
  /** The text, read at each redraw. */
  readonly text: () => string;
  /** The width of the terminal, if it is known. A wider line could not be redrawn. */
  readonly columns?: number | undefined;
}

/** A line that is drawn from `start` to `stop`. */
export class RedrawnLine {
  readonly #options: RedrawnLineOptions;
  #cancel: (() => void) | undefined;

  constructor(options: RedrawnLineOptions) {
    this.#options = options;
  }

  /** Draws the line now and every 100 ms. */
  start(): void {
    const { live, write, text, timers, columns = DEFAULT_COLUMNS } = this.#options;
    if (!live) return;
    write(ERASE_LINE + cutText(text(), columns - 1));
    this.#cancel = timers.after(REDRAW_MS, () => this.start());
  }

  /** Erases the line for what `print` writes; the next redraw puts it below that. */
  above(print: () => void): void {
    if (this.#cancel !== undefined) this.#options.write(ERASE_LINE);
    print();
  }

  /** Erases the line. */
  stop(): void {
    if (this.#cancel === undefined) return;
    this.#cancel();
    this.#cancel = undefined;
    this.#options.write(ERASE_LINE);
  }
}
