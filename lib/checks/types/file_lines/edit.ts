/**
 * Applies the items of `file_lines` to the text of a file. It does no I/O.
 * @module
 */
import { Buffer } from "node:buffer";
import { decodeLatin1 } from "../../../base/latin1.ts";
import { decodeUtf8 } from "../../../base/utf8.ts";
import {
  BLANK_OR_COMMENT,
  findIniKey,
  HEADER,
  type IniLayout,
  LOOSE_HEADER,
  measureIndent,
  readIniLayout,
} from "./ini.ts";
import { type LineRule, listBlockLines, listMarkers, listWritten } from "./rules.ts";
import { findHalfValue, listQuotedLines, selectOtherKeys } from "./side_effects.ts";

const BYTE_ORDER_MARK = "\xef\xbb\xbf";
const PASSES_MAX = 3;
/** Matches a line that is only the start of a value, so that the rest of the old value stays. */
const OPEN_VALUE = /[\\[{,]$/;
/** Common block markers, which may belong to another check or another tool. */
const BEGIN_MARKER = /^\W+BEGIN\b/;
const END_MARKER = /^\W+END\b/;

/** A line of a file. */
export interface Line {
  /** The raw bytes as a Latin-1 string, so that any encoding is preserved. */
  readonly bytes: string;
  readonly text: string;
  readonly end: string;
  /** The line number in the current file; absent for a new line. */
  readonly number?: number;
}

/** A line that is removed (`old`), added (`line`), or replaced (both). */
export interface LineChange {
  readonly old?: Line;
  readonly line?: string;
  /** The first marker of the block that it belongs to. */
  readonly block?: string;
  /** Set for a line that continues a value whose first line is correct. */
  readonly isSurplus?: boolean;
  /** Set if `old` has another key than the line of its item: the number of that item, from 1. */
  readonly broadItem?: number;
}

/** The text of a file, and what matches in it. */
export interface MatchedText {
  /** The raw bytes as a Latin-1 string. */
  readonly bytes: string;
  /** Maps each regular expression to the lines that match it, from both the file and the check. */
  readonly matches: ReadonlyMap<string, ReadonlySet<string>>;
}

/** The result of an edit. */
export interface EditedText {
  readonly bytes: string;
  readonly changes: readonly LineChange[];
  /** Why the file must not be written: a block has no clear end, or an edit is ambiguous. */
  readonly obstacle?: string | undefined;
  /** Whether an expression matches a line that stays, as a part of another value or section. */
  readonly hasSparedLines?: boolean;
}

/** Splits the raw bytes of a file, given as a Latin-1 string, into lines. */
export function splitLines(content: string): Line[] {
  const start = content.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.length : 0;
  return (content.slice(start).match(/[^\n]*\n|[^\n]+/g) ?? []).map((whole, index) => {
    const end = whole.endsWith("\r\n") ? "\r\n" : whole.endsWith("\n") ? "\n" : "";
    const bytes = whole.slice(0, whole.length - end.length);
    const text = /[\x80-\xff]/.test(bytes) && decodeUtf8(Buffer.from(bytes, "latin1")) || bytes;
    return { bytes, text, end, number: index + 1 };
  });
}

/** Applies the items in their order. */
export function edit(rules: readonly LineRule[], seen: MatchedText): EditedText {
  const editor = new Editor(rules, seen);
  const obstacle = editor.findLoneMarker() ?? editor.findOtherSpelling(rules);
  if (obstacle !== undefined) return { bytes: seen.bytes, changes: [], obstacle };
  // Repeat until nothing changes: an item may add or remove the line that ends the scope of an earlier item.
  for (let pass = 0, count = -1; pass < PASSES_MAX && editor.changes.length > count; pass++) {
    count = editor.changes.length;
    for (const rule of rules) {
      if (rule.marker === undefined) editor.applyLine(rule);
      else editor.applyBlock(rule);
      if (editor.ambiguity) return { bytes: seen.bytes, changes: [], obstacle: editor.ambiguity };
    }
  }
  const half = editor.describeHalfValue();
  if (half !== undefined) return { bytes: seen.bytes, changes: [], obstacle: half };
  const changes = editor.changes.filter(({ old }) => old === undefined || old.number !== undefined);
  const mark = seen.bytes.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : "";
  return { bytes: mark + editor.join(), changes, hasSparedLines: editor.hasSparedLines };
}

/** The lines that an item applies to, and the position at which it adds one. */
interface Scope {
  readonly lines: ReadonlySet<Line>;
  /** Undefined if the item's section does not exist. */
  readonly at: number | undefined;
}

class Editor {
  readonly changes: LineChange[] = [];
  /** Why an item has more than one meaning. If this is set, the edited lines must not be used. */
  ambiguity: string | undefined;
  hasSparedLines = false;
  readonly #rules: readonly LineRule[];
  readonly #matches: MatchedText["matches"];
  readonly #markers: readonly (readonly [begin: string, end: string])[];
  readonly #end: string;
  readonly #original: readonly Line[];
  #lines: readonly Line[];

  constructor(rules: readonly LineRule[], { bytes, matches }: MatchedText) {
    this.#lines = splitLines(bytes);
    this.#original = this.#lines;
    this.#end = this.#lines[0]?.end || "\n";
    this.#matches = matches;
    this.#rules = rules;
    this.#markers = rules.flatMap(({ marker }) =>
      marker === undefined ? [] : [listMarkers(marker)]
    );
  }

  join(): string {
    return this.#lines.map(({ bytes, end }, at, { length }) =>
      bytes + (at < length - 1 ? end || this.#end : end)
    ).join("");
  }

  /**
   * Describes a marker whose partner is missing. Guessing the end of the block could delete the rest of the
   * file.
   */
  findLoneMarker(): string | undefined {
    let open: { readonly line: Line; readonly end: string } | undefined;
    for (const line of this.#lines) {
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
    const names = this.#lines.map(({ text }) =>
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

  /** Describes a value of several lines of which the items together change only a part. */
  describeHalfValue(): string | undefined {
    const changed = new Map<Line, string | undefined>();
    for (const { old, line, block } of this.changes) {
      if (old !== undefined && block === undefined) changed.set(old, line);
    }
    const wanted = new Set(this.#rules.flatMap(listWritten));
    const left = findHalfValue({ before: this.#original, after: this.#lines, changed, wanted });
    return left && `the edit would leave half of a value in ${nameLine(left)}`;
  }

  applyLine(rule: LineRule): void {
    const { line, replaces, absent } = rule;
    const pattern = replaces ?? absent;
    const inBlocks = new Set(this.#markers.flatMap((pair) => this.#findBlocks(pair).flat()));
    const layout = this.#readLayout(rule);
    const scope = [...this.#findScope(rule).lines];
    const matching = scope.filter((each) =>
      !inBlocks.has(each) && (each.text === line || this.#isMatch(pattern, each))
    );
    const meant = replaces === undefined ? matching : this.#selectReplaced(matching, line!, layout);
    this.hasSparedLines ||= meant.length < matching.length;
    if (line !== undefined && meant.length === 0) {
      this.ambiguity ??= describeRivalSections(scope, layout);
      return this.#add([line], rule);
    }
    if (pattern === undefined) return;
    if (replaces !== undefined && meant.length > 1) this.#requireSameQuoting(meant);
    const first = line === undefined ? undefined : meant[0];
    const changes = new Map<Line, LineChange>();
    const isManaged = (each: Line) =>
      inBlocks.has(each) ||
      this.#rules.some((it) =>
        it.line === each.text && (it.section ?? rule.section) === rule.section
      );
    for (const old of meant) {
      const isCorrect = old === first && old.text === line;
      if (!isCorrect) changes.set(old, old === first ? { old, line } : { old });
      const entry = layout.entries.get(old);
      if (entry?.first !== old || old === first && OPEN_VALUE.test(line!)) continue;
      if (entry.ambiguous === undefined) {
        for (const each of entry.continuations.filter((it) => !isManaged(it))) {
          changes.set(each, { old: each, isSurplus: isCorrect });
        }
      } else if (!isCorrect) this.ambiguity ??= describeAmbiguous(entry.ambiguous);
    }
    const broadItem = this.#rules.indexOf(rule) + 1;
    for (const old of line === undefined ? [] : selectOtherKeys(meant, line)) {
      changes.set(old, { ...changes.get(old), broadItem });
    }
    this.#requireSureSection((at) => changes.has(this.#lines[at]!), rule);
    if (first !== undefined && first.text !== line) this.#requireWholeValue(first, line!, layout);
    this.#lines = this.#lines.flatMap((old) => {
      const change = changes.get(old);
      if (change === undefined) return old;
      this.changes.push(change);
      return old === first ? { ...this.#make(line!), end: old.end } : [];
    });
  }

  /** Reads the structure of the present file. Only an item with `section` treats it as an INI file. */
  #readLayout({ section }: LineRule): IniLayout<Line> {
    return readIniLayout(section === undefined ? [] : this.#lines);
  }

  /**
   * Selects the matching lines that `line` replaces. They are in one occurrence of the section, and a key
   * replaces no part of another key's value.
   */
  #selectReplaced(matching: Line[], line: string, { entries, headers }: IniLayout<Line>): Line[] {
    const own = matching.filter((each) => {
      const entry = entries.get(each);
      if (entry === undefined || entry.first === each || each.text === line) return true;
      if (measureIndent(line) > measureIndent(entry.first.text) || !findIniKey(line)) return true;
      return entry.ambiguous !== undefined;
    });
    const sections = [...Map.groupBy(own, (each) => headers.get(each)).values()];
    const isSetting = ({ text }: Line) => !BLANK_OR_COMMENT.test(text);
    const withKey = sections.filter((lines) => lines.some(isSetting));
    const differs = (each: Line) => each.text !== line || entries.get(each)?.continuations.length;
    if (withKey.length > 1 && own.filter(isSetting).some(differs)) {
      this.ambiguity ??= describeRepeated(headers.get(withKey[1]![0]!)!);
    }
    return withKey[0] ?? sections[0] ?? [];
  }

  /** Refuses to treat a setting, and a text in a string that resembles it, as duplicates. */
  #requireSameQuoting(replaced: readonly Line[]): void {
    const quoted = listQuotedLines(this.#lines);
    const inside = replaced.filter((line) => quoted.has(line));
    if (inside.length === 0 || inside.length === replaced.length) return;
    this.ambiguity ??= `"replaces" also matches ${nameLine(inside[0]!)}, which is inside a string`;
  }

  /** Refuses to add a line that continues the item before it to the value of another setting. */
  #requireOwnValue(added: Line, rule: LineRule): void {
    const previous = this.#rules[this.#rules.indexOf(rule) - 1];
    if (previous?.line === undefined || previous.section !== rule.section) return;
    if (rule.before !== undefined || measureIndent(added.text) <= measureIndent(previous.line)) {
      return;
    }
    const first = this.#readLayout(rule).entries.get(added)?.first ?? added;
    if (first === added || first.text === previous.line || findIniKey(added.text)) return;
    this.ambiguity ??= `a new line would continue the value in ${nameLine(first)}`;
  }

  /** Refuses to edit below a line that some programs read as the header of another section. */
  #requireSureSection(isEdited: (at: number) => boolean, { section }: LineRule): void {
    if (section === undefined) return;
    let unsure: Line | undefined;
    for (const [at, line] of this.#lines.entries()) {
      if (HEADER.test(line.text)) unsure = undefined;
      else if (LOOSE_HEADER.test(line.text)) unsure = line;
      if (unsure === undefined || !isEdited(at + 1)) continue;
      this.ambiguity ??= `${nameLine(unsure)} could begin another section`;
    }
  }

  /** Refuses to write a key at the position of a line in the middle of a value. */
  #requireWholeValue(at: Line, text: string, { entries }: IniLayout<Line>): void {
    const entry = entries.get(at);
    if (entry === undefined || entry.first === at || !findIniKey(text)) return;
    if (measureIndent(text) > measureIndent(entry.first.text)) return;
    this.ambiguity ??= entry.ambiguous
      ? describeAmbiguous(entry.ambiguous)
      : `a new setting would split the value that begins in ${nameLine(entry.first)}`;
  }

  /**
   * Writes a block. An existing block stays in its position if it is within the item's scope. Any other block
   * with the same markers is removed.
   */
  applyBlock(rule: LineRule): void {
    const markers = listMarkers(rule.marker!);
    const [block] = markers;
    const body = listBlockLines(rule);
    const all = this.#findBlocks(markers);
    const { lines: scope } = this.#findScope(rule);
    const existing = body.length === 0 ? undefined : all.find(([begin]) => scope.has(begin!));
    const removed = all.filter((each) => each !== existing).flat();
    for (const old of removed) this.changes.push({ old, block });
    const gone = new Set(removed);
    this.#lines = this.#lines.filter((each) => !gone.has(each));
    if (existing === undefined) {
      if (body.length > 0) this.#add([markers[0], ...body, markers[1]], rule, block);
      return;
    }
    const present = existing.slice(1, -1);
    const lines = body.map((text, at) =>
      present[at]?.text === text ? present[at] : this.#make(text)
    );
    for (let at = 0; at < Math.max(present.length, body.length); at++) {
      if (present[at] !== lines[at]) this.changes.push({ old: present[at], line: body[at], block });
    }
    const start = this.#lines.indexOf(existing[0]!) + 1;
    this.#splice(start, present.length, lines);
  }

  /** Finds all blocks with these markers. The lines of each block include the markers. */
  #findBlocks([begin, end]: readonly [string, string]): Line[][] {
    const blocks: Line[][] = [];
    let start = 0;
    for (const [at, { text }] of this.#lines.entries()) {
      if (text.trim() === begin) start = at;
      else if (text.trim() === end) blocks.push(this.#lines.slice(start, at + 1));
    }
    return blocks;
  }

  /**
   * Finds the lines that an item applies to: all occurrences of its section, up to the first match of
   * `before`. Below that match, the same line would have a different meaning.
   */
  #findScope({ section, before }: LineRule): Scope {
    const lines = new Set<Line>();
    let current = "";
    let at = section === undefined ? this.#lines.length : section === "" ? 0 : undefined;
    for (const [index, line] of this.#lines.entries()) {
      const header = section === undefined ? undefined : HEADER.exec(line.text)?.[1];
      current = header?.trim() ?? current;
      if (section !== undefined && current !== section) continue;
      if (header === undefined) lines.add(line);
      if (header === undefined && this.#isMatch(before, line)) return { lines, at: index };
      const isSetting = !BLANK_OR_COMMENT.test(line.text) || END_MARKER.test(line.text);
      if (section !== undefined && isSetting) at = index + 1;
    }
    return { lines, at };
  }

  #add(texts: readonly string[], rule: LineRule, block?: string): void {
    const { at } = this.#findScope(rule);
    const gap = this.#lines.at(-1)?.text.trim() ? [""] : [];
    const header = at === undefined ? [...gap, `[${rule.section}]`] : [];
    const place = at === undefined ? this.#lines.length : this.#leaveBlocks(at, rule);
    const last = this.#lines[place - 1];
    const next = this.#lines[place];
    if (at !== undefined) this.#requireSureSection((each) => each === place, rule);
    const isOpen = at !== undefined && rule.section !== undefined && last?.number !== undefined &&
      last.text.endsWith("\\") && !BLANK_OR_COMMENT.test(last.text);
    if (isOpen && measureIndent(texts[0]!) === 0 && findIniKey(texts[0]!)) {
      this.ambiguity ??= `a new setting could continue the value in ${nameLine(last)}`;
    }
    if (next) this.#requireWholeValue(next, texts.find(findIniKey) ?? "", this.#readLayout(rule));
    this.#splice(place, 0, [...header, ...texts].map((text) => this.#make(text)));
    if (block === undefined) this.#requireOwnValue(this.#lines[place + header.length]!, rule);
    for (const line of header.filter(Boolean)) this.changes.push({ line });
    for (const line of texts) this.changes.push({ line, block });
  }

  /**
   * Moves an insert position out of a managed block, because the next repair would remove lines added there.
   */
  #leaveBlocks(at: number, { before }: LineRule): number {
    const next = this.#lines[at];
    if (next === undefined) return at;
    const isAnchor = this.#isMatch(before, next);
    const block = this.#markers.flatMap((pair) => this.#findBlocks(pair))
      .find((lines) => lines.includes(next, 1));
    if (block === undefined) {
      return isAnchor && BEGIN_MARKER.test(this.#lines[at - 1]?.text ?? "") ? at - 1 : at;
    }
    const start = this.#lines.indexOf(block[0]!);
    const leavesSection = block.slice(at - start).some(({ text }) => HEADER.test(text));
    return isAnchor || leavesSection ? start : start + block.length;
  }

  #splice(start: number, count: number, lines: readonly Line[]): void {
    this.#lines = [...this.#lines.slice(0, start), ...lines, ...this.#lines.slice(start + count)];
  }

  #isMatch(expression: string | undefined, { text }: Line): boolean {
    return expression !== undefined && this.#matches.get(expression)!.has(text);
  }

  #make(text: string): Line {
    return { bytes: decodeLatin1(Buffer.from(text)), text, end: this.#end };
  }
}

/**
 * Describes a section whose occurrences set the same key, as each `[Peer]` of WireGuard does. They stand for
 * different things, so a new line has no obvious place.
 */
function describeRivalSections(
  scope: readonly Line[],
  { entries, headers }: IniLayout<Line>,
): string | undefined {
  const owners = new Map<string, Line>();
  for (const line of scope.filter((each) => entries.get(each)?.first === each)) {
    const key = findIniKey(line.text);
    const header = headers.get(line);
    if (key === undefined || header === undefined) continue;
    if ((owners.get(key) ?? header) !== header) return describeRepeated(header);
    owners.set(key, header);
  }
  return undefined;
}

function describeRepeated(header: Line): string {
  return `the section is repeated in ${nameLine(header)}, and the item could mean either one`;
}

function describeAmbiguous(line: Line): string {
  return `${nameLine(line)} could be a setting, or continue the value above it`;
}

function nameLine({ number }: Line): string {
  return number === undefined ? "a new line" : `line ${number}`;
}
