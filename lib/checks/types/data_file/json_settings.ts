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

/** Finds what no repair can write. The messages have no values, which may be secret. */
export function findUnwritable({ values = {}, absent = [] }: FieldValues): FieldProblem[] {
  const entries = [
    ...Object.entries(values as FieldValues).map(([path, value]) => ({
      field: "values",
      path,
      value,
    })),
    ...[absent].flat().map((path) => ({ field: "absent", path: String(path), value: undefined })),
  ].map((entry) => ({ ...entry, keys: splitPlainPath(entry.path) }));
  return entries.flatMap(({ field, path, value, keys }, at) => {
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
    const rival = entries.slice(0, at).find((other) =>
      other.keys?.slice(0, keys.length).every((key, index) => key === keys[index])
    );
    if (rival === undefined) return [];
    return {
      field,
      message: `has ${quote(path)}, which overlaps ${
        quote(rival.path)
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

function isWritable(notation: FieldValue): boolean {
  if (isObject(notation)) return "equal" in notation;
  return [notation].flat().every((each) => typeof each !== "object");
}
