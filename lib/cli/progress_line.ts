/**
 * The progress line of a batch on stderr, redrawn in place.
 * @module
 */
import type { Clock, Timers } from "../runtime/runtime.ts";
import type { RolloutStanding } from "../model/progress.ts";
import { printable } from "../base/printable.ts";
import { nameOrCount } from "../status/headline.ts";
import { cutText } from "../status/text/display_width.ts";
import { ageText } from "../status/text/times.ts";
import { type BatchCounts, skippedCount } from "../status/verdict.ts";

/** Moves to the start of the line and erases it: ECMA-48, sections 8.3.15 (CR) and 8.3.41 (EL). */
const ERASE_LINE = "\r\x1b[K";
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

  /** Draws nothing yet; the elapsed time counts from here. */
  constructor(options: ProgressLineOptions) {
    this.#options = options;
    this.#startMs = options.clock.nowMs();
  }

  /** Notes what a member does, such as `rebooting`; `undefined` if it does nothing. */
  setPhase(node: string, phase: string | undefined): void {
    if (phase === undefined) this.#phases.delete(node);
    else if (phase !== this.#phases.get(node)?.phase) {
      this.#phases.set(node, { phase, sinceMs: this.#options.clock.nowMs() });
    }
  }

  /** Draws the line now and every 100 ms. */
  start(): void {
    if (!this.#options.live) return;
    this.#options.write(ERASE_LINE + this.#text());
    this.#cancel = this.#options.timers.after(REDRAW_MS, () => this.start());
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

  #text(): string {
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
    return cutText([text, ...staged ? this.#phaseTexts() : []].join("; "), columns - 1);
  }

  /** For each phase, its members and the longest of their times: `web-1 rebooting 40s`. */
  #phaseTexts(): string[] {
    const nowMs = this.#options.clock.nowMs();
    return Array.from(Map.groupBy(this.#phases, ([, { phase }]) => phase), ([phase, same]) => {
      const sinceMs = same.reduce((first, [, { sinceMs }]) => Math.min(first, sinceMs), nowMs);
      const members = printable(nameOrCount(same.map(([node]) => node)));
      return `${members} ${phase} ${ageText(nowMs - sinceMs)}`;
    });
  }
}
