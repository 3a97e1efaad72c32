/**
 * Formats the lines of a log in the reason of a check, and decides which change of them is worth an update of
 * the alert.
 *
 * The member decides which lines have new words (`lib/checks/probes/logs/wordings.ts`), and puts the first
 * such line first. A sender of alerts only notices that the words of the first quoted line have changed.
 *
 * The lines are JSON strings, and no quotation mark precedes them. So they can be read back whatever the words
 * around them are.
 * @module
 */
import { andMore } from "../base/lists.ts";
import { carriedCodes, type Coded, findCode, type OutcomeCode } from "./outcome_code.ts";

/** Follows the count of lines if the line with the last new words has expired. */
const NO_NEWS = ", none with new words";
/** The head of `describeLines`, and the first line that it quotes. */
const HEAD = /^(\d+ lines? [^"]*): "((?:[^"\\]|\\.)*)/;

/** A number, an id with a digit, or the name of a day or month. */
const VARYING =
  /\d|^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|AM|PM)$/;
/** A number that touches a word of a script without spaces, such as Thai or Chinese. */
const UNSPACED_NUMBER =
  /(?<=[\u0e00-\u0eff\u3040-\ud7ff])\d+|(?<!\d)\d+(?=[\u0e00-\u0eff\u3040-\ud7ff])/g;

/** A JSON string. It does not match if it is truncated, or if a redaction has broken an escape. */
const JSON_TEXT = String.raw`"(?:[^"\\\0-\x1f]|\\["\\bfnrt]|\\u[\da-f]{4})*"`;
const QUOTED_LINES = new RegExp(`^([^"]*): (${JSON_TEXT}(?:, ${JSON_TEXT})*)(?:[,;] )?(.*)$`, "s");

/** Precedes the cause of a loss in the reason of a log. */
export const LOSS_TEXT = "lines may be lost";

/** The lines that a reason quotes. */
export interface QuotedLines {
  readonly lines: readonly string[];
  /**
   * Whether the first of `lines` has the most recent new words. If not, the line with those words has
   * expired.
   */
  readonly hasNews: boolean;
  /** The number of lines with new words for which the reason has no room. */
  readonly omitted: number;
}

/** Whether a word differs between two reports of the same error. */
export function isVarying(word: string): boolean {
  return VARYING.test(word);
}

/**
 * The words of a line, without numbers, ids and dates. Senders of all releases must compute the same words,
 * or each would send an update after the other.
 */
export function extractWords(line: string): string {
  const words = line.replace(UNSPACED_NUMBER, " ").match(/[\p{L}\d]+/gu) ?? [];
  return words.filter((word) => !isVarying(word)).join(" ");
}

/** A reason such as `2 lines within 15m in /var/log/app.log: "ERROR a", "ERROR b"`, with its code. */
export function describeLines(
  count: number,
  where: string,
  { lines, hasNews, omitted }: QuotedLines,
): { readonly reason: string; readonly code: OutcomeCode } {
  const head = `${count} ${count === 1 ? "line" : "lines"} ${where.replaceAll('"', "'")}`;
  const code = { type: "log_lines", text: head } as const;
  if (lines.length === 0) return { reason: head, code };
  const quotes = lines.map((line) => JSON.stringify(line));
  quotes.push(...andMore(omitted, { hint: " with other words" }));
  return {
    reason: `${head}${hasNews ? "" : NO_NEWS}: ${quotes.join(", ")}`,
    code: hasNews ? { ...code, news: quotes[0]!.slice(1, -1) } : code,
  };
}

/**
 * Returns the new words in an outcome of `describeLines`. The result changes with a line that has new words,
 * but not with the count, a time or a name. It is empty if the reason quotes no line, or if the line with the
 * last new words has expired. The earlier result then still applies.
 */
export function findNews(outcome: Coded): string {
  const { text = "", news = "" } = findLinesCode(outcome) ?? {};
  // Senders without codes find news only at the start of a reason, and all senders must agree.
  return outcome.reason?.startsWith(text) ? extractWords(news) : "";
}

/** Whether the outcome of a scheduled check reports lines, and not another problem of its log. */
export function hasLines(outcome: Coded): boolean {
  const { reason = "" } = outcome;
  return carriedCodes(outcome)?.some(({ type, text }) =>
    type === "log_lines" && reason.startsWith(text)
  ) ?? isLinesReason(reason);
}

/** Appends to a reason the lines of an earlier, unreported reason that have different words. */
export function withUntoldLines(reason: string, untold: string): string {
  const known = new Set(listQuotes(reason).map(extractWords));
  const lines = listQuotes(untold).filter((line) => !known.has(extractWords(line)));
  return lines.length === 0 ? reason : `${reason}; earlier: ${lines.join(", ")}`;
}

/** The lines that the outcome of a log quotes, without escapes, and the words before and after them. */
export function splitLogLines(
  outcome: Coded,
): { readonly head: string; readonly lines: string[]; readonly rest: string } | undefined {
  const [, head = "", quotes, rest = ""] = QUOTED_LINES.exec(outcome.reason ?? "") ?? [];
  if (quotes === undefined || !findLinesCode(outcome)) return undefined;
  return { head, lines: JSON.parse(`[${quotes}]`), rest };
}

/** Whether a reason counts the lines of a log, for a schedule. */
export function isLinesReason(reason: string): boolean {
  return /^\d+ lines? within /.test(reason);
}

/** The code of `describeLines`. A reason that was truncated or redacted has lost it, so its head is read. */
function findLinesCode(outcome: Coded): { text: string; news?: string | undefined } | undefined {
  if (carriedCodes(outcome)) return findCode(outcome, "log_lines");
  const [, text, news] = HEAD.exec(outcome.reason ?? "") ?? [];
  return text === undefined ? undefined : { text, news: text.endsWith(NO_NEWS) ? "" : news };
}

/** The lines that the reason in the record of an alert quotes, with their quotes. */
function listQuotes(reason: string): string[] {
  return reason.match(/"(?:[^"\\]|\\.)*"/g) ?? [];
}
