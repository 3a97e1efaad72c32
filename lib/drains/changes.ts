/**
 * What the results of a guarded change say: whether the host was changed, and the error to quote.
 * @module
 */
import { findErrorLine } from "../base/error_line.ts";
import { type Check, type CheckResult, endText } from "../model/check.ts";
import { withoutDifference } from "../model/file_contents.ts";
import { mayChangeHost } from "../model/precedence.ts";

/** Whether a check changes the host without an action, as those of `gcheck run` and `copy` do. */
export function isRunCommand(check: Check): boolean {
  return check.action === undefined && mayChangeHost(check);
}

/** Whether the host may differ after a check with this result. */
export function hasChangedHost(check: Check, result: CheckResult): boolean {
  if (isRefusedFile(result)) return false;
  const { action, outcome } = result;
  return action
    ? action.end.type !== "refused"
    : isRunCommand(check) && outcome.status !== "skipped";
}

/** The reason of a failed check, with the end and the error line of its action if that has failed. */
export function describeFailure(result: CheckResult): string {
  const { outcome: { reason = "" }, action } = result;
  if (action === undefined || isRefusedFile(result)) return reason;
  const { end, output } = action;
  if (end.type === "exited" && end.code === 0) return reason;
  const line = findErrorLine(withoutDifference(output));
  // The error comes first, since the contents of a file are cut from the end of a reason.
  return `${endText(end)}${line && `: ${line}`}; ${reason}`;
}

/** Whether `validate` has refused the file of a `copy` or a `file_equals`, so that nothing was written. */
function isRefusedFile({ validateOutput }: CheckResult): boolean {
  return validateOutput !== undefined;
}
