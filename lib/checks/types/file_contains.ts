/**
 * Check type `file_contains`: searches a file for texts and regular expressions.
 * @module
 */
import type { Outcome } from "../../batch/check.ts";
import { type CheckType, defineCheckType, optional, required, withDefault } from "../check_type.ts";
import { contentOf } from "../file_content.ts";
import { BOOLEAN, EXPRESSION, listOf, PATH, TEXT } from "../kinds.ts";
import { lineSearch, type Search, textSearch } from "../text_search.ts";

/** The definition of `file_contains`. */
export const FILE_CONTAINS: CheckType = defineCheckType({
  name: "file_contains",
  summary:
    "Passes if the file contains what all given fields ask for. Texts are compared as bytes " +
    "(the text as UTF-8), regular expressions with each line. " +
    "A file of any size is read in constant memory. It must be a regular file; memory and endless " +
    "streams under /proc and /sys are refused. The outcome is error if its file system does not " +
    "answer for 10 s.",
  fields: {
    path: required(PATH, "Absolute path of the file; symbolic links are followed."),
    check: optional(TEXT, "The text to search for."),
    regex: optional(
      listOf(EXPRESSION),
      "Regular expressions in the syntax of Go (RE2), each of which must match a line.",
    ),
    all: optional(listOf(TEXT), "Texts, all of which must be in the file."),
    any: optional(listOf(TEXT), "Texts, at least one of which must be in the file."),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if the file exists and contains none of them.",
      default: false,
    }),
  },
  atLeastOneOf: ["check", "regex", "all", "any"],
  example: { path: "/etc/resolv.conf", check: "8.8.8.8" },
  async probe({ path, check, regex = [], all = [], any = [], absent }, context) {
    const file = await context.host.openFile(path, context);
    if (file === undefined) return { status: "fail", reason: `${path} does not exist` };
    const texts = check === undefined ? all : [check, ...all];
    const needed = [...texts.map(textSearch), ...regex.map(lineSearch)];
    const alternatives = any.map(textSearch);
    const searches = [...needed, ...alternatives];
    const found = new Set<Search>();
    const isDecided = () =>
      absent ? found.size > 0 : needed.every((search) => found.has(search)) &&
        (alternatives.length === 0 || alternatives.some((search) => found.has(search)));
    const isQuick = searches.length === 1 && regex.length === 0;
    for await (const piece of contentOf(file, { signal: context.signal, isQuick })) {
      for (const search of searches) if (search.push(piece)) found.add(search);
      if (isDecided()) break;
    }
    for (const search of searches) if (search.end()) found.add(search);
    if (isDecided() !== absent) return { status: "pass" };
    if (absent) return failure(`${path} contains`, searches.filter((each) => found.has(each)));
    const missing = needed.filter((search) => !found.has(search));
    return failure(`${path} does not contain`, missing.length > 0 ? missing : alternatives);
  },
});

function failure(what: string, searches: readonly Search[]): Outcome {
  const wanted = searches.map((search) => search.wanted).join(" or ");
  return { status: "fail", reason: `${what} ${wanted}` };
}
