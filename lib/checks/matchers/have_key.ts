/** Matcher `have-key`: an object with a key. @module */
import { HostError } from "../../base/errors.ts";
import { elementMatches, type MatcherType, shown } from "../matcher.ts";

/** The definition of `have-key`. */
export const HAVE_KEY: MatcherType = {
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
