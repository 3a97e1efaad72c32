/**
 * Check type `matching`: compares a value that is given in the check with a matcher.
 * @module
 */
import type { FieldValue } from "../../model/check.ts";
import { UsageError } from "../../base/errors.ts";
import { type CheckType, defineCheckType, required } from "../check_type.ts";
import { type Kind, MATCHER } from "../fields/kinds.ts";
import { judge } from "../matching/observed.ts";

const VALUE: Kind<FieldValue> = {
  name: "any value",
  schema: { not: { type: "null" } },
  read(value) {
    if (value !== null) return value;
    throw new UsageError("must be a string, a number, true, false, a list or an object, not null");
  },
};

/** The definition of `matching`. */
export const MATCHING: CheckType = defineCheckType({
  name: "matching",
  summary: "Passes if a value, such as that of a variable, satisfies a matcher.",
  fields: {
    content: required(VALUE, "The value to test, usually a variable or a fact."),
    matches: required(MATCHER, "The matcher that the value must satisfy."),
  },
  runs: { program: "none" },
  readsFiles: () => false,
  example: { content: ["10.0.0.1", "10.0.0.2"], matches: { "have-len": 2 } },
  probe: ({ content, matches }, { hasSecret }) =>
    judge({
      subject: "the check",
      exists: true,
      attributes: [{
        name: "content",
        expected: matches,
        read: () => content,
        isPrivate: typeof content === "string",
        isHidden: hasSecret?.("matches"),
      }],
    }),
});
