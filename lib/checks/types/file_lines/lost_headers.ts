/**
 * Finds the lines that an edit moves into the section above, by removing only their header.
 * @module
 */
import { BLANK_OR_COMMENT, HEADER, measureIndent } from "./ini.ts";
import { type Line, type LineChange, nameLine } from "./lines.ts";

/** A syntax in which a section ends only at the next header. */
interface Dialect {
  readonly header: RegExp;
  /** A file has this syntax only if one of its lines matches. */
  readonly proof: RegExp;
  /** Whether the lines above the first header are a section too. */
  readonly hasTopSection?: boolean;
  /** Whether the content of a section is certain only if it is indented. */
  readonly needsIndent?: boolean;
}

const INI: Dialect = { header: HEADER, proof: /^\s*[\w.-][^=:]*[=:]/ };
const HAPROXY: Dialect = {
  header:
    /^(?:global|defaults|(?:defaults|frontend|backend|listen|peers|resolvers|userlist|cache|mailers|program|ring|http-errors)\s+[\w.:-]+(?:\s+from\s+\S+)?)\s*(?:#.*)?$/,
  proof: /^(?:global|frontend\s+\S+|backend\s+\S+)\s*(?:#.*)?$|^\s*bind\s+\S*:\d/,
};
const IFUPDOWN: Dialect = {
  header: /^(?:iface|auto|allow-\w+|mapping|source(?:-directory)?)\s/,
  proof: /^iface\s+\S+\s+inet6?\s/,
  needsIndent: true,
};
const OPENSSH: Dialect = {
  header:
    /^\s*(?:match\s+(?:all|user|group|host|address|local\w+|originalhost|exec|rdomain)\b|host\s+[^\s=])/i,
  proof: /^\s*(?:match\s+\w|hostname\s|identityfile\s|proxy(?:jump|command)\s)|^Host\s+\*/i,
  hasTopSection: true,
};

/** The lines of a file before and after all items. */
export interface SectionEdit {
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
}

/** Finds the first line that would join another section. */
export function findStrayLine(edit: SectionEdit): StrayLine | undefined {
  const removed = edit.changes.flatMap(({ old, line = "", block }) =>
    old !== undefined && block === undefined && BLANK_OR_COMMENT.test(line) ? old : []
  );
  for (const dialect of [INI, OPENSSH, HAPROXY, IFUPDOWN]) {
    const lost = new Set(removed.filter(({ text }) => dialect.header.test(text)));
    if (lost.size === 0 || !edit.before.some(({ text }) => dialect.proof.test(text))) continue;
    const stray = findInDialect(edit, dialect, lost);
    if (stray === undefined) continue;
    if (dialect === INI) return { ...stray, syntax: "ini" };
    return { ...stray, syntax: dialect === OPENSSH ? "openssh" : "other" };
  }
  return undefined;
}

/** Describes a stray line, with the ways to avoid it. */
export function describeStrayLine({ line, header, syntax }: StrayLine): string {
  const isIndented = measureIndent(line.text) > measureIndent(header.text);
  let removal = 'remove its lines too with "absent"';
  if (syntax === "ini") removal = 'set "format" to ini to remove the whole section';
  else if (isIndented) removal = 'set "format" to indented to remove the whole section';
  return `without the header in ${nameLine(header)}, ${nameLine(line)} would join the section ` +
    `above; ${removal}, or list its lines as items to keep them`;
}

function findInDialect(
  { before, after, wanted }: SectionEdit,
  dialect: Dialect,
  lost: ReadonlySet<Line>,
): Omit<StrayLine, "syntax"> | undefined {
  const oldHeaders = mapToHeaders(before, dialect);
  for (const [line, above] of mapToHeaders(after, dialect)) {
    const header = oldHeaders.get(line);
    if (header === undefined || !lost.has(header) || wanted.has(line.text.trimStart())) continue;
    if (dialect.needsIndent && measureIndent(line.text) === 0) continue;
    if (above === undefined ? joinsTop(header, dialect) : joinsOther(header, above)) {
      return { line, header };
    }
  }
  return undefined;
}

/** `Host *` and `Match all` mean the same as the top of the file. */
function joinsTop({ text }: Line, { hasTopSection = false }: Dialect): boolean {
  return hasTopSection && !/^\s*(?:host\s+\*|match\s+all)\s*$/i.test(text);
}

/** A header that an item has written is meant, and a repeated header begins the same section. */
function joinsOther(header: Line, above: Line): boolean {
  return above.number !== undefined && above.text.trim() !== header.text.trim();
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
