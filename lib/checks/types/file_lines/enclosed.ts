/**
 * Recognizes the start of a value, and finds the end of one that begins with a quote or a bracket.
 * @module
 */
import { measureIndent } from "./ini.ts";
import type { TextLine } from "./lines.ts";

/** Matches `key = ` or `key: `. */
export const ASSIGNMENT: RegExp = /^[ \t]*(?:export +)?["'$]?[\w.-]+["']?[ \t]*(?:=|:(?!\S))[ \t]*/;
/** Matches the first line of a service in master.cf. */
export const POSTFIX_SERVICE: RegExp =
  /^[^\s#]+\s+(?:inet|unix|unix-dgram|fifo|pass)(?:\s+[yn-]){3}\s/;
const CLOSERS: Readonly<Record<string, string>> = { "[": "]", "{": "}", "(": ")" };

/** The quote or bracket that begins the value of a setting, if the line does not close it. */
export function findOpener(text: string): string | undefined {
  const start = ASSIGNMENT.exec(text)?.[0].length;
  const value = start === undefined ? "" : text.slice(start);
  const opener = /^(?:"""|'''|["'[{(])/.exec(value)?.[0];
  if (opener === undefined) return undefined;
  const isUnclosed = opener in CLOSERS ? countOpen(value, opener) > 0 : count(value, opener) === 1;
  return isUnclosed ? opener : undefined;
}

/** The lines up to the closing quote or bracket. Empty if there is none: the line is then only malformed. */
export function listEnclosed<T extends TextLine>(lines: readonly T[], at: number): T[] {
  const first = lines[at]!.text;
  const opener = findOpener(first)!;
  const indent = measureIndent(first);
  let depth = opener in CLOSERS ? countOpen(first, opener) : 1;
  for (let end = at + 1; end < lines.length; end++) {
    const { text } = lines[end]!;
    if (opener in CLOSERS) {
      if (ASSIGNMENT.test(text) && measureIndent(text) <= indent) break;
      depth += countOpen(text, opener);
    } else if (count(text, opener) > 1) break;
    else depth -= count(text, opener);
    if (depth <= 0) return lines.slice(at + 1, end + 1);
  }
  return [];
}

/** Whether a text opens more brackets of some kind than it closes. */
export function hasOpenBracket(text: string): boolean {
  return Object.keys(CLOSERS).some((bracket) => countOpen(text, bracket) > 0);
}

function countOpen(text: string, bracket: string): number {
  return count(text, bracket) - count(text, CLOSERS[bracket]!);
}

/** Counts the occurrences that no backslash escapes. */
function count(text: string, mark: string): number {
  return text.replace(/\\./g, "").split(mark).length - 1;
}
