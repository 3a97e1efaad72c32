/**
 * Reads the values of matchers from a check file.
 * @module
 */
import type { FieldValue } from "../../model/check.ts";
import { UsageError } from "../../base/errors.ts";
import { kindOf } from "./matcher.ts";

export { expressionOf } from "../../base/regular_expression.ts";

/** The string that a matcher needs. Raises `UsageError`. */
export function textOf(value: FieldValue, what: string): string {
  if (typeof value === "string") return value;
  throw new UsageError(`${what} needs a string, not ${kindOf(value)}`);
}

/** The number that a matcher needs. Raises `UsageError`. */
export function numberOf(value: FieldValue, what: string): number {
  if (typeof value === "number") return value;
  throw new UsageError(`${what} needs a number, not ${kindOf(value)}`);
}

/** The list that a matcher needs. Raises `UsageError`. */
export function requireList(value: FieldValue, what: string): readonly FieldValue[] {
  if (Array.isArray(value)) return value;
  throw new UsageError(`${what} needs a list, not ${kindOf(value)}`);
}
