/**
 * The matching lines of a log that still count, in bounded space, and which of them a reason quotes.
 * @module
 */
import { countFitting } from "../../../base/lists.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { extractWords, type QuotedLines } from "../../../model/log_reason.ts";
import type { LineMatches } from "./matching_lines.ts";
import { extractWording, isTemplate, Wordings } from "./wordings.ts";

/** The window is divided into this many buckets, so a line may count for up to one bucket too long. */
const STEPS = 100;
/** Number of wordings that are remembered. */
const KEPT_MAX = 200;
/** New wordings within this time form one _burst_. A single alert update may have to report all of them. */
const BURST_MS = 5 * 60_000;
/** A reason quotes this many lines, or more if a burst has more. */
const QUOTED_LINES = 3;
/** Leaves room in a reason for the path, and for lost lines. */
const QUOTED_MAX_BYTES = 1_400;

/** The example line of a wording. Times are when lines were read, in Unix milliseconds. */
export interface KeptLine {
  /** When the wording was last read. */
  readonly atMs: number;
  readonly text: string;
  /** If absent, it is the wording of `text`. */
  readonly wording?: string;
  /** When the wording was first read. */
  readonly sinceMs?: number;
}

/** What a check remembers of the lines. */
export interface RecentLines {
  /** The oldest first; each has the lines from `fromMs` to `atMs`. */
  readonly counts: readonly { fromMs: number; atMs: number; count: number }[];
  /**
   * One line for each known wording, including expired ones. The last element is the _news_: the first line
   * with a new wording in the latest run that had any. The other new lines of that run precede it, in reverse
   * order.
   */
  readonly lines: readonly KeptLine[];
}

/** The time of a run, and the fields `within` and `count` of its check. */
export interface LineWindow {
  readonly nowMs: number;
  readonly withinMs: number;
  readonly allowed: number;
}

/** No lines. */
export const NO_LINES: RecentLines = { counts: [], lines: [] };

/** Adds the lines of a run, and stops counting those that are older than `withinMs`. */
export function addLines(
  recent: RecentLines,
  matches: LineMatches,
  window: LineWindow,
): RecentLines {
  const { nowMs, withinMs, allowed } = window;
  const counts = recent.counts.filter((each) => isCurrent(each, window))
    .map((each) => notAfter(each, nowMs));
  if (matches.count > 0) {
    const last = counts.at(-1);
    if (last !== undefined && Math.abs(nowMs - last.fromMs) < withinMs / STEPS) {
      Object.assign(last, { atMs: nowMs, count: last.count + matches.count });
    } else counts.push({ fromMs: nowMs, atMs: nowMs, count: matches.count });
  }
  // Remember all wordings while the check fails. Keep the news even longer, since its alert may still be
  // open.
  const wasFailing = countLines(recent) > allowed;
  const known = recent.lines
    .filter((line) => wasFailing || isCurrent(line, window) || line === recent.lines.at(-1))
    .map((line) => notAfter(line, nowMs));
  return { counts, lines: dropOldest(mergeLines(known, matches.lines, nowMs)) };
}

function mergeLines(
  known: readonly KeptLine[],
  found: LineMatches["lines"],
  nowMs: number,
): KeptLine[] {
  const kept = new Map(known.map((line) => [line.wording ?? extractWording(line.text), line]));
  const wordings = new Wordings(kept.keys());
  const added = new Map<string, KeptLine>();
  for (const { wording: own, first, last } of found) {
    const wording = wordings.add(own);
    const before = kept.get(wording);
    if (before === undefined) {
      const text = isTemplate(wording) ? last : first;
      if (!added.has(wording)) added.set(wording, { atMs: nowMs, text, wording, sinceMs: nowMs });
      continue;
    }
    // Keep the first quote stable: the notification sender would treat a different name in it as news.
    const staysQuoted = before === known.at(-1) && extractWords(last) !== extractWords(before.text);
    kept.set(wording, { ...before, atMs: nowMs, text: staysQuoted ? before.text : last, wording });
  }
  const { templates = [], news = [] } = Object.groupBy(
    added.values(),
    ({ wording }) => isTemplate(wording!) ? "templates" : "news",
  );
  return [...templates, ...kept.values(), ...news.reverse()];
}

/**
 * Evicts the least recently seen wordings. Among the new wordings of one run, the later ones are evicted
 * first.
 */
function dropOldest(lines: readonly KeptLine[]): readonly KeptLine[] {
  if (lines.length <= KEPT_MAX) return lines;
  const dropped = new Set(
    lines.slice(0, -1).sort((a, b) => a.atMs - b.atMs).slice(0, 1 - KEPT_MAX),
  );
  return lines.filter((line) => !dropped.has(line));
}

/** The number of lines. */
export function countLines({ counts }: RecentLines): number {
  return counts.reduce((sum, { count }) => sum + count, 0);
}

/**
 * The lines for a reason: the news, the first line of its burst, the rest of the burst, and then the
 * lines that were read last.
 */
export function selectQuotes({ lines }: RecentLines, window: LineWindow): QuotedLines {
  const current = lines.filter((line) => isCurrent(line, window)).reverse();
  const news = current[0] === lines.at(-1) ? current[0] : undefined;
  const burst = current.filter(({ wording = "", sinceMs = -Infinity }) =>
    !isTemplate(wording) && (news?.sinceMs ?? Infinity) - sinceMs < BURST_MS
  );
  const start = burst.find(({ sinceMs }) => sinceMs === burst.at(-1)!.sinceMs);
  const wanted = new Set([news, start, ...burst].filter((line) => line !== undefined));
  for (const line of current.sort((a, b) => b.atMs - a.atMs)) {
    if (wanted.size < QUOTED_LINES) wanted.add(line);
  }
  const texts = Array.from(wanted, ({ text }) => text);
  const quotedBytes = (text: string) => utf8Length(`${JSON.stringify(text)}, `);
  const quoted = texts.slice(0, Math.max(1, countFitting(texts, QUOTED_MAX_BYTES, quotedBytes)));
  return { lines: quoted, hasNews: news !== undefined, omitted: wanted.size - quoted.length };
}

function isCurrent({ atMs }: { atMs: number }, { nowMs, withinMs }: LineWindow): boolean {
  return nowMs - atMs < withinMs;
}

/** Clamps a time to now. Otherwise a line would count for too long after the clock was set back. */
function notAfter<T extends { atMs: number }>(each: T, nowMs: number): T {
  return { ...each, atMs: Math.min(each.atMs, nowMs) };
}
