/**
 * Finds the parts of a file that the `section` and `before` of an item select.
 * @module
 */
import { END_MARKER } from "../draft.ts";
import type { Line } from "../lines.ts";
import type { Outline, Statement } from "./outline.ts";
import type { LineFormat } from "./registry.ts";

/** One part of a file that an item applies to. */
export interface ItemScope {
  /** The block or entry that `section` names; undefined for the top level, and for the whole file. */
  readonly head?: Statement | undefined;
  readonly lines: readonly Line[];
  /** The position for a new line. */
  readonly at: number;
  /** Whether `before` has decided that position. */
  readonly isAnchored?: boolean;
}

/** Returns a scope for each block that a `section` names, or one for the whole file. */
export function findScopes(
  outline: Outline,
  format: LineFormat,
  section: string | undefined,
): ItemScope[] {
  const { lines, statements } = outline;
  if (section === undefined) return [{ lines, at: lines.length }];
  const contents = Map.groupBy(lines, (line) => outline.blocks.get(line));
  if (format === "braces") {
    if (section === "") return [{ lines: contents.get(undefined) ?? [], at: lines.length }];
    return findBraceBlocks(statements, section)
      .map((head) => ({ head, lines: contents.get(head) ?? [], at: head.end }));
  }
  const toScope = (head: Statement | undefined, own: readonly Line[]): ItemScope => {
    const last = own.findLastIndex((line) => outline.roles.has(line) || END_MARKER.test(line.text));
    return { head, lines: own, at: (head?.start ?? -1) + last + 2 };
  };
  const headers = statements.filter(({ names }) => names !== undefined);
  if (section === "") return [toScope(undefined, lines.slice(0, headers[0]?.start))];
  if (!hasEntries(outline, format)) {
    return headers.filter(({ names }) => names![0] === section)
      .map((head) => toScope(head, contents.get(head) ?? []));
  }
  return statements.flatMap((head, index) => {
    if (!selectsEntry(section, head)) return [];
    const below = lines.slice(head.start + 1, statements[index + 1]?.start);
    // The comments after the last line may belong to another entry that is commented out.
    const { at } = toScope(head, below);
    return { head, lines: lines.slice(head.start + 1, at), at };
  });
}

/** Whether `section` names an unindented line, as in master.cf, and not a header in brackets. */
export function hasEntries({ statements }: Outline, format: LineFormat): boolean {
  return format === "indented" && statements.length > 0 && statements.every(({ names }) => !names);
}

/** Whether the head of a scope is a statement whose continuation lines are edited, and no block. */
export function isEntry(head: Statement | undefined): boolean {
  return head !== undefined && head.names === undefined;
}

/** Whether a `section` has the first words of a statement that is in no block. */
export function selectsEntry(section: string | undefined, { lines, parent }: Statement): boolean {
  return !!section && parent === undefined && beginsWithWords(lines[0]!.text, section);
}

/** Ends a scope above its first line that matches. If that line continues a value, it ends above that value. */
export function cutScope(
  scope: ItemScope,
  outline: Outline,
  isAnchor: (line: Line) => boolean,
): ItemScope {
  const match = scope.lines.find(isAnchor);
  if (match === undefined) return scope;
  const value = outline.findContinued(match);
  const anchor = value === undefined || value === scope.head ? match : value.lines[0]!;
  const lines = scope.lines.slice(0, scope.lines.indexOf(anchor));
  return {
    ...scope,
    lines,
    at: outline.lines.indexOf(anchor, scope.head?.start),
    isAnchored: true,
  };
}

/** Finds the blocks of a path such as `server[listen 443] > location /`. Its first step may be at any depth. */
function findBraceBlocks(statements: readonly Statement[], path: string): Statement[] {
  const children = Map.groupBy(statements, ({ parent }) => parent);
  let candidates = statements;
  let found: Statement[] = [];
  for (const step of path.split(" > ")) {
    const [, name = step, directive] = /^([\w-]+)\[(.+)\]$/.exec(step) ?? [];
    const hasDirective = (block: Statement) =>
      directive === undefined ||
      children.get(block)?.some(({ lines }) => beginsWithWords(lines[0]!.text, directive));
    found = candidates.filter((block) =>
      (block.isInline ? [block.lines[0]!.text] : block.names)?.some((each) =>
        beginsWithWords(each, name)
      )
    ).filter(hasDirective);
    candidates = found.flatMap((block) => children.get(block) ?? []);
  }
  return found;
}

function beginsWithWords(text: string, start: string): boolean {
  const split = (each: string) => each.match(/=|[^\s;"'{=]+/g) ?? [];
  const words = split(text);
  return split(start).every((word, at) => word === words[at]);
}
