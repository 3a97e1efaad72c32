/**
 * Groups the lines of a log that report the same thing.
 *
 * The _wording_ of a line is its words without numbers, dates, addresses, paths and obvious names. Other
 * names look like ordinary words, so they are learned. If three known wordings differ from a line only in the
 * same one or two positions, those positions contain names. The line then gets a _template_ in place of its
 * own wording, as in Drain (He et al., 2017): `mail to * bounced`.
 * @module
 */
import { isVarying } from "../../../model/log_reason.ts";

/** Stands for a name in a template. */
const ANY = "*";
/** The number of different words that show that a position contains names. */
const EXAMPLES = 3;
/** A template has at most this many names, and twice as many other words, plus one. */
const NAMES_MAX = 2;
/** Only this many words of a line count. The rest is usually a query or a stack trace. */
const WORDS_MAX = 60;

/** Each part begins where a token does, so the search takes linear time. */
const VALUES = new RegExp(
  [
    // A URL or an absolute path.
    /(?<![\w/])(?:[a-z]+:\/)?\/[^\s"',;)]+/,
    // An address of IPv6, or of a network card.
    /(?<![\w:])[\da-fA-F]{0,4}(?::[\da-fA-F]{0,4}){2,7}(?![\w:])/,
    // An e-mail address, or anything with a digit.
    /(?<![\w.+@-])[A-Za-z_.+-]*[\d@][\w.+@-]*/,
    // A host name.
    /(?<![\w.-])[a-z][a-z.-]*\.(?:com|org|net|edu|gov|lan|local|internal|example|[a-z]{2})(?![\w-]|\.\w)/,
    // One word in quotes: `role "alice"`. In JSON a colon precedes it, and it may be the message.
    /(?<=\w )(?:"[^\s"]{1,64}"|'[^\s']{1,64}')/,
    // `user alice` and `host=db`, but not `user locked`.
    /(?<=\b[Uu]ser )(?!\w*(?:ed|ing)\b)[\w.-]+/,
    /(?<=\b(?:r?user|r?host|(?:user|host|log)_?name)(?:=|="|": ?"))[\w.-]+/,
    /(?<=\bfor )[\w.-]+(?= from )/,
  ].map(({ source }) => source).join("|"),
  "g",
);
const WORD = /\p{L}+(?:[._-]\p{L}+)*/gu;

/**
 * The wording of a line.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * assertEquals(extractWording("Jan 3 no key for bob from 10.0.0.7"), "no key for from");
 * ```
 */
export function extractWording(line: string): string {
  return (line.replace(VALUES, " ").match(WORD) ?? [])
    .filter((word) => !isVarying(word)).slice(0, WORDS_MAX).join(" ");
}

/** Whether a result of `Wordings.add` is a template, which is never news. */
export function isTemplate(wording: string): boolean {
  return wording.includes(ANY);
}

/** A set of wordings, which learns templates. */
export class Wordings {
  readonly #all = new Set<string>();
  /** The words of each template, and the words of the other wordings grouped by word count. */
  readonly #templates: string[][] = [];
  readonly #byLength = new Map<number, string[][]>();

  constructor(known: Iterable<string> = []) {
    for (const wording of known) this.#remember(wording);
  }

  /** Adds a wording, and returns it, or else the template that stands for it. */
  add(wording: string): string {
    if (this.#all.has(wording)) return wording;
    const found = isTemplate(wording) ? wording : this.#findTemplate(wording.split(" ")) ?? wording;
    this.#remember(found);
    return found;
  }

  #remember(wording: string): void {
    if (this.#all.has(wording)) return;
    this.#all.add(wording);
    const words = wording.split(" ");
    if (isTemplate(wording)) return void this.#templates.push(words);
    const others = this.#byLength.get(words.length) ?? [];
    others.push(words);
    this.#byLength.set(words.length, others);
  }

  #findTemplate(words: readonly string[]): string | undefined {
    const known = this.#templates.find((template) =>
      template.length === words.length &&
      template.every((word, at) => word === ANY || word === words[at])
    );
    if (known !== undefined) return known.join(" ");
    const most = Math.min(NAMES_MAX, Math.floor((words.length - 1) / 3));
    const examples = new Map<string, string[][]>();
    for (const other of this.#byLength.get(words.length) ?? []) {
      const places = findDifferences(words, other, most);
      if (places === undefined) continue;
      const template = words.map((word, at) => places.includes(at) ? ANY : word).join(" ");
      const similar = [...examples.get(template) ?? [], other];
      examples.set(template, similar);
      const varies = (at: number) => new Set(similar.map((each) => each[at])).size >= EXAMPLES;
      if (places.every(varies)) return template;
    }
    return undefined;
  }
}

/** The indexes at which two lists of equal length differ; `undefined` if there are more than `most`. */
function findDifferences(
  words: readonly string[],
  other: readonly string[],
  most: number,
): number[] | undefined {
  const places = [];
  for (let at = 0; at < words.length; at++) {
    if (words[at] !== other[at] && places.push(at) > most) return undefined;
  }
  return places;
}
