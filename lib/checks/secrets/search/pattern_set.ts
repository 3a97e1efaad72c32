/**
 * Prepares the strings that a `PatternScan` searches for.
 * @module
 */
import { listSpellings } from "./spellings.ts";

/**
 * A backslash is spelled as one, two or four, so a run of them has ever more readings. This run therefore stands
 * for all longer ones.
 */
export const BACKSLASH_RUN: string = "\\".repeat(8);
/** The character that a separator stands for. */
export const NO_CHARACTER = "";

/** With more patterns, the prefilter tests fewer characters, because compiling it would block the daemon. */
const MANY_PATTERNS = 200;
const PREFILTER_LENGTH = { few: 8, many: 3 };

/** How the patterns of a set appear in a text. */
export interface PatternOptions {
  /** The start of a pattern counts from this many characters on, if the text is cut there. */
  readonly leastLength: number;
  /** Default: `listSpellings`. */
  readonly spell?: (character: string) => readonly string[];
  /** What may stand between any two characters. */
  readonly separators?: readonly string[];
}

/** The characters that some bytes spell, and those whose spelling they begin. */
export interface Spelled {
  readonly complete: string[];
  readonly begun: string[];
}

/** Patterns, none of which is empty. Only the prefilter is built until a text passes it. */
export class PatternSet {
  readonly leastLength: number;
  readonly #texts: readonly string[];
  readonly #spell: (character: string) => readonly string[];
  readonly #separators: readonly string[];
  #prefilter: RegExp | undefined;
  #sorted: readonly string[] | undefined;
  #spellings: ReadonlyMap<string, Spelled> | undefined;

  constructor(texts: readonly string[], options: PatternOptions) {
    this.leastLength = options.leastLength;
    this.#texts = texts;
    this.#spell = options.spell ?? listSpellings;
    this.#separators = options.separators ?? [];
  }

  /** The patterns for the automaton. */
  get sorted(): readonly string[] {
    this.#sorted ??= this.#texts.map(normalize).sort();
    return this.#sorted;
  }

  /** Which characters of the patterns some bytes may stand for. */
  read(bytes: string): Spelled | undefined {
    this.#spellings ??= this.#indexSpellings();
    return this.#spellings.get(bytes);
  }

  /** The first offset from `from` on at which a pattern may begin. Most texts have none. */
  findStart(bytes: string, from: number): number | undefined {
    this.#prefilter ??= this.#compilePrefilter();
    this.#prefilter.lastIndex = from;
    return this.#prefilter.exec(bytes)?.index;
  }

  #indexSpellings(): Map<string, Spelled> {
    const index = new Map<string, Spelled>();
    for (const character of new Set(this.sorted.join("")).add(NO_CHARACTER)) {
      const spellings = character === NO_CHARACTER ? this.#separators : this.#spell(character);
      for (const spelling of spellings) {
        for (let length = 1; length <= spelling.length; length++) {
          const start = spelling.slice(0, length);
          const spelled = index.get(start) ?? { complete: [], begun: [] };
          const characters = start === spelling ? spelled.complete : spelled.begun;
          if (characters.at(-1) !== character) characters.push(character);
          index.set(start, spelled);
        }
      }
    }
    return index;
  }

  #compilePrefilter(): RegExp {
    const { few, many } = PREFILTER_LENGTH;
    const length = Math.min(this.leastLength, this.#texts.length > MANY_PATTERNS ? many : few);
    const starts = this.#texts.map((text) =>
      [...normalize(text.slice(0, 2 * length))].slice(0, length)
    );
    // This matches a little more than the separators. Their exact list would compile to 250 kB.
    const width = Math.max(0, ...this.#separators.map((each) => each.length));
    const gap = width > 0 ? `[${literal(this.#separators.join(""))}]{0,${width}}` : "";
    return new RegExp(this.#matchAny(starts, gap), "g");
  }

  /** A regular expression for these lists of characters, in which they share their common starts. */
  #matchAny(starts: readonly string[][], gap: string): string {
    return Array.from(Map.groupBy(starts, ([first]) => first!), ([first, same]) => {
      const head = anySpelling(this.#spell(first));
      if (same.some(({ length }) => length === 1)) return head;
      return `${head}${gap}(?:${this.#matchAny(same.map((each) => each.slice(1)), gap)})`;
    }).join("|");
  }
}

/** Other letters than those of ASCII keep their case, because their escapes depend on it. */
function normalize(pattern: string): string {
  return pattern.toWellFormed().replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
    .replace(/\\+/g, (run) => run.slice(0, BACKSLASH_RUN.length));
}

/** A class of letters compiles much faster than their alternatives. */
function anySpelling(spellings: readonly string[]): string {
  const isPlain = spellings.every((each) => /^\w$/.test(each));
  return isPlain ? `[${spellings.join("")}]` : `(?:${spellings.map(literal).join("|")})`;
}

function literal(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
}
