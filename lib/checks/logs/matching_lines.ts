/**
 * Counts the lines of a log that match, and keeps the newest of them.
 * @module
 */
import { isPlainAlternation, searchSteps } from "../../base/regular_expression.ts";
import { extractWords } from "../../model/log_reason.ts";
import type { Computation } from "../../runtime/host.ts";
import type { ProbeContext } from "../check_type.ts";
import { type LineFinder, lineFinder, linesIn } from "../content/text_search.ts";
import { decodeUtf8OrLatin1 } from "../content/text_stream.ts";

const LINE_FEED = 0x0a;
/** Bytes that are decoded at a time. Each larger string brings a full garbage collection closer. */
const PIECE_BYTES = 32 * 1024;
/** Number of lines with different words that are kept. */
export const KEPT_LINES_MAX = 20;
/** Of each block, only the words of this many last lines are compared. */
const COMPARED_LINES_MAX = 200;
/** What a native search for one text reads in the time of a step of `Host.compute`. */
const NATIVE_BYTES_PER_STEP = 32;
/** Characters of a line in which secrets are replaced, before it is cut for the reason. */
export const LINE_MAX_LENGTH = 16_384;

/** A line counts if one of `regex` matches it, and none of `except`. */
export interface LineFilter {
  /** If it is empty, every line matches. */
  readonly regex: readonly string[];
  readonly except: readonly string[];
}

/** The lines of a text that count. */
export interface LineMatches {
  readonly count: number;
  /** The newest line for each of the last different words, in the order in which these appeared. */
  readonly lines: readonly string[];
}

/** The matches in a block of whole lines. */
export const COUNT_LINES: Computation<LineFilter & { readonly block: Uint8Array }, LineMatches> = {
  name: "count_lines",
  prepare: ({ regex, except, block }) => () => {
    const finders = (regex.length === 0 ? ["."] : regex).map((expression) =>
      lineFinder({ expression })
    );
    const exceptions = except.map((expression) => lineFinder({ expression }));
    let [count, last] = [0, [] as string[]];
    for (let start = 0, end; start < block.length; start = end) {
      end = block.indexOf(LINE_FEED, start + PIECE_BYTES) + 1 || block.length;
      const lines = findLines(decodeUtf8OrLatin1(block.subarray(start, end)), finders, exceptions);
      count += lines.length;
      if (lines.length > 0) last = [...last, ...lines].slice(-COMPARED_LINES_MAX);
    }
    // A writer that does not append leaves null bytes before its first line after a truncation.
    const shown = (line: string) =>
      line.replace(/^\0+/, "").slice(0, LINE_MAX_LENGTH).toWellFormed();
    return { count, lines: distinct(last.map(shown)) };
  },
};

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

/** Plain texts are searched natively, so that the usual check needs no worker thread. */
function estimateSteps(pattern: string, bytes: number): number {
  const texts = pattern.split("|").length;
  return isPlainAlternation(pattern)
    ? texts * bytes / NATIVE_BYTES_PER_STEP
    : searchSteps(pattern, bytes);
}

function distinct(lines: readonly string[]): string[] {
  const byWords = new Map(lines.map((line) => [extractWords(line), line]));
  return [...byWords.values()].slice(-KEPT_LINES_MAX);
}

/** Adds up the matches of several blocks. */
export class MatchCounter implements LineMatches {
  count = 0;
  lines: readonly string[] = [];
  readonly #filter: LineFilter;
  readonly #context: ProbeContext;

  constructor(filter: LineFilter, context: ProbeContext) {
    this.#filter = filter;
    this.#context = context;
  }

  /** Searches whole lines, and resolves with whether one counts. Rejects with `HostError`. */
  async add(block: Uint8Array): Promise<boolean> {
    if (block.length === 0) return false;
    const { regex, except } = this.#filter;
    const steps = [...regex.length === 0 ? ["."] : regex, ...except]
      .reduce((sum, each) => sum + estimateSteps(each, block.length), 0);
    const context = this.#context;
    const found = await context.host.compute(COUNT_LINES, { regex, except, block }, steps, context);
    if (found.count === 0) return false;
    this.count += found.count;
    this.lines = distinct([...this.lines, ...found.lines]);
    return true;
  }
}
