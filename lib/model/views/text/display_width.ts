/**
 * The width of a string on a terminal, and cutting a string to a width.
 * @module
 */
import { stringWidth } from "../../../base/npm/string_width.ts";

/** Minimum width for a prefix, an ellipsis and the part in which names differ. */
const DISTINCT_MIN_COLUMNS = 4;

/** The number of columns that a text takes. Plain ASCII needs no library, whose load takes milliseconds. */
export function displayWidth(text: string): number {
  return /^[ -~\u2026]*$/.test(text) ? text.length : stringWidth(text);
}

/** The text if it fits; else its start, without part of a character, and `…`. */
export function cutText(text: string, maxColumns: number): string {
  if (displayWidth(text) <= maxColumns) return text;
  let start = "";
  let width = 0;
  for (const character of charactersOf(text)) {
    width += displayWidth(character);
    if (width > maxColumns - 1) break;
    start += character;
  }
  return `${start.replace(/[\s,]+$/, "")}…`;
}

/**
 * Truncates names as `cutText` does. If two names would become equal, their common prefix is shortened
 * instead: `base/file /etc/nginx/a.conf` becomes `base/fil…a.conf`. Returns each name's short form.
 */
export function cutNames(names: Iterable<string>, maxColumns: number): Map<string, string> {
  const short = new Map<string, string>();
  for (const [cut, same] of Map.groupBy(new Set(names), (name) => cutText(name, maxColumns))) {
    if (same.length === 1 || maxColumns < DISTINCT_MIN_COLUMNS) {
      for (const name of same) short.set(name, cut);
      continue;
    }
    const skipped = skippedStart(same, Math.floor(maxColumns / 4));
    const ends = same.map((name) => name.slice(skipped.length));
    const widest = ends.reduce((most, end) => Math.max(most, displayWidth(end)), 0);
    const start = cutText(`${skipped}…`, Math.max(Math.floor(maxColumns / 3), maxColumns - widest));
    const shortEnds = cutNames(ends, maxColumns - displayWidth(start));
    same.forEach((name, index) => short.set(name, start + shortEnds.get(ends[index]!)));
  }
  return short;
}

/**
 * The common prefix of some names. If it ends in a partial word of up to `kept` letters, that part is
 * excluded.
 */
function skippedStart(names: readonly string[], kept: number): string {
  let common = "";
  for (const character of charactersOf(names[0]!)) {
    if (!names.every((name) => name.startsWith(character, common.length))) break;
    common += character;
  }
  return common.replace(new RegExp(`(?<=[^a-z\\d])[a-z\\d]{1,${kept}}$`, "i"), "");
}

/** Splits a string into graphemes, which may consist of several code points. */
function charactersOf(text: string): Iterable<string> {
  // A segmenter is slow to create.
  if (/^[ -~\u2026]*$/.test(text)) return text;
  return Array.from(new Intl.Segmenter("en").segment(text), ({ segment }) => segment);
}
