/**
 * Finds the lines that an edit moves into the section above, by removing only their header.
 *
 * For example, if `Match User backup` is removed from sshd_config, the `PasswordAuthentication yes` below it
 * applies to all users. The syntax of the file is not known, so each dialect is tried.
 * @module
 */
import { BLANK_OR_COMMENT, HEADER, measureIndent } from "./ini.ts";
import { type Line, type LineChange, nameLine } from "./lines.ts";
import { isOpensshPath, OPENSSH_GLOBAL_HEADER, OPENSSH_HEADER } from "./openssh.ts";

/** A syntax in which a section ends only at the next header. */
interface Dialect {
  readonly syntax: StrayLine["syntax"];
  readonly header: RegExp;
  /** A file has this syntax only if one of its lines matches. Absent if the path has shown the syntax. */
  readonly proof?: RegExp;
  /** Set if files of other programs have the same words. */
  readonly isGuess?: boolean;
  /** Whether the lines above the first header are a section too. */
  readonly hasTopSection?: boolean;
  /** Whether the content of a section is certain only if it is indented. */
  readonly needsIndent?: boolean;
}

const INI: Dialect = { syntax: "ini", header: HEADER, proof: /^\s*[\w.-][^=:]*[=:]/ };
/** Matches a macro in brackets, such as `[? %q |a|b]` in a template of amavis. */
const MACRO = /^\s*\[+ *[?:~]/;
const HAPROXY: Dialect = {
  syntax: "other",
  header:
    /^(?:global|defaults|(?:defaults|frontend|backend|listen|peers|resolvers|userlist|cache|mailers|program|ring|http-errors)\s+[\w.:-]+(?:\s+from\s+\S+)?)\s*(?:#.*)?$/,
  proof: /^(?:global|frontend\s+\S+|backend\s+\S+)\s*(?:#.*)?$|^\s*bind\s+\S*:\d/,
};
const IFUPDOWN: Dialect = {
  syntax: "other",
  header: /^(?:iface|auto|allow-\w+|mapping|source(?:-directory)?)\s/,
  proof: /^iface\s+\S+\s+inet6?\s/,
  needsIndent: true,
};
const OPENSSH: Dialect = { syntax: "openssh", header: OPENSSH_HEADER, hasTopSection: true };
const OPENSSH_BY_WORDS: Dialect = {
  ...OPENSSH,
  proof: /^\s*(?:match\s+\w|hostname\s|identityfile\s|proxy(?:jump|command)\s)|^Host\s+\*/i,
  isGuess: true,
};

/** The lines of a file before and after all items. */
export interface SectionEdit {
  readonly path: string;
  readonly before: readonly Line[];
  readonly after: readonly Line[];
  readonly changes: readonly LineChange[];
  /** The unindented lines that the items ask for. Their author has thought of them. */
  readonly wanted: ReadonlySet<string>;
}

/** A line that stays although its header is removed. */
export interface StrayLine {
  readonly line: Line;
  readonly header: Line;
  readonly syntax: "ini" | "openssh" | "other";
  /** Whether the removed line may be no header at all. */
  readonly isGuess: boolean;
}

/** Finds a line that would join another section. It is a guess only if no other one is certain. */
export function findStrayLine(edit: SectionEdit): StrayLine | undefined {
  const removed = listRemovedLines(edit.changes);
  const openssh = isOpensshPath(edit.path) ? OPENSSH : OPENSSH_BY_WORDS;
  const strays = [INI, openssh, HAPROXY, IFUPDOWN].flatMap((dialect): StrayLine[] => {
    const { header, syntax, isGuess = false } = dialect;
    const lostHeaders = new Set(removed.filter(({ text }) => header.test(text)));
    if (lostHeaders.size === 0 || !hasDialect(edit.before, dialect)) return [];
    return listStrayLines(edit, dialect, lostHeaders)
      .map((stray) => ({ ...stray, syntax, isGuess: isGuess || MACRO.test(stray.header.text) }));
  });
  return strays.find(({ isGuess }) => !isGuess) ?? strays[0];
}

/** Describes a stray line, with the ways to avoid it. */
export function describeStrayLine({ line, header, syntax, isGuess }: StrayLine): string {
  if (isGuess) {
    return `if ${nameLine(header)} begins a section, ${nameLine(line)} joins the section above; ` +
      'then remove its lines too with "absent"';
  }
  const isIndented = measureIndent(line.text) > measureIndent(header.text);
  let removal = 'remove its lines too with "absent"';
  if (syntax === "ini") removal = 'set "format" to ini to remove the whole section';
  else if (isIndented) removal = 'set "format" to indented to remove the whole section';
  return `without the header in ${nameLine(header)}, ${nameLine(line)} would join the section ` +
    `above; ${removal}, or list its lines as items to keep them`;
}

/** The lines that are deleted or commented out, except those of a marked block. */
function listRemovedLines(changes: readonly LineChange[]): Line[] {
  return changes.flatMap(({ old, line = "", block }) =>
    old !== undefined && block === undefined && BLANK_OR_COMMENT.test(line) ? old : []
  );
}

function hasDialect(lines: readonly Line[], { proof }: Dialect): boolean {
  return proof === undefined || lines.some(({ text }) => proof.test(text));
}

/** The settings that were below one of the `lostHeaders`, and are in another section after the edit. */
function listStrayLines(
  { before, after, wanted }: SectionEdit,
  dialect: Dialect,
  lostHeaders: ReadonlySet<Line>,
): Pick<StrayLine, "line" | "header">[] {
  const strays = [];
  const oldHeaders = mapToHeaders(before, dialect);
  for (const [line, above] of mapToHeaders(after, dialect)) {
    const header = oldHeaders.get(line);
    if (header === undefined || !lostHeaders.has(header)) continue;
    if (wanted.has(line.text.trimStart())) continue;
    if (dialect.needsIndent && measureIndent(line.text) === 0) continue;
    if (above === undefined ? joinsTop(header, dialect) : joinsOther(header, above)) {
      strays.push({ line, header });
    }
  }
  return strays;
}

/** Whether a setting changes its meaning if no header is left above it. */
function joinsTop({ text }: Line, { hasTopSection = false }: Dialect): boolean {
  return hasTopSection && !OPENSSH_GLOBAL_HEADER.test(text);
}

/** A header that an item has written is meant, and a repeated header begins the same section. */
function joinsOther(header: Line, above: Line): boolean {
  const isWrittenByItem = above.number === undefined;
  return !isWrittenByItem && above.text.trim() !== header.text.trim();
}

/** Maps each setting to the header above it. */
function mapToHeaders(lines: readonly Line[], dialect: Dialect): Map<Line, Line | undefined> {
  const headers = new Map<Line, Line | undefined>();
  let header: Line | undefined;
  for (const line of lines) {
    if (dialect.header.test(line.text)) header = line;
    else if (!BLANK_OR_COMMENT.test(line.text)) headers.set(line, header);
  }
  return headers;
}
