/**
 * Values of a check file in messages about them.
 * @module
 */
import type { FieldValue } from "../model/check.ts";

export { quote, QUOTED_MAX_LENGTH } from "../base/quote.ts";

/** What kind of JSON value it is: `a number`, `an array`. */
export function describe(value: FieldValue): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "an array";
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}
