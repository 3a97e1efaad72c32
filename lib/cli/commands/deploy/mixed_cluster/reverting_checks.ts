/**
 * Decides whether a check of the old version reverts what a check of the new version has changed.
 * @module
 */
import { isObject } from "../../../../data_formats/json_values.ts";
import { findManagedPath } from "../../../../checks/repairs/traits.ts";
import type { Check } from "../../../../model/check.ts";

/** For each attribute of a file, the fields that set it. */
const ATTRIBUTES = [["mode"], ["owner", "uid"], ["group", "gid"], ["linked_to"], ["recursive"]];

/** The checks among `checks` that manage the same path as `check`. */
export function listManagers(checks: readonly Check[], check: Check): Check[] {
  const path = findManagedPath(check)?.path;
  if (path === undefined) return [];
  return checks.filter((each) => !each.skip && findManagedPath(each)?.path === path);
}

/** Whether the repair of `old` restores all that the repair of `check` changes at their common path. */
export function reverts(old: Check, check: Check): boolean {
  const has = ({ fields }: Check, names: readonly string[]) => names.some((name) => name in fields);
  return findManagedPath(old)?.extent === "absence" || revertsContent(old, check) &&
      ATTRIBUTES.every((names) => has(old, names) || !has(check, names));
}

/** As `reverts`, without the mode and the owner. */
export function revertsContent(old: Check, check: Check): boolean {
  const before = findManagedPath(old)!;
  const now = findManagedPath(check)!;
  if (now.extent === "attributes") {
    const { purge } = check.fields;
    return !purge || String(purge) === String(old.fields.purge);
  }
  if (before.extent === "folder") return !now.deletes || before.deletes === true;
  if (before.extent !== "lines" || now.extent !== "lines") return before.extent === "file";
  // The old check does not remove a line that the new check has added, so it must know every rule.
  const known = new Set(listLineKeys(old));
  return listLineKeys(check).every((key) => known.has(key));
}

/** For each rule of `file_lines`: the pattern of the line that it replaces, or else the whole rule. */
function listLineKeys({ fields }: Check): string[] {
  return [fields.lines ?? []].flat().map((rule) =>
    JSON.stringify(isObject(rule) && rule.replaces || rule)
  );
}
