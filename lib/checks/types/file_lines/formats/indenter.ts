/**
 * Indents the new lines of an edit, while earlier changes may be pending (`draft.ts`).
 * @module
 */
import type { LineDraft } from "../draft.ts";
import { measureIndent } from "../ini.ts";
import type { Line } from "../lines.ts";
import { findIndentAt, findIndentIn, type Indentation, readIndent } from "./indentation.ts";
import type { Outline, Statement } from "./outline.ts";
import type { LineFormat } from "./registry.ts";
import { isEntry, type ItemScope } from "./scopes.ts";

/** Makes the lines of values between two commits. A value without indentation gets that of its place. */
export class Indenter {
  readonly #draft: LineDraft;
  readonly #outline: Outline;
  readonly #format: LineFormat;
  /** Maps a block or entry to the indentations of the pending lines in it, or directly below it. */
  readonly #written = new Map<Statement | undefined, Set<string>>();

  constructor(draft: LineDraft, outline: Outline, format: LineFormat) {
    this.#draft = draft;
    this.#outline = outline;
    this.#format = format;
  }

  /** Makes the lines that replace a line. */
  makeInPlace(old: Line, texts: readonly string[]): Line[] {
    const outline = this.#outline;
    const place = findIndentAt(this.#draft.index.locate(old), outline, this.#format);
    const owner = outline.findOwner(old);
    if (!outline.roles.has(old)) this.#requireSameIndent(texts, place, owner);
    const lines = this.#make(texts, place);
    this.#record(lines.slice(0, 1), owner);
    return lines;
  }

  /** Makes the lines that are added to a scope. Those of a marked block stay as they are. */
  makeInScope(scope: ItemScope, texts: readonly string[], isMarked: boolean): Line[] {
    const { head } = scope;
    if (isEntry(head)) this.#requireNoNewEntry(head!);
    const place = isMarked ? { indent: "" } : findIndentIn(scope, this.#outline, this.#format);
    if (head !== undefined && !isMarked) this.#requireSameIndent(texts, place, head);
    const lines = this.#make(texts, place);
    this.#record(isMarked ? lines : lines.slice(0, 1), head ?? this.#findOwnerAt(scope.at));
    return lines;
  }

  /** The block or entry at whose end, or in which, a position is. */
  #findOwnerAt(at: number): Statement | undefined {
    const { lines, roles, blocks } = this.#outline;
    if (this.#format === "braces") return blocks.get(lines[at]!);
    const above = lines[at - 1]!;
    return blocks.get(above) ?? roles.get(above)?.statement;
  }

  #make(texts: readonly string[], { indent }: Indentation): Line[] {
    const prefix = this.#inherits(texts) ? indent : "";
    return texts.map((text) => this.#draft.make(prefix + text));
  }

  #inherits(texts: readonly string[]): boolean {
    return this.#format !== "plain" && measureIndent(texts[0]!) === 0;
  }

  #record(lines: readonly Line[], owner: Statement | undefined): void {
    const indents = this.#written.get(owner) ?? new Set();
    for (const { text } of lines) indents.add(readIndent(text));
    this.#written.set(owner, indents);
  }

  /** Requires that no pending change gives a place another indentation. */
  #requireSameIndent(
    texts: readonly string[],
    { indent, model }: Indentation,
    owner: Statement | undefined,
  ): void {
    if (!this.#inherits(texts)) return;
    this.#draft.requireStillSet(model);
    const differs = this.#written.get(owner)?.values().some((each) => each !== indent);
    if (differs) this.#draft.requireCommitted();
  }

  /** A pending line that begins another entry would get the lines that are added below it. */
  #requireNoNewEntry(entry: Statement): void {
    const level = measureIndent(entry.lines[0]!.text);
    const hasNewEntry = this.#written.get(entry)?.values().some(({ length }) => length <= level);
    if (hasNewEntry) this.#draft.requireCommitted();
  }
}
