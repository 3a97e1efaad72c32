/**
 * Decides whether the repair of `json` writes a value in quotes.
 * @module
 */
import { isObject } from "../../../base/data_formats/json_values.ts";
import { isLongInteger } from "../../../base/data_formats/numbers.ts";
import type { FieldValue, LongIntegers } from "../../../model/check.ts";
import type { JsonValue } from "./json_tree.ts";

const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d*[1-9])?$/;
const LITERALS: Readonly<Record<string, RegExp>> = { number: NUMBER, boolean: /^(?:true|false)$/ };

/**
 * Gives a plain value the form that the file has: in quotes, or without. The check accepts both, and facts,
 * tags and `-var` are always strings.
 */
export function withTypeOf(
  old: JsonValue | undefined,
  value: FieldValue,
  longIntegers: LongIntegers,
): FieldValue {
  if (old?.type === "string" && NUMBER.test(String(old.scalar))) {
    return typeof value === "number" ? String(value) : value;
  }
  const isLiteral = typeof value === "string" && old && LITERALS[old.type]?.test(value);
  return isLiteral ? toRawJson(value) : withOwnTypes(old, value, longIntegers);
}

/**
 * Gives each integer beyond 2^53, which a check has as a string, the type that its author wrote. If that is
 * unknown, as for a variable, a number in the file stays a number.
 */
export function withOwnTypes(
  old: JsonValue | undefined,
  value: FieldValue,
  longIntegers: LongIntegers,
): FieldValue {
  if (isLongInteger(value)) {
    return (longIntegers[value] ?? old?.type) === "number" ? toRawJson(value) : value;
  }
  const convert = (key: string, inner: FieldValue) =>
    withOwnTypes(old?.find(key)[0]?.value, inner, longIntegers);
  if (Array.isArray(value)) return value.map((inner, at) => convert(String(at), inner));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key, convert(key, inner)]),
  );
}

/** Whether the file has a string where the author wrote an integer beyond 2^53 without quotes. */
export function hasQuotedInteger(
  old: JsonValue | undefined,
  value: FieldValue,
  longIntegers: LongIntegers,
): boolean {
  if (isLongInteger(value)) return longIntegers[value] === "number" && old?.type === "string";
  if (value === null || typeof value !== "object") return false;
  return Object.entries(value)
    .some(([key, inner]) => hasQuotedInteger(old?.find(key)[0]?.value, inner, longIntegers));
}

/** Raw JSON keeps all digits of an integer beyond 2^53. */
function toRawJson(text: string): FieldValue {
  return (JSON as unknown as { rawJSON(text: string): FieldValue }).rawJSON(text);
}
