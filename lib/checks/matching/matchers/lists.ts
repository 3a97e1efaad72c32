/** The matchers of lists and objects. @module */
import { HostError } from "../../../base/errors.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { allPaired, elementMatches, type MatcherType, shown, toList } from "../matcher.ts";
import { numberOf, requireList } from "../matcher_values.ts";

const HAVE_LEN: MatcherType = {
  name: "have-len",
  summary: "a list of this many elements, an object of this many keys, a string of this many " +
    "bytes",
  example: 3,
  compile(value) {
    const length = Math.trunc(numberOf(value, this.name));
    return {
      expected: `a length of ${length}`,
      matches(actual) {
        if (typeof actual === "string") return utf8Length(actual) === length;
        if (typeof actual === "object" && actual !== null) {
          return Object.keys(actual).length === length;
        }
        throw new HostError(`${shown(actual)} has no length`);
      },
    };
  },
};

const HAVE_KEY: MatcherType = {
  name: "have-key",
  summary: "an object with a key that matches",
  example: "status",
  compile(value, compile) {
    const key = compile(value);
    return {
      expected: `an object with the key ${key.expected}`,
      matches(actual) {
        if (actual === null || typeof actual !== "object" || Array.isArray(actual)) {
          throw new HostError(`${shown(actual)} has no keys`);
        }
        return Object.keys(actual).some((each) => elementMatches(key, each));
      },
    };
  },
};

const CONTAIN_ELEMENT: MatcherType = {
  name: "contain-element",
  summary: "a list with at least one matching element. A string is treated as a list of its " +
    "lines",
  example: { "have-prefix": "eth" },
  compile(value, compile) {
    const element = compile(value);
    return {
      expected: `a list with ${element.expected}`,
      matches: (actual) => toList(actual).some((each) => elementMatches(element, each)),
    };
  },
};

/** Also the matcher of a plain list. */
export const CONTAIN_ELEMENTS: MatcherType = {
  name: "contain-elements",
  summary: "a list that contains all of these elements, each matched by a different element. A " +
    "string is treated as a list of its lines",
  example: ["adm", "docker"],
  compile(value, compile) {
    const elements = requireList(value, this.name).map(compile);
    return {
      expected: `a list with ${elements.map(({ expected }) => expected).join(", ")}`,
      matches: (actual) => allPaired(elements, toList(actual)),
    };
  },
};

const CONSIST_OF: MatcherType = {
  name: "consist-of",
  summary: "a list with exactly these elements, in any order",
  example: ["10.0.0.2", { "have-prefix": "fe80:" }],
  compile(value, compile) {
    const elements = requireList(value, this.name).map(compile);
    return {
      expected: elements.length === 0
        ? "an empty list"
        : `a list of just ${elements.map(({ expected }) => expected).join(", ")}`,
      matches(actual) {
        const list = toList(actual);
        return list.length === elements.length && allPaired(elements, list);
      },
    };
  },
};

/** In the order of the reference. */
export const LIST_MATCHERS: readonly MatcherType[] = [
  HAVE_LEN,
  HAVE_KEY,
  CONTAIN_ELEMENT,
  CONTAIN_ELEMENTS,
  CONSIST_OF,
];
