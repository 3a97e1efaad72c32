/**
 * The matching lines of a log that still count, in bounded space.
 * @module
 */
import { extractWords } from "../../model/log_reason.ts";
import { KEPT_LINES_MAX, type LineMatches } from "./matching_lines.ts";

/** The period is divided into this many steps; a line counts for up to one step too long. */
const STEPS = 100;

/** Times are Unix milliseconds at which lines were read. */
export interface RecentLines {
  /** The oldest first; each has the lines from `fromMs` to `atMs`. */
  readonly counts: readonly { fromMs: number; atMs: number; count: number }[];
  /** The newest line for each of the last different words, in the order in which these appeared. */
  readonly lines: readonly { atMs: number; text: string }[];
}

/** No lines. */
export const NO_LINES: RecentLines = { counts: [], lines: [] };

/** Adds the lines of a run, and drops those that are older than `withinMs`. */
export function addLines(
  recent: RecentLines,
  matches: LineMatches,
  { nowMs, withinMs }: { readonly nowMs: number; readonly withinMs: number },
): RecentLines {
  // After the clock was set back, a line must not count until its time returns.
  const current = <T extends { atMs: number }>(all: readonly T[]) =>
    all.filter(({ atMs }) => nowMs - atMs < withinMs)
      .map((each) => ({ ...each, atMs: Math.min(each.atMs, nowMs) }));
  const counts = current(recent.counts);
  if (matches.count > 0) {
    const last = counts.at(-1);
    if (last !== undefined && Math.abs(nowMs - last.fromMs) < withinMs / STEPS) {
      Object.assign(last, { atMs: nowMs, count: last.count + matches.count });
    } else counts.push({ fromMs: nowMs, atMs: nowMs, count: matches.count });
  }
  const all = [...current(recent.lines), ...matches.lines.map((text) => ({ atMs: nowMs, text }))];
  const byWords = new Map(all.map((line) => [extractWords(line.text), line]));
  return { counts, lines: [...byWords.values()].slice(-KEPT_LINES_MAX) };
}

/** The number of lines. */
export function countLines({ counts }: RecentLines): number {
  return counts.reduce((sum, { count }) => sum + count, 0);
}
