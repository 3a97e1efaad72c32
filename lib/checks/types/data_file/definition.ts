/**
 * The fields and the probe that `json`, `yaml` and `toml` share.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import { bytesText } from "../../../base/byte_size.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import { UsageError } from "../../../base/errors.ts";
import { nearWord } from "../../../base/near_word.ts";
import { quote } from "../../../base/quote.ts";
import {
  type FieldValues,
  optional,
  type ProbeContext,
  type ReadFields,
  required,
  type TypeDefinition,
  withDefault,
} from "../../check_type.ts";
import { comparisonSteps } from "../../matching/comparison.ts";
import { MATCHERS } from "../../matching/matchers/registry.ts";
import { type DataCheck, JUDGE_DATA } from "../../probes/text/data_values.ts";
import { compileJsonPath } from "../../probes/text/json_path.ts";
import { BOOLEAN, FILE_PATH, type Kind, listOf, mapOf, MATCHER, TEXT } from "../../fields/kinds.ts";
import { readText } from "../../probes/text/read_text.ts";
import { mayContain, UndecidedError } from "../../probes/text/undecoded.ts";

const LOCATION: Kind<string> = {
  name: "path in the file",
  syntax: "path in a file",
  schema: TEXT.schema,
  read(value) {
    const path = TEXT.read(value);
    compileJsonPath(path);
    return path;
  },
};

const VALUES_BY_PATH = mapOf(MATCHER);

const VALUES: Kind<readonly { readonly path: string; readonly notation: FieldValue }[]> = {
  ...VALUES_BY_PATH,
  schema: { ...VALUES_BY_PATH.schema, minProperties: 1 },
  read(value) {
    if (isObject(value)) Object.entries(value).forEach(refuseNestedKeys);
    VALUES_BY_PATH.read(value);
    const values = Object.entries(value as FieldValues);
    if (values.length === 0) throw new UsageError("must not be empty");
    return values.map(([path, notation]) => ({ path: LOCATION.read(path), notation }));
  },
};

/** An object in `values` is a matcher, but users often mean the keys below the path. */
function refuseNestedKeys([path, notation]: [string, FieldValue]): void {
  const keys = isObject(notation) ? Object.keys(notation) : [];
  const names = MATCHERS.map(({ name }) => name);
  // A misspelled matcher keeps the error that lists the matchers.
  if (keys.length === 0 || keys.some((key) => names.includes(key) || nearWord(key, names))) return;
  const nested = `${path}.${keys[0]!.replaceAll(".", "\\.")}`;
  throw new UsageError(
    `there is no matcher ${
      quote(keys[0]!)
    }; for a nested key, write its whole path, such as ${nested}`,
  );
}

/** A format of data files, and its check type. */
export interface DataFileFormat {
  readonly name: "json" | "yaml" | "toml";
  readonly title: string;
  readonly maxBytes: number;
  readonly example: FieldValues;
}

/** The fields of all three types. */
export const DATA_FIELDS = {
  path: required(FILE_PATH, "Absolute path of the file."),
  values: optional(
    VALUES,
    "Expected values. Each key is a path in gjson syntax, such as server.port, " +
      'users.0.name, users.# (the length of a list) or users.#(name=="eve").id. If a name ' +
      "contains a dot, write a backslash before that dot.",
  ),
  secret: withDefault(BOOLEAN, {
    default: false,
    summary: "If true, results show neither the values nor any other part of the file.",
  }),
  absent: optional(
    listOf(LOCATION),
    "Paths, in the same syntax, that must not exist in the file.",
  ),
} as const;

/** Defines the type that reads a format. */
export function defineDataFile(format: DataFileFormat): TypeDefinition<typeof DATA_FIELDS> {
  return {
    name: format.name,
    summary: `Passes if a ${format.title} file has the given values. The outcome is error if the ` +
      `file is invalid, or larger than ${
        bytesText(format.maxBytes)
      }. It may be in UTF-8 or UTF-16.`,
    fields: DATA_FIELDS,
    runs: { program: "none" },
    readsFiles: () => false,
    inputs: () => ["files"],
    atLeastOneOf: ["values", "absent"],
    example: format.example,
    async probe(fields, context) {
      const { path, values = [], secret } = fields;
      const text = await readText(path, { maxBytes: format.maxBytes, context });
      if (text === undefined) return { status: "fail", reason: `${path} does not exist` };
      const wanted = listWanted(fields, context);
      requireDecoded(path, text, wanted.map((each) => each.path));
      const steps = values.reduce(
        (sum, { notation }) => sum + comparisonSteps(notation, text.length),
        text.length * (PARSE_STEPS + wanted.length),
      );
      const input = { path, format: format.name, text, wanted, secret };
      return await context.host.compute(JUDGE_DATA, input, steps, context);
    },
  };
}

/** Raises `UndecidedError` if a word in `sought` may be in bytes of the file that cannot be decoded. */
export function requireDecoded(path: string, text: string, sought: readonly string[]): void {
  const words = sought.flatMap((each) => each.match(/[\w\P{ASCII}]+/gu) ?? []);
  if (words.some((word) => mayContain(text, word))) throw new UndecidedError(path);
}

/** What a check expects at each path. */
export function listWanted(
  { values = [], absent = [] }: ReadFields<typeof DATA_FIELDS>,
  context: ProbeContext,
): DataCheck["wanted"] {
  const compared = values.map((each) => ({
    ...each,
    isHidden: context.hasSecret?.("values", each.path),
  }));
  return [...compared, ...absent.map((path) => ({ path }))];
}

/** The estimated cost of parsing one character, in the steps of `Host.compute`. */
export const PARSE_STEPS = 100;
