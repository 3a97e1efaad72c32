/**
 * A terminal layout that truncates nothing: a table if it fits, and otherwise a block of wrapped lines for
 * each row.
 * @module
 */
import { COLUMN_GAP } from "./columns.ts";
import { displayWidth } from "./display_width.ts";
import { type Cell, cutHint, paint, table, type TextOptions, usedColumns } from "./table.ts";
import { CONTINUED, wrapLines } from "./wrap.ts";

const INDENT = "  ";

/** The options of a terminal whose width is known. */
export interface ScreenOptions extends TextOptions {
  readonly columns: number;
}

/** One row in both of its forms. */
export interface BlockRow {
  readonly cells: readonly Cell[];
  /** The start of its block, such as the outcome. */
  readonly label: Cell;
  /** The rest of the first line. */
  readonly subject: string;
  /** The further lines; empty ones are left out. */
  readonly details: readonly Cell[];
  /** Whether to put the details on the first line if they fit. */
  readonly isCompact?: boolean;
}

/** Whether text is laid out for a terminal. A pipe and `-v` get the plain tables. */
export function isForScreen<T extends TextOptions>(options: T): options is T & ScreenOptions {
  return options.columns !== undefined && options.verbose !== true;
}

/** The rows as a table if all of its cells fit whole, or else as blocks. Empty without rows. */
export function tableOrBlocks(
  heads: readonly string[],
  blocks: readonly BlockRow[],
  options: ScreenOptions,
): string {
  if (blocks.length === 0) return "";
  const { columns } = options;
  const rows = blocks.map(({ cells }) => cells);
  const widthAt = (index: number) =>
    rows.reduce(
      (most, row) => Math.max(most, displayWidth(row[index]!.text)),
      heads[index]!.length,
    );
  const width = usedColumns(rows).reduce((sum, at) => sum + widthAt(at) + COLUMN_GAP, -COLUMN_GAP);
  if (width <= columns) return table(heads, { ...options, rows });
  const isCut = rows.some((row) => row.some(({ text }) => text.endsWith("…")));
  return blocks.map((block) => blockText(block, options)).join("") + cutHint(isCut, []);
}

function blockText(block: BlockRow, options: ScreenOptions): string {
  const { label, subject, isCompact } = block;
  const { columns, color } = options;
  const details = block.details.filter(({ text }) => text !== "");
  const line = [subject, ...details.map(({ text }) => text)].filter(Boolean).join(": ");
  if (isCompact && displayWidth(`${label.text}  ${line}`) <= columns) {
    return labelledText(label, line, options);
  }
  return labelledText(label, subject, options) +
    details.flatMap(({ text, style = "plain" }) =>
      wrapLines(text, columns - INDENT.length)
        .map((part) => `${INDENT}${paint(part, { style, color })}\n`)
    ).join("");
}

/** A painted label and a wrapped text after it: `FAIL  1 check fails on web-2`. */
export function labelledText(label: Cell, text: string, options: ScreenOptions): string {
  const painted = paint(label.text, { style: label.style ?? "plain", color: options.color });
  return wrappedText(`${label.text}  ${text}`.trimEnd(), options).replace(
    label.text,
    () => painted,
  );
}

/** A string in lines that fit the terminal; those after the first are indented. */
export function wrappedText(text: string, { columns }: ScreenOptions): string {
  if (displayWidth(text) <= columns) return `${text}\n`;
  return `${wrapLines(text, columns - CONTINUED.length).join(`\n${CONTINUED}`)}\n`;
}
