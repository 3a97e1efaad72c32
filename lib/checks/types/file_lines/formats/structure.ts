/**
 * Verifies an edit by reading its result again. Each line that stays must belong to the same value and the
 * same block as before, and each new line to those that its item meant.
 * @module
 */
import { type Line, nameLine } from "../lines.ts";
import type { Outline } from "./outline.ts";

/** What an editor knows of the lines that it has written. */
export interface Provenance {
  /** Maps a line to the line of the old file whose part it takes. */
  readonly origins: Map<Line, Line>;
  /** The new lines that must continue no value. */
  readonly starts: Set<Line>;
}

/** Describes the first damage to the structure of a file. The lines in `marked` blocks may have any meaning. */
export function describeDamage(
  before: Outline,
  after: Outline,
  { origins, starts }: Provenance,
  marked: ReadonlyMap<Line, unknown>,
): string | undefined {
  if (after.syntaxError !== undefined) return `after the edit, ${after.syntaxError}`;
  const findOrigin = (line: Line) => origins.get(line) ?? line;
  for (const line of after.lines) {
    const role = after.roles.get(line);
    const head = after.findOwner(line)?.lines[0];
    const owner = head && findOrigin(head);
    if (starts.has(line) && role?.kind === "continuation") {
      return `a new line would continue the value in ${nameLine(owner!)}; ` +
        'remove its indentation, or name that value in "section"';
    }
    const origin = findOrigin(line);
    const old = before.roles.get(origin);
    // An item may turn a setting into a comment.
    const isCommentedOut = role === undefined && origin !== line;
    if (old === undefined || isCommentedOut || marked.has(line)) continue;
    if (old.statement.hasSemicolon && !role?.statement.hasSemicolon && !role?.statement.names) {
      return `the edit would leave a directive without its semicolon, in the block of ${
        nameLine(origin)
      }`;
    }
    if (role?.kind !== old.kind || owner !== before.findOwner(origin)?.lines[0]) {
      return `the edit would move ${nameLine(origin)} to another value or block`;
    }
  }
  return undefined;
}
