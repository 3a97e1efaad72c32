/**
 * The words for a check whose repair has failed, for the drain of its member and the alert of a job.
 * @module
 */
import { actionLine } from "../model/action_line.ts";
import { type CheckResult, endText } from "../model/check.ts";
import { withoutDifference } from "../model/file_contents.ts";

/** The reason of a failed check, with the end and the error line of its action if that has failed. */
export function describeFailure(result: CheckResult): string {
  const { outcome: { reason = "" }, action } = result;
  if (action === undefined || result.validateOutput !== undefined || result.isUndone) return reason;
  const { end, output } = action;
  if (end.type === "exited" && end.code === 0) return reason;
  const line = actionLine({ ...action, output: withoutDifference(output) });
  // The error comes first, since the contents of a file are cut from the end of a reason.
  return `${endText(end)}${line && `: ${line}`}; ${reason}`;
}
