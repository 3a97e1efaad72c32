/**
 * The interface of matchers, the type conversions that they apply, and how they show values. The matchers and
 * their conversions are the same as in Goss.
 *
 * Invariants:
 * - A malformed matcher raises `UsageError` when it is compiled. A value that cannot be compared raises
 *   `HostError` when it is matched.
 * - A matcher does no I/O, and can be compiled again from its notation, so that a worker thread can run it.
 * - Regular expressions come from `expressionOf`, which matches in linear time. XPath has a time limit.
 * @module
 */
import type { FieldValue } from "../../model/check.ts";
import { HostError } from "../../base/errors.ts";
import { UndecidedError } from "../probes/text/undecoded.ts";

/** Characters of a value that a message shows. */
const SHOWN_MAX_LENGTH = 200;

/** Compares values with an expected one. */
export interface Matcher {
  /** The values that match, to follow the word "expected": `"0644"`, `at least 5`. */
  readonly expected: string;
  /** Whether a value matches. Raises `HostError` if it cannot be compared. */
  matches(actual: FieldValue): boolean;
}

/** The notations of matchers that were compiled, from which another thread can compile them again. */
export const NOTATIONS: WeakMap<Matcher, FieldValue> = new WeakMap();

/** Makes a matcher from its notation in a check file. Raises `UsageError` if it is malformed. */
export type CompileMatcher = (notation: FieldValue) => Matcher;

/** One named matcher: `{"NAME": VALUE}` in a check file. */
export interface MatcherType {
  /** The key in a check file. */
  readonly name: string;
  /** What matches, one phrase, for the reference. */
  readonly summary: string;
  /** An example of its value, for the reference. */
  readonly example: FieldValue;
  /** Makes a matcher from the value; `compile` makes nested ones. Raises `UsageError`. */
  compile(value: FieldValue, compile: CompileMatcher): Matcher;
}

/** Shows a value in a message, cut if it is long. */
export function shown(value: FieldValue): string {
  const text = JSON.stringify(value);
  return text.length > SHOWN_MAX_LENGTH ? `${text.slice(0, SHOWN_MAX_LENGTH)}…` : text;
}

/** The type of a value, for a message: `a string`, `a list`. */
export function kindOf(value: FieldValue): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "a list";
  switch (typeof value) {
    case "string":
      return "a string";
    case "object":
      return "an object";
    default:
      return `a ${typeof value}`;
  }
}

/** A value as text; the elements of a list are its lines. */
export function toText(value: FieldValue): string {
  if (typeof value === "string") return value;
  if (Array.isArray(value)) return value.map(toText).join("\n");
  return typeof value === "object" ? JSON.stringify(value) : String(value);
}

/** A value as a number. Raises `HostError` if it is none. */
export function toNumber(value: FieldValue): number {
  if (typeof value === "number") return value;
  const text = typeof value === "string" || Array.isArray(value) ? toText(value).trim() : "";
  const number = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(text) ? Number(text) : NaN;
  if (Number.isNaN(number)) throw new HostError(`cannot compare ${shown(value)} with a number`);
  return number;
}

/** The elements of a list, or the lines of a text. Raises `HostError` for another value. */
export function toList(value: FieldValue): readonly FieldValue[] {
  if (typeof value === "string") return value.split("\n");
  if (Array.isArray(value)) return value;
  if (typeof value === "object" && value !== null) return Object.values(value);
  throw new HostError(`cannot look for elements in ${shown(value)}`);
}

/** Whether an element matches; one of another type does not. Raises `UndecidedError`. */
export function elementMatches(matcher: Matcher, element: FieldValue): boolean {
  try {
    return matcher.matches(element);
  } catch (error) {
    if (error instanceof HostError && !(error instanceof UndecidedError)) return false;
    throw error;
  }
}

/**
 * Whether each matcher can be paired with a different element that it matches (bipartite matching by
 * augmenting paths).
 */
export function allPaired(
  matchers: readonly Matcher[],
  elements: readonly FieldValue[],
): boolean {
  if (matchers.length > elements.length) return false;
  const matched = matchers.map((matcher) =>
    [...elements.keys()].filter((index) => elementMatches(matcher, elements[index]!))
  );
  const owners = new Int32Array(elements.length).fill(-1);
  const place = (matcher: number, tried: Uint8Array): boolean => {
    const indexes = matched[matcher]!;
    const found = indexes.find((index) => owners[index] === -1) ?? indexes.find((index) => {
      if (tried[index] === 1) return false;
      tried[index] = 1;
      return place(owners[index]!, tried);
    });
    if (found !== undefined) owners[found] = matcher;
    return found !== undefined;
  };
  return matchers.every((_, matcher) => place(matcher, new Uint8Array(elements.length)));
}
