/**
 * Cuts a status to the height of a terminal, so that a redraw scrolls nothing away.
 * @module
 */
import { plural } from "./counts.ts";
import { displayWidth } from "./display_width.ts";

// deno-lint-ignore no-control-regex -- a colour begins with an escape
const COLORS = /\x1b\[[\d;]*m/g;

export interface FitHeightOptions {
  /** The size of the terminal, as far as it is known. */
  readonly rows: number | undefined;
  readonly columns: number | undefined;
  /** Whether the last line has the verdict, and must stay. */
  readonly keepsLast: boolean;
}

/** The first lines of a string that fit above the row of the cursor, and a line that counts the rest. */
export function fitHeight(
  text: string,
  { rows = Infinity, columns = Infinity, keepsLast }: FitHeightOptions,
): string {
  const height = (lines: readonly string[]) =>
    lines.reduce(
      (sum, line) => sum + (Math.ceil(displayWidth(line.replace(COLORS, "")) / columns) || 1),
      0,
    );
  const lines = text.split("\n").slice(0, -1);
  if (height(lines) < rows) return text;
  const last = keepsLast ? lines.splice(-1) : [];
  const cutAfter = (count: number) => [
    ...lines.slice(0, count),
    `and ${plural(lines.length - count, "more line")}; "gcheck status" without -watch shows all`,
    ...last,
  ];
  let count = Math.min(rows, lines.length);
  while (count > 0 && height(cutAfter(count)) >= rows) count--;
  return `${cutAfter(count).join("\n")}\n`;
}
