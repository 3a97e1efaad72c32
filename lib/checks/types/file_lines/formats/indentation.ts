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

/** The indentation of a line that is added to a scope. */
export function findIndentIn(
  { head, lines, at, isAnchored }: ItemScope,
  outline: Outline,
  format: LineFormat,
): string {
  const kind = isEntry(head) ? "continuation" : "start";
  const isSibling = (line: Line) => outline.roles.get(line)?.kind === kind;
  const next = outline.lines[at]!;
  if (isAnchored && isSibling(next)) return readIndent(next.text);
  if (head === undefined) return "";
  const sibling = lines.findLast(isSibling);
  if (sibling !== undefined) return readIndent(sibling.text);
  return format === "braces" || isEntry(head) ? readIndent(head.lines[0]!.text) + STEP : "";
}

/** The indentation of a line that replaces another. In place of a comment, it is that of the settings nearby. */
export function findIndentAt(old: Line, outline: Outline, format: LineFormat): string {
  const { lines, roles, blocks, innerComments } = outline;
  if (roles.has(old)) return readIndent(old.text);
  const block = blocks.get(old);
  const from = innerComments.has(old) ? lines.indexOf(old) : (block?.start ?? -1) + 1;
  const neighbour = lines.slice(from, block && block.end + 1)
    .find((line) => roles.has(line) && roles.get(line)!.statement.parent === block);
  if (neighbour !== undefined) return readIndent(neighbour.text);
  return format === "braces" ? readIndent(old.text) : "";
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

function readIndent(text: string): string {
  return text.slice(0, measureIndent(text));
}
