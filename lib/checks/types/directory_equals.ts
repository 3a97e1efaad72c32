/**
 * Check type `directory_equals`: compares a folder with a content that the members spread.
 * @module
 */
import { findExclusionProblem } from "../../base/path_patterns.ts";
import { type CheckType, defineCheckType } from "../check_type.ts";
import { type FolderFindings, requireContents } from "../content_access.ts";
import { DIRECTORY_FIELDS, readFolderRequest } from "../folder_fields.ts";

/** A reason names this many paths. */
const NAMED_MAX = 5;

/** The definition of `directory_equals`. */
export const DIRECTORY_EQUALS: CheckType = defineCheckType({
  name: "directory_equals",
  summary:
    "Passes if the path is a directory with the files, links, folders and modes of a local " +
    "one. Results name the first paths that differ, and show no content.",
  fields: DIRECTORY_FIELDS,
  atLeastOneOf: ["source", "content"],
  conflictIn({ path, exclude = [] }) {
    const patterns = [exclude].flat().filter((each) => typeof each === "string");
    const message = findExclusionProblem(patterns, typeof path === "string" ? [path] : []);
    return message === undefined ? undefined : { field: "exclude", message };
  },
  example: { path: "/srv/site", source: "site", exclude: "/uploads", delete: true },
  async probe(fields, context) {
    const request = await readFolderRequest(fields, context);
    if (typeof request === "string") return { status: "fail", reason: request };
    const found = await requireContents(context).compareFolder(request, context.signal);
    if (found.lines.length === 0) return { status: "pass" };
    return { status: "fail", reason: describeDifferences(fields.path, found) };
  },
});

function describeDifferences(path: string, { lines, counts }: FolderFindings): string {
  if (lines[0]!.step === "add" && lines[0]!.path === "./") return `${path} does not exist`;
  const named = lines.slice(0, NAMED_MAX).map(({ step, path, what }) =>
    `${path} (${{ add: "missing", change: what, remove: "extra" }[step]})`
  );
  const more = counts.add + counts.change + counts.remove - named.length;
  return `${path} differs: ${named.join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
