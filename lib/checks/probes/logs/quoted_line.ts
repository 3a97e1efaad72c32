/**
 * Cuts a matching line of a log to the length of a quote in a reason.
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
/**
 * This much of a truncated line's end is never quoted: it may be the start of a secret that was not redacted.
 */
const UNSAFE_END_LENGTH = 4_096;

/**
 * Redacts a line, and shortens it so that it shows the first literal match of a pattern. If that would hide
 * `newWord`, the quote shows that word instead.
 */
export function quoteLine(
  line: string,
  { regex, newWord }: Pick<LineFilter, "regex"> & { readonly newWord?: string | undefined },
  { redactor }: ProbeContext,
): string {
  const text = (redactor?.output(line) ?? line).toWellFormed();
  const { text: plain, droppedBytes } = truncateUtf8(text, QUOTE_BYTES);
  if (droppedBytes === 0) return plain;
  const safe = line.length < LINE_MAX_LENGTH ? text : text.slice(0, -UNSAFE_END_LENGTH);
  const skipTo = (offset: number) => {
    const before = safe.slice(0, Math.max(0, offset));
    if (encodeUtf8(before).length <= MATCH_MAX_OFFSET_BYTES) return plain;
    const word = /\S*$/.exec(before.slice(-20))![0];
    const rest = safe.slice(before.length - word.length).toWellFormed();
    return truncateUtf8(`${truncateUtf8(text, START_BYTES).text}…${rest}`, QUOTE_BYTES).text;
  };
  const offsets = regex.flatMap((pattern) => prefilterOf(pattern)?.exec(safe)?.index ?? []);
  const quote = skipTo(offsets.length === 0 ? 0 : Math.min(...offsets));
  const isHidden = newWord !== undefined && !quote.includes(newWord) && safe.includes(newWord);
  return isHidden ? skipTo(safe.indexOf(newWord)) : quote;
}
