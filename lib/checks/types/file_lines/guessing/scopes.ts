/**
 * The sections of a file without `format`.
 * @module
 */
import { BLANK_OR_COMMENT, HEADER, LOOSE_HEADER } from "../ini.ts";
import type { Line } from "../lines.ts";
import { END_MARKER } from "../marked_blocks.ts";

/** All occurrences of a section. */
export interface GuessedSection {
  /** Without the headers. */
  readonly lines: Line[];
  /** The position after its last setting. */
  end: number;
  headerCount: number;
}

/** Maps each name to its section. The lines above the first header have the empty name. */
export function readSections(lines: readonly Line[]): Map<string, GuessedSection> {
  let section: GuessedSection = { lines: [], end: 0, headerCount: 0 };
  const sections = new Map([["", section]]);
  for (const [at, line] of lines.entries()) {
    const name = HEADER.exec(line.text)?.[1]?.trim();
    if (name === undefined) section.lines.push(line);
    else {
      section = sections.get(name) ?? { lines: [], end: 0, headerCount: 0 };
      section.headerCount++;
      sections.set(name, section);
    }
    if (!BLANK_OR_COMMENT.test(line.text) || END_MARKER.test(line.text)) section.end = at + 1;
  }
  return sections;
}

/** Maps a position to the line above it that only some programs read as the header of another section. */
export function findUnsureHeaders(lines: readonly Line[]): Map<number, Line> {
  const headers = new Map<number, Line>();
  let unsure: Line | undefined;
  for (const [at, line] of lines.entries()) {
    if (HEADER.test(line.text)) unsure = undefined;
    else if (LOOSE_HEADER.test(line.text)) unsure = line;
    if (unsure !== undefined) headers.set(at + 1, unsure);
  }
  return headers;
}
