/**
 * Validates paths in the fields of checks.
 * @module
 */
import { PATH_MAX_BYTES } from "../../base/limits.ts";
import { unexpandedPart } from "../../base/paths.ts";
import { utf8Length } from "../../base/utf8.ts";

/** Why a string is not a valid absolute path; `undefined` if it is valid. */
export function pathProblem(value: string): string | undefined {
  const problem = pathPartProblem(value);
  if (problem !== undefined) return problem;
  if (value.trim() !== value) {
    return `begins or ends with white space; expected ${JSON.stringify(value.trim())}`;
  }
  if (value.startsWith("/")) return undefined;
  return "is a relative path, and nodes have different working directories; " +
    "expected an absolute path, which starts with /";
}

/** As `pathProblem`, for a path that may contain wildcards. */
export function pathPatternProblem(value: string): string | undefined {
  const plain = value.replace(/\\.|[*?[]/gs, (token) => token.length === 1 ? "_" : token);
  if (value.includes("**")) {
    return "contains **, which is not supported; write a * for each directory";
  }
  return pathProblem(plain);
}

/** Why a text cannot be a part of a path; `undefined` if it can. */
export function pathPartProblem(value: string): string | undefined {
  if (value.includes("\0")) return "contains a NUL character, which is not allowed in a path";
  const bytes = utf8Length(value);
  if (bytes > PATH_MAX_BYTES) return `is ${bytes} bytes long; maximum ${PATH_MAX_BYTES}`;
  const part = unexpandedPart(value);
  if (part === undefined) return undefined;
  return `contains ${part}, which is not expanded; write the path in full, or two backslashes ` +
    "before the character if the name contains it";
}
