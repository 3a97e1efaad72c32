/**
 * Finds the indentation with which a new line fits its place.
 * @module
 */
import { measureIndent } from "../ini.ts";
import type { Line } from "../lines.ts";
import type { Outline } from "./outline.ts";
import type { LineFormat } from "./registry.ts";
import { isEntry, type ItemScope } from "./scopes.ts";

/** For the first line of an empty block. */
const STEP = "    ";
const INDENTS_MAX = 32;

/** The indentation of a place in a file. */
export interface Indentation {
  readonly indent: string;
  /** The setting nearby that has it. */
  readonly model?: Line;
}

/** The indentation of a line that is added to a scope. */
export function findIndentIn(
  { head, lines, at, isAnchored }: ItemScope,
  outline: Outline,
  format: LineFormat,
): Indentation {
  const kind = isEntry(head) ? "continuation" : "start";
  const isSibling = (line: Line) => outline.roles.get(line)?.kind === kind;
  const next = outline.lines[at]!;
  if (isAnchored && isSibling(next)) return { indent: readIndent(next.text) };
  if (head === undefined) return { indent: "" };
  const model = lines.findLast(isSibling);
  if (model !== undefined) return { indent: readIndent(model.text), model };
  const isNested = format === "braces" || isEntry(head);
  return { indent: isNested ? readIndent(head.lines[0]!.text) + STEP : "" };
}

/** The indentation of a line that replaces the one at a position. For a comment, it is that of the settings nearby. */
export function findIndentAt(position: number, outline: Outline, format: LineFormat): Indentation {
  const { lines, roles, blocks, innerComments } = outline;
  const old = lines[position]!;
  if (roles.has(old)) return { indent: readIndent(old.text) };
  const block = blocks.get(old);
  const first = innerComments.has(old) ? position : (block?.start ?? -1) + 1;
  const last = block?.end ?? lines.length - 1;
  for (let at = first; at <= last; at++) {
    const model = lines[at]!;
    const role = roles.get(model);
    if (role !== undefined && role.statement.parent === block) {
      return { indent: readIndent(model.text), model };
    }
  }
  return { indent: format === "braces" ? readIndent(old.text) : "" };
}

/** The further texts that an edit matches: new lines as they may be indented, and old lines unindented. */
export function listIndentedForms(
  written: readonly string[],
  present: readonly string[],
): string[] {
  const indents = [...new Set(["", ...present.map(readIndent)])].slice(0, INDENTS_MAX);
  const indented = indents.flatMap((indent) =>
    written.flatMap((text) => [indent + text, indent + STEP + text])
  );
  const unindented = present.filter(measureIndent).map((text) => text.trimStart());
  return [...indented, ...unindented];
}

/** The blanks at the start of a line. */
export function readIndent(text: string): string {
  return text.slice(0, measureIndent(text));
}
