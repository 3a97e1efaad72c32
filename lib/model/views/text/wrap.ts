/**
 * Breaks text into lines that fit a terminal.
 * @module
 */
import { cutText, displayWidth } from "./display_width.ts";

/** The indent of a line that continues a sentence. */
export const CONTINUED = "    ";
/**
 * Matches leading spaces and one unit that is never split: a quoted command, a time, an exit code, a count
 * with its noun, or a word.
 */
const UNBROKEN =
  /( *)("gcheck [^"]{1,300}"\S*|\([\d-]{10} \d\d:\d\d UTC\S*|exit \d+\S*|\d(?:[\d,]*\d)? [a-z]{1,12}[,;:]?(?![^ ])|[^ ]+)/g;

export interface ProseOptions {
  /** The width of the terminal; absent for a pipe. */
  readonly columns?: number | undefined;
  /**
   * Adds the connection flags, such as `-server`, to the commands that a text suggests. Only for a terminal.
   */
  readonly completeHints?: ((text: string) => string) | undefined;
}

/**
 * Lines of prose for people. On a terminal, each is wrapped, and its commands are completed. A long word
 * stays whole, so that it can be copied.
 */
export function proseText(text: string, { columns, completeHints }: ProseOptions): string {
  if (columns === undefined) return text;
  return (completeHints?.(text) ?? text).replace(/^.+$/gm, (line) => {
    if (displayWidth(line) <= columns) return line;
    return wrapLines(line, columns - CONTINUED.length, { splits: false }).join(`\n${CONTINUED}`);
  });
}

/** Breaks a text at blanks. With `splits`, a longer word is split, unless it is a command. */
export function wrapLines(text: string, width: number, { splits = true } = {}): string[] {
  const lines = [""];
  for (const [, gap = "", word = ""] of text.matchAll(UNBROKEN)) {
    const joined = lines.at(-1) + gap + word;
    if (displayWidth(joined) <= width) lines[lines.length - 1] = joined;
    else lines.push(...splits && !word.startsWith('"gcheck ') ? splitWord(word, width) : [word]);
  }
  return lines.filter(Boolean);
}

function splitWord(word: string, width: number): string[] {
  const parts: string[] = [];
  let rest = word;
  while (displayWidth(rest) > width) {
    const start = cutText(rest, width).slice(0, -1) || String.fromCodePoint(rest.codePointAt(0)!);
    parts.push(start);
    rest = rest.slice(start.length);
  }
  return [...parts, rest];
}
