/**
 * The progress line of a batch on stderr, redrawn in place. A roll-out has a further line for each phase.
 * @module
 */
import type { Clock } from "../base/platform/runtime.ts";
import type { RolloutStanding } from "../model/progress.ts";
import { cutText } from "../model/views/text/display_width.ts";
import { phaseLines } from "../model/views/text/phases.ts";
import { type BatchCounts, skippedCount } from "../model/views/verdict.ts";
import { DOWN } from "../model/views/view/labels.ts";
import { DEFAULT_COLUMNS, RedrawnLines, type RedrawnLinesOptions } from "./redrawn_lines.ts";

const INDENT = "  ";

export interface ProgressLineOptions extends Omit<RedrawnLinesOptions, "lines"> {
  /** For the elapsed time. */
  readonly clock: Clock;
  /** The counts to show, read at each redraw. */
  readonly counts: () => BatchCounts;
  /** The state of the roll-out, read at each redraw; undefined for a batch without stages. */
  readonly rollout: () => RolloutStanding | undefined;
  /** In a dry run, members that do not pass are shown as "differing", since they may only need a change. */
  readonly isDryRun?: boolean;
  /** Further lines, read at each redraw. */
  readonly details?: (() => readonly string[]) | undefined;
}

/** A progress line that is drawn from `start` to `stop`. */
export class ProgressLine extends RedrawnLines {
  readonly #options: ProgressLineOptions;
  readonly #startMs: number;
  /** What each member of a roll-out does now, and since when. */
  readonly #phases = new Map<string, { readonly phase: string; readonly sinceMs: number }>();

  /** Draws nothing yet; the elapsed time counts from here. */
  constructor(options: ProgressLineOptions) {
    super({ ...options, lines: () => this.lines() });
    this.#options = options;
    this.#startMs = options.clock.nowMs();
  }

  /** Records a member's phase, such as `rebooting`, which began `ageMs` ago. Without a phase, it is idle. */
  setPhase(node: string, phase?: string, ageMs = 0): void {
    if (phase === undefined) this.#phases.delete(node);
    else if (phase !== this.#phases.get(node)?.phase) {
      this.#phases.set(node, { phase, sinceMs: this.#options.clock.nowMs() - ageMs });
    }
  }

  /** What is drawn now. */
  lines(): string[] {
    const { counts, rollout, clock, isDryRun, columns = DEFAULT_COLUMNS } = this.#options;
    const now = counts();
    const staged = rollout();
    const skipped = skippedCount(now);
    const text = [
      `${now.answered}/${now.nodes} answered`,
      ...(now.unreached === 0 ? [] : [`${now.unreached} ${DOWN}`]),
      ...(now.refused === 0 ? [] : [`${now.refused} refused`]),
      ...(skipped === 0 ? [] : [`${skipped} skipped`]),
      `${now.notPassing} ${isDryRun ? "differing" : "failing"}`,
      ...(now.repaired === 0 ? [] : [`${now.repaired} repaired`]),
      ...(staged === undefined ? [] : [`stage ${staged.stage}/${staged.stages}`]),
      `${((clock.nowMs() - this.#startMs) / 1_000).toFixed(1)}s`,
    ].join(", ");
    const members = Array.from(
      staged ? this.#phases : [],
      ([node, { phase, sinceMs }]) => ({ node, phase, ageMs: clock.nowMs() - sinceMs }),
    );
    const phases = phaseLines(members, columns - 1 - INDENT.length).map((line) => INDENT + line);
    const details = this.#options.details?.().map((line) => INDENT + line) ?? [];
    return [text, ...details, ...phases].map((line) => cutText(line, columns - 1));
  }
}
