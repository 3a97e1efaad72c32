/** Matchers `gt`, `ge`, `lt` and `le`: numbers above or below another. @module */
import { type MatcherType, toNumber, toText } from "../matcher.ts";
import { numberOf } from "../matcher_values.ts";
import { compareNumbers, isLongInteger } from "../numbers.ts";

interface Comparison {
  readonly name: string;
  readonly words: string;
  readonly holds: (actual: number, bound: number) => boolean;
}

function comparison({ name, words, holds }: Comparison): MatcherType {
  return {
    name,
    summary: `a number ${words} this one; a text is read as a number`,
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

/** The definitions of `gt`, `ge`, `lt` and `le`. */
export const COMPARISONS: readonly MatcherType[] = [
  comparison({ name: "gt", words: "greater than", holds: (actual, bound) => actual > bound }),
  comparison({ name: "ge", words: "of at least", holds: (actual, bound) => actual >= bound }),
  comparison({ name: "lt", words: "less than", holds: (actual, bound) => actual < bound }),
  comparison({ name: "le", words: "of at most", holds: (actual, bound) => actual <= bound }),
];
