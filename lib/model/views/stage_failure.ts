/**
 * Describes why a check has failed in a stage, with what its repair has printed.
 * @module
 */
import { failureLine } from "../action_line.ts";
import { type CheckResult, endText, isSuccess } from "../check.ts";
import { withoutHeldPrefix } from "../reason_patterns.ts";
import { printableCell } from "./text/cell_text.ts";

/** The last lines of a failed action that a failure quotes. */
const ACTION_LINES = 3;

/** A run whose repair is blocked no longer has the output of the failed `repair`, so this adds it. */
export function describeStageFailure(
  result: CheckResult,
  isBlocked: boolean,
  repair: CheckResult | undefined,
): string {
  const isStale = isBlocked && !result.isUndone && repair && !isSuccess(repair.outcome);
  const failed = isStale ? repair : result;
  const { isUndone, outcome: { reason = "" } } = failed;
  const words = isUndone && (quoteService(failed) || (repair?.isUndone && quoteService(repair)));
  if (!words) return failureText(failed);
  return reason.includes(words) ? reason : `${reason}: ${words}`;
}

/**
 * The output of `validate`, or the service's log line, for a change that was rolled back. Only an admin
 * token gets this output, and later runs no longer include it.
 */
function quoteService({ action, validateOutput }: CheckResult): string {
  const log = action?.excerpts?.find(({ kind }) => kind === "service_log");
  return joinLines(splitLines(validateOutput ?? failureLine(log?.text ?? "")));
}

function splitLines(text: string): string[] {
  return text.split(/[\r\n]+/).map((line) => line.trim()).filter((line) => line !== "");
}

function joinLines(lines: readonly string[]): string {
  return lines.map((line) => printableCell(line)).join("; ");
}

/** The reason of a failure, with how its action ended and the action's last lines of output. */
function failureText(
  { outcome: { reason = "" }, action, validateOutput, isUndone }: CheckResult,
): string {
  if (validateOutput) return `${reason}: ${joinLines(splitLines(validateOutput))}`;
  // After a rollback the repair is blocked. That is a consequence and not the cause, so do not mention it.
  if (action === undefined || (isUndone && action.end.type === "refused")) return reason;
  if (action.end.type === "refused") {
    const why = withoutHeldPrefix(action.end.reason);
    return `${reason}; ${action.end.blocked ? "repair blocked" : "no repair"}: ${why}`;
  }
  const texts = [action.output, ...action.excerpts?.map(({ text }) => text) ?? []];
  const lines = texts.flatMap(splitLines).filter((line) => !reason.includes(line));
  const words = lines.length === 0 ? "" : `: ${joinLines(lines.slice(-ACTION_LINES))}`;
  // A repair that was rolled back counts as failed, even if the user's action has succeeded.
  return `${reason}; its ${isUndone ? "repair" : "action"} ended with ${
    endText(action.end)
  }${words}`;
}
