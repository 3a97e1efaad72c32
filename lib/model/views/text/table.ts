/**
 * Renders a table for a terminal: aligned columns, and colors if wanted.
 * @module
 */
import { type Column, COLUMN_GAP, fitColumns, keepWholeColumns } from "./columns.ts";
import { memberNoun } from "./counts.ts";
import { cutNames, cutText, displayWidth } from "./display_width.ts";
import { type ProseOptions, proseText } from "./wrap.ts";

/** How text for people is laid out. */
export interface TextOptions extends ProseOptions {
  /** Whether to use colors. */
  readonly color: boolean;
  /** Whether the text goes to a terminal: long cells are cut there. */
  readonly terminal?: boolean;
  /** The width of the terminal, which tables must fit; absent if they may have any width. */
  readonly columns?: number | undefined;
  /** Whether to cut nothing, and to print the whole output of actions (`-v`). */
  readonly verbose?: boolean;
  /** The present Unix time, for a terminal to show times as lengths. */
  readonly nowMs?: number;
}

/** A color or weight of text. */
export type Style = "plain" | "red" | "green" | "yellow" | "cyan" | "dim" | "bold";

/** One cell of a table. */
export interface Cell {
  /** One line without control characters (see `printable`). */
  readonly text: string;
  /**
   * The text to truncate instead of `text` if `text` does not fit, for example a version that starts with a
   * count.
   */
  readonly ifCut?: string;
  /** Default "plain". */
  readonly style?: Style;
}

/** SGR parameters (ECMA-48, section 8.3.117). */
const SGR: Readonly<Record<Style, string>> = {
  plain: "",
  red: "31",
  green: "32",
  yellow: "33",
  cyan: "36",
  dim: "2",
  bold: "1",
};

/** Maximum column width if the terminal's width is unknown. A wider cell shifts the rest of its own row. */
const COLUMN_MAX_WIDTH = 60;

/** Wraps `text` in the escape sequences of a style; returns it unchanged without `color`. */
export function paint(text: string, options: { style: Style; color: boolean }): string {
  const sgr = SGR[options.style];
  return options.color && sgr !== "" && text !== "" ? `\x1b[${sgr}m${text}\x1b[0m` : text;
}

/**
 * Renders a table with one line for each row. Columns that are empty in every row are omitted. On a terminal,
 * the heading `NODE` becomes `MEMBER`.
 *
 * With `columns`, no line is wider than that, and a last line says if anything was truncated or omitted. With
 * `verbose`, the widest cells are printed below their rows instead.
 */
export function table(
  heads: readonly (string | Column)[],
  options: TextOptions & { readonly rows: readonly (readonly Cell[])[] },
): string {
  const { rows, color, verbose = false } = options;
  const maxWidth = verbose ? undefined : options.columns;
  const used = usedColumns(rows).map((index) => {
    const head = heads[index] ?? "";
    const plain = typeof head === "string" ? { head } : head;
    const column = {
      ...plain,
      head: plain.head.replace(/^NODE/, memberNoun(options).toUpperCase()),
    };
    const width = rows.reduce(
      (most, row) => Math.max(most, displayWidth(row[index]?.text ?? "")),
      displayWidth(column.head),
    );
    return { ...column, index, width };
  });
  const shown = options.columns === undefined
    ? used.map((column) => ({ ...column, width: Math.min(column.width, COLUMN_MAX_WIDTH) }))
    : (verbose ? keepWholeColumns : fitColumns)(used, options.columns);
  const whole = [
    shown.map(({ head }): Cell => ({ text: head, style: "bold" })),
    ...rows.map((row) => shown.map(({ index }) => row[index] ?? { text: "" })),
  ];
  const cuts = shown.map(({ names, width }, at) => {
    if (maxWidth === undefined) return (cell: Cell) => cell;
    if (!names) return (cell: Cell) => cutCell(cell, width);
    const short = cutNames(whole.map((line) => line[at]!.text), width);
    return (cell: Cell) => ({ ...cell, text: short.get(cell.text)! });
  });
  const lines = whole.map((line) => line.map((cell, at) => cuts[at]!(cell)));
  const isCut = !verbose &&
    lines.some((line, row) =>
      line.some(({ text }, at) => text.endsWith("…") || text !== whole[row]![at]!.text)
    );
  const hidden = used.filter(({ index }) => !shown.some((column) => column.index === index));
  const widths = shown.map(({ width }) => width);
  const texts = lines.map((line) => lineText(line, widths, color));
  if (!verbose) return texts.join("") + cutHint(isCut, hidden.map(({ head }) => head));
  const below = rows.map((row) =>
    hidden.filter(({ index }) => row[index]?.text).map(({ head, index }) =>
      proseText(`  ${head.toLowerCase()}: ${row[index]!.text}\n`, { columns: options.columns })
    ).join("")
  );
  return texts.map((text, at) => text + (below[at - 1] ?? "")).join("");
}

/** The indexes of the columns that have text in some row. */
export function usedColumns(rows: readonly (readonly Cell[])[]): number[] {
  const count = rows.reduce((most, row) => Math.max(most, row.length), 0);
  return Array.from({ length: count }, (_, index) => index)
    .filter((index) => rows.some((row) => (row[index]?.text ?? "") !== ""));
}

function cutCell(cell: Cell, width: number): Cell {
  const { text, ifCut = text } = cell;
  return displayWidth(text) <= width ? cell : { ...cell, text: cutText(ifCut, width) };
}

function lineText(line: readonly Cell[], widths: readonly number[], color: boolean): string {
  const last = line.findLastIndex((cell) => cell.text !== "");
  const cells = line.slice(0, last + 1).map(({ text, style = "plain" }, at) => {
    const padding = at === last ? 0 : Math.max(0, widths[at]! - displayWidth(text));
    return paint(text, { style, color }) + " ".repeat(padding);
  });
  return cells.join(" ".repeat(COLUMN_GAP)) + "\n";
}

/** The line that says what was cut, and which columns were left out; empty if nothing was. */
export function cutHint(isCut: boolean, hidden: readonly string[]): string {
  const parts = [
    ...(isCut ? ["… marks text that was cut"] : []),
    ...(hidden.length === 0 ? [] : [`${hidden.filter(Boolean).join(", ")} left out`]),
  ];
  return parts.length === 0 ? "" : `${parts.join("; ")}: -v shows all\n`;
}
