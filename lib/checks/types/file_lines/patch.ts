/**
 * Changes that are not yet applied to the lines of a file.
 * @module
 */
import { type Line, splitWords } from "./lines.ts";

/** A set of replacements and insertions. Positions refer to the unchanged lines. */
export class LinePatch {
  /** Maps an old line to the lines in its place. */
  readonly replacements: Map<Line, readonly Line[]> = new Map();
  /** Maps a position to the new lines above it. */
  readonly insertions: Map<number, Line[]> = new Map();
  /** Maps the unindented text of each old and new line to its positions. An insertion is half a line higher. */
  readonly texts: Map<string, number[]> = new Map();
  /** The first word of each of these texts. */
  readonly firstWords: Set<string | undefined> = new Set();

  get isEmpty(): boolean {
    return this.texts.size === 0;
  }

  replace(at: number, old: Line, lines: readonly Line[]): void {
    this.replacements.set(old, lines);
    this.#record(at, [old, ...lines]);
  }

  /** Adds lines below those that were inserted at this position before. */
  insert(at: number, lines: readonly Line[]): void {
    appendTo(this.insertions, at, lines);
    this.#record(at - 0.5, lines);
  }

  /** Adds the changes of a later patch. */
  merge({ replacements, insertions, texts, firstWords }: LinePatch): void {
    for (const [old, lines] of replacements) this.replacements.set(old, lines);
    for (const [at, lines] of insertions) appendTo(this.insertions, at, lines);
    for (const [text, positions] of texts) appendTo(this.texts, text, positions);
    for (const word of firstWords) this.firstWords.add(word);
  }

  /** Whether a line with one of these unindented texts was changed between two positions. */
  hasChanged(texts: ReadonlySet<string>, above: number, below: number): boolean {
    return texts.intersection(this.texts).values()
      .some((text) => this.texts.get(text)!.some((at) => at > above && at < below));
  }

  /** Returns the changed lines. */
  applyTo(lines: readonly Line[]): Line[] {
    const edited: Line[] = [];
    const append = (each: Line) => edited.push(each);
    for (const [at, line] of lines.entries()) {
      this.insertions.get(at)?.forEach(append);
      const replacement = this.replacements.get(line);
      if (replacement === undefined) append(line);
      else replacement.forEach(append);
    }
    this.insertions.get(lines.length)?.forEach(append);
    return edited;
  }

  #record(at: number, lines: readonly Line[]): void {
    for (const { text } of lines) {
      appendTo(this.texts, text.trimStart(), [at]);
      this.firstWords.add(splitWords(text)[0]);
    }
  }
}

function appendTo<K, V>(lists: Map<K, V[]>, key: K, values: readonly V[]): void {
  const list = lists.get(key) ?? [];
  for (const value of values) list.push(value);
  lists.set(key, list);
}
