/**
 * Finds the parts of a file that the `section` and `before` of an item select.
 * @module
 */
import { type Line, splitWords } from "../lines.ts";
import { END_MARKER } from "../marked_blocks.ts";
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

/** Finds the scopes in one version of a file. It reads the file once, however many sections it is asked for. */
export class ScopeFinder {
  /** Whether the file has a block, or a header in brackets. */
  readonly hasBlocks: boolean;
  /** Whether `section` names an unindented line, as in master.cf, and not a header in brackets. */
  readonly hasEntries: boolean;
  readonly #outline: Outline;
  readonly #format: LineFormat;
  readonly #headers: readonly Statement[];
  readonly #headersByName: ReadonlyMap<string | undefined, readonly Statement[]>;
  readonly #byFirstLine: StatementIndex;
  readonly #byBlockName: StatementIndex;
  readonly #found = new Map<string, readonly ItemScope[]>();
  #contents: ReadonlyMap<Statement | undefined, readonly Line[]> | undefined;

  constructor(outline: Outline, format: LineFormat) {
    const { statements } = outline;
    this.#outline = outline;
    this.#format = format;
    this.#headers = statements.filter(({ names }) => names !== undefined);
    this.#headersByName = Map.groupBy(this.#headers, ({ names }) => names![0]);
    this.#byFirstLine = new StatementIndex(statements, ({ lines }) => [lines[0]!.text]);
    this.#byBlockName = new StatementIndex(
      statements,
      ({ isInline, lines, names = [] }) => isInline ? [lines[0]!.text] : names,
    );
    this.hasBlocks = this.#headers.length > 0;
    this.hasEntries = format === "indented" && statements.length > 0 && !this.hasBlocks;
  }

  /** Returns a scope for each block that a `section` names, or one for the whole file. */
  find(section: string | undefined): readonly ItemScope[] {
    const { lines } = this.#outline;
    if (section === undefined) return [{ lines, at: lines.length }];
    if (!this.#found.has(section)) this.#found.set(section, this.#search(section));
    return this.#found.get(section)!;
  }

  #search(section: string): ItemScope[] {
    const { lines } = this.#outline;
    if (this.#format === "braces") {
      if (section === "") return [{ lines: this.#listContent(undefined), at: lines.length }];
      return this.#findBraceBlocks(section)
        .map((head) => ({ head, lines: this.#listContent(head), at: head.end }));
    }
    if (section === "") return [this.#toScope(undefined, lines.slice(0, this.#headers[0]?.start))];
    if (this.hasEntries) {
      return [...this.#byFirstLine.find(section)].map((head) => this.#toEntry(head));
    }
    const headers = this.#headersByName.get(section) ?? [];
    return headers.map((head) => this.#toScope(head, this.#listContent(head)));
  }

  #listContent(block: Statement | undefined): readonly Line[] {
    const { lines, blocks } = this.#outline;
    this.#contents ??= Map.groupBy(lines, (line) => blocks.get(line));
    return this.#contents.get(block) ?? [];
  }

  #toScope(head: Statement | undefined, lines: readonly Line[]): ItemScope {
    const { roles } = this.#outline;
    const last = lines.findLastIndex((line) => roles.has(line) || END_MARKER.test(line.text));
    return { head, lines, at: (head?.start ?? -1) + last + 2 };
  }

  #toEntry(head: Statement): ItemScope {
    const { lines, roles } = this.#outline;
    let next = head.end + 1;
    while (next < lines.length && !roles.has(lines[next]!)) next++;
    // The comments after the last line may belong to another entry that is commented out.
    const { at } = this.#toScope(head, lines.slice(head.start + 1, next));
    return { head, lines: lines.slice(head.start + 1, at), at };
  }

  /** Finds the blocks of a path such as `server[listen 443] > location /`. Its first step may be at any depth. */
  #findBraceBlocks(path: string): Statement[] {
    let found: ReadonlySet<Statement> | undefined;
    for (const { name, directive } of splitPath(path)) {
      const outer = found;
      let blocks = this.#byBlockName.find(name);
      if (directive !== undefined) {
        const owners = this.#byFirstLine.find(directive).values().map(({ parent }) => parent!);
        blocks = blocks.intersection(new Set(owners));
      }
      found = outer ? new Set(blocks.values().filter(({ parent }) => outer.has(parent!))) : blocks;
    }
    return [...found!].sort((one, other) => one.start - other.start);
  }
}

/** Finds statements by the first words of their texts. */
class StatementIndex {
  readonly #statements: readonly Statement[];
  readonly #listTexts: (statement: Statement) => readonly string[];
  /** One index for each number of words. */
  readonly #byCount = new Map<number, Map<string, Set<Statement>>>();

  constructor(
    statements: readonly Statement[],
    listTexts: (statement: Statement) => readonly string[],
  ) {
    this.#statements = statements;
    this.#listTexts = listTexts;
  }

  find(start: string): ReadonlySet<Statement> {
    const count = splitWords(start).length;
    if (!this.#byCount.has(count)) this.#byCount.set(count, this.#build(count));
    return this.#byCount.get(count)!.get(joinFirstWords(start, count)) ?? new Set();
  }

  #build(count: number): Map<string, Set<Statement>> {
    const index = new Map<string, Set<Statement>>();
    for (const statement of this.#statements) {
      for (const text of this.#listTexts(statement)) {
        const key = joinFirstWords(text, count);
        index.set(key, (index.get(key) ?? new Set<Statement>()).add(statement));
      }
    }
    return index;
  }
}

/** The first words of the lines that decide which blocks a `section` selects. */
export function listSelectingWords(section: string): (string | undefined)[] {
  const texts = splitPath(section).flatMap(({ name, directive }) => [name, directive ?? name]);
  return texts.map((text) => splitWords(text)[0]);
}

/** Whether the head of a scope is a statement whose continuation lines are edited, and no block. */
export function isEntry(head: Statement | undefined): boolean {
  return head !== undefined && head.names === undefined;
}

/** Whether a `section` has the first words of a statement that is in no block. */
export function selectsEntry(section: string | undefined, { lines, parent }: Statement): boolean {
  if (!section || parent !== undefined) return false;
  const words = splitWords(section);
  return joinFirstWords(lines[0]!.text, words.length) === words.join(" ");
}

/** Ends a scope above a line. If that line continues a value, it ends above that value. */
export function cutScope(scope: ItemScope, outline: Outline, match: Line | undefined): ItemScope {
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

function splitPath(path: string): { name: string; directive: string | undefined }[] {
  return path.split(" > ").map((step) => {
    const [, name = step, directive] = /^([\w-]+)\[(.+)\]$/.exec(step) ?? [];
    return { name, directive };
  });
}

function joinFirstWords(text: string, count: number): string {
  return splitWords(text).slice(0, count).join(" ");
}
