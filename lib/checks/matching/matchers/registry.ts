/**
 * The registry of matchers. Add one to the file of its subject, or as a file with a line here.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import { UsageError } from "../../../base/errors.ts";
import { decide } from "../../probes/text/undecoded.ts";
import {
  kindOf,
  type Matcher,
  type MatcherType,
  NOTATIONS,
  shown,
  toNumber,
  toText,
} from "../matcher.ts";
import { isLongInteger } from "../../../base/data_formats/numbers.ts";
import { COMPARISONS, LOGIC_MATCHERS } from "./logic.ts";
import { GJSON, SEMVER_CONSTRAINT, TEXT_MATCHERS } from "./text.ts";
import { XML } from "./xml.ts";
import { CONTAIN_ELEMENTS, LIST_MATCHERS } from "./lists.ts";

/** All matchers, in the order of the reference. */
export const MATCHERS: readonly MatcherType[] = [
  ...COMPARISONS,
  ...TEXT_MATCHERS,
  ...LIST_MATCHERS,
  SEMVER_CONSTRAINT,
  GJSON,
  XML,
  ...LOGIC_MATCHERS,
];

/** How values are converted before the matchers of a name compare them. */
export type Conversions = Readonly<Record<string, (actual: FieldValue) => FieldValue>>;

/**
 * Compiles a matcher from its notation. Raises `UsageError`.
 *
 * - A string, number or boolean matches an equal value.
 * - A list matches a list that has a matching element for each of its elements.
 * - An object with one key is the matcher of that name. `conversions` are applied to the values it gets.
 */
export function compileMatcher(notation: FieldValue, conversions?: Conversions): Matcher {
  const matcher = matcherOf(notation, conversions ?? {});
  if (conversions === undefined && typeof notation === "object") NOTATIONS.set(matcher, notation);
  return matcher;
}

function matcherOf(notation: FieldValue, conversions: Conversions): Matcher {
  const compile = (inner: FieldValue) => matcherOf(inner, conversions);
  if (typeof notation === "string") return equalText(notation);
  if (typeof notation === "number") return equalNumber(notation);
  if (typeof notation === "boolean") {
    return { expected: String(notation), matches: (actual) => actual === notation };
  }
  if (Array.isArray(notation)) return CONTAIN_ELEMENTS.compile(notation, compile);
  const entries = Object.entries(notation ?? {});
  const [name, value] = entries[0] ?? [];
  if (name === undefined || value === undefined || entries.length > 1) {
    const found = notation === null ? kindOf(notation) : `${entries.length} of them`;
    throw new UsageError(`a matcher needs exactly one name, such as {"not": 5}; this has ${found}`);
  }
  const type = MATCHERS.find((each) => each.name === name);
  if (type !== undefined) {
    const matcher = type.compile(value, compile);
    const { [name]: convert } = conversions;
    return convert === undefined
      ? matcher
      : { ...matcher, matches: (actual) => matcher.matches(convert(actual)) };
  }
  const names = MATCHERS.map((each) => each.name).join(", ");
  throw new UsageError(`there is no matcher ${shown(name)}; expected one of ${names}`);
}

function equalText(expected: string): Matcher {
  if (isLongInteger(expected)) {
    // The user may have written it as a number, and numbers match regardless of surrounding white space.
    return { expected, matches: (actual) => toText(actual).trim() === expected };
  }
  return {
    expected: shown(expected),
    matches: (actual) => decide(toText(actual) === expected, toText(actual), expected),
  };
}

function equalNumber(expected: number): Matcher {
  return { expected: shown(expected), matches: (actual) => toNumber(actual) === expected };
}
