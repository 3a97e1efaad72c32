/**
 * The matchers that compare values, and those that combine other matchers.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import { decide } from "../../probes/text/undecoded.ts";
import { type MatcherType, shown, toNumber, toText } from "../matcher.ts";
import { numberOf, requireList } from "../matcher_values.ts";
import { compareNumbers, isLongInteger } from "../../../base/data_formats/numbers.ts";

const EQUAL: MatcherType = {
  name: "equal",
  summary: "the same value; a list with the same elements in the same order",
  example: ["a", "b"],
  compile: (value) => ({
    expected: `exactly ${shown(value)}`,
    matches: (actual) => isEqual(actual, value),
  }),
};

function isEqual(one: FieldValue, other: FieldValue): boolean {
  if (typeof one === "string" && typeof other === "string") {
    return decide(one === other, one, other);
  }
  if (one === null || other === null || typeof one !== "object" || typeof other !== "object") {
    return one === other;
  }
  if (Array.isArray(one) !== Array.isArray(other)) return false;
  const entries = Object.entries(one);
  const others = new Map(Object.entries(other));
  return entries.length === others.size &&
    entries.every(([key, value]) => {
      const same = others.get(key);
      return same !== undefined && isEqual(value, same);
    });
}

interface Comparison {
  readonly name: string;
  readonly words: string;
  readonly holds: (actual: number, bound: number) => boolean;
}

function comparison({ name, words, holds }: Comparison): MatcherType {
  return {
    name,
    summary: `a number ${words} this one; a string is read as a number`,
    example: 5,
    compile(value) {
      const bound = isLongInteger(value) ? value : numberOf(value, name);
      return {
        expected: `a number ${words} ${bound}`,
        matches(actual) {
          const text = toText(actual).trim();
          return holds(compareNumbers(isLongInteger(text) ? text : toNumber(actual), bound), 0);
        },
      };
    },
  };
}

/** In the order of the reference. */
export const COMPARISONS: readonly MatcherType[] = [
  EQUAL,
  comparison({ name: "gt", words: "greater than", holds: (actual, bound) => actual > bound }),
  comparison({ name: "ge", words: "of at least", holds: (actual, bound) => actual >= bound }),
  comparison({ name: "lt", words: "less than", holds: (actual, bound) => actual < bound }),
  comparison({ name: "le", words: "of at most", holds: (actual, bound) => actual <= bound }),
];

const NOT: MatcherType = {
  name: "not",
  summary: "any value that the inner matcher does not match",
  example: { "contain-substring": "error" },
  compile(value, compile) {
    const inner = compile(value);
    return {
      expected: `anything but ${inner.expected}`,
      matches: (actual) => !inner.matches(actual),
    };
  },
};

const AND: MatcherType = {
  name: "and",
  summary: "a value that all of these matchers match",
  example: [{ ge: 1 }, { le: 10 }],
  compile(value, compile) {
    const parts = requireList(value, this.name).map(compile);
    return {
      expected: parts.map(({ expected }) => expected).join(" and "),
      matches: (actual) => parts.every((part) => part.matches(actual)),
    };
  },
};

const OR: MatcherType = {
  name: "or",
  summary: "a value that at least one of these matchers matches",
  example: ["0644", "0600"],
  compile(value, compile) {
    const parts = requireList(value, this.name).map(compile);
    return {
      expected: parts.map(({ expected }) => expected).join(" or "),
      matches: (actual) => parts.some((part) => part.matches(actual)),
    };
  },
};

/** In the order of the reference. */
export const LOGIC_MATCHERS: readonly MatcherType[] = [NOT, AND, OR];
