/**
 * Shows values with several lines, such as scripts, in a plan or a failure.
 * @module
 */
import type { DifferenceRecord } from "../../model/views/records/schedule_records.ts";
import { structuredPatch } from "../../base/npm/diff.ts";

/** The lines that are kept at each end of a long text. Its end may name a restart or an error. */
const KEPT_LINES = 3;
/** A diff with more changed lines is slow to compute. */
const CHANGED_LINES_MAX = 1_000;

/** In the description of a step: an action of several lines, with its user. */
const SCRIPT = /(?<=^|^[^\n]* )(?:run: |(secret: ))(?:as (\S+): )?[^\n]*\n.*/s;
/** What a step adds after its action. */
const AFTER_SCRIPT = /(?:, then | \((?:if the action|unless the file|an existing file))[^\n]*$/;

/** The description of a step without the lines of its script, which only `-v` shows. */
export function hideScript(description: string): string {
  const end = AFTER_SCRIPT.exec(description)?.index ?? description.length;
  const head = description.slice(0, end).trimEnd().replace(
    SCRIPT,
    (_, secret = "", user) => `${secret}run its script${user ? ` as ${user}` : ""} (-v shows it)`,
  );
  return head + description.slice(end);
}

/** The lines of a text. Without `verbose`, the middle of a long one is replaced by a count. */
export function foldLines(
  text: string,
  { verbose }: { readonly verbose?: boolean | undefined },
): string[] {
  const lines = text.replace(/\n+$/, "").split("\n");
  const hidden = lines.length - 2 * KEPT_LINES;
  if (verbose || hidden < 2) return lines;
  return [
    ...lines.slice(0, KEPT_LINES),
    `(${hidden} more lines: -v shows them)`,
    ...lines.slice(-KEPT_LINES),
  ];
}

/** The lines of a step's details. The diff that creates a long script is folded, since it has the whole script. */
export function listDetailLines(
  details: string,
  options: { readonly verbose?: boolean | undefined },
): string[] {
  return /^@@ -1,0 .*\n\+#!/m.test(details) ? foldLines(details, options) : details.split("\n");
}

/** Splits the change of a value with several lines into one difference for each changed line. */
export function splitDifference(difference: DifferenceRecord): DifferenceRecord[] {
  const { before, after, ...field } = difference;
  const old = unquote(before);
  const next = unquote(after);
  if (!old.includes("\n") && !next.includes("\n")) return [difference];
  const options = { context: 0, maxEditLength: CHANGED_LINES_MAX };
  const { hunks = [] } = structuredPatch("", "", old, next, "", "", options) ?? {};
  // Equal texts differ in a hidden part.
  if (hunks.length === 0) {
    return [{ ...field, before: "(several lines)", after: "(several lines)" }];
  }
  const nameLine = (number: number) => ({ ...field, name: `${field.name}, line ${number}` });
  return hunks.flatMap(({ oldStart, newStart, lines }) => {
    const select = (sign: string) => lines.filter((it) => it[0] === sign).map((it) => it.slice(1));
    return [
      ...select("-").map((line, at) => ({ ...nameLine(oldStart + at), before: line })),
      ...select("+").map((line, at) => ({ ...nameLine(newStart + at), after: line })),
    ];
  });
}

/** A difference has a string as JSON if it has several lines, or begins with a quote. */
function unquote(value = ""): string {
  return value.startsWith('"') ? JSON.parse(value) : value;
}
