/**
 * Cuts a matching line of a log to the length of a quote in a reason.
 * @module
 */
import { prefilterOf } from "../../../base/regular_expression.ts";
import { encodeUtf8, truncateUtf8 } from "../../../base/utf8.ts";
import type { ProbeContext } from "../../check_type.ts";
import { LINE_MAX_LENGTH, type LineFilter } from "./matching_lines.ts";

const QUOTE_BYTES = 300;
/** The start of a line, with its time, stays in a quote that skips to the match. */
const START_BYTES = 100;
/** A quote skips to a match that begins later than this. */
const MATCH_MAX_OFFSET_BYTES = 250;
/** The end of a line that was cut may be the start of a secret, which no redactor recognizes. */
const UNSAFE_END_LENGTH = 4_096;

/**
 * The line without secrets, cut so that it shows the first fixed text of a pattern. If that would hide
 * `newWord`, the quote shows this word instead.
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
