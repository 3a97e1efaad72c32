/**
 * The names that templates of check files may have: `vars` and `item`, which the client knows, and
 * those that only each node knows.
 * @module
 */
import { quote } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import { UsageError } from "../../base/errors.ts";
import { FACT_NAMES } from "../../model/facts.ts";
import { DEFAULT_KEY, type MemberValues } from "../../model/member_values.ts";
import { nearWord } from "../../base/near_word.ts";
import type { Written } from "../../base/data_formats/source.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import type { Meaning, Names } from "./fill.ts";
import { readTarget, sectionsOf } from "./sections.ts";
import { SOURCES } from "./template.ts";

/** Variables by name. */
export type Variables = Readonly<Record<string, FieldValue>>;

/** No variables. */
export const NO_VARIABLES: Written<Variables> = { value: {}, written: {} };

/** The variables of a file. */
export interface ScopeVariables extends Written<Variables> {
  /** The parameters that stand for a name which only each node knows, such as `secrets.db`. */
  readonly aliases?: ReadonlyMap<string, string>;
}

/** What the client knows. */
export interface Scope {
  readonly variables: ScopeVariables;
  /** Present for one of the checks that a `for` makes. */
  readonly item?: Written<FieldValue> | undefined;
}

/** What only each node knows, by the first part of a name. */
export type NodeSource = "node" | "tags" | "facts" | "env" | "secrets";

/** A name, split after its first part. */
export interface SplitName {
  /** Where its value comes from. */
  readonly source: "vars" | "item" | NodeSource;
  /** Empty for `item` alone. */
  readonly rest: string;
}

/** Names that must be one of a list. */
const KNOWN: { readonly [S in SplitName["source"]]?: readonly string[] } = {
  node: ["name", "address"],
  facts: FACT_NAMES,
};

/** Splits a name. Raises `UsageError` if there is no such name. */
export function splitName(name: string): SplitName {
  const [first = "", ...parts] = name.split(".");
  const rest = parts.join(".");
  const source = SOURCES.find((each) => each === first);
  if (source === undefined) {
    const begin = `expected one that begins with ${SOURCES.join(", ")}`;
    throw new UsageError(`has the unknown name ${quote(name)}${near(first, SOURCES)}; ${begin}`);
  }
  if (rest === "" && source !== "item") {
    throw new UsageError(`has ${quote(name)} without a name after it; expected ${source}.NAME`);
  }
  const known = KNOWN[source] ?? [rest];
  if (known.includes(rest)) return { source, rest };
  const names = known.map((each) => `${source}.${each}`);
  throw new UsageError(
    `has the unknown name ${quote(name)}${near(name, names)}; expected one of ${names.join(", ")}`,
  );
}

function near(word: string, known: readonly string[]): string {
  const nearest = nearWord(word, known);
  return nearest === undefined ? "" : `; the nearest is ${nearest}`;
}

/** The meanings of names on the client. */
export function clientNames({ variables, item }: Scope): Names {
  return (name, given) => {
    const { source, rest } = splitName(name);
    if (source === "vars") {
      const alias = variables.aliases?.get(rest);
      if (alias !== undefined && !given) return { type: "later", name: alias };
      const values = given ? { value: given, written: given } : findMemberValues(variables, rest);
      if (values !== undefined) return { type: "later", values };
      return meaningIn(variables, { path: rest, reason: whyUnset(name) });
    }
    if (source !== "item") return { type: "later" };
    if (item === undefined) throw new UsageError(`has {{${name}}}, but its check has no "for"`);
    if (rest === "") return { type: "value", ...item };
    return meaningIn(item, { path: rest, reason: "which this item of the list does not have" });
  };
}

/** Caches `findMemberValues` by variables and path, since a loop calls it for each item. */
const MEMBER_VALUES = new WeakMap<object, Map<string, Written<MemberValues> | undefined>>();

/** The values by target at a path; undefined if no section has one. Raises `UsageError`. */
export function findMemberValues(
  variables: Written<Variables>,
  path: string,
): Written<MemberValues> | undefined {
  const sections = sectionsOf(variables.value, path);
  if (sections.length === 0) return undefined;
  const known = MEMBER_VALUES.get(variables) ?? new Map();
  MEMBER_VALUES.set(variables, known);
  if (known.has(path)) return known.get(path);
  for (const [key] of sections) readTarget(key);
  const collect = (all: Variables) => {
    const values = new Map([[DEFAULT_KEY, valueAt(all, path) ?? null]]);
    for (const [key, section] of sectionsOf(all, path)) {
      values.delete(key.trimEnd());
      values.set(key.trimEnd(), valueAt(section, path) ?? null);
    }
    return Object.fromEntries(values);
  };
  const value = collect(variables.value);
  const isSet = Object.values(value).some((each) => each !== null);
  return known.set(path, isSet ? { value, written: collect(variables.written) } : undefined).get(
    path,
  );
}

/** What follows the name of a variable without a value, in a message. */
export function whyUnset(name: string): string {
  return `which is not set; set it by -var or -vars, or write a default, {{${name} | default "x"}}`;
}

/** The value at a path such as `web.port` in nested objects. */
export function valueAt(value: FieldValue, path: string): FieldValue | undefined {
  return path.split(".").reduce<FieldValue | undefined>(
    (inner, key) =>
      inner !== undefined && isObject(inner) &&
        Object.hasOwn(inner, key)
        ? inner[key]
        : undefined,
    value,
  );
}

function meaningIn(
  within: Written<FieldValue>,
  { path, reason }: { readonly path: string; readonly reason: string },
): Meaning {
  // In YAML, null is a name without a value.
  const value = valueAt(within.value, path) ?? null;
  if (value === null) return { type: "none", reason };
  return { type: "value", value, written: valueAt(within.written, path) ?? value };
}
