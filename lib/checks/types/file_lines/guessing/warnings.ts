/**
 * Warnings about edits without `format` that are right in some syntaxes, and harmful in others.
 * @module
 */
import { ASSIGNMENT } from "../enclosed.ts";
import { BLANK_OR_COMMENT, HEADER, measureIndent } from "../ini.ts";
import { type Line, nameLine } from "../lines.ts";
import { type LineRule, listWritten } from "../rules.ts";
import { ANNOTATED_PARENT, isLeftOver, isOpen, type LineEdit } from "./half_values.ts";

/** The advice of each message about a guess. */
export const SET_FORMAT = 'set "format" to plain, ini, indented or braces';

/** Matches the head of a block of OpenSSH, whose lines need no indentation. */
const SSH_BLOCK = /^(?:Match|Host)\s+[^\s=]/;
const SPACED_SETTING = /^\s*\w[\w. -]* = /;

/** What the end of a file belongs to. Comments do not count. */
export interface FileEnd {
  readonly first: Line | undefined;
  readonly lastHeader: Line | undefined;
  readonly lastUnindented: Line | undefined;
  /** Whether the file has indented lines, and no header in brackets. */
  readonly hasOtherBlocks: boolean;
}

/** Reads what `describeAppended` needs of a file. */
export function readFileEnd(lines: readonly Line[]): FileEnd {
  const settings = lines.filter(({ text }) => !BLANK_OR_COMMENT.test(text));
  return {
    first: settings[0],
    lastHeader: settings.findLast(({ text }) => isHeader(text)),
    lastUnindented: settings.findLast(({ text }) => measureIndent(text) === 0),
    hasOtherBlocks: !settings.some(({ text }) => HEADER.test(text)) &&
      settings.some(({ text }) => measureIndent(text) > 0),
  };
}

/** Warns if `replaces` removes a setting from another block than that of its first match. */
export function describeOtherBlock(
  heads: ReadonlyMap<Line, Line | undefined>,
  matches: readonly Line[],
): string | undefined {
  const first = matches[0]!;
  const other = matches.find((line) =>
    !BLANK_OR_COMMENT.test(line.text) && heads.get(line) !== heads.get(first)
  );
  return other &&
    `"replaces" removes ${nameLine(other)}, which seems to be in another block than ${
      nameLine(first)
    }; ` +
      `give the item "section", "before" or "each: true", and ${SET_FORMAT}`;
}

/** Warns if a setting is added at the end of a file with blocks, where it may have another meaning. */
export function describeAppended(end: FileEnd, rule: LineRule): string | undefined {
  const { line = "", section, before, replaces } = rule;
  if (section && end.hasOtherBlocks) {
    return `"section" adds a header in brackets to a file that has none; ${SET_FORMAT}`;
  }
  if (section !== undefined || before !== undefined) return undefined;
  if (BLANK_OR_COMMENT.test(line) || isHeader(line)) return undefined;
  const advice = `give the item "section" or "before", and ${SET_FORMAT}`;
  const { first, lastHeader: header, lastUnindented: last } = end;
  // A file that is one block leaves no choice, and a header that an item has added is meant.
  if (header?.number !== undefined && header !== first) {
    return `a line is added to the block that begins in ${nameLine(header)}; ${advice}`;
  }
  const isIndented = measureIndent(line) > 0;
  if (last?.number === undefined) return undefined;
  if (last.text.startsWith("}") && (isIndented || replaces !== undefined)) {
    return `a line is added outside of all braces; ${advice}`;
  }
  if (!isIndented || last === first) return undefined;
  return `an indented line is added below ${nameLine(last)}; ${advice}`;
}

/** Warns if the line of an item with `replaces` seems to be only the start of the value in the file. */
export function describeLongerValue(
  lines: readonly Line[],
  rules: readonly LineRule[],
): string | undefined {
  const wanted = new Set(rules.flatMap(listWritten));
  const whole = new Set(
    rules.filter(({ replaces, section }) => replaces && section === undefined).map(({ line }) =>
      line
    ),
  );
  const settings = lines.filter(({ text }) => !BLANK_OR_COMMENT.test(text));
  for (const [at, next] of settings.entries()) {
    const first = settings[at - 1];
    if (first?.number === undefined || !whole.has(first.text) || wanted.has(next.text)) continue;
    const isIndented = measureIndent(next.text) > measureIndent(first.text);
    if (!isIndented || !endsBlock(first.text, first.text) || SPACED_SETTING.test(next.text)) {
      continue;
    }
    return `${nameLine(next)} seems to continue the value in ${nameLine(first)}; ${SET_FORMAT}`;
  }
  return undefined;
}

/** Warns if a line stays whose block or value seems to lose its first line, or to get another one. */
export function describeOrphans(edit: LineEdit<Line>): string | undefined {
  const { before, changed } = edit;
  const heads = guessBlockHeads(before);
  let activated: Line | undefined;
  for (const line of before) {
    if (BLANK_OR_COMMENT.test(line.text)) {
      if (/^[^\s#;]/.test(changed.get(line) ?? "")) activated = line;
      continue;
    }
    if (measureIndent(line.text) === 0) activated = undefined;
    const head = heads.get(line);
    if (head === undefined || !isLeftOver(line, edit)) continue;
    const isSplit = activated !== undefined && ASSIGNMENT.test(head.text);
    const isCutOff = changed.has(head) && endsBlock(changed.get(head) ?? "", head.text);
    if (!isSplit && !isCutOff) continue;
    return `the edit separates ${nameLine(line)} from ${
      nameLine(head)
    }, to which it seems to belong; ${SET_FORMAT}`;
  }
  return undefined;
}

/** Whether the new text of a head, which is empty for a removed one, leaves no room for the lines below it. */
function endsBlock(text: string, old: string): boolean {
  if (BLANK_OR_COMMENT.test(text)) return true;
  if (old.trimEnd().endsWith("{")) return !text.includes("{");
  return ASSIGNMENT.test(old) && !isOpen(text, old) && !ANNOTATED_PARENT.test(text);
}

/** Maps each line to the nearest line above it that is indented less, or else to its open brace or header. */
export function guessBlockHeads(lines: readonly Line[]): Map<Line, Line | undefined> {
  const heads = new Map<Line, Line | undefined>();
  const outer: Line[] = [];
  const braces: Line[] = [];
  let header: Line | undefined;
  for (const line of lines) {
    const { text } = line;
    if (BLANK_OR_COMMENT.test(text)) {
      const indent = measureIndent(text.replace(/^[#;](?: (?! ))?/, ""));
      const head = outer.findLast((each) => measureIndent(each.text) < indent);
      heads.set(line, head ?? braces.at(-1) ?? header);
      continue;
    }
    while (outer.length > 0 && measureIndent(outer.at(-1)!.text) >= measureIndent(text)) {
      outer.pop();
    }
    if (isHeader(text)) header = line;
    else heads.set(line, outer.at(-1) ?? braces.at(-1) ?? header);
    outer.push(line);
    if (text.trimStart().startsWith("}")) braces.pop();
    if (text.trimEnd().endsWith("{")) braces.push(line);
  }
  return heads;
}

function isHeader(text: string): boolean {
  return HEADER.test(text) || SSH_BLOCK.test(text);
}
