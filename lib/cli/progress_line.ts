/**
 * The progress line of a batch on stderr, redrawn in place. A roll-out has a further line for each phase.
 * @module
 */
import type { Clock, Timers } from "../runtime/runtime.ts";
import type { RolloutStanding } from "../model/progress.ts";
import { cutText } from "../status/text/display_width.ts";
import { phaseLines } from "../status/text/phases.ts";
import { type BatchCounts, skippedCount } from "../status/verdict.ts";

/** Moves to the start of the line and erases it: ECMA-48, sections 8.3.15 (CR) and 8.3.41 (EL). */
const ERASE_LINE = "\r\x1b[K";
/** Moves up by one line and erases it: section 8.3.22 (CUU). */
const ERASE_ABOVE = "\x1b[A\x1b[K";
const INDENT = "  ";
/** Time between two redraws. */
const REDRAW_MS = 100;
const DEFAULT_COLUMNS = 80;

/** Options of `ProgressLine`. */
export interface ProgressLineOptions {
  /** Whether stderr is a terminal; otherwise nothing is written. */
  readonly live: boolean;
  /** Writes to stderr. */
  readonly write: (text: string) => void;
  /** For the elapsed time. */
  readonly clock: Clock;
  /** For redrawing while no results arrive. */
  readonly timers: Timers;
  /** The counts to show, read at each redraw. */
  readonly counts: () => BatchCounts;
  /** The state of the roll-out, read at each redraw; undefined for a batch without stages. */
  readonly rollout: () => RolloutStanding | undefined;
  /** The width of the terminal, if it is known. A wider line could not be redrawn. */
  readonly columns?: number | undefined;
}

/** A progress line that is drawn from `start` to `stop`. */
export class ProgressLine {
  readonly #options: ProgressLineOptions;
  readonly #startMs: number;
  /** What each member of a roll-out does now, and since when. */
  readonly #phases = new Map<string, { readonly phase: string; readonly sinceMs: number }>();
  #cancel: (() => void) | undefined;
  /** The lines on the screen above that of the cursor. */
  #linesAbove = 0;

  /** Draws nothing yet; the elapsed time counts from here. */
  constructor(options: ProgressLineOptions) {
    this.#options = options;
    this.#startMs = options.clock.nowMs();
  }

  /** Notes what a member has done for `ageMs`, such as `rebooting`; no phase if it does nothing. */
  setPhase(node: string, phase?: string, ageMs = 0): void {
    if (phase === undefined) this.#phases.delete(node);
    else if (phase !== this.#phases.get(node)?.phase) {
      this.#phases.set(node, { phase, sinceMs: this.#options.clock.nowMs() - ageMs });
    }
  }

  /** Draws the line now and every 100 ms. */
  start(): void {
    if (!this.#options.live) return;
    const lines = this.lines();
    this.#options.write(this.#erase() + lines.join("\n"));
    this.#linesAbove = lines.length - 1;
    this.#cancel = this.#options.timers.after(REDRAW_MS, () => this.start());
  }

  /** Erases the line for what `print` writes; the next redraw puts it below that. */
  above(print: () => void): void {
    if (this.#cancel !== undefined) this.#options.write(this.#erase());
    print();
  }

  /** Erases the line. */
  stop(): void {
    if (this.#cancel === undefined) return;
    this.#cancel();
    this.#cancel = undefined;
    this.#options.write(this.#erase());
  }

  /** What is drawn now. */
  lines(): string[] {
    const { counts, rollout, clock, columns = DEFAULT_COLUMNS } = this.#options;
    const now = counts();
    const staged = rollout();
    const skipped = skippedCount(now);
    const text = [
      `${now.answered}/${now.nodes} answered`,
      ...(now.unreached === 0 ? [] : [`${now.unreached} unreached`]),
      ...(now.refused === 0 ? [] : [`${now.refused} refused`]),
      ...(skipped === 0 ? [] : [`${skipped} skipped`]),
      `${now.notPassing} failing`,
      ...(now.repaired === 0 ? [] : [`${now.repaired} repaired`]),
      ...(staged === undefined ? [] : [`stage ${staged.stage}/${staged.stages}`]),
      `${((clock.nowMs() - this.#startMs) / 1_000).toFixed(1)}s`,
    ].join(", ");
    const members = Array.from(
      staged ? this.#phases : [],
      ([node, { phase, sinceMs }]) => ({ node, phase, ageMs: clock.nowMs() - sinceMs }),
    );
    const phases = phaseLines(members, columns - 1 - INDENT.length).map((line) => INDENT + line);
    return [text, ...phases].map((line) => cutText(line, columns - 1));
  }

  /** The codes that erase all that is drawn. */
  #erase(): string {
    const codes = ERASE_LINE + ERASE_ABOVE.repeat(this.#linesAbove);
    this.#linesAbove = 0;
    return codes;
  }
}
