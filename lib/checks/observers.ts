/**
 * Matchers that accept and record each value, so that a probe describes a thing in place of judging it.
 * @module
 */
import type { FieldValue } from "../model/check.ts";
import type { FieldValues } from "./check_type.ts";
import type { Matcher } from "./matching/matcher.ts";

/** The observers of some fields, and a function that returns what they have seen. */
export function observe(
  fields: readonly string[],
): { observers: Record<string, Matcher>; read(): FieldValues } {
  const values = new Map<string, FieldValue>();
  const observer = (field: string): Matcher => ({
    expected: "any",
    matches: (value) => Boolean(values.set(field, value)),
  });
  return {
    observers: Object.fromEntries(fields.map((field) => [field, observer(field)])),
    read: () =>
      Object.fromEntries(
        fields.filter((it) => !isEmpty(values.get(it))).map((it) => [it, values.get(it)!]),
      ),
  };
}

/**
 * Whether a value is not worth checking, such as the link target of a regular file, or an empty list of
 * groups.
 */
function isEmpty(value: FieldValue | undefined): boolean {
  return value === undefined || value === "" || (Array.isArray(value) && value.length === 0);
}
