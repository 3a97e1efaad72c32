/**
 * Shortens text for a cell of a table.
 * @module
 */
import { printable } from "../../../base/printable.ts";

/** In code points. JSON output is not shortened. */
const CELL_MAX_CHARACTERS = 200;

/** Escapes a string with `printable` and cuts it to 200 characters, unless it is `whole`. */
export function printableCell(text: string, options: { readonly whole?: boolean } = {}): string {
  const shown = printable(text);
  if (options.whole === true || shown.length <= CELL_MAX_CHARACTERS) return shown;
  const characters = [...shown];
  if (characters.length <= CELL_MAX_CHARACTERS) return shown;
  return `${characters.slice(0, CELL_MAX_CHARACTERS - 1).join("")}…`;
}
