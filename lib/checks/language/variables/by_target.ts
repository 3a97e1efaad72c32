/**
 * Substitutes a value once for each target section of its variables. Each result is a _form_ of the value.
 * The client validates every form, and can pass the forms on as a parameter.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { DEFAULT_KEY, type MemberValues } from "../../../model/member_values.ts";
import type { Meaning, Names } from "../../variables/fill.ts";

/** The forms of a value. */
export interface Forms<T> {
  /** By `DEFAULT_KEY` and the keys of the sections, in the order in which these apply. */
  readonly forms: ReadonlyMap<string, T | UsageError>;
  /** Whether the forms cover every member. This is the case if all variables have the same sections. */
  readonly isComplete: boolean;
}

/**
 * Calls `fill` once for each section. `fill` must pass its names through `narrow`, which selects the values
 * of that section.
 */
export function fillForms<T>(fill: (narrow: (names: Names) => Names) => T): Forms<T> {
  const keys = new Set([DEFAULT_KEY]);
  const met = new Set<MemberValues>();
  const forms = new Map<string, T | UsageError>();
  // The loop also visits the keys that it adds.
  for (const key of keys) {
    const narrow = (names: Names): Names => (name, given): Meaning => {
      const meaning = names(name, given);
      if (meaning.type !== "later" || meaning.values === undefined) return meaning;
      const { value, written } = meaning.values;
      if (!met.has(value)) Object.keys(value).forEach((each) => keys.add(each));
      met.add(value);
      const own = Object.hasOwn(value, key) ? key : DEFAULT_KEY;
      return (value[own] ?? null) === null
        ? { type: "none", reason: "which has no value for some members" }
        : { type: "value", value: value[own]!, written: written[own]! };
    };
    try {
      forms.set(key, fill(narrow));
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      forms.set(key, error);
    }
  }
  const sections = (values: MemberValues) =>
    Object.keys(values).filter((key) => key !== DEFAULT_KEY);
  const isComplete = met.values().every((values) => sections(values).length === keys.size - 1);
  return { forms, isComplete };
}
