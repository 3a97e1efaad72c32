/**
 * Check types `json`, `yaml` and `toml`: values in a file, found by their paths.
 * @module
 */
import type { FieldValue } from "../../batch/check.ts";
import { bytesText } from "../../byte_size.ts";
import { CheckFileError, HostError, type Problem, UsageError } from "../../errors.ts";
import { JSON_FILE_MAX_BYTES, YAML_FILE_MAX_BYTES } from "../../limits.ts";
import {
  type CheckType,
  defineCheckType,
  type FieldValues,
  optional,
  required,
  withDefault,
} from "../check_type.ts";
import { findInDocuments, parseData } from "../files/data.ts";
import { compileJsonPath, type JsonPath } from "../json_path.ts";
import { BOOLEAN, type Kind, listOf, mapOf, MATCHER, PATH, TEXT } from "../kinds.ts";
import { type Matcher, shown } from "../matcher.ts";
import { type Attribute, judge } from "../observed.ts";
import { readText } from "../read_text.ts";

/** Where to find a value. */
interface Location {
  readonly path: string;
  readonly find: JsonPath;
}

const LOCATION: Kind<Location> = {
  name: "path in the file",
  schema: TEXT.schema,
  read(value) {
    const path = TEXT.read(value);
    return { path, find: compileJsonPath(path) };
  },
};

const VALUES_BY_PATH = mapOf(MATCHER);

const VALUES: Kind<readonly (Location & { readonly expected: Matcher })[]> = {
  ...VALUES_BY_PATH,
  schema: { ...VALUES_BY_PATH.schema, minProperties: 1 },
  read(value) {
    const values = Object.entries(VALUES_BY_PATH.read(value));
    if (values.length === 0) throw new UsageError("must not be empty");
    return values.map(([path, expected]) => ({ ...LOCATION.read(path), expected }));
  },
};

/** A format of data files, and its check type. */
interface Format {
  readonly name: "json" | "yaml" | "toml";
  readonly title: string;
  readonly maxBytes: number;
  readonly example: FieldValues;
}

const FORMATS: readonly Format[] = [
  {
    ...{ name: "json", title: "JSON", maxBytes: JSON_FILE_MAX_BYTES },
    example: {
      path: "/etc/docker/daemon.json",
      values: { "log-driver": "journald", "log-opts.max-size": { "have-suffix": "m" } },
      absent: "insecure-registries",
    },
  },
  {
    ...{ name: "yaml", title: "YAML", maxBytes: YAML_FILE_MAX_BYTES },
    example: {
      path: "/etc/prometheus/prometheus.yml",
      values: { 'scrape_configs.#(job_name=="node").scrape_interval': "15s" },
    },
  },
  {
    ...{ name: "toml", title: "TOML", maxBytes: YAML_FILE_MAX_BYTES },
    example: { path: "/etc/containerd/config.toml", values: { "version": { ge: 2 } } },
  },
];

/** The definitions of `json`, `yaml` and `toml`. */
export const DATA_FILES: readonly CheckType[] = FORMATS.map((format) =>
  defineCheckType({
    name: format.name,
    summary:
      `Passes if a file in ${format.title} has the given values. The outcome is error if it ` +
      `is not valid, or larger than ${bytesText(format.maxBytes)}.`,
    fields: {
      path: required(PATH, "Absolute path of the file."),
      values: optional(
        VALUES,
        "What the values must be, by their paths as in gjson: server.port, users.0.name, users.# " +
          '(how many), users.#(name=="eve").id. A backslash makes a dot a part of a name.',
      ),
      secret: withDefault(BOOLEAN, {
        ...{ default: false, summary: "If true, results do not show the values." },
      }),
      absent: optional(listOf(LOCATION), "Paths at which the file must have no value."),
    },
    atLeastOneOf: ["values", "absent"],
    example: format.example,
    async probe({ path, values = [], absent = [], secret }, context) {
      const text = await readText(path, { maxBytes: format.maxBytes, context });
      if (text === undefined) return { status: "fail", reason: `${path} does not exist` };
      const documents = await parse(text, { path, format: format.name });
      return await judge({
        ...{ subject: path, exists: true },
        attributes: [
          ...values.map((each) => valueAt(each, documents)),
          ...absent.map((each) => valueAt({ ...each, expected: undefined }, documents)),
        ].map((attribute) => ({ ...attribute, secret })),
      });
    },
  })
);

/** The value at a path, to compare with a matcher; without one there must be no value. */
function valueAt(
  { path, find, expected }: Location & { readonly expected: Matcher | undefined },
  documents: readonly FieldValue[],
): Attribute {
  const value = findInDocuments(documents, { path, find });
  return {
    name: path,
    expected: {
      expected: expected?.expected ?? "no value",
      matches: () => value === undefined ? expected === undefined : !!expected?.matches(value),
    },
    read: () => value ?? null,
    text: () => value === undefined ? "missing" : shown(value),
  };
}

async function parse(
  text: string,
  { path, format }: { readonly path: string; readonly format: Format["name"] },
): Promise<readonly FieldValue[]> {
  try {
    const documents = await parseData(text, format);
    // Most text files are one text in YAML; a result does not show what they hold.
    if (documents.some((each) => typeof each !== "string")) return documents;
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    const { line, column, message }: Problem = error.problems[0] ?? error;
    const place = line === undefined ? path : `${path}:${line}:${column}`;
    throw new HostError(`${place}: ${message}`);
  }
  throw new HostError(`${path} is one text; expected names with values, or a list`);
}
