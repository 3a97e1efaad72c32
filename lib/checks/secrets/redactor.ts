/**
 * Replaces known values in strings and streams with placeholders.
 *
 * It finds a value in these forms: literal, quoted for the shell or for JSON, percent-encoded, escaped for
 * HTML or as bytes, in another letter case, and in base64 on one line or several. It also finds the single
 * lines of a value, and a value that was truncated.
 *
 * Internally, all strings in this file are raw bytes, represented as Latin-1.
 * @module
 */
import { Buffer } from "node:buffer";
import { decodeLatin1 } from "../../base/latin1.ts";
import { PART_LEAST_LENGTH } from "./parts.ts";

/** What follows a text that was cut: an ellipsis, or what is left of half a character. */
const CUT_MARKS = ["…", "\ufffd"].map(bytesOf);
/** No spelling of a character is longer, in bytes. */
const SPELLING_MAX_BYTES = 20;
const ENTITIES: Readonly<Record<string, readonly string[]>> = {
  "&": ["&amp;"],
  "<": ["&lt;"],
  ">": ["&gt;"],
  '"': ["&quot;"],
  "'": ["&apos;", "'\\''", `'"'"'`],
  " ": ["+"],
  "\n": ["\r\n"],
};
/**
 * The separators in wrapped base64, including those of LDIF, of JSON, and of lines that a shell has joined.
 */
const WRAPS = ["\n", "\r\n", "\n ", "\\n", "\\r\\n", " "];
/** Matches all `WRAPS`, and a little more. Their exact list would compile to 250 kB for each value. */
const ANY_WRAP = `[${literal(WRAPS.join(""))}]{0,${Math.max(...WRAPS.map((it) => it.length))}}`;
/** Matches the end of a line that cannot be wrapped base64. */
const ORDINARY_LINE_END = /(?<![A-Za-z0-9+/]{16}\r?)\n$/;

const PLACEHOLDER = /(?:\(former )?\{\{(?:secrets|env)\.[\w.-]+\}\}/g;

/** For each character of a text, all its spellings. */
type Pattern = readonly (readonly string[])[];

/** An occurrence of a value in a text. */
interface Match {
  readonly start: number;
  readonly end: number;
  readonly placeholder: string;
}

/** What is known of a text to redact. */
interface Circumstances {
  /** Whether it may end in the middle of a value. */
  readonly isCut?: boolean;
  /** Returns public text, which every token may read and which the text to redact may quote. */
  readonly openText?: () => string;
}

export interface RedactedOptions {
  /** If set, a truncated start of the value is not replaced if the public text contains it too. */
  readonly isUnrelated?: boolean;
  /** Texts within the value that are also replaced on their own. */
  readonly parts?: readonly string[];
  /** Parts that may be ordinary words. They are not replaced if the public text contains them too. */
  readonly words?: readonly string[];
  /** For a binary secret, whose value is base64: the decoded bytes. */
  readonly bytes?: Uint8Array;
}

/** A value to replace. */
export class Redacted {
  readonly #placeholder: string;
  readonly #leastLength: number;
  readonly #isUnrelated: boolean;
  /** The patterns that are not base64. */
  readonly #plain: readonly Pattern[];
  readonly #patterns: readonly Pattern[];
  /** The patterns of the parts. A short beginning of one may be an ordinary word. */
  readonly #parts: ReadonlySet<Pattern>;
  /** The patterns of the parts that are `words`, with their texts in lower case. */
  readonly #words: ReadonlyMap<Pattern, string>;
  /** A fast prefilter for the first characters of all patterns. Most texts do not match it. */
  readonly #starts: RegExp;

  /** A part of the value is replaced only if it has `leastLength` characters. */
  constructor(
    value: string,
    placeholder: string,
    leastLength: number,
    { isUnrelated = false, parts = [], words = [], bytes }: RedactedOptions = {},
  ) {
    this.#isUnrelated = isUnrelated;
    this.#placeholder = bytesOf(placeholder);
    this.#leastLength = leastLength;
    const isLong = ({ length }: string | Uint8Array) => length >= leastLength;
    const texts = new Set([value, ...value.split("\n").map((line) => line.trim()).filter(isLong)]);
    texts.delete("");
    const toPattern = (text: string) => Array.from(text, spellingsOf);
    this.#words = new Map(
      [...new Set(words).difference(new Set([...texts, ...parts]))].filter(isLong)
        .map((word) => [toPattern(word), word.toLowerCase()]),
    );
    this.#parts = new Set([
      ...this.#words.keys(),
      ...[...new Set(parts).difference(texts)].filter(isLong).map(toPattern),
      ...bytes && isLong(bytes) ? [Array.from(bytes, listByteSpellings)] : [],
    ]);
    this.#plain = [...Array.from(texts, toPattern), ...this.#parts];
    const encoded = base64Forms(value).filter(isLong);
    this.#patterns = [...this.#plain, ...encoded.map(wrappedPattern)];
    const starts = [
      ...listBeginnings(this.#plain.map((pattern) => pattern.slice(0, leastLength))),
      ...encoded.map((form) =>
        toPattern(form.slice(0, leastLength)).map(anySpelling).join(ANY_WRAP)
      ),
    ];
    this.#starts = new RegExp(starts.join("|") || "(?!)", "g");
  }

  /** Finds the occurrences of the value. */
  matches(text: string, { isCut = false, openText }: Circumstances = {}): Match[] {
    const matches: Match[] = [];
    this.#starts.lastIndex = 0;
    for (let found; (found = this.#starts.exec(text)) !== null;) {
      const start = found.index;
      let end = start;
      for (const pattern of this.#patterns) {
        const { whole, cut, length } = walk(pattern, text, start);
        const word = Math.max(whole, cut) > start && this.#words.get(pattern);
        if (word && openText?.().toLowerCase().includes(word)) continue;
        const least = this.#parts.has(pattern) ? PART_LEAST_LENGTH : this.#leastLength;
        const counts = length >= least && (isCut || cut < text.length) &&
          !(openText && this.#isOpenText(text.slice(start, cut), openText));
        end = Math.max(end, whole, counts ? cut : 0);
      }
      if (end > start) matches.push({ start, end, placeholder: this.#placeholder });
      // The next occurrence may begin within this one.
      this.#starts.lastIndex = start + 1;
    }
    return matches;
  }

  /** Whether a prefix of the value also occurs in the public text, as a part of something else. */
  #isOpenText(beginning: string, openText: () => string): boolean {
    if (!this.#isUnrelated) return false;
    const open = bytesOf(openText());
    return open.includes(beginning) && this.matches(open).length === 0;
  }

  /** The first offset at which the rest of the text may be the start of the value. */
  openFrom(text: string, { mayBeBase64 }: { readonly mayBeBase64: boolean }): number {
    const patterns = mayBeBase64 ? this.#patterns : this.#plain;
    const isOpen = (start: number) =>
      patterns.some((pattern) => walk(pattern, text, start).cut === text.length);
    const tail = Math.max(0, text.length - this.#leastLength * SPELLING_MAX_BYTES);
    this.#starts.lastIndex = 0;
    for (let found; (found = this.#starts.exec(text)) !== null && found.index < tail;) {
      if (isOpen(found.index)) return found.index;
      this.#starts.lastIndex = found.index + 1;
    }
    let start = tail;
    while (start < text.length && !isOpen(start)) start++;
    return start;
  }
}

/** Replaces the values in a text with their placeholders. If two match the same range, the first one wins. */
export function redact(
  text: string,
  values: readonly Redacted[],
  circumstances: Circumstances = {},
): string {
  if (values.length === 0) return text;
  const bytes = bytesOf(text);
  const matches = merged(outsidePlaceholders(bytes, matchesOf(bytes, values, circumstances)));
  return matches.length === 0 ? text : Buffer.from(replaced(bytes, matches), "latin1").toString();
}

/** Redacts a stream. It buffers bytes that may be the start of a value, until later bytes decide that. */
export class RedactedStream {
  readonly #values: readonly Redacted[];
  readonly #write: (chunk: Uint8Array) => void;
  #held = "";
  /** The last bytes that it took. */
  #last = "";
  /** How many buffered bytes belong to a value whose placeholder has already been written. */
  #coveredBytes = 0;

  constructor(values: readonly Redacted[], write: (chunk: Uint8Array) => void) {
    this.#values = values;
    this.#write = write;
  }

  /** Takes the next bytes. */
  write(chunk: Uint8Array): void {
    if (this.#values.length === 0) return this.#write(chunk);
    const taken = decodeLatin1(chunk);
    const text = this.#held + taken;
    this.#last = (this.#last + taken).slice(-32);
    // Many lines end with a letter that could begin a secret in base64. Live output must not wait for them.
    const mayBeBase64 = !ORDINARY_LINE_END.test(this.#last);
    const places = this.#values.map((value) => value.openFrom(text, { mayBeBase64 }));
    this.#pass(text, Math.min(...places), false);
  }

  /**
   * Flushes the buffer. A partial value is redacted too, since the writer may have been killed in the middle.
   */
  end(): void {
    this.#pass(this.#held, this.#held.length, true);
  }

  #pass(text: string, upTo: number, isCut: boolean): void {
    const covered = { start: 0, end: this.#coveredBytes, placeholder: "" };
    const found = matchesOf(text, this.#values, { isCut }).filter(({ start }) => start < upTo);
    const matches = merged([covered, ...found]);
    const passed = replaced(text.slice(0, upTo), matches);
    this.#held = text.slice(upTo);
    this.#coveredBytes = Math.max(0, matches.at(-1)!.end - upTo);
    if (passed !== "") this.#write(new Uint8Array(Buffer.from(passed, "latin1")));
  }
}

/** All matches, sorted by offset. At the same offset, the longer match comes first. */
function matchesOf(
  text: string,
  values: readonly Redacted[],
  circumstances: Circumstances,
): Match[] {
  return values.flatMap((value) => value.matches(text, circumstances))
    .sort((a, b) => a.start - b.start || b.end - a.end);
}

/**
 * Drops matches inside placeholders. A text may be redacted twice, and a value may be part of its own name.
 */
function outsidePlaceholders(text: string, matches: Match[]): Match[] {
  if (matches.length === 0) return matches;
  const places = [...text.matchAll(PLACEHOLDER)];
  return matches.filter(({ start, end }) =>
    !places.some(({ 0: { length }, index }) => start >= index && end <= index + length)
  );
}

/** Merges overlapping matches. */
function merged(matches: readonly Match[]): Match[] {
  const apart: Match[] = [];
  for (const match of matches) {
    const last = apart.at(-1);
    if (last === undefined || match.start >= last.end) apart.push(match);
    else apart[apart.length - 1] = { ...last, end: Math.max(last.end, match.end) };
  }
  return apart;
}

function replaced(text: string, matches: readonly Match[]): string {
  const parts = matches.map(({ start, placeholder }, index) =>
    text.slice(matches[index - 1]?.end ?? 0, start) + placeholder
  );
  return parts.join("") + text.slice(matches.at(-1)?.end ?? 0);
}

/**
 * Matches a pattern at `start`, trying all spellings in parallel. `whole` is the end of a complete match.
 * `cut` is the end of a partial match of `length` characters, at which the text ends or was truncated. Each
 * is -1 if there is no such match.
 */
function walk(
  pattern: Pattern,
  text: string,
  start: number,
): { whole: number; cut: number; length: number } {
  const found = { whole: -1, cut: -1, length: 0 };
  let places = [start];
  for (let length = 0; length < pattern.length && places.length > 0; length++) {
    const next: number[] = [];
    for (const place of places) {
      for (const spelling of pattern[length]!) {
        let end = place;
        while (end < text.length && text[end] === spelling[end - place]) end++;
        if (end - place === spelling.length) {
          if (!next.includes(end)) next.push(end);
        } else if (end > start && end > found.cut && isCutAt(text, end)) {
          Object.assign(found, { cut: end, length });
        }
      }
    }
    places = next;
  }
  return { ...found, whole: Math.max(-1, ...places) };
}

function isCutAt(text: string, at: number): boolean {
  return at === text.length || CUT_MARKS.some((mark) => text.startsWith(mark, at));
}

const SPELLINGS = new Map<string, readonly string[]>();

function spellingsOf(character: string): readonly string[] {
  const known = SPELLINGS.get(character);
  if (known !== undefined) return known;
  const spellings = [character, character.toLowerCase(), character.toUpperCase()];
  if (!/[a-z0-9]/i.test(character)) {
    const json = (text: string) => JSON.stringify(text).slice(1, -1);
    const percent = Buffer.from(character).toString("hex").replace(/../g, "%$&");
    const units = Buffer.from(character, "utf16le").swap16().toString("hex");
    const code = character.codePointAt(0)!;
    spellings.push(json(character), `\\${character}`, ...ENTITIES[character] ?? []);
    spellings.push(...listEscapes(Buffer.from(character)));
    // Python's `ascii()` escapes the code of such a character, and not its UTF-8.
    if (code <= 0xff) spellings.push(...listEscapes([code]));
    // A reason quotes a command, or an answer, as JSON.
    spellings.push(units.replace(/..../g, "\\u$&"), ...spellings.map(json));
    spellings.push(percent, percent.toUpperCase(), `&#${code};`, `&#x${code.toString(16)};`);
  }
  SPELLINGS.set(character, [...new Set(spellings.map(bytesOf))]);
  return SPELLINGS.get(character)!;
}

/** Bytes as Python (`\xc3`), nginx (`\xC3`) and C (`\303`) escape them. */
function listEscapes(bytes: Iterable<number>): string[] {
  const hex = (byte: number) => byte.toString(16).padStart(2, "0");
  return [
    (byte: number) => `\\x${hex(byte)}`,
    (byte: number) => `\\x${hex(byte).toUpperCase()}`,
    (byte: number) => `\\${byte.toString(8).padStart(3, "0")}`,
  ].map((escape) => Array.from(bytes, escape).join(""));
}

const BYTE_SPELLINGS: (readonly string[])[] = [];

/** A byte as it is, and in all spellings of its character in Latin-1. */
function listByteSpellings(byte: number): readonly string[] {
  const character = String.fromCharCode(byte);
  return BYTE_SPELLINGS[byte] ??= [...new Set([character, ...spellingsOf(character)])];
}

const WRAPPED_SPELLINGS = new Map<string, readonly string[]>();

/** The pattern of base64 that may be wrapped after any character. */
function wrappedPattern(base64: string): Pattern {
  return Array.from(base64, (character, index) => {
    const own = spellingsOf(character);
    if (index === 0) return own;
    const spellings = WRAPPED_SPELLINGS.get(character) ??
      ["", ...WRAPS].flatMap((wrap) => own.map((spelling) => wrap + spelling));
    WRAPPED_SPELLINGS.set(character, spellings);
    return spellings;
  });
}

/** The base64 characters that depend only on the value, for each of its three alignments in a longer text. */
function base64Forms(value: string): string[] {
  return [0, 1, 2].map((offset) => {
    const bytes = Buffer.from("x".repeat(offset) + value);
    return bytes.toString("base64").slice(
      Math.ceil(offset * 4 / 3),
      Math.floor(bytes.length * 4 / 3),
    );
  });
}

function bytesOf(text: string): string {
  return decodeLatin1(Buffer.from(text));
}

/**
 * Alternatives of a regular expression that finds where one of the patterns begins. Patterns share their
 * common start: a whole configuration file has hundreds, and compiling each alone would block the daemon.
 */
function listBeginnings(patterns: readonly Pattern[]): string[] {
  if (patterns.some(({ length }) => length === 0)) return [""];
  return Array.from(Map.groupBy(patterns, ([first]) => first!), ([first, same]) => {
    const rests = listBeginnings(same.map((pattern) => pattern.slice(1)));
    return `${anySpelling(first)}(?:${rests.join("|")})`;
  });
}

/** A class of letters compiles much faster than their alternatives. */
function anySpelling(spellings: readonly string[]): string {
  const isPlain = spellings.every((each) => /^\w$/.test(each));
  return isPlain ? `[${spellings.join("")}]` : `(?:${spellings.map(literal).join("|")})`;
}

function literal(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
}
