/**
 * Applies the items of a `file_lines` check that has no `format`. It guesses the syntax, and refuses only
 * clear harm. Existing roles depend on what it accepts, so a new suspicion belongs in `doubts.ts`.
 * @module
 */
import { END_MARKER, type LineDraft } from "../draft.ts";
import {
  BLANK_OR_COMMENT,
  findIniKey,
  HEADER,
  type IniLayout,
  LOOSE_HEADER,
  measureIndent,
  readIniLayout,
} from "../ini.ts";
import { type EditedText, EditObstacle, type Line, type LineChange, nameLine } from "../lines.ts";
import { selectOtherKeys } from "../other_keys.ts";
import { type LineRule, listWritten } from "../rules.ts";
import {
  describeAppended,
  describeLongerValue,
  describeOrphans,
  describeOtherBlock,
  SET_FORMAT,
} from "./doubts.ts";
import { findPostfixRest, listHalfValues, listQuotedLines } from "./half_values.ts";

/** Matches a line that is only the start of a value, so that the rest of the old value stays. */
const OPEN_VALUE = /[\\[{,]$/;

/** The lines that an item applies to, and the position at which it adds one. */
interface Scope {
  readonly lines: ReadonlySet<Line>;
  /** Undefined if the item's section does not exist. */
  readonly at: number | undefined;
}

/** Applies items to a file of unknown format. */
export class GuessingEditor {
  readonly #draft: LineDraft;
  readonly #rules: readonly LineRule[];
  readonly #path: string;
  #hasSparedLines = false;
  #doubt: string | undefined;

  constructor(draft: LineDraft, rules: readonly LineRule[], path: string) {
    this.#draft = draft;
    this.#rules = rules;
    this.#path = path;
  }

  /** Applies each item once. Raises `EditObstacle`. */
  applyItems(): void {
    for (const rule of this.#rules) {
      if (rule.marker === undefined) this.#applyLine(rule);
      else this.#applyBlock(rule);
    }
  }

  /** Judges what the items have done together. Raises `EditObstacle`. */
  finish(): Partial<EditedText> {
    const changed = new Map<Line, string | undefined>();
    for (const { old, line, block } of this.#draft.changes) {
      if (old !== undefined && block === undefined) changed.set(old, line);
    }
    const hasSparedLines = this.#hasSparedLines;
    this.#doubt ??= describeLongerValue(this.#draft.lines, this.#rules);
    if (changed.size === 0) return { hasSparedLines, doubt: this.#doubt };
    const wanted = new Set(this.#rules.flatMap(listWritten));
    const edit = { before: this.#draft.original, after: this.#draft.lines, changed, wanted };
    const halves = listHalfValues(edit);
    const left = halves.find(({ isWhole }) => !isWhole)?.line ?? findPostfixRest(edit, this.#path);
    if (left !== undefined) refuse(`the edit would leave half of a value in ${nameLine(left)}`);
    const doubt = this.#doubt ?? describeOrphans(edit);
    return { hasSparedLines, doubt, wasRefused: halves.length > 0 };
  }

  #applyBlock(rule: LineRule): void {
    const missing = this.#draft.writeBlock(rule, this.#findScope(rule).lines);
    if (missing.length > 0) this.#add(missing, rule, missing[0]);
  }

  #applyLine(rule: LineRule): void {
    const { line, replaces, absent } = rule;
    const pattern = replaces ?? absent;
    const inBlocks = this.#draft.listMarkedLines();
    const layout = this.#readLayout(rule);
    const scope = [...this.#findScope(rule).lines];
    const matching = scope.filter((each) =>
      !inBlocks.has(each) && (each.text === line || this.#draft.isMatch(pattern, each))
    );
    const meant = replaces === undefined ? matching : this.#selectReplaced(matching, rule, layout);
    this.#hasSparedLines ||= meant.length < matching.length;
    if (line !== undefined && meant.length === 0) {
      const rivals = describeRivalSections(scope, layout);
      if (rivals !== undefined) refuse(rivals);
      this.#doubt ??= describeAppended(this.#draft.lines, rule);
      return this.#add([line], rule);
    }
    if (pattern === undefined) return;
    if (replaces !== undefined && meant.length > 1) this.#requireSameQuoting(meant);
    const places = rule.each ? meant : meant.slice(0, 1);
    const kept = new Set(line === undefined ? [] : places);
    if (line !== undefined && kept.size < meant.length && rule.section === undefined) {
      this.#doubt ??= describeOtherBlock(this.#draft.lines, meant);
    }
    const changes = new Map<Line, LineChange>();
    const isManaged = (each: Line) =>
      inBlocks.has(each) ||
      this.#rules.some((it) =>
        it.line === each.text && (it.section ?? rule.section) === rule.section
      );
    for (const old of meant) {
      const isCorrect = kept.has(old) && old.text === line;
      if (!isCorrect) changes.set(old, kept.has(old) ? { old, line } : { old });
      const entry = layout.entries.get(old);
      if (entry?.first !== old || (kept.has(old) && OPEN_VALUE.test(line!))) continue;
      if (entry.ambiguous === undefined) {
        for (const each of entry.continuations.filter((it) => !isManaged(it))) {
          changes.set(each, { old: each, isSurplus: isCorrect });
        }
      } else if (!isCorrect) refuse(describeAmbiguous(entry.ambiguous));
    }
    const broadItem = this.#rules.indexOf(rule) + 1;
    for (const old of line === undefined ? [] : selectOtherKeys(meant, line)) {
      changes.set(old, { ...changes.get(old), broadItem });
    }
    this.#requireSureSection((at) => changes.has(this.#draft.lines[at]!), rule);
    for (const old of kept) {
      if (old.text !== line) this.#requireWholeValue(old, line!, layout);
    }
    this.#draft.lines = this.#draft.lines.flatMap((old) => {
      const change = changes.get(old);
      if (change === undefined) return old;
      this.#draft.changes.push(change);
      return kept.has(old) ? { ...this.#draft.make(line!), end: old.end } : [];
    });
  }

  /** Reads the structure of the present file. Only an item with `section` treats it as an INI file. */
  #readLayout({ section }: LineRule): IniLayout<Line> {
    return readIniLayout(section === undefined ? [] : this.#draft.lines);
  }

  /**
   * Selects the matching lines that `line` replaces. They are in one occurrence of the section, and a key
   * replaces no part of another key's value.
   */
  #selectReplaced(matching: Line[], rule: LineRule, { entries, headers }: IniLayout<Line>): Line[] {
    const line = rule.line!;
    const own = matching.filter((each) => {
      const entry = entries.get(each);
      if (entry === undefined || entry.first === each || each.text === line) return true;
      if (measureIndent(line) > measureIndent(entry.first.text) || !findIniKey(line)) return true;
      return entry.ambiguous !== undefined;
    });
    if (rule.each) return own;
    const sections = [...Map.groupBy(own, (each) => headers.get(each)).values()];
    const isSetting = ({ text }: Line) => !BLANK_OR_COMMENT.test(text);
    const withKey = sections.filter((lines) => lines.some(isSetting));
    const differs = (each: Line) => each.text !== line || entries.get(each)?.continuations.length;
    if (withKey.length > 1 && own.filter(isSetting).some(differs)) {
      refuse(describeRepeated(headers.get(withKey[1]![0]!)!));
    }
    return withKey[0] ?? sections[0] ?? [];
  }

  /** Refuses to treat a setting, and a text in a string that resembles it, as duplicates. */
  #requireSameQuoting(replaced: readonly Line[]): void {
    const quoted = listQuotedLines(this.#draft.lines);
    const inside = replaced.filter((line) => quoted.has(line));
    if (inside.length === 0 || inside.length === replaced.length) return;
    refuse(`"replaces" also matches ${nameLine(inside[0]!)}, which is inside a string`);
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
    refuse(`a new line would continue the value in ${nameLine(first)}`);
  }

  /** Refuses to edit below a line that some programs read as the header of another section. */
  #requireSureSection(isEdited: (at: number) => boolean, { section }: LineRule): void {
    if (section === undefined) return;
    let unsure: Line | undefined;
    for (const [at, line] of this.#draft.lines.entries()) {
      if (HEADER.test(line.text)) unsure = undefined;
      else if (LOOSE_HEADER.test(line.text)) unsure = line;
      if (unsure === undefined || !isEdited(at + 1)) continue;
      refuse(`${nameLine(unsure)} could begin another section`);
    }
  }

  /** Refuses to write a key at the position of a line in the middle of a value. */
  #requireWholeValue(at: Line, text: string, { entries }: IniLayout<Line>): void {
    const entry = entries.get(at);
    if (entry === undefined || entry.first === at || !findIniKey(text)) return;
    if (measureIndent(text) > measureIndent(entry.first.text)) return;
    refuse(
      entry.ambiguous
        ? describeAmbiguous(entry.ambiguous)
        : `a new setting would split the value that begins in ${nameLine(entry.first)}`,
    );
  }

  /**
   * Finds the lines that an item applies to: all occurrences of its section, up to the first match of
   * `before`. Below that match, the same line would have a different meaning.
   */
  #findScope({ section, before }: LineRule): Scope {
    const lines = new Set<Line>();
    let current = "";
    let at = section === undefined ? this.#draft.lines.length : section === "" ? 0 : undefined;
    for (const [index, line] of this.#draft.lines.entries()) {
      const header = section === undefined ? undefined : HEADER.exec(line.text)?.[1];
      current = header?.trim() ?? current;
      if (section !== undefined && current !== section) continue;
      if (header === undefined) lines.add(line);
      if (header === undefined && this.#draft.isMatch(before, line)) return { lines, at: index };
      const isSetting = !BLANK_OR_COMMENT.test(line.text) || END_MARKER.test(line.text);
      if (section !== undefined && isSetting) at = index + 1;
    }
    return { lines, at };
  }

  #add(texts: readonly string[], rule: LineRule, block?: string): void {
    const { at } = this.#findScope(rule);
    const gap = this.#draft.lines.at(-1)?.text.trim() ? [""] : [];
    const header = at === undefined ? [...gap, `[${rule.section}]`] : [];
    const place = at === undefined ? this.#draft.lines.length : this.#draft.leaveBlocks(at, rule);
    const last = this.#draft.lines[place - 1];
    const next = this.#draft.lines[place];
    if (at !== undefined) this.#requireSureSection((each) => each === place, rule);
    const isOpen = at !== undefined && rule.section !== undefined && last?.number !== undefined &&
      last.text.endsWith("\\") && !BLANK_OR_COMMENT.test(last.text);
    if (isOpen && measureIndent(texts[0]!) === 0 && findIniKey(texts[0]!)) {
      refuse(`a new setting could continue the value in ${nameLine(last)}`);
    }
    if (next) this.#requireWholeValue(next, texts.find(findIniKey) ?? "", this.#readLayout(rule));
    this.#draft.splice(place, 0, [...header, ...texts].map((text) => this.#draft.make(text)));
    if (block === undefined) this.#requireOwnValue(this.#draft.lines[place + header.length]!, rule);
    for (const line of header.filter(Boolean)) this.#draft.changes.push({ line });
    for (const line of texts) this.#draft.changes.push({ line, block });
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

function refuse(problem: string): never {
  throw new EditObstacle(`${problem}; ${SET_FORMAT}`);
}
