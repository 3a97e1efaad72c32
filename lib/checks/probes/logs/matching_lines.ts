/**
 * Counts the lines of a log that match, and keeps the first and the last of each wording.
 * @module
 */
import { isPlainAlternation, searchSteps } from "../../../base/regular_expression.ts";
import type { Computation } from "../../../base/platform/host.ts";
import { UNDECODED } from "../../../base/text_encoding.ts";
import type { ProbeContext } from "../../check_type.ts";
import { type LineFinder, lineFinder, linesIn } from "../text/text_search.ts";
import { decodeBlock } from "../text/text_stream.ts";
import { widenExpression } from "../text/undecoded.ts";
import { extractWording, Wordings } from "./wordings.ts";

const LINE_FEED = 0x0a;
/** Bytes that are decoded at a time. Larger strings would cause more full garbage collections. */
const CHUNK_BYTES = 32 * 1024;
/** The maximum number of wordings in one run. It exceeds what a check remembers, so some are always new. */
const WORDINGS_MAX = 1_000;
/** Number of lines whose wordings are compared without a pause. */
const COMPARED_LINES = 200;
/** A number, or an id with a digit. */
const WORD_WITH_DIGIT = /\b[A-Za-z_]*\d\w*/g;
/** A code for a colour, or one that clears the rest of the line, as `grep --color` adds. */
// deno-lint-ignore no-control-regex -- the codes begin with the escape character
const COLOUR = /\x1b\[[\d;:]*[mK]/g;
/** A pattern that looks for such a code. */
// deno-lint-ignore no-control-regex -- as above
const NAMES_COLOUR = /\x1b|\\x\{?0*1b|\\033|\\\[\d[\d;]*m\b/i;
/** How many bytes a native substring search reads in the time of one step of `Host.compute`. */
const NATIVE_BYTES_PER_STEP = 32;
/** The maximum length of a line that is redacted. The line is shortened for the reason only after that. */
export const LINE_MAX_LENGTH = 16_384;

/** A line counts if one of `regex` matches it, and none of `except`. */
export interface LineFilter {
  /** If it is empty, every line matches. */
  readonly regex: readonly string[];
  readonly except: readonly string[];
}

/** The first and the last of several lines with the same wording. */
export interface LinePair {
  readonly first: string;
  readonly last: string;
}

/** The lines of a text that count. */
export interface LineMatches {
  readonly count: number;
  /** The further lines that may count, depending on bytes that cannot be decoded. */
  readonly undecided?: number;
  /**
   * In the order in which their wordings appeared. Secrets are redacted in the wordings, but not in the
   * lines.
   */
  readonly lines: readonly (LinePair & { readonly wording: string })[];
}

/** The matches in a block of whole lines. Lines that differ only in numbers are one pair. */
export const COUNT_LINES: Computation<
  LineFilter & { readonly block: Uint8Array; readonly hasSenders: boolean },
  { readonly count: number; readonly undecided: number; readonly pairs: readonly LinePair[] }
> = {
  name: "count_lines",
  prepare: ({ regex, except, block, hasSenders }) => () => {
    const patterns = regex.length === 0 ? ["."] : regex;
    const narrow = (all: readonly string[]) => all.map((expression) => lineFinder({ expression }));
    const wide = (all: readonly string[]) => narrow(all.map(widenExpression));
    const [finders, exceptions] = [narrow(patterns), narrow(except)];
    const keepsColours = [...regex, ...except].some((pattern) => NAMES_COLOUR.test(pattern));
    const find = hasSenders ? findMessages : findLines;
    const pairs = new Map<string, { first: string; last: string }>();
    let count = 0;
    let undecided = 0;
    for (let start = 0, end; start < block.length; start = end) {
      end = block.indexOf(LINE_FEED, start + CHUNK_BYTES) + 1 || block.length;
      const text = removeNonText(decodeBlock(block.subarray(start, end)), keepsColours);
      const isExact = !text.includes(UNDECODED) ||
        [...patterns, ...except].every((pattern) => widenExpression(pattern) === pattern);
      const certain = find(text, finders, isExact ? exceptions : wide(except));
      if (!isExact) undecided += find(text, wide(patterns), exceptions).length - certain.length;
      for (const whole of certain) {
        const line = whole.slice(0, LINE_MAX_LENGTH);
        const key = line.replace(WORD_WITH_DIGIT, "");
        const pair = pairs.get(key);
        if (pair === undefined) pairs.set(key, { first: line, last: line });
        else pair.last = line;
        count++;
      }
    }
    return { count, undecided, pairs: [...pairs.values()] };
  },
};

/**
 * Removes colour codes, as `journalctl` does. It also removes the NUL bytes that precede the first line after
 * a truncation, if the writer does not use append mode.
 */
function removeNonText(text: string, keepsColours: boolean): string {
  const plain = !keepsColours && text.includes("\x1b") ? text.replace(COLOUR, "") : text;
  return plain.includes("\0") ? plain.replace(/^\0+/gm, "") : plain;
}

/** The lines of a text that count, in their order. */
function findLines(
  text: string,
  finders: readonly LineFinder[],
  exceptions: readonly LineFinder[],
): string[] {
  const byOffset = new Map(finders.flatMap((finder) => [...linesIn(text, finder)]));
  return [...byOffset].sort(([a], [b]) => a - b).map(([, line]) => line).filter((line) =>
    !exceptions.some(({ candidate, matches }) => candidate(line, 0) !== -1 && matches(line))
  );
}

/**
 * Selects the matching messages from lines such as `sshd[71]: Failed password`. A pattern may match the
 * message, or begin in the sender and extend into the message. A match in the sender alone does not count, so
 * that `5\d\d` does not match a process id.
 */
function findMessages(
  text: string,
  finders: readonly LineFinder[],
  exceptions: readonly LineFinder[],
): string[] {
  return text.split("\n").flatMap((line) => {
    const sender = line.slice(0, line.indexOf(" ") + 1);
    const message = line.slice(sender.length).replace(/\r$/, "");
    const finds = ({ candidate, matches }: LineFinder) => {
      if (candidate(line, 0) === -1) return false;
      const matchesWithSender = () => matches(line) && !matches(sender);
      return matches(message) || matchesWithSender();
    };
    return sender !== "" && finders.some(finds) && !exceptions.some(finds) ? [message] : [];
  });
}

/** Plain texts are searched natively, so that the usual check needs no worker thread. */
function estimateSteps(pattern: string, bytes: number): number {
  const texts = pattern.split("|").length;
  return isPlainAlternation(pattern)
    ? texts * bytes / NATIVE_BYTES_PER_STEP
    : searchSteps(pattern, bytes);
}

/** Adds up the matches of several blocks. */
export class MatchCounter implements LineMatches {
  count = 0;
  undecided = 0;
  readonly #lines = new Map<string, LineMatches["lines"][number]>();
  readonly #wordings = new Wordings();
  readonly #filter: LineFilter;
  readonly #context: ProbeContext;

  constructor(filter: LineFilter, context: ProbeContext) {
    this.#filter = filter;
    this.#context = context;
  }

  get lines(): LineMatches["lines"] {
    return [...this.#lines.values()];
  }

  /**
   * Searches whole lines, and resolves with whether one counts. Rejects with `HostError`. With
   * `hasSenders`, the first word of each line is its sender.
   */
  async add(block: Uint8Array, { hasSenders = false } = {}): Promise<boolean> {
    if (block.length === 0) return false;
    const { regex, except } = this.#filter;
    const steps = [...regex.length === 0 ? ["."] : regex, ...except]
      .reduce((sum, each) => sum + estimateSteps(each, block.length), 0);
    const context = this.#context;
    const input = { regex, except, block, hasSenders };
    const found = await context.host.compute(COUNT_LINES, input, steps, context);
    this.count += found.count;
    this.undecided += found.undecided;
    for (let start = 0; start < found.pairs.length; start += COMPARED_LINES) {
      const some = found.pairs.slice(start, start + COMPARED_LINES);
      await context.host.pace(() => some.forEach((pair) => this.#keep(pair)));
    }
    return found.count > 0;
  }

  #keep(pair: LinePair): void {
    const own = extractWording(this.#context.redactor?.output(pair.first) ?? pair.first);
    if (this.#lines.size >= WORDINGS_MAX && !this.#lines.has(own)) return;
    const wording = this.#wordings.add(own);
    const { first } = this.#lines.get(wording) ?? pair;
    this.#lines.set(wording, { wording, first, last: pair.last });
  }
}
