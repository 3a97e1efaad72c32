/**
 * The paths and values that the repair of `json` can write.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import type { FieldValue } from "../../../model/check.ts";
import type { FieldProblem, FieldValues } from "../../check_type.ts";
import { splitPlainPath } from "../../probes/text/json_path.ts";

const ADVICE = "or move it to a second check";

/** The path of the whole document. A repair can set it to a list. */
export const ROOT_PATH = "@this";

/** The keys of a path that names one place; undefined for any other path. */
export function splitWritablePath(path: string): string[] | undefined {
  return path === ROOT_PATH ? [] : splitPlainPath(path);
}

/** Finds what no repair can write. The messages have no values, which may be secret. */
export function findUnwritable({ values = {}, absent = [] }: FieldValues): FieldProblem[] {
  const entries = [
    ...Object.entries(values as FieldValues).map(([path, value]) => ({
      field: "values",
      path,
      value,
    })),
    ...[absent].flat().map((path) => ({ field: "absent", path: String(path), value: undefined })),
  ].map((entry) => ({ ...entry, keys: isRootList(entry) ? [] : splitPlainPath(entry.path) }));
  // Map the keys of the earlier paths to those paths, and also the keys of their parents.
  const whole = new Map<string, string>();
  const parents = new Map<string, string>();
  return entries.flatMap(({ field, path, value, keys }) => {
    if (keys === undefined) {
      return {
        field,
        message: `has the path ${
          quote(path)
        }; "repair" needs one without *, ?, # and @: write a backslash before that character, ${ADVICE}`,
      };
    }
    if (value !== undefined && !isWritable(value)) {
      return {
        field,
        message: `has a condition at ${
          quote(path)
        }; "repair" needs a value: write a string, number or boolean, a list of them, or { equal: VALUE }, ${ADVICE}`,
      };
    }
    const starts = ["", ...keys].map((_, count) => JSON.stringify(keys.slice(0, count)));
    const own = starts.at(-1)!;
    const rival = parents.get(own) ?? starts.map((start) => whole.get(start)).find(Boolean);
    whole.set(own, path);
    for (const start of starts) parents.set(start, path);
    if (rival === undefined) return [];
    return {
      field,
      message: `has ${quote(path)}, which overlaps ${
        quote(rival)
      }; "repair" needs separate paths: remove one`,
    };
  });
}

/** The `ManagedPath.settings` of a check, whose fields may be invalid. */
export function listSettings({ values = {}, absent = [] }: FieldValues): Map<string, string> {
  const settings = new Map([absent].flat().map((path) => [String(path), "absent"]));
  for (const [path, value] of Object.entries(isObject(values) ? values : {})) {
    if (!Array.isArray(value)) settings.set(path, JSON.stringify(value));
    else for (const element of value) settings.set(JSON.stringify([path, element]), "present");
  }
  return settings;
}

function isRootList({ path, value }: { path: string; value: FieldValue | undefined }): boolean {
  if (path !== ROOT_PATH || value === undefined) return false;
  return Array.isArray(isObject(value) ? value.equal : value);
}

function isWritable(notation: FieldValue): boolean {
  if (isObject(notation)) return "equal" in notation;
  return [notation].flat().every((each) => typeof each !== "object");
}
