/**
 * The difference of two texts in the unified format of `diff -u`.
 * @module
 */
import { structuredPatch } from "./npm/diff.ts";
import { decodeUtf8 } from "./utf8.ts";

/** The search takes a time that grows with the square of the changed lines, and blocks its thread. */
const CHANGED_LINES_MAX = 500;

/** The text of a file; undefined if it is not UTF-8, or has NUL bytes. */
export function decodeText(bytes: Uint8Array): string | undefined {
  return bytes.includes(0) ? undefined : decodeUtf8(bytes);
}

/**
 * Returns the hunks of a unified diff, one array item for each line. The result is empty for equal texts. If
 * more than `changedMax` lines differ, a single hunk replaces the whole text.
 */
export function diffLines(from: string, to: string, changedMax = CHANGED_LINES_MAX): string[] {
  const options = { context: 3, maxEditLength: changedMax };
  const hunks = structuredPatch("", "", from, to, undefined, undefined, options)?.hunks;
  return (hunks ?? [replaceAll(from, to)]).flatMap((hunk) => [
    `@@ -${hunk.oldStart},${hunk.oldLines} +${hunk.newStart},${hunk.newLines} @@`,
    ...hunk.lines,
  ]);
}

function replaceAll(from: string, to: string) {
  const mark = (sign: string, text: string) =>
    text === "" ? [] : text.replace(/\n$/, "").split("\n").map((line) => sign + line);
  const old = mark("-", from);
  const added = mark("+", to);
  const counts = { oldLines: old.length, newLines: added.length };
  return { oldStart: 1, newStart: 1, ...counts, lines: [...old, ...added] };
}
