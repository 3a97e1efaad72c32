/**
 * The text of a file while `file_lines` edits it, with the blocks between markers. It knows no format.
 * @module
 */
import { Buffer } from "node:buffer";
import { decodeLatin1 } from "../../../base/latin1.ts";
import { HEADER } from "./ini.ts";
import {
  BYTE_ORDER_MARK,
  type Line,
  type LineChange,
  type MatchedText,
  splitLines,
} from "./lines.ts";
import { type LineRule, listBlockLines, listMarkers } from "./rules.ts";

const BEGIN_MARKER = /^\W+BEGIN\b/;
/** Matches a common end marker, which may belong to another check or another tool. */
export const END_MARKER: RegExp = /^\W+END\b/;

/** The present lines of an edit, and the changes so far. */
export class LineDraft {
  readonly changes: LineChange[] = [];
  readonly original: readonly Line[];
  lines: readonly Line[];
  readonly #matches: MatchedText["matches"];
  readonly #markers: readonly (readonly [begin: string, end: string])[];
  readonly #start: string;
  readonly #end: string;

  constructor(rules: readonly LineRule[], { bytes, matches }: MatchedText) {
    this.lines = splitLines(bytes);
    this.original = this.lines;
    this.#start = bytes.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : "";
    this.#end = this.lines[0]?.end || "\n";
    this.#matches = matches;
    this.#markers = rules.flatMap(({ marker }) =>
      marker === undefined ? [] : [listMarkers(marker)]
    );
  }

  /** The bytes of the file, as a Latin-1 string. */
  join(): string {
    return this.#start +
      this.lines.map(({ bytes, end }, at, { length }) =>
        bytes + (at < length - 1 ? end || this.#end : end)
      ).join("");
  }

  /** The lines of the check's blocks, with their markers. No other item may change them. */
  listMarkedLines(): Set<Line> {
    return new Set(this.#markers.flatMap((pair) => this.#findBlocks(pair).flat()));
  }

  /**
   * Describes a marker whose partner is missing. Guessing the end of the block could delete the rest of the
   * file.
   */
  findLoneMarker(): string | undefined {
    let open: { readonly line: Line; readonly end: string } | undefined;
    for (const line of this.lines) {
      const text = line.text.trim();
      const [begin, end] = this.#markers.find((pair) => pair.includes(text)) ?? [];
      if (end === undefined) continue;
      if (open === undefined && text !== begin) return `line ${line.number} ends no block`;
      if (open !== undefined && text !== open.end) break;
      open = open ? undefined : { line, end };
    }
    return open && `the block that begins in line ${open.line.number} has no end marker`;
  }

  /**
   * Describes a section header that differs from a wanted section only in letter case. Editing would be
   * ambiguous, since some programs ignore case.
   */
  findOtherSpelling(rules: readonly LineRule[]): string | undefined {
    const wanted = rules.flatMap(({ section }) => section || []);
    const names = this.lines.map(({ text }) =>
      wanted.length > 0 ? HEADER.exec(text)?.[1]?.trim() : ""
    );
    for (const section of wanted.filter((each) => !names.includes(each))) {
      const at = names.findIndex((name) => name?.toLowerCase() === section.toLowerCase());
      if (at !== -1) {
        return `the section in line ${at + 1} has another letter case than in the check`;
      }
    }
    return undefined;
  }

  /**
   * Writes a block. An existing block stays in its position if it is within the item's scope. Any other block
   * with the same markers is removed. Returns the lines of a missing block, which the caller must add.
   */
  writeBlock(rule: LineRule, scope: ReadonlySet<Line>): string[] {
    const markers = listMarkers(rule.marker!);
    const [block] = markers;
    const body = listBlockLines(rule);
    const all = this.#findBlocks(markers);
    const existing = body.length === 0 ? undefined : all.find(([begin]) => scope.has(begin!));
    const removed = all.filter((each) => each !== existing).flat();
    for (const old of removed) this.changes.push({ old, block });
    const gone = new Set(removed);
    this.lines = this.lines.filter((each) => !gone.has(each));
    if (existing === undefined) return body.length > 0 ? [markers[0], ...body, markers[1]] : [];
    const present = existing.slice(1, -1);
    const lines = body.map((text, at) =>
      present[at]?.text === text ? present[at] : this.make(text)
    );
    for (let at = 0; at < Math.max(present.length, body.length); at++) {
      if (present[at] !== lines[at]) this.changes.push({ old: present[at], line: body[at], block });
    }
    const start = this.lines.indexOf(existing[0]!) + 1;
    this.splice(start, present.length, lines);
    return [];
  }

  /** Finds all blocks with these markers. The lines of each block include the markers. */
  #findBlocks([begin, end]: readonly [string, string]): Line[][] {
    const blocks: Line[][] = [];
    let start = 0;
    for (const [at, { text }] of this.lines.entries()) {
      if (text.trim() === begin) start = at;
      else if (text.trim() === end) blocks.push(this.lines.slice(start, at + 1));
    }
    return blocks;
  }

  /**
   * Moves an insert position out of a managed block, because the next repair would remove lines added there.
   */
  leaveBlocks(at: number, { before }: LineRule): number {
    const next = this.lines[at];
    if (next === undefined) return at;
    const isAnchor = this.isMatch(before, next);
    const block = this.#markers.flatMap((pair) => this.#findBlocks(pair))
      .find((lines) => lines.includes(next, 1));
    if (block === undefined) {
      return isAnchor && BEGIN_MARKER.test(this.lines[at - 1]?.text ?? "") ? at - 1 : at;
    }
    const start = this.lines.indexOf(block[0]!);
    const leavesSection = block.slice(at - start).some(({ text }) => HEADER.test(text));
    return isAnchor || leavesSection ? start : start + block.length;
  }

  splice(start: number, count: number, lines: readonly Line[]): void {
    this.lines = [...this.lines.slice(0, start), ...lines, ...this.lines.slice(start + count)];
  }

  isMatch(expression: string | undefined, { text }: Line): boolean {
    return expression !== undefined && this.#matches.get(expression)!.has(text);
  }

  make(text: string): Line {
    return { bytes: decodeLatin1(Buffer.from(text)), text, end: this.#end };
  }
}
