/**
 * Shortens text for a cell of a table.
 * @module
 */
import { findErrorLine, namesError } from "../../base/error_line.ts";
import { printable } from "../../base/printable.ts";
import type { ActionResult } from "../../model/check.ts";
import { withoutDifference } from "../../model/file_contents.ts";

/** In code points. JSON output is not shortened. */
const CELL_MAX_CHARACTERS = 200;

/** Escapes a text with `printable` and cuts it to 200 characters, unless it is `whole`. */
export function printableCell(text: string, options: { readonly whole?: boolean } = {}): string {
  const characters = [...printable(text)];
  if (options.whole === true || characters.length <= CELL_MAX_CHARACTERS) {
    return characters.join("");
  }
  return `${characters.slice(0, CELL_MAX_CHARACTERS - 1).join("")}…`;
}

/** The line that stands for the output of an action: the one that names its error, or else the last. */
export function actionLine({ end, output }: ActionResult): string {
  const hasRun = end.type === "exited" && end.code === 0;
  if (hasRun || endsWithCause(output)) return lastLine(output);
  const error = findErrorLine(withoutDifference(output));
  return namesError(error) ? error : lastLine(output);
}

/** Whether an output ends as that of a failed `patch`: with a package manager's error, or a repeated line. */
function endsWithCause(output: string): boolean {
  const [before, last = ""] = output.trim().replace(/ +/g, " ").split(/ ?\n ?/).slice(-2);
  return last === before || /^(?:dpkg: error|E:|[Ee]rror|Problem)/.test(last);
}

/** The last line of an output that is not blank; empty if there is none. */
export function lastLine(output: string): string {
  return output.split(/[\r\n]+/).findLast((line) => line.trim() !== "")?.trim() ?? "";
}
