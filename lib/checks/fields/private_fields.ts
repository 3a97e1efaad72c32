/**
 * Hides the passwords of a check, and the fields that its type calls private.
 * @module
 */
import type { Check, Probed } from "../../model/check.ts";
import { HIDDEN, listPrivateValues, mapCheck, type PrivateValue } from "../../model/passwords.ts";
import { checkType } from "../registry.ts";

/** The check as it is shown to people. It cannot run. */
export function hiddenCheck(check: Check): Check {
  return mapCheck(check, () => () => HIDDEN, findPrivateFields);
}

/**
 * The check as tokens without `admin` permissions see it. Scripts are hidden too, like the content of files.
 */
export function checkForViewers(check: Check): Check {
  const withheld = <P extends Probed>(probed: P): P =>
    "script" in probed.fields
      ? { ...probed, fields: { ...probed.fields, script: HIDDEN } }
      : probed;
  const hidden = withheld(hiddenCheck(check));
  const { onlyIf } = hidden;
  if (onlyIf?.type !== "check") return hidden;
  return { ...hidden, onlyIf: { ...onlyIf, check: withheld(onlyIf.check) } };
}

/** The private values of a check. */
export function privateValues(check: Check): PrivateValue[] {
  return listPrivateValues(check, findPrivateFields);
}

function findPrivateFields({ type, fields }: Probed): readonly string[] {
  return checkType(type)?.privateFields?.(fields) ?? [];
}
