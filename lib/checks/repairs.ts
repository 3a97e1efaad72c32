/**
 * Finds the built-in repair of a check.
 * @module
 */
import type { Check } from "../model/check.ts";
import type { BuiltInRepair } from "./built_in_repair.ts";
import { fileRepairOf } from "./file_repair.ts";
import { updateRepairOf } from "./update_repair.ts";

/** The repair of a check with `repair: true`; undefined for any other. */
export function builtInRepairOf(check: Check): BuiltInRepair | undefined {
  return fileRepairOf(check) ?? updateRepairOf(check);
}

/** The action of a check as results and the audit log show it; undefined if it has none. */
export function actionText(check: Check): string | undefined {
  const repair = builtInRepairOf(check);
  if (repair === undefined) return check.action;
  return repair.after === undefined ? repair.name : `${repair.name} && ${repair.after}`;
}
