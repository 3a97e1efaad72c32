/**
 * Reads the formats whose blocks begin with a header such as `[main]`: `plain`, `ini` and `indented`.
 * @module
 */
import { findOpener, listEnclosed } from "../enclosed.ts";
import {
  BLANK_OR_COMMENT,
  classifyIniLine,
  findIniKey,
  HEADER,
  listKeyIndents,
  LOOSE_HEADER,
  measureIndent,
} from "../ini.ts";
import { type Line, nameLine } from "../lines.ts";
import { Outline, type Statement } from "./outline.ts";

/** Adds the lines that continue a statement to it. */
type ReadValue = (statement: Statement, outline: Outline) => void;

/** Reads a file in which each line stands alone. */
export function readPlain(lines: readonly Line[]): Outline {
  return readSections(lines, () => {});
}

/** Reads a file in which a line continues the statement above it if it is indented further. */
export function readIndented(lines: readonly Line[]): Outline {
  return readSections(lines, (statement, outline) => {
    const indent = measureIndent(statement.lines[0]!.text);
    for (let at = statement.start + 1; at < lines.length; at++) {
      const { text } = lines[at]!;
      if (BLANK_OR_COMMENT.test(text)) continue;
      if (measureIndent(text) <= indent) return;
      outline.extend(statement, at);
    }
  });
}

/** Reads an INI file. A value on whose end the dialects disagree gets an obstacle. */
export function readIni(lines: readonly Line[]): Outline {
  const keyIndents = listKeyIndents(lines.map(({ text }) => text));
  return readSections(lines, (statement, outline) => {
    const first = statement.lines[0]!.text;
    const opener = findOpener(first);
    const enclosed = opener === undefined ? [] : listEnclosed(lines, statement.start);
    for (const _line of enclosed) outline.extend(statement, statement.end + 1);
    // Many dialects take a lone quote as text.
    const stranger = opener?.length === 1
      ? enclosed.find((line) => standsAlone(line, first))
      : undefined;
    statement.obstacle = stranger && describeDisputed(stranger);
    let last = lines[statement.end]!.text;
    for (let at = statement.end + 1; at < lines.length; at++) {
      const line = lines[at]!;
      // A backslash reaches over comments, but not over a blank line.
      if (line.text.trim() === "") last = "";
      if (BLANK_OR_COMMENT.test(line.text)) continue;
      if (!last.endsWith("\\")) {
        const kind = classifyIniLine(line.text, first, last, keyIndents);
        if (kind === "setting" || HEADER.test(line.text)) return;
        if (kind === "ambiguous") {
          statement.obstacle ??=
            `${nameLine(line)} is indented further than the key above it; set "format" ` +
            "to indented if it continues that value, or to plain if it is a setting";
        }
      } else if (/[^\s,]\\$/.test(last) && standsAlone(line, first)) {
        // PHP and MariaDB take the backslash as the end of a path.
        statement.obstacle ??= describeDisputed(line);
      }
      outline.extend(statement, at);
      last = line.text;
    }
  });
}

/** Whether a line would be a header, or a setting beside `first`, if it continued nothing. */
function standsAlone({ text }: Line, first: string): boolean {
  const isSetting = findIniKey(text) !== undefined || HEADER.test(text);
  return isSetting && measureIndent(text) <= measureIndent(first);
}

function describeDisputed(line: Line): string {
  return `only some INI dialects continue a value in ${
    nameLine(line)
  }; to edit single lines, set "format" to plain`;
}

function readSections(lines: readonly Line[], readValue: ReadValue): Outline {
  const outline = new Outline(lines);
  let section: Statement | undefined;
  for (const [at, line] of lines.entries()) {
    outline.blocks.set(line, section);
    if (outline.roles.has(line) || BLANK_OR_COMMENT.test(line.text)) continue;
    const name = readHeader(line.text);
    if (name !== undefined) {
      section = outline.begin(at, undefined);
      section.names = [name.trim()];
      continue;
    }
    const statement = outline.begin(at, section);
    readValue(statement, outline);
    if (section !== undefined) section.end = statement.end;
  }
  return outline;
}

/** The name in a header. A line such as `[::1]:25 inet` or `[mail.example.com] user` of Postfix is none. */
function readHeader(text: string): string | undefined {
  const uncommented = LOOSE_HEADER.test(text) ? text.replace(/\] *\/\/.*/, "]") : text;
  return HEADER.exec(uncommented)?.[1];
}
