/**
 * The registry of matchers. To add one: a file in this folder and a line here.
 * @module
 */
import type { FieldValue } from "../../model/check.ts";
import { UsageError } from "../../base/errors.ts";
import {
  kindOf,
  type Matcher,
  type MatcherType,
  NOTATIONS,
  shown,
  toNumber,
  toText,
} from "../matcher.ts";
import { isLongInteger } from "../numbers.ts";
import { AND } from "./and.ts";
import { COMPARISONS } from "./comparisons.ts";
import { CONSIST_OF } from "./consist_of.ts";
import { CONTAIN_ELEMENT } from "./contain_element.ts";
import { CONTAIN_ELEMENTS } from "./contain_elements.ts";
import { CONTAIN_SUBSTRING } from "./contain_substring.ts";
import { EQUAL } from "./equal.ts";
import { GJSON } from "./gjson.ts";
import { HAVE_KEY } from "./have_key.ts";
import { HAVE_LEN } from "./have_len.ts";
import { HAVE_PATTERNS } from "./have_patterns.ts";
import { HAVE_PREFIX } from "./have_prefix.ts";
import { HAVE_SUFFIX } from "./have_suffix.ts";
import { MATCH_REGEXP } from "./match_regexp.ts";
import { NOT } from "./not.ts";
import { OR } from "./or.ts";
import { SEMVER_CONSTRAINT } from "./semver_constraint.ts";
import { XML } from "./xml.ts";

/** All matchers, in the order of the reference. */
export const MATCHERS: readonly MatcherType[] = [
  EQUAL,
  ...COMPARISONS,
  HAVE_PREFIX,
  HAVE_SUFFIX,
  CONTAIN_SUBSTRING,
  MATCH_REGEXP,
  HAVE_PATTERNS,
  HAVE_LEN,
  HAVE_KEY,
  CONTAIN_ELEMENT,
  CONTAIN_ELEMENTS,
  CONSIST_OF,
  SEMVER_CONSTRAINT,
  GJSON,
  XML,
  NOT,
  AND,
  OR,
];

/** How values are converted before the matchers of a name compare them. */
export type Conversions = Readonly<Record<string, (actual: FieldValue) => FieldValue>>;

/**
 * Makes a matcher from its notation. A text matches an equal text, a number an equal number, true
 * and false themselves, a list a list with an element for each of its own; an object with one key is
 * the matcher of that name, which gets each value as `conversions` give it. Raises `UsageError`.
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
    // It may have been written as a number, and a number matches whatever blanks surround it.
    return { expected, matches: (actual) => toText(actual).trim() === expected };
  }
  return { expected: shown(expected), matches: (actual) => toText(actual) === expected };
}

function equalNumber(expected: number): Matcher {
  return { expected: shown(expected), matches: (actual) => toNumber(actual) === expected };
}
