/**
 * Whether checks run commands or may change a host, by the traits of their types.
 * @module
 */
import type { ReadBody } from "../model/body.ts";
import type { Check, Probed } from "../model/check.ts";
import { checkType, findType } from "./registry.ts";

/** Whether a check runs a command that the user wrote. */
export function runsCommand({ type }: Probed): boolean {
  return checkType(type)?.runs.program === "user";
}

/** Whether a check has an action, or is the command of `gcheck run` or the `copy` of a file. */
export function mayChangeHost({ action, type, fields }: Check): boolean {
  // Do not use `findType`: it reports that a `copy` changes nothing, because its repair makes the change.
  return action !== undefined || checkType(type)?.changesHost?.(fields) === true;
}

/** Whether a batch may change a host: by an action, a command of `gcheck run`, or tags. */
export function changesHost(body: ReadBody): boolean {
  return body.type === "tags" || (body.type === "checks" && body.checks.some(mayChangeHost));
}

/** Whether the command of a check is meant to change the host, so that it must not run twice. */
export function isChangingCommand(check: Check): boolean {
  return !check.isOutputUnasked && !!findType(check)?.changesHost?.(check.fields);
}

/**
 * Whether a check is a command that a batch records before its start, as that of `gcheck run`. The command of a
 * check with an action is only its test, and a detached command has the record of a detached action.
 */
export function isRecordedCommand(check: Check): boolean {
  return isChangingCommand(check) && check.action === undefined && !check.detach;
}
