/** Matcher `equal`: the same value, of the same type. @module */
import type { FieldValue } from "../../model/check.ts";
import { type MatcherType, shown } from "../matcher.ts";

/** The definition of `equal`. */
export const EQUAL: MatcherType = {
  name: "equal",
  summary: "the same value; a list with the same elements in the same order",
  example: ["a", "b"],
  compile: (value) => ({
    expected: `exactly ${shown(value)}`,
    matches: (actual) => isEqual(actual, value),
  }),
};

function isEqual(one: FieldValue, other: FieldValue): boolean {
  if (one === null || other === null || typeof one !== "object" || typeof other !== "object") {
    return one === other;
  }
  if (Array.isArray(one) !== Array.isArray(other)) return false;
  const [entries, others] = [Object.entries(one), new Map(Object.entries(other))];
  return entries.length === others.size &&
    entries.every(([key, value]) => {
      const same = others.get(key);
      return same !== undefined && isEqual(value, same);
    });
}
