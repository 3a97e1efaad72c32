/**
 * A reference to a secret in the value of a variable: the object `{ "$secret": "NAME" }`. A file of variables
 * uses this form, since braces are literal there. In `with`, `defaults` and `for`, `{{secrets.NAME}}` is
 * converted to it.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import { isObject } from "../../base/data_formats/json_values.ts";

/** The only key of a reference. */
export const REFERENCE_KEY = "$secret";

/** The reference for a name such as `secrets.db`; undefined for a name that is no secret. */
export function makeReference(name: string): FieldValue | undefined {
  return name.startsWith("secrets.")
    ? { [REFERENCE_KEY]: name.slice("secrets.".length) }
    : undefined;
}

/** The name, such as `secrets.db`, that a value refers to. Raises `UsageError` for a malformed reference. */
export function readReference(value: FieldValue): string | undefined {
  if (!isObject(value) || !Object.hasOwn(value, REFERENCE_KEY)) return undefined;
  const name = value[REFERENCE_KEY];
  if (Object.keys(value).length === 1 && typeof name === "string" && /^\w[\w.-]*$/.test(name)) {
    return `secrets.${name}`;
  }
  throw new UsageError(
    `has a value with a malformed ${quote(REFERENCE_KEY)}; expected only the name of a secret, ` +
      `as in { ${REFERENCE_KEY}: db }`,
  );
}

/** The names, such as `secrets.db`, that a value and its parts refer to. Raises as `readReference` does. */
export function listReferences(value: FieldValue): string[] {
  if (value === null || typeof value !== "object") return [];
  const name = readReference(value);
  return name === undefined ? Object.values(value).flatMap(listReferences) : [name];
}
