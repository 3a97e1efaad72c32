/**
 * The registry of repairs, and what follows for a check from its repair.
 * @module
 */
import type { Check, Probed } from "../../model/check.ts";
import type { FieldValues } from "../check_type.ts";
import { quoteWord } from "../../base/quote.ts";
import { fieldProblems } from "../fields.ts";
import { FILE_REPAIR } from "../file_repair.ts";
import { sha256Of } from "../probes/command_input.ts";
import { checkType } from "../registry.ts";
import { UPDATE_REPAIR } from "../update_repair.ts";
import { GROUP_REPAIR, USER_REPAIR } from "./accounts.ts";
import { FILE_EXISTS_REPAIR } from "./file_exists.ts";
import { KERNEL_PARAM_REPAIR } from "./kernel_param.ts";
import { PACKAGE_REPAIR } from "./package.ts";
import { NO_COMMAND, type RepairType } from "./repair.ts";
import { SERVICE_REPAIR } from "./service.ts";
import { RESTART_REPAIR } from "./restart.ts";
import { DIRECTORY_REPAIR } from "./directory.ts";

const REPAIRS: readonly RepairType[] = [
  FILE_EXISTS_REPAIR,
  FILE_REPAIR,
  GROUP_REPAIR,
  KERNEL_PARAM_REPAIR,
  PACKAGE_REPAIR,
  SERVICE_REPAIR,
  USER_REPAIR,
  DIRECTORY_REPAIR,
  UPDATE_REPAIR,
  RESTART_REPAIR,
];

/** A longer value stands in a line as its digest. */
const LINE_VALUE_MAX_LENGTH = 200;

/** The repair that `repair: true` turns on for a check; undefined if it has none. */
export function findRepair({ type, fields }: Probed): RepairType | undefined {
  return fields.repair === true ? REPAIRS.find((repair) => repair.type === type) : undefined;
}

/** The command of a check's own action, which follows its repair; undefined if there is none. */
export function followingAction({ action }: Check): string | undefined {
  return action === NO_COMMAND ? undefined : action;
}

/** How a policy and the audit log name the repair of a check; undefined if it has no valid one. */
export function repairLines(check: Check): readonly string[] | undefined {
  const repair = findRepair(check);
  if (repair === undefined || check.action === undefined) return undefined;
  if (repair.lines === undefined) return [defaultLine(repair.type, check.fields)];
  const isValid = fieldProblems(checkType(check.type)!, check.fields).length === 0;
  return isValid ? repair.lines(check.fields) : undefined;
}

/** The action of a check as results and the audit log show it; undefined if it has none. */
export function actionText(check: Check): string | undefined {
  const [lines, after] = [repairLines(check), followingAction(check)];
  if (lines === undefined) return check.action;
  return [...lines, ...after === undefined ? [] : [after]].join(" && ");
}

/** It names all that is wanted, and so is the same whatever the host looks like. */
function defaultLine(type: string, fields: FieldValues): string {
  const words = Object.keys(fields).filter((name) => name !== "repair").sort().map((name) => {
    const value = fields[name];
    const text = typeof value === "string" ? value : JSON.stringify(value);
    const isShort = text.length <= LINE_VALUE_MAX_LENGTH && !/\p{Cc}/u.test(text);
    return isShort ? `${name}=${quoteWord(text)}` : `${name}:${sha256Of(text)}`;
  });
  return [`builtin:${type}`, ...words].join(" ");
}

/** Whether one of `checks` depends on this one, and then restarts all services with replaced code. */
export function precedesRestart({ name }: Check, checks: readonly Check[]): boolean {
  return checks.some((each) =>
    findRepair(each) === RESTART_REPAIR && each.fields.except === undefined &&
    each.dependsOn?.includes(name)
  );
}
