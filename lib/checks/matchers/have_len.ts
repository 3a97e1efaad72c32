/** Matcher `have-len`: a list, text or object of a length. @module */
import { HostError } from "../../base/errors.ts";
import { utf8Length } from "../../base/utf8.ts";
import { type MatcherType, shown } from "../matcher.ts";
import { numberOf } from "../matcher_values.ts";

/** The definition of `have-len`. */
export const HAVE_LEN: MatcherType = {
  name: "have-len",
  summary: "a list of this many elements, an object of this many keys, a text of this many bytes",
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
