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
import { SERVICE_LOG_HEAD } from "../../model/excerpts.ts";
import { PART_LEAST_LENGTH } from "./parts.ts";
import { type PatternOptions, PatternSet } from "./search/pattern_set.ts";
import { type Occurrence, PatternScan } from "./search/scan.ts";
import { listByteSpellings, toBytes } from "./search/spellings.ts";

/**
 * The separators in wrapped base64, including those of LDIF, of JSON, and of lines that a shell has joined.
 */
const WRAPS = ["\n", "\r\n", "\n ", "\\n", "\\r\\n", " "];
/** Matches the end of a line that cannot be wrapped base64. */
const ORDINARY_LINE_END = /(?<![A-Za-z0-9+/]{16}\r?)\n$/;

/** A stream with a smaller buffer passes on every byte as soon as it can. */
const SLIDING_BYTES = 1_024;

/** What stays intact: placeholders, and the heading that marks the rest of an output as private. */
const MARKER = new RegExp(
  String.raw`(?:\(former )?\{\{(?:secrets|env)\.[\w.-]+\}\}|${SERVICE_LOG_HEAD}`,
  "g",
);

/** Patterns of a value to which the same rules apply. */
interface Form {
  readonly kind: "plain" | "words" | "base64";
  readonly set: PatternSet;
}

/** The search for one `Form` in a stream. */
interface FormScan {
  readonly kind: Form["kind"];
  readonly scan: PatternScan;
}

/** An occurrence of a value in a text. */
interface Match {
  readonly start: number;
  readonly end: number;
  readonly placeholder: string;
}

/** What is known of a text to redact. */
export interface Circumstances {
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
  readonly #isUnrelated: boolean;
  readonly #forms: readonly Form[];

  /** A part of the value is replaced only if it has `leastLength` characters. */
  constructor(
    value: string,
    placeholder: string,
    leastLength: number,
    options: RedactedOptions = {},
  ) {
    this.#isUnrelated = options.isUnrelated ?? false;
    this.#placeholder = toBytes(placeholder);
    this.#forms = listForms(value, leastLength, options);
  }

  /** Finds the occurrences of the value. */
  matches(text: string, { isCut = false, openText }: Circumstances = {}): Match[] {
    const matches: Match[] = [];
    for (const { kind, set } of this.#forms) {
      if (set.findStart(text, 0) === undefined) continue;
      const isPublic = openText && this.#testPublic(kind, text, openText());
      const scan = new PatternScan(set, (found) => {
        if (isPublic?.(found)) return false;
        matches.push(this.#toMatch(found));
        return true;
      });
      scan.write(text);
      if (isCut) scan.cut();
    }
    return matches;
  }

  /** Starts the search in a stream. */
  scan(onMatch: (match: Match) => void): FormScan[] {
    const accept = (found: Occurrence) => {
      onMatch(this.#toMatch(found));
      return true;
    };
    return this.#forms.map(({ kind, set }) => ({ kind, scan: new PatternScan(set, accept) }));
  }

  #toMatch({ start, end }: Occurrence): Match {
    return { start, end, placeholder: this.#placeholder };
  }

  /** Returns a test of whether an occurrence only repeats the public text. */
  #testPublic(kind: Form["kind"], text: string, openText: string): (found: Occurrence) => boolean {
    const lowerCase = openText.toLowerCase();
    const open = toBytes(openText);
    let hasValue: boolean | undefined;
    return ({ start, end, prefix, isCut }) => {
      if (kind === "words" && lowerCase.includes(prefix.text.toLowerCase())) return true;
      if (!isCut || !this.#isUnrelated || !open.includes(text.slice(start, end))) return false;
      // The start of the value must be a part of something else there.
      hasValue ??= this.matches(open).length > 0;
      return !hasValue;
    };
  }
}

function listForms(
  value: string,
  leastLength: number,
  { parts = [], words = [], bytes }: RedactedOptions,
): Form[] {
  const selectLong = (texts: readonly string[]) =>
    new Set(texts.filter(({ length }) => length >= leastLength));
  const texts = selectLong(value.split("\n").map((line) => line.trim()));
  if (value !== "") texts.add(value);
  const otherParts = selectLong(parts).difference(texts);
  const form = (kind: Form["kind"], patterns: Set<string>, options: PatternOptions) =>
    patterns.size === 0 ? [] : [{ kind, set: new PatternSet([...patterns], options) }];
  // The short start of a part may be an ordinary word.
  const asPart = { leastLength: PART_LEAST_LENGTH };
  return [
    ...form("plain", texts, { leastLength }),
    ...form("plain", otherParts, asPart),
    ...form("plain", selectLong(bytes ? [decodeLatin1(bytes)] : []), {
      ...asPart,
      spell: listByteSpellings,
    }),
    ...form("words", selectLong(words).difference(texts).difference(otherParts), asPart),
    ...form("base64", selectLong(base64Forms(value)), { leastLength, separators: WRAPS }),
  ];
}

/** Replaces the values in a text with their placeholders. If two match the same range, the first one wins. */
export function redact(
  text: string,
  values: readonly Redacted[],
  circumstances: Circumstances = {},
): string {
  if (values.length === 0) return text;
  const bytes = toBytes(text);
  const found = values.flatMap((value) => value.matches(bytes, circumstances)).sort(compareMatches);
  const matches = merged(outsideMarkers(bytes, found));
  return matches.length === 0 ? text : Buffer.from(replaced(bytes, matches), "latin1").toString();
}

/** Redacts a stream. It buffers bytes that may be the start of a value, until later bytes decide that. */
export class RedactedStream {
  readonly #scans: readonly FormScan[];
  readonly #write: (chunk: Uint8Array) => void;
  #held = "";
  /** The offset of `#held` in the stream. */
  #passedBytes = 0;
  /** The matches that end in `#held`. One whose placeholder has been written has an empty placeholder. */
  #matches: Match[] = [];
  /** The last bytes that it took. */
  #last = "";

  constructor(values: readonly Redacted[], write: (chunk: Uint8Array) => void) {
    this.#scans = values.flatMap((value) => value.scan((match) => this.#matches.push(match)));
    this.#write = write;
  }

  /** Takes the next bytes. */
  write(chunk: Uint8Array): void {
    if (this.#scans.length === 0) return this.#write(chunk);
    const taken = decodeLatin1(chunk);
    this.#held += taken;
    this.#last = (this.#last + taken.slice(-32)).slice(-32);
    // Many lines end with a letter that could begin a secret in base64. Live output must not wait for them.
    const mayBeBase64 = !ORDINARY_LINE_END.test(this.#last);
    let decided = this.#passedBytes + this.#held.length;
    for (const { kind, scan } of this.#scans) {
      scan.write(taken);
      if (kind !== "base64" || mayBeBase64) decided = Math.min(decided, scan.findUndecided());
    }
    this.#pass(decided);
  }

  /**
   * Flushes the buffer. A partial value is redacted too, since the writer may have been killed in the middle.
   */
  end(): void {
    for (const { scan } of this.#scans) scan.cut();
    this.#pass(this.#passedBytes + this.#held.length);
  }

  /** Writes the stream up to an offset. */
  #pass(upTo: number): void {
    const base = this.#passedBytes;
    // In a value that repeats itself, the buffer only slides. Wait until half of it can go, so that each byte
    // is handled a constant number of times.
    const isSliding = this.#held.length > SLIDING_BYTES && 2 * (upTo - base) < this.#held.length;
    if (upTo <= base || isSliding) return;
    const matches = merged(this.#matches.sort(compareMatches));
    const due = matches.filter(({ start }) => start < upTo)
      .map((each) => ({ ...each, start: Math.max(0, each.start - base), end: each.end - base }));
    const passed = replaced(this.#held.slice(0, upTo - base), due);
    this.#matches = matches.filter(({ end }) => end > upTo)
      .map((each) => each.start < upTo ? { ...each, placeholder: "" } : each);
    this.#held = this.#held.slice(upTo - base);
    this.#passedBytes = upTo;
    if (passed !== "") this.#write(new Uint8Array(Buffer.from(passed, "latin1")));
  }
}

/** Sorts by offset. At the same offset, the longer match comes first. */
function compareMatches(a: Match, b: Match): number {
  return a.start - b.start || b.end - a.end;
}

/**
 * Drops the sorted matches inside markers. A text may be redacted twice, and a value may be part of its own name.
 */
function outsideMarkers(text: string, matches: Match[]): Match[] {
  if (matches.length === 0) return matches;
  const markers = text.matchAll(MARKER).map(({ 0: { length }, index }) => ({
    start: index,
    end: index + length,
  }));
  let marker = markers.next().value;
  return matches.filter(({ start, end }) => {
    while (marker && marker.end <= start) marker = markers.next().value;
    return marker === undefined || start < marker.start || end > marker.end;
  });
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
