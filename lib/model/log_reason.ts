/**
 * The lines of a log in the reason of a check: how they are written, and which change of them is news.
 *
 * The member decides which lines have new words (`lib/checks/probes/logs/wordings.ts`), and quotes the first of
 * them first. A sender only notices that the words of the first quote have changed.
 * @module
 */

/** A number, an id with a digit, or the name of a day or month. */
const VARYING =
  /\d|^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|AM|PM)$/;
/** A number that touches a word of a script without spaces, such as Thai or Chinese. */
const UNSPACED_NUMBER =
  /(?<=[\u0e00-\u0eff\u3040-\ud7ff])\d+|(?<!\d)\d+(?=[\u0e00-\u0eff\u3040-\ud7ff])/g;
/** The start of a reason, and its first line, which may be cut off. */
const FIRST_LINE = /^(\d+ lines? [^"]*): "((?:[^"\\]|\\.)*)/;
const COUNT = /^\d+ lines? within /;
const QUOTE = /"(?:[^"\\]|\\.)*"/g;
const NO_NEWS = ", none with new words";

/** Precedes the cause of a loss in a reason. */
export const LOSS_TEXT = "lines may be lost";

/** The lines that a reason quotes. */
export interface QuotedLines {
  readonly lines: readonly string[];
  /** Whether the first of `lines` has the words that appeared last. If not, that line has expired. */
  readonly hasNews: boolean;
  /** The number of lines with new words for which the reason has no room. */
  readonly omitted: number;
}

/** Whether a word differs between two reports of the same error. */
export function isVarying(word: string): boolean {
  return VARYING.test(word);
}

/**
 * The words of a line, without numbers, ids and dates. Senders of all releases must agree on them, or
 * each would send an update for the words of the other.
 */
export function extractWords(line: string): string {
  const words = line.replace(UNSPACED_NUMBER, " ").match(/[\p{L}\d]+/gu) ?? [];
  return words.filter((word) => !isVarying(word)).join(" ");
}

/** A reason such as `2 lines within 15m in /var/log/app.log: "ERROR a", "ERROR b"`. */
export function describeLines(
  count: number,
  where: string,
  { lines, hasNews, omitted }: QuotedLines,
): string {
  const head = `${count} ${count === 1 ? "line" : "lines"} ${where.replaceAll('"', "'")}`;
  if (lines.length === 0) return head;
  const quotes = lines.map((line) => JSON.stringify(line));
  if (omitted > 0) quotes.push(`and ${omitted} more with other words`);
  return `${head}${hasNews ? "" : NO_NEWS}: ${quotes.join(", ")}`;
}

/** Whether a reason is one of `describeLines`, from a schedule. */
export function hasLines(reason: string): boolean {
  return COUNT.test(reason);
}

/**
 * What is new in a reason of `describeLines`. It changes with a line that has new words, but not with
 * the count, a time or a name. Empty if the reason has no line, or if the line with the last new words
 * has expired: the earlier news then stands.
 */
export function findNews(reason: string): string {
  const [, head = "", line = ""] = FIRST_LINE.exec(reason) ?? [];
  return head.endsWith(NO_NEWS) ? "" : extractWords(line);
}

/** A reason, followed by the lines with other words from an earlier one that nobody has been told. */
export function withUntoldLines(reason: string, untold: string): string {
  const known = new Set(reason.match(QUOTE)?.map(extractWords));
  const lines = untold.match(QUOTE)?.filter((line) => !known.has(extractWords(line))) ?? [];
  return lines.length === 0 ? reason : `${reason}; earlier: ${lines.join(", ")}`;
}
