/**
 * Writes rows as comma-separated values (RFC 4180) that a spreadsheet reads as text.
 * @module
 */
import { printable } from "../../base/printable.ts";

/** The first characters that make a cell a formula in a spreadsheet, with their full-width forms. */
const FORMULA = /^[\s"]*[=+\-@\uff1d\uff0b\uff0d\uff20]/;
const NEGATIVE_NUMBER = /^-\d+(?:\.\d+)?$/;
/** In locales with a decimal comma, a spreadsheet splits cells at semicolons, even inside quotes. */
const FORMULA_AFTER_SEPARATOR = /(?<=[;\n])(?=[ "]*[=+\-@])/g;
/** The longest cell of Excel has 32,767 characters; it spills a longer one into the next row. */
const CELL_MAX_LENGTH = 32_000;

/**
 * Formats rows as CSV. A cell that could be interpreted as a formula is prefixed with an apostrophe.
 * Non-ASCII output starts with a byte order mark, which Excel needs to read it as UTF-8.
 */
export function csvText(rows: readonly (readonly string[])[]): string {
  const text = rows.map((row) => `${row.map(formatCell).join(",")}\r\n`).join("");
  return /[\x80-\uffff]/.test(text) ? `\ufeff${text}` : text;
}

function formatCell(cell: string): string {
  const lines = cell.split(/\r?\n/).map(printable).join("\n");
  const guarded = lines.replace(FORMULA_AFTER_SEPARATOR, "'");
  const whole = FORMULA.test(guarded) && !NEGATIVE_NUMBER.test(guarded) ? `'${guarded}` : guarded;
  const text = whole.length > CELL_MAX_LENGTH
    ? `${whole.slice(0, CELL_MAX_LENGTH).toWellFormed()}…`
    : whole;
  return /[",;\n]|^ | $/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
