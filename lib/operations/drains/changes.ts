/**
 * Decides from the results of a guarded change whether it has modified its host.
 * @module
 */
import type { Check, CheckResult } from "../../model/check.ts";
import { mayChangeHost } from "../../checks/effects.ts";

/** Whether a check changes the host without an action, as the checks of `gcheck run` and `copy` do. */
export function isRunCommand(check: Check): boolean {
  return check.action === undefined && mayChangeHost(check);
}

/** Whether the host may differ after a check with this result. */
export function hasChangedHost(check: Check, result: CheckResult): boolean {
  if (isRefusedFile(result) || result.isUndone) return false;
  const { action, outcome } = result;
  return action
    ? action.end.type !== "refused"
    : isRunCommand(check) && outcome.status !== "skipped";
}

/** Whether `validate` has refused the file of a `copy` or a `file_equals`, so that nothing was written. */
function isRefusedFile({ validateOutput }: CheckResult): boolean {
  return validateOutput !== undefined;
}
