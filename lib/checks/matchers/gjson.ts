/** Matcher `gjson`: values in a JSON text. @module */
import type { FieldValue } from "../../model/check.ts";
import { HostError, UsageError } from "../../base/errors.ts";
import { compileJsonPath } from "../content/json_path.ts";
import { kindOf, type MatcherType, shown } from "../matcher.ts";
import { parseExactJson } from "../numbers.ts";

/** The definition of `gjson`. */
export const GJSON: MatcherType = {
  name: "gjson",
  summary: "a JSON text in which the value at each path matches, with paths as in gjson: " +
    'status, items.0.name, items.#, items.#(name=="x").id, @this',
  example: { "status": "ok", "replicas": { ge: 3 } },
  compile(value, compile) {
    if (value === null || typeof value !== "object" || Array.isArray(value)) {
      throw new UsageError(`gjson needs an object of paths and matchers, not ${kindOf(value)}`);
    }
    const parts = Object.entries(value).map(([path, notation]) => {
      return { path, find: compileJsonPath(path), matcher: compile(notation) };
    });
    return {
      expected: `JSON with ${
        parts.map(({ path, matcher }) => `${path} ${matcher.expected}`).join(", ")
      }`,
      matches(actual) {
        const document = parse(actual);
        return parts.every(({ path, find, matcher }) => {
          const found = find(document);
          if (found === undefined) throw new HostError(`the JSON has no value at the path ${path}`);
          return matcher.matches(found);
        });
      },
    };
  },
};

function parse(actual: FieldValue): FieldValue {
  if (typeof actual !== "string") throw new HostError(`${shown(actual)} is not a JSON text`);
  try {
    return parseExactJson(actual);
  } catch {
    throw new HostError(`${shown(actual)} is not valid JSON`);
  }
}
