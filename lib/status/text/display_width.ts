/**
 * The width of a text on a terminal, and cutting a text to a width.
 * @module
 */
import { stringWidth } from "../../std/string_width.ts";

/** The number of columns that a text takes. Plain ASCII needs no library, whose load takes milliseconds. */
export function displayWidth(text: string): number {
  return /^[ -~…]*$/.test(text) ? text.length : stringWidth(text);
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

/** The characters as users see them; some consist of several code points, but none of ASCII. */
function charactersOf(text: string): Iterable<string> {
  // A segmenter is slow to create.
  if (/^[ -~…]*$/.test(text)) return text;
  return Array.from(new Intl.Segmenter("en").segment(text), ({ segment }) => segment);
}
