/**
 * The lines of a log in the reason of a check: how they are written, and which change of them is news.
 * @module
 */

/** A number, an id with a digit, or the name of a day or month. */
const VARYING =
  /\d|^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|AM|PM)$/;
/** The first line of a reason, which may be cut off. */
const FIRST_LINE = /^\d+ lines? [^"]*: "((?:[^"\\]|\\.)*)/;

/** The words of a line, without those that differ between two reports of the same error. */
export function extractWords(line: string): string {
  return (line.match(/[\p{L}\d]+/gu) ?? []).filter((word) => !VARYING.test(word)).join(" ");
}

/**
 * A reason such as `2 lines in 15m in /var/log/app.log: "ERROR b", "ERROR a"`. The first of `lines`
 * is the one whose words have appeared last.
 */
export function describeLines(count: number, where: string, lines: readonly string[]): string {
  const head = `${count} ${count === 1 ? "line" : "lines"} ${where.replaceAll('"', "'")}`;
  if (lines.length === 0) return head;
  return `${head}: ${lines.map((line) => JSON.stringify(line)).join(", ")}`;
}

/**
 * What is new in a reason of `describeLines`. It changes with a line that has other words, but not
 * with the count or a time. Empty if the reason has no line.
 */
export function findNews(reason: string): string {
  return extractWords(FIRST_LINE.exec(reason)?.[1] ?? "");
}
