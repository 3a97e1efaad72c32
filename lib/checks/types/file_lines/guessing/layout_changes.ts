/**
 * Decides whether a change leaves the INI layout of the other lines as it is.
 * @module
 */
import { BLANK_OR_COMMENT, HEADER, type IniLayout, measureIndent } from "../ini.ts";
import type { Line } from "../lines.ts";

/** New texts in place of the lines from `start` up to, but without, `end`. */
export interface LineSplice {
  readonly start: number;
  readonly end: number;
  readonly texts: readonly string[];
}

/** Whether the old lines, the new ones and their neighbours are all settings of one line, at one level. */
export function keepsLayout(
  lines: readonly Line[],
  { entries }: IniLayout<Line>,
  { start, end, texts }: LineSplice,
): boolean {
  const isComment = (line: Line | undefined) => line && BLANK_OR_COMMENT.test(line.text);
  let above = start - 1;
  while (isComment(lines[above])) above--;
  let below = end;
  while (isComment(lines[below])) below++;
  const neighbours = [lines[above], lines[below]]
    .filter((line): line is Line => line !== undefined && !HEADER.test(line.text));
  const present = [...neighbours, ...lines.slice(start, end).filter((line) => !isComment(line))];
  if (present.some((line) => entries.get(line)?.continuations.length !== 0)) return false;

  const settings = [...present.map(({ text }) => text), ...texts]
    .filter((text) => !BLANK_OR_COMMENT.test(text));
  // The first key of a section sets a level for the whole file.
  const level = measureIndent(neighbours[0]?.text ?? "");
  return settings.every((text) => measureIndent(text) === level && !/^\s*[\]}]|\\$/.test(text));
}
