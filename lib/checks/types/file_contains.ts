/**
 * Check type `file_contains`: searches a file for strings and regular expressions.
 * @module
 */
import type { Outcome } from "../../model/check.ts";
import { type CheckType, defineCheckType, optional, required, withDefault } from "../check_type.ts";
import { BOOLEAN, FILE_PATH, LINE_EXPRESSION, listOf, PART } from "../fields/kinds.ts";
import { searchFile, type Sought } from "../probes/text/text_search.ts";
import { UndecidedError } from "../probes/text/undecoded.ts";

/** The definition of `file_contains`. */
export const FILE_CONTAINS: CheckType = defineCheckType({
  name: "file_contains",
  summary: "Passes if a file contains the given strings and matches the given regular " +
    "expressions. A string may be anywhere in the file, while a regular expression must " +
    "match within one line. The file may be binary, or text in UTF-8 or UTF-16, " +
    "with LF or CRLF line endings. It must be a regular file, and may be of " +
    "any size, because it is read in constant memory. Special files under /proc and " +
    "/sys that expose memory or never end are refused. The outcome is error if the file " +
    "system does not respond within 10 s.",
  fields: {
    path: required(FILE_PATH, "Absolute path of the file; symbolic links are followed."),
    check: optional(PART, "The string to search for."),
    regex: optional(
      listOf(LINE_EXPRESSION),
      "Regular expressions in the syntax of Go (RE2), each of which must match a line.",
    ),
    all: optional(listOf(PART), "Strings that must all be in the file."),
    any: optional(listOf(PART), "Strings of which at least one must be in the file."),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if the file exists, contains none of the strings, and " +
        "matches none of the regular expressions.",
      default: false,
    }),
  },
  runs: { program: "none" },
  readsFiles: () => false,
  inputs: () => ["files"],
  atLeastOneOf: ["check", "regex", "all", "any"],
  example: { path: "/etc/resolv.conf", check: "8.8.8.8" },
  async probe({ path, check, regex = [], all = [], any = [], absent }, context) {
    const texts = check === undefined ? all : [check, ...all];
    const needed = [...texts.map((text) => ({ text })), ...regex];
    const alternatives = any.map((text) => ({ text }));
    const sought = [...needed, ...alternatives];
    const isDecided = (found: ReadonlySet<Sought>) =>
      absent ? found.size > 0 : needed.every((each) => found.has(each)) &&
        (alternatives.length === 0 || alternatives.some((each) => found.has(each)));
    const result = await searchFile(path, sought, isDecided, context);
    if (result === undefined) return { status: "fail", reason: `${path} does not exist` };
    const { found, undecided } = result;
    if (isDecided(found) !== isDecided(new Set([...found, ...undecided]))) {
      throw new UndecidedError(path);
    }
    if (isDecided(found) !== absent) return { status: "pass" };
    if (absent) return failure(`${path} contains`, sought.filter((each) => found.has(each)));
    const missing = needed.filter((each) => !found.has(each) && !undecided.has(each));
    return failure(`${path} does not contain`, missing.length > 0 ? missing : alternatives);
  },
});

function failure(
  what: string,
  sought: readonly ({ text: string } | { expression: string })[],
): Outcome {
  const wanted = sought.map((each) =>
    "text" in each ? JSON.stringify(each.text) : `a line that matches /${each.expression}/`
  );
  return { status: "fail", reason: `${what} ${wanted.join(" or ")}` };
}
