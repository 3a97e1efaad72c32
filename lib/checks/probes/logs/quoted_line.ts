/**
 * Shortens a matching line of a log, so that the reason of an outcome can quote it.
 *
 * A quote is normally the start of the line. If the match is too far in for that, the quote skips ahead to
 * it: `START…MATCH and what follows`.
 * @module
 */
import { prefilterOf } from "../../../base/regular_expression.ts";
import { encodeUtf8, truncateUtf8 } from "../../../base/utf8.ts";
import type { ProbeContext } from "../../check_type.ts";
import { LINE_MAX_LENGTH, type LineFilter } from "./matching_lines.ts";

const QUOTE_BYTES = 300;
/** If a quote skips ahead to the match, it keeps this much of the line's start, which has the timestamp. */
const START_BYTES = 100;
/** A quote skips to a match that begins later than this. */
const MATCH_MAX_OFFSET_BYTES = 250;
/** If a match begins inside a word, the quote includes up to this many earlier characters of that word. */
const WORD_PREFIX_MAX_LENGTH = 20;
/**
 * The reader of the log cuts a line at `LINE_MAX_LENGTH`. That may split a secret, whose first part the
 * redactor then does not recognize. So a quote never skips into this many characters before the cut.
 */
const UNSAFE_END_LENGTH = 4_096;

/** What a quote should show. */
interface QuoteFocus extends Pick<LineFilter, "regex"> {
  /**
   * A word that the previously reported line did not have. It shows the user how the two lines differ, so it
   * takes priority over the match.
   */
  readonly newWord?: string | undefined;
}

/** Redacts the secrets in a line, and shortens it to `QUOTE_BYTES`. */
export function quoteLine(
  line: string,
  { regex, newWord }: QuoteFocus,
  { redactor }: ProbeContext,
): string {
  const redacted = (redactor?.output(line) ?? line).toWellFormed();
  const start = truncateUtf8(redacted, QUOTE_BYTES);
  if (start.droppedBytes === 0) return start.text;

  const mayBeCut = line.length >= LINE_MAX_LENGTH;
  const quotable = mayBeCut ? redacted.slice(0, -UNSAFE_END_LENGTH) : redacted;
  const matchOffset = estimateFirstMatch(quotable, regex);
  const quote = skipAhead(quotable, matchOffset) ?? start.text;
  if (newWord === undefined || quote.includes(newWord)) return quote;

  const wordOffset = quotable.indexOf(newWord);
  if (wordOffset === -1) return quote;
  return skipAhead(quotable, wordOffset) ?? start.text;
}

/**
 * The offset at which a pattern probably matches first; 0 if that is unknown. A user's pattern could block
 * the event loop, so this runs only its prefilter, a cheap approximation.
 */
function estimateFirstMatch(text: string, patterns: readonly string[]): number {
  const offsets = patterns.flatMap((pattern) => prefilterOf(pattern)?.exec(text)?.index ?? []);
  return offsets.length === 0 ? 0 : Math.min(...offsets);
}

/** A quote that skips to the word at `offset`; undefined if the start of the text already shows it. */
function skipAhead(text: string, offset: number): string | undefined {
  const before = text.slice(0, offset);
  if (encodeUtf8(before).length <= MATCH_MAX_OFFSET_BYTES) return undefined;
  const justBefore = before.slice(-WORD_PREFIX_MAX_LENGTH);
  // The characters after the last white space.
  const wordPrefix = /\S*$/.exec(justBefore)![0];
  const start = truncateUtf8(text, START_BYTES).text;
  const rest = text.slice(offset - wordPrefix.length).toWellFormed();
  return truncateUtf8(`${start}…${rest}`, QUOTE_BYTES).text;
}
