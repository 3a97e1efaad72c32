/**
 * An Aho-Corasick automaton, which finds many patterns in one pass. A state is created when a text first reaches
 * it, so a large secret that is never printed costs no states.
 * @module
 */

/** A state: the longest end of the text so far that is the start of a pattern. */
export class PatternPrefix {
  /** In characters. */
  readonly length: number = 0;
  /** The failure link: the next shorter end of the text that is the start of a pattern. */
  readonly shorter: PatternPrefix | undefined;
  /** The longest of this and the shorter prefixes that is a whole pattern. */
  readonly whole: PatternPrefix | undefined;
  /** The longest of this and the shorter prefixes that a pattern continues. */
  readonly unfinished: PatternPrefix | undefined;
  readonly #patterns: readonly string[];
  /** The range of the patterns that begin with it. */
  readonly #from: number = 0;
  readonly #to: number;
  /** Its length in UTF-16 code units. */
  readonly #units: number = 0;
  /** The known transitions. Most states have only one, which needs no map. */
  #firstCharacter: string | undefined;
  #first: PatternPrefix | undefined;
  #others: Map<string, PatternPrefix> | undefined;

  /** Without `edge`, creates the initial state. `patterns` are sorted, and none is empty. */
  constructor(patterns: readonly string[], edge?: Edge) {
    this.#patterns = patterns;
    this.#to = edge?.to ?? patterns.length;
    if (edge === undefined) return;
    const { parent, character, from, to } = edge;
    this.#from = from;
    this.#units = parent.#units + character.length;
    this.length = parent.length + 1;
    this.shorter = parent.shorter?.next(character) ?? parent;
    this.whole = patterns[from]!.length === this.#units ? this : this.shorter.whole;
    this.unfinished = patterns[to - 1]!.length > this.#units ? this : this.shorter.unfinished;
  }

  get text(): string {
    return this.#patterns[this.#from]!.slice(0, this.#units);
  }

  /** The state after one more character. */
  next(character: string): PatternPrefix {
    let found = this.#follow(character);
    if (found) return found;
    const failed: PatternPrefix[] = [this];
    while (found === undefined) {
      const last = failed.at(-1)!;
      // Only the initial state has no shorter one, and the automaton stays there.
      found = last.shorter ? last.shorter.#follow(character) : last;
      if (found === undefined) failed.push(last.shorter!);
    }
    for (const each of failed) each.#remember(character, found);
    return found;
  }

  /** Takes a known transition, or else extends this prefix if a pattern allows that. */
  #follow(character: string): PatternPrefix | undefined {
    const known = character === this.#firstCharacter ? this.#first : this.#others?.get(character);
    if (known) return known;
    const read = (pattern: string) => pattern.slice(this.#units, this.#units + character.length);
    const from = this.#bisect((pattern) => read(pattern) >= character);
    const to = this.#bisect((pattern) => read(pattern) > character);
    if (from === to) return undefined;
    const longer = new PatternPrefix(this.#patterns, { parent: this, character, from, to });
    this.#remember(character, longer);
    return longer;
  }

  #remember(character: string, next: PatternPrefix): void {
    if (this.#first) {
      this.#others ??= new Map();
      this.#others.set(character, next);
    } else {
      this.#firstCharacter = character;
      this.#first = next;
    }
  }

  /** The index of the first of its patterns that passes a test. */
  #bisect(passes: (pattern: string) => boolean): number {
    let low = this.#from;
    let high = this.#to;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (passes(this.#patterns[middle]!)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

interface Edge {
  readonly parent: PatternPrefix;
  readonly character: string;
  readonly from: number;
  readonly to: number;
}
