/**
 * The width of a text on a terminal.
 * @module
 */
import { stringWidth } from "../../std/string_width.ts";

/** The number of columns that a text takes. Plain ASCII needs no library, whose load takes milliseconds. */
export function displayWidth(text: string): number {
  return /^[ -~]*$/.test(text) ? text.length : stringWidth(text);
}
