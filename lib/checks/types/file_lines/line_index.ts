/**
 * Finds lines by their text, so that an item need not read the whole file.
 * @module
 */
import type { Line } from "./lines.ts";

/** An index of one version of a file. It ignores indentation. */
export class LineIndex {
  readonly #positions = new Map<Line, number>();
  readonly #byText: ReadonlyMap<string, readonly Line[]>;
  /** Caches the results of `#find`, since many items may have the same expression. */
  readonly #found = new Map<ReadonlySet<string>, readonly Line[]>();

  constructor(lines: readonly Line[]) {
    for (const [at, line] of lines.entries()) this.#positions.set(line, at);
    this.#byText = Map.groupBy(lines, ({ text }) => text.trimStart());
  }

  /** The position of a line, from 0. */
  locate(line: Line): number {
    return this.#positions.get(line)!;
  }

  /** Yields those of some lines, which are in the order of the file, that have one of the unindented texts. */
  select(lines: readonly Line[], texts: ReadonlySet<string>): IteratorObject<Line> {
    const found = this.#find(texts);
    return lines.length <= found.length
      ? lines.values().filter(({ text }) => texts.has(text.trimStart()))
      : found.values().filter((line) => this.includes(lines, line));
  }

  /** Sorts lines into the order of the file. */
  sort(lines: Iterable<Line>): Line[] {
    return [...lines].sort((one, other) => this.locate(one) - this.locate(other));
  }

  #find(texts: ReadonlySet<string>): readonly Line[] {
    const found = this.#found.get(texts) ??
      this.sort([...texts].flatMap((text) => this.#byText.get(text) ?? []));
    this.#found.set(texts, found);
    return found;
  }

  /** Searches lines that are in the order of the file. */
  includes(lines: readonly Line[], line: Line): boolean {
    const position = this.locate(line);
    let low = 0;
    let high = lines.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.locate(lines[middle]!) < position) low = middle + 1;
      else high = middle;
    }
    return lines[low] === line;
  }
}
