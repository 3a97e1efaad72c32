/**
 * Chooses the one line that represents the output of an action, and truncates an output without losing that
 * line.
 * @module
 */
import { findErrorLine, namesError } from "../base/error_line.ts";
import { truncateUtf8, utf8Length } from "../base/utf8.ts";
import type { ActionResult } from "./check.ts";
import { readPublicOutput, splitOutput, wholeOutput } from "./excerpts.ts";
import { HIDDEN_OUTPUT } from "./hidden.ts";

/** The line that replaces the dropped lines. */
const GAP = "…\n";
/** What systemd writes into the journal of any unit that starts or stops. */
const UNIT_ROUTINE = [
  /^(?:Start|Stopp|Reload)(?:ed|ing) .*\.$/,
  /^\S+: (?:Deactivated successfully|Succeeded|Scheduled restart job|Consumed )/,
];
/** What systemd writes after any unit has ended with an error. */
const UNIT_EXIT =
  /^(?:\S+: (?:Failed with result 'exit-code'|\w+ process exited, code=exited|Start request repeated)|Failed to start \S+\.service\b)/;

/**
 * The line that represents the output of an action: the line with its error, or else the last line. A dry run
 * has none, because its output is a list that `words` already summarizes.
 */
export function actionLine(action: ActionResult): string {
  const { end } = action;
  const output = readPublicOutput(action);
  if (end.type === "would_run") return "";
  const hasRun = end.type === "exited" && end.code === 0;
  return hasRun ? lastLine(output) : failureLine(output);
}

/** Like `actionLine`, for a client that shows a reply. The line may come from an excerpt. */
export function shownActionLine(action: ActionResult): string {
  return actionLine({ ...action, output: wholeOutput(action), excerpts: undefined });
}

/** The line that represents the output of a failed action. If the log of a service follows, its error counts. */
export function failureLine(output: string): string {
  const { output: own, excerpts } = splitOutput(output);
  const logged = findErrorLine(excerpts?.find(({ kind }) => kind === "service_log")?.text ?? "");
  if (namesError(logged)) return logged;
  if (endsWithCause(output)) return lastLine(output);
  const error = findErrorLine(own);
  return namesError(error) ? error : lastLine(output);
}

/** The line of a journal that may explain why its service has ended; empty if there is none. */
export function journalLine(journal: string): string {
  const isTelling = (line: string) => namesError(line) || !UNIT_ROUTINE.some((it) => it.test(line));
  const lines = journal.split("\n").filter(isTelling);
  return failureLine(lines.filter((it) => !UNIT_EXIT.test(it)).join("\n")) ||
    failureLine(lines.join("\n"));
}

/**
 * Whether an output ends like the output of a failed `patch`: with a package manager's error, or a repeated
 * line.
 */
function endsWithCause(output: string): boolean {
  const [before, last = ""] = output.trim().replace(/ +/g, " ").split(/ ?\n ?/).slice(-2);
  return last === before || /^(?:dpkg: (?:error|dependency)|E:|[Ee]rror|Problem)/.test(last);
}

/** The last line of an output that is not blank; empty if there is none, or if the output is hidden. */
export function lastLine(output: string): string {
  if (output === HIDDEN_OUTPUT) return "";
  return output.split(/[\r\n]+/).findLast((line) => line.trim() !== "")?.trim() ?? "";
}

/**
 * Truncates the output of an action to `maxBytes`. It keeps the beginning, and the line that `actionLine`
 * chooses from the whole output. The excerpts get the remaining space.
 */
export function cutAction({ excerpts, ...action }: ActionResult, maxBytes: number): ActionResult {
  const open = cutOutput(action, maxBytes);
  if (excerpts === undefined) return open;
  const { text, droppedBytes } = truncateUtf8(wholeOutput({ ...open, excerpts }), maxBytes);
  return { ...open, ...splitOutput(text), droppedBytes: open.droppedBytes + droppedBytes };
}

function cutOutput(action: ActionResult, maxBytes: number): ActionResult {
  const start = truncateUtf8(action.output, maxBytes);
  if (start.droppedBytes === 0) return action;
  const withOutput = (output: string, gapBytes = 0) => ({
    ...action,
    output,
    droppedBytes: action.droppedBytes + utf8Length(action.output) - utf8Length(output) + gapBytes,
  });
  const plain = withOutput(start.text);
  const whole = actionLine(action);
  const line = truncateUtf8(whole, maxBytes).text;
  if (actionLine(plain) === line) return plain;
  const room = Math.max(0, maxBytes - utf8Length(GAP + line));
  const head = truncateUtf8(start.text, room).text;
  const lines = head.slice(0, head.lastIndexOf("\n") + 1);
  const both = withOutput(lines + GAP + line, utf8Length(GAP));
  // An earlier line that only looks like an error must not be chosen instead.
  const isKept = lines !== "" && actionLine(both) === line && !lines.split("\n").some(namesError);
  return isKept ? both : withOutput(line);
}
