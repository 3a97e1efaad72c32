/**
 * Preserves the spelling of numbers such as `0.50` in the variables of a template. They are sent as strings,
 * which keep their digits. Separate marks say which strings are numbers.
 * @module
 */
import type { FieldValue } from "../../model/check.ts";
import type { Written } from "../../base/data_formats/source.ts";
import { SpelledNumber, toValue, type Value } from "../../base/go_templates/values.ts";

/** A number of JSON. Other spellings, such as `0644` and `0x1f`, stay texts. */
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i;

/** Marks the numbers in a value: `true` for a number that is sent as a string, or nested marks by key. */
export function markNumbers({ value, written }: Written<FieldValue>): FieldValue | undefined {
  if (typeof value === "number") {
    return (typeof written === "string" && JSON_NUMBER.test(written)) || undefined;
  }
  if (value === null || typeof value !== "object") return undefined;
  const marks = Object.entries(value).flatMap(([key, each]) => {
    const mark = markNumbers({ value: each, written: partOf(written, key) ?? each });
    return mark === undefined ? [] : [[key, mark]];
  });
  return marks.length === 0 ? undefined : Object.fromEntries(marks);
}

/** The value for a template, from the written form and what `markNumbers` has returned. */
export function toSpelledValue(
  written: FieldValue | undefined,
  marks: FieldValue | undefined,
): Value {
  if (marks === true && typeof written === "string") {
    return new SpelledNumber(written, Number(written));
  }
  if (!marks || !written || typeof written !== "object") return toValue(written);
  const entries = Object.entries(written)
    .map(([key, each]) => [key, toSpelledValue(each, partOf(marks, key))] as const);
  return Array.isArray(written) ? entries.map(([, each]) => each) : new Map(entries);
}

function partOf(value: FieldValue, key: string): FieldValue | undefined {
  if (value === null || typeof value !== "object" || !Object.hasOwn(value, key)) return undefined;
  return (value as Readonly<Record<string, FieldValue>>)[key];
}
