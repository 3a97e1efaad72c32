/**
 * The text of a file while `file_lines` edits it. It knows no format.
 *
 * Each item must see the changes of the items before it, but parsing the file after each one would cost the
 * file times the items. So changes stay _pending_, and many items use the same `lines`. The changes are
 * _committed_, and the present item starts again, in two cases:
 * - A `require` method finds that a pending change affects what the item relies on.
 * - The item is refused, which may be due to the outdated lines.
 * @module
 */
import { Buffer } from "node:buffer";
import { decodeLatin1 } from "../../../base/latin1.ts";
import { BLANK_OR_COMMENT, HEADER, LOOSE_HEADER } from "./ini.ts";
import { LineIndex } from "./line_index.ts";
import {
  BYTE_ORDER_MARK,
  EditObstacle,
  type Line,
  type LineChange,
  type MatchedText,
  splitLines,
} from "./lines.ts";
import { BEGIN_MARKER, END_MARKER, findMarkedBlocks, type MarkedBlocks } from "./marked_blocks.ts";
import { LinePatch } from "./patch.ts";
import {
  type LineRule,
  listBlockLines,
  listExpressions,
  listMarkers,
  listWritten,
} from "./rules.ts";

/** Stops an item that must be applied again after a commit. */
class OutdatedLines extends EditObstacle {}

/** The lines of an edit, and the changes so far. */
export class LineDraft {
  readonly changes: LineChange[] = [];
  readonly original: readonly Line[];
  readonly #matches: MatchedText["matches"];
  /** Caches the unindented texts that an expression matches, and those of a line. */
  readonly #matchedTexts = new Map<string, ReadonlySet<string>>();
  readonly #lineTexts = new Map<string, ReadonlySet<string>>();
  readonly #start: string;
  readonly #end: string;
  readonly #findBlocks: (lines: readonly Line[]) => MarkedBlocks;
  /** Caches the results of `derive`. */
  readonly #derived = new Map<unknown, unknown>();
  #lines: readonly Line[];
  /** The changes of earlier items. */
  #pending = new LinePatch();
  /** The changes of the present item. */
  #staged = new LinePatch();

  constructor(rules: readonly LineRule[], { bytes, matches }: MatchedText) {
    this.#lines = splitLines(bytes);
    this.original = this.#lines;
    this.#start = bytes.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : "";
    this.#end = findUsualEnd(this.#lines);
    this.#matches = matches;
    this.#findBlocks = (lines) => findMarkedBlocks(lines, rules);
  }

  /** The lines at the last commit. */
  get lines(): readonly Line[] {
    return this.#lines;
  }

  get index(): LineIndex {
    return this.derive(makeIndex);
  }

  get blocks(): MarkedBlocks {
    return this.derive(this.#findBlocks);
  }

  /** Calls a function with `lines`, at most once between two commits. */
  derive<T>(read: (lines: readonly Line[]) => T): T {
    if (!this.#derived.has(read)) this.#derived.set(read, read(this.#lines));
    return this.#derived.get(read) as T;
  }

  /** Applies an item by calling `apply`, and again after a commit if that raises `EditObstacle`. */
  applyItem(apply: () => void): void {
    const count = this.changes.length;
    try {
      apply();
    } catch (error) {
      if (!(error instanceof EditObstacle) || this.#pending.isEmpty) throw error;
      this.changes.length = count;
      this.#staged = new LinePatch();
      this.commit();
      apply();
    }
    if (this.#staged.texts.keys().some(affectsDistantLines)) return this.commit();
    this.#pending.merge(this.#staged);
    this.#staged = new LinePatch();
  }

  /** Applies all changes to `lines`. */
  commit(): void {
    this.#pending.merge(this.#staged);
    if (this.#pending.isEmpty) return;
    this.#lines = this.#pending.applyTo(this.#lines);
    this.#pending = new LinePatch();
    this.#staged = new LinePatch();
    this.#derived.clear();
  }

  /** Requires that the item neither matches nor writes a changed line in a scope, or at its ends. */
  requireNoChangedMatch(rule: LineRule, lines: readonly Line[], end: number): void {
    if (this.#pending.isEmpty) return;
    const above = (lines.length === 0 ? end : this.index.locate(lines[0]!)) - 1;
    const below = Math.max(end, lines.length === 0 ? 0 : this.index.locate(lines.at(-1)!) + 1);
    const own = rule.marker === undefined ? listWritten(rule) : listMarkers(rule.marker);
    const written = new Set(own.map((text) => text.trimStart()));
    // A block is found anywhere in the file.
    const [first, last] = rule.marker === undefined ? [above, below] : [-1, Infinity];
    const all = [written, ...listExpressions(rule).map((each) => this.#listMatchedTexts(each))];
    if (all.some((texts) => this.#pending.hasChanged(texts, first, last))) {
      throw new OutdatedLines();
    }
  }

  /** Requires that no change is pending. */
  requireCommitted(): void {
    if (!this.#pending.isEmpty) throw new OutdatedLines();
  }

  /** Requires that no line with this first word was changed. */
  requireUnchangedWord(word: string | undefined): void {
    if (this.#pending.firstWords.has(word)) throw new OutdatedLines();
  }

  /** Requires that a line was not removed, or turned into a comment. */
  requireStillSet(line: Line | undefined): void {
    const replacement = line && this.#pending.replacements.get(line);
    if (replacement !== undefined && !isSetting(replacement.at(-1))) throw new OutdatedLines();
  }

  /** Requires that nothing was changed below `first`, up to `last` and the comments after it. */
  requireUnchangedBelow(first: number, last: number): void {
    const { replacements, insertions } = this.#pending;
    for (let at = first + 1;; at++) {
      if (insertions.has(at)) throw new OutdatedLines();
      const line = this.#lines[at];
      if (line === undefined) return;
      if (at > last && isSetting(line)) return;
      if (replacements.has(line)) throw new OutdatedLines();
    }
  }

  /** Requires that the settings of a section still end above a position, or with those inserted there. */
  requireSameEnd(at: number): void {
    const { replacements, insertions } = this.#pending;
    this.requireStillSet(this.#lines[at - 1]);
    const last = insertions.get(at)?.at(-1);
    const endsWithComment = last !== undefined && !isSetting(last) && !END_MARKER.test(last.text);
    if (endsWithComment) throw new OutdatedLines();
    const next = this.#lines[at];
    if (next === undefined || isSetting(next)) return;
    if (replacements.has(next)) throw new OutdatedLines();
    this.requireUnchangedBelow(at, at);
  }

  /** Selects the lines that `replaces` or `absent` matches, or that equal `line`, apart from their indentation. */
  selectCandidates(
    { replaces, absent = replaces, line }: LineRule,
    lines: readonly Line[],
  ): Line[] {
    const { index } = this;
    const matching = absent === undefined
      ? []
      : index.select(lines, this.#listMatchedTexts(absent));
    const equal = line === undefined ? [] : index.select(lines, this.#listLineText(line));
    return index.sort(new Set([...matching, ...equal]));
  }

  /** The first of some lines that matches an expression. */
  findFirst(expression: string | undefined, lines: readonly Line[]): Line | undefined {
    if (expression === undefined) return undefined;
    return this.index.select(lines, this.#listMatchedTexts(expression))
      .find((line) => this.isMatch(expression, line));
  }

  #listMatchedTexts(expression: string): ReadonlySet<string> {
    const texts = this.#matchedTexts.get(expression) ??
      new Set(this.#matches.get(expression)!.values().map((text) => text.trimStart()));
    this.#matchedTexts.set(expression, texts);
    return texts;
  }

  #listLineText(line: string): ReadonlySet<string> {
    const texts = this.#lineTexts.get(line) ?? new Set([line.trimStart()]);
    this.#lineTexts.set(line, texts);
    return texts;
  }

  isMatch(expression: string | undefined, { text }: Line): boolean {
    return expression !== undefined && this.#matches.get(expression)!.has(text);
  }

  /** Whether the present item has replaced or removed a line. */
  isReplaced(line: Line): boolean {
    return this.#staged.replacements.has(line);
  }

  replace(old: Line, lines: readonly Line[]): void {
    this.#staged.replace(this.index.locate(old), old, lines);
  }

  insert(at: number, lines: readonly Line[]): void {
    this.#staged.insert(at, lines);
  }

  make(text: string, end: string = this.#end): Line {
    return { bytes: decodeLatin1(Buffer.from(text)), text, end };
  }

  /** The bytes of `lines`, as a Latin-1 string. */
  join(): string {
    return this.#start +
      this.#lines.map(({ bytes, end }, at, { length }) =>
        bytes + (at < length - 1 ? end || this.#end : end)
      ).join("");
  }

  /**
   * Writes a block. An existing block stays in its position if it is within the item's scope. Any other block
   * with the same markers is removed. Returns the lines of a missing block, which the caller must add.
   */
  writeBlock(rule: LineRule, isInScope: (line: Line) => boolean): string[] {
    const [block, end] = listMarkers(rule.marker!);
    const body = listBlockLines(rule);
    const all = this.blocks.byMarker.get(block)!;
    const existing = body.length === 0 ? undefined : all.find(([begin]) => isInScope(begin!));
    for (const old of all.filter((each) => each !== existing).flat()) {
      this.changes.push({ old, block });
      this.replace(old, []);
    }
    if (existing !== undefined) this.#writeBody(existing, body);
    if (existing !== undefined || body.length === 0) return [];
    // The caller needs positions without the misplaced block.
    if (all.length > 0) this.commit();
    return [block, ...body, end];
  }

  #writeBody(existing: readonly Line[], body: readonly string[]): void {
    const block = existing[0]!.text.trim();
    const present = existing.slice(1, -1);
    for (let at = 0; at < Math.max(present.length, body.length); at++) {
      const old = present[at];
      const line = body[at];
      if (old?.text === line) continue;
      this.changes.push({ old, line, block });
      const lines = line === undefined ? [] : [this.make(line, old?.end)];
      if (old === undefined) this.insert(this.index.locate(existing.at(-1)!), lines);
      else this.replace(old, lines);
    }
  }

  /**
   * Moves an insert position out of a managed block, because the next repair would remove lines added there.
   */
  leaveBlocks(at: number, { before }: LineRule): number {
    const next = this.#lines[at];
    if (next === undefined) return at;
    const isAnchor = this.isMatch(before, next);
    const block = this.blocks.byLine.get(next);
    if (block === undefined || block[0] === next) {
      return isAnchor && BEGIN_MARKER.test(this.#lines[at - 1]?.text ?? "") ? at - 1 : at;
    }
    const start = this.index.locate(block[0]!);
    const leavesSection = block.slice(at - start).some(({ text }) => HEADER.test(text));
    return isAnchor || leavesSection ? start : start + block.length;
  }
}

/** The line ending of most lines; in a tie, LF. */
function findUsualEnd(lines: readonly Line[]): string {
  const count = (end: string) => lines.reduce((sum, line) => sum + Number(line.end === end), 0);
  return count("\r\n") > count("\n") ? "\r\n" : "\n";
}

function makeIndex(lines: readonly Line[]): LineIndex {
  return new LineIndex(lines);
}

function isSetting(line: Line | undefined): boolean {
  return line !== undefined && !BLANK_OR_COMMENT.test(line.text);
}

/** Whether a line decides to which section or string the lines below it belong. */
function affectsDistantLines(text: string): boolean {
  return LOOSE_HEADER.test(text) || /"""|'''/.test(text);
}
