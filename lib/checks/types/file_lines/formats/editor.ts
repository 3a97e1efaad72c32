/**
 * Applies the items of a `file_lines` check that has a `format`.
 *
 * Invariants:
 * - A match in the first line of a statement takes the whole statement.
 * - An item that could mean several blocks is refused, unless it has `each`.
 * - The other lines keep their meaning (`structure.ts`). Only `plain` promises nothing beyond the line.
 * @module
 */
import type { LineDraft } from "../draft.ts";
import { ASSIGNMENT, POSTFIX_SERVICE } from "../enclosed.ts";
import { findIniKey, measureIndent } from "../ini.ts";
import { type EditedText, EditObstacle, type Line, nameLine } from "../lines.ts";
import { selectOtherKeys } from "../other_keys.ts";
import type { LineRule } from "../rules.ts";
import { findIndentAt, findIndentIn } from "./indentation.ts";
import type { Outline, Statement } from "./outline.ts";
import { type LineFormat, READERS } from "./registry.ts";
import {
  cutScope,
  findScopes,
  hasEntries,
  isEntry,
  type ItemScope,
  selectsEntry,
} from "./scopes.ts";
import { describeDamage, type Provenance } from "./structure.ts";

/** An item, with the lines of the following items that continue its value. */
interface Item extends LineRule {
  /** From 1. */
  readonly number: number;
  readonly texts: string[];
}

/** Applies items to a file of a known format. */
export class FormatEditor {
  readonly #draft: LineDraft;
  readonly #format: LineFormat;
  readonly #items: readonly Item[];
  readonly #original: Outline;
  readonly #provenance: Provenance = { origins: new Map(), starts: new Set() };
  /** What the present item does: the lines in place of an old line, and the lines above a position. */
  readonly #replacements = new Map<Line, readonly Line[]>();
  readonly #insertions = new Map<number, readonly Line[]>();
  #outline: Outline;
  #marked: ReadonlySet<Line>;
  /** The last item that has changed something in the present pass. */
  #unsettled: Item | undefined;

  constructor(draft: LineDraft, rules: readonly LineRule[], format: LineFormat) {
    this.#draft = draft;
    this.#format = format;
    this.#original = READERS[format](draft.lines);
    this.#outline = this.#original;
    this.#marked = draft.listMarkedLines();
    this.#items = this.#joinValues(rules);
  }

  /** Applies each item once. Raises `EditObstacle`. */
  applyItems(): void {
    const { syntaxError } = this.#original;
    if (syntaxError) {
      throw new EditObstacle(`it is not in the format ${this.#format}: ${syntaxError}`);
    }
    this.#unsettled = undefined;
    for (const item of this.#items) {
      const count = this.#draft.changes.length;
      if (item.marker !== undefined) this.#applyBlock(item);
      else if (item.absent !== undefined) this.#applyAbsent(item);
      else this.#applyLine(item);
      if (this.#draft.changes.length === count) continue;
      this.#unsettled = item;
      this.#commit();
    }
    if (this.#format === "plain" || this.#unsettled === undefined) return;
    const damage = describeDamage(this.#original, this.#outline, this.#provenance, this.#marked);
    if (damage !== undefined) throw new EditObstacle(damage);
  }

  /** Raises `EditObstacle` if each further repair would change the file again. */
  finish(): Partial<EditedText> {
    if (this.#unsettled === undefined) return {};
    throw new EditObstacle(
      `item ${this.#unsettled.number} contradicts another item, or its own "section"`,
    );
  }

  #joinValues(rules: readonly LineRule[]): Item[] {
    const items: Item[] = [];
    for (const [at, rule] of rules.entries()) {
      const previous = items.at(-1);
      if (previous !== undefined && this.#continuesItem(rule, previous)) {
        previous.texts.push(rule.line!);
      } else {items.push({
          ...rule,
          number: at + 1,
          texts: rule.line === undefined ? [] : [rule.line],
        });}
    }
    return items;
  }

  #continuesItem({ line, replaces, before, section }: LineRule, previous: Item): boolean {
    if (line === undefined || previous.line === undefined) return false;
    if ((replaces ?? before) !== undefined || section !== previous.section) return false;
    // In braces, the semicolon may come only in a later item.
    const isUnended = this.#format === "braces" && !line.includes(";");
    const outline = this.#read([...previous.texts, isUnended ? `${line};` : line]);
    const value = outline.findContinued(outline.lines.at(-1)!);
    return value !== undefined && value.obstacle === undefined;
  }

  #applyAbsent(item: Item): void {
    const scopes = this.#findScopes(item);
    this.#requireNoNearMiss(item, scopes);
    for (const line of scopes.flatMap(({ lines }) => lines)) {
      if (!this.#marked.has(line) && this.#draft.isMatch(item.absent, line)) this.#remove(line);
    }
  }

  #applyBlock(item: Item): void {
    const scope = new Set(this.#findScopes(item).flatMap(({ lines }) => lines));
    const missing = this.#draft.writeBlock(item, scope);
    if (missing.length === 0) return;
    this.#commit();
    this.#add({ ...item, texts: missing }, this.#findScopes(item));
  }

  #applyLine(item: Item): void {
    const scopes = this.#findScopes(item);
    this.#requireNoNearMiss(item, scopes);
    const isSeparate = item.each && scopes.length > 1;
    for (const group of isSeparate ? scopes.map((scope) => [scope]) : [scopes]) {
      const matches = group.flatMap((scope) => this.#listMatches(item, scope));
      if (matches.length === 0) this.#add(item, group);
      else if (item.replaces === undefined) this.#requireWholeValue(item, matches);
      else this.#replaceMatches(item, matches);
    }
  }

  /** Refuses to overlook a setting that an expression misses only because of its indentation. */
  #requireNoNearMiss(item: Item, scopes: readonly ItemScope[]): void {
    // Otherwise an expression may use the indentation to select a level.
    const isOneLevel = this.#format === "ini" ||
      (this.#format !== "plain" && item.section !== undefined);
    if (!isOneLevel) return;
    const expression = item.replaces ?? item.absent;
    const isMatch = (line: Line) =>
      this.#draft.isMatch(expression, line) ||
      (item.line !== undefined && this.#isSame(line, item.line));
    const missed = scopes
      .flatMap(({ head, lines }) =>
        lines.filter((line) => isEntry(head) || !this.#outline.findContinued(line))
      )
      .filter((line) => this.#outline.roles.has(line) && !this.#marked.has(line) && !isMatch(line))
      .find((line) => isMatch({ ...line, text: line.text.trimStart() }));
    if (missed === undefined) return;
    throw new EditObstacle(
      `item ${item.number} misses ${
        nameLine(missed)
      } only because that is indented; begin its expression with ^\\s*`,
    );
  }

  /** The lines in whose place the item's line could stand. */
  #listMatches(item: Item, { lines, head }: ItemScope): Line[] {
    const outline = this.#outline;
    const matches = lines.filter((line) =>
      !this.#marked.has(line) &&
      (this.#isSame(line, item.line!) || this.#draft.isMatch(item.replaces, line))
    );
    const fitting = matches.filter((line) => {
      if (outline.innerComments.has(line)) return isEntry(head) || line.text === item.line;
      const value = outline.findContinued(line);
      requireEditable(outline.roles.get(line)?.statement);
      if (value === undefined || value === head) return true;
      return measureIndent(item.line!) > measureIndent(value.lines[0]!.text);
    });
    const part = matches.find((line) => outline.roles.has(line));
    if (fitting.length > 0 || part === undefined) return fitting;
    throw new EditObstacle(
      `item ${item.number} matches only ${nameLine(part)}, which continues a value; ` +
        'indent "line" to replace that part, or make "replaces" narrower',
    );
  }

  /** An item without `replaces` removes nothing, so it cannot correct a value of several lines. */
  #requireWholeValue({ texts, number }: Item, matches: readonly Line[]): void {
    const hasTexts = (match: Line) => {
      const lines = this.#outline.roles.get(match)?.statement.lines ?? [match];
      return texts.every((text) => lines.some((line) => this.#isSame(line, text)));
    };
    if (matches.some(hasTexts)) return;
    throw new EditObstacle(
      `the value in ${nameLine(matches[0]!)} differs; give item ${number} "replaces"`,
    );
  }

  #replaceMatches(item: Item, matches: readonly Line[]): void {
    const outline = this.#outline;
    const settings = matches.filter((line) => outline.roles.has(line));
    // A comment only marks the place for a setting that is missing.
    const meant = settings.length > 0 ? settings : matches;
    const hasBlocks = this.#format !== "plain" || item.section !== undefined;
    const groups = [...Map.groupBy(meant, (line) => hasBlocks && outline.findOwner(line)).values()];
    const otherKeys = new Set(selectOtherKeys(meant, item.line!));
    const count = this.#draft.changes.length;
    for (const group of groups) {
      for (const [at, line] of group.entries()) {
        const broadItem = otherKeys.has(line) ? item.number : undefined;
        const isSetting = outline.roles.has(line);
        if (at === 0 || (item.each && isSetting)) this.#replace(line, item, broadItem);
        else if (isSetting) this.#remove(line, broadItem);
      }
    }
    if (groups.length === 1 || item.each || this.#draft.changes.length === count) return;
    throw new EditObstacle(
      `item ${item.number} matches ${nameLine(groups[0]![0]!)} and ${
        nameLine(groups[1]![0]!)
      }, which ` +
        'are in different blocks; select one with "section", or set "each: true"',
    );
  }

  #replace(old: Line, item: Item, broadItem: number | undefined): void {
    if (this.#replacements.has(old)) return;
    const { texts } = item;
    const role = this.#outline.roles.get(old);
    const wanted = this.#read(texts).statements[0];
    const taken = role?.kind === "start" ? this.#listReplaced(role.statement, item, wanted) : [old];
    const isCorrect = taken.length === texts.length &&
      taken.every((line, at) => this.#isSame(line, texts[at]!));
    if (isCorrect) return;
    this.#requireOwnLine(old, wanted);
    const written = this.#indent(texts, findIndentAt(old, this.#outline, this.#format));
    const keepsFirst = this.#isSame(old, texts[0]!);
    const first = keepsFirst ? old : { ...written[0]!, end: old.end };
    if (!keepsFirst) this.#draft.changes.push({ old, line: first.text, broadItem });
    for (const line of taken.slice(1)) this.#drop(line);
    for (const { text } of written.slice(1)) this.#draft.changes.push({ line: text });
    this.#replacements.set(old, [first, ...written.slice(1)]);
    const { origins, starts } = this.#provenance;
    if (role !== undefined) origins.set(first, origins.get(old) ?? old);
    else if (!this.#outline.innerComments.has(old)) starts.add(first);
  }

  /** The lines of a statement that an item replaces. */
  #listReplaced(old: Statement, item: Item, wanted: Statement | undefined): readonly Line[] {
    const first = old.lines[0]!;
    const isOpen = this.#format !== "indented" && item.texts.at(-1)!.endsWith("\\");
    if (this.#format === "plain" || isOpen) return [first];
    if (old.names !== undefined) {
      // A new head keeps the content of the block.
      if (wanted?.names !== undefined) return old.lines;
      const hasBraceBelow = old.lines.length > 1 && !/[;}]/.test(item.line!);
      return hasBraceBelow ? [first] : this.#outline.listWhole(old);
    }
    if (old.lines.length === 1) return old.lines;
    // The lines that other items put into this entry stay.
    const others = this.#items.filter((each) => each !== item && selectsEntry(each.section, old));
    const texts = others.flatMap((each) => each.texts);
    const isManaged = (line: Line) =>
      this.#marked.has(line) || texts.some((text) => this.#isSame(line, text));
    const taken = old.lines.filter((line) => line === first || !isManaged(line));
    const isOnlyHead = wanted !== undefined && item.texts.length === 1 && taken.length > 1;
    if (this.#format !== "indented" || !isOnlyHead || beginsValue(first.text)) return taken;
    throw new EditObstacle(
      `item ${item.number} would empty the block in ${
        nameLine(first)
      }; list its new lines after that ` +
        'item, or set "format" to plain to change only this line',
    );
  }

  #remove(line: Line, broadItem?: number): void {
    if (this.#replacements.has(line)) return;
    const role = this.#outline.roles.get(line);
    requireEditable(role?.statement);
    this.#requireOwnLine(line, undefined);
    this.#drop(line, broadItem);
    if (role?.kind !== "start" || this.#format === "plain") return;
    for (const each of this.#outline.listWhole(role.statement)) this.#drop(each);
  }

  #drop(old: Line, broadItem?: number): void {
    if (this.#replacements.has(old)) return;
    this.#replacements.set(old, []);
    this.#draft.changes.push({ old, broadItem });
  }

  /** Refuses to lose the other directives in a line, or the block around a directive. */
  #requireOwnLine(line: Line, wanted: Statement | undefined): void {
    const old = this.#outline.roles.get(line)?.statement;
    const readName = ({ lines }: Statement) => /[\w-]+/.exec(lines[0]!.text)?.[0];
    const losesBlock = old?.isInline && wanted && !wanted.isInline &&
      readName(old) !== readName(wanted);
    const losesOthers = old?.sharesLine && !wanted?.sharesLine;
    if (losesBlock || losesOthers) throw crowdedLine(line);
  }

  #add(item: Item, scopes: readonly ItemScope[]): void {
    const draft = this.#draft;
    const [scope, other] = scopes;
    if (other !== undefined) {
      throw new EditObstacle(
        `the "section" of item ${item.number} matches ${nameLine(scope!.head!.lines[0]!)} and ` +
          `${nameLine(other.head!.lines[0]!)}; make it narrower, or set "each: true"`,
      );
    }
    const header = scope === undefined ? this.#makeHeader(item) : [];
    const block = item.marker && item.texts[0];
    if (block === undefined && item.section === undefined && !scope!.isAnchored) {
      this.#requireOnePlace(item);
    }
    const lines = block === undefined && scope !== undefined
      ? this.#indent(item.texts, findIndentIn(scope, this.#outline, this.#format))
      : item.texts.map((text) => draft.make(text));
    const first = READERS[this.#format](lines).statements[0]?.lines[0];
    if (first !== undefined && !isEntry(scope?.head)) this.#provenance.starts.add(first);
    const at = scope === undefined ? draft.lines.length : draft.leaveBlocks(scope.at, item);
    this.#insertions.set(at, [...header.map((text) => draft.make(text)), ...lines]);
    for (const line of header.filter(Boolean)) draft.changes.push({ line });
    for (const { text } of lines) draft.changes.push({ line: text, block });
  }

  /** The lines that begin a missing section. Only the first words of other blocks are known. */
  #makeHeader({ section, number }: Item): string[] {
    if (this.#format === "braces" || hasEntries(this.#outline, this.#format)) {
      if (findScopes(this.#original, this.#format, section).length > 0) {
        throw new EditObstacle(
          `the "section" of item ${number} would not match after the edit; select the block by what stays`,
        );
      }
      throw new EditObstacle(
        `the "section" of item ${number} matches no block; add that block first`,
      );
    }
    const gap = this.#draft.lines.at(-1)?.text.trim() ? [""] : [];
    return [...gap, `[${section}]`];
  }

  /** Refuses to choose the block for a new setting. */
  #requireOnePlace({ texts, number }: Item): void {
    const [wanted] = this.#read(texts).statements;
    if (this.#format === "plain" || wanted === undefined || wanted.names !== undefined) return;
    if (this.#outline.statements.every(({ names }) => names === undefined)) return;
    throw new EditObstacle(
      `the line of item ${number} is missing, and the file has blocks; name one in "section", ` +
        'or write section: "" for the top level',
    );
  }

  #findScopes({ section, before }: Item): ItemScope[] {
    const outline = this.#outline;
    const scopes = findScopes(outline, this.#format, section);
    const inline = scopes.find(({ head }) => head?.isInline)?.head;
    if (inline !== undefined) throw crowdedLine(inline.lines[0]!);
    return scopes.map((scope) =>
      cutScope(scope, outline, (line) => this.#draft.isMatch(before, line))
    );
  }

  /** Makes the lines of a value. It gets `indent`, unless it has an indentation of its own. */
  #indent(texts: readonly string[], indent: string): Line[] {
    const inherits = this.#format !== "plain" && measureIndent(texts[0]!) === 0;
    return texts.map((text) => this.#draft.make(inherits ? indent + text : text));
  }

  #isSame(line: Line, text: string): boolean {
    return this.#format === "plain"
      ? line.text === text
      : line.text.trimStart() === text.trimStart();
  }

  #read(texts: readonly string[]): Outline {
    return READERS[this.#format](texts.map((text) => this.#draft.make(text)));
  }

  /** Carries out what the present item does, and reads the file again. */
  #commit(): void {
    const draft = this.#draft;
    const edited = draft.lines.flatMap((line, at) => [
      ...this.#insertions.get(at) ?? [],
      ...this.#replacements.get(line) ?? [line],
    ]);
    draft.lines = [...edited, ...this.#insertions.get(draft.lines.length) ?? []];
    this.#insertions.clear();
    this.#replacements.clear();
    this.#outline = READERS[this.#format](draft.lines);
    this.#marked = draft.listMarkedLines();
  }
}

/** Whether the lines indented below a line are its value, and not the content of a block. */
function beginsValue(text: string): boolean {
  if (ASSIGNMENT.test(text) || findIniKey(text) !== undefined) return true;
  return POSTFIX_SERVICE.test(text) || text.endsWith(",");
}

function requireEditable(statement: Statement | undefined): void {
  if (statement?.obstacle !== undefined) throw new EditObstacle(statement.obstacle);
}

function crowdedLine(line: Line): EditObstacle {
  return new EditObstacle(
    `${nameLine(line)} has several directives; to edit it as one line, set "format" to plain`,
  );
}
