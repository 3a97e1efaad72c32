/**
 * Check types `json`, `yaml` and `toml`: values in a file, found by their paths.
 * @module
 */
import type { FieldValue, Outcome } from "../../batch/check.ts";
import { bytesText } from "../../byte_size.ts";
import { CheckFileError, HostError, type Problem, UsageError } from "../../errors.ts";
import type { Computation } from "../../host.ts";
import { JSON_FILE_MAX_BYTES, YAML_FILE_MAX_BYTES } from "../../limits.ts";
import {
  type CheckType,
  defineCheckType,
  type FieldValues,
  optional,
  required,
  withDefault,
} from "../check_type.ts";
import { comparisonSteps } from "../comparison.ts";
import { findInDocuments, parseData } from "../files/data.ts";
import { compileJsonPath } from "../json_path.ts";
import { BOOLEAN, type Kind, listOf, mapOf, MATCHER, PATH, TEXT } from "../kinds.ts";
import { shown } from "../matcher.ts";
import { type Difference, outcomeOf } from "../observed.ts";
import { readText } from "../read_text.ts";

const LOCATION: Kind<string> = {
  name: "path in the file",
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
    VALUES_BY_PATH.read(value);
    const values = Object.entries(value as FieldValues);
    if (values.length === 0) throw new UsageError("must not be empty");
    return values.map(([path, notation]) => ({ path: LOCATION.read(path), notation }));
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
    name: "json",
    title: "JSON",
    maxBytes: JSON_FILE_MAX_BYTES,
    example: {
      path: "/etc/docker/daemon.json",
      values: { "log-driver": "journald", "log-opts.max-size": { "have-suffix": "m" } },
      absent: "insecure-registries",
    },
  },
  {
    name: "yaml",
    title: "YAML",
    maxBytes: YAML_FILE_MAX_BYTES,
    example: {
      path: "/etc/prometheus/prometheus.yml",
      values: { 'scrape_configs.#(job_name=="node").scrape_interval': "15s" },
    },
  },
  {
    name: "toml",
    title: "TOML",
    maxBytes: YAML_FILE_MAX_BYTES,
    example: { path: "/etc/containerd/config.toml", values: { "version": { ge: 2 } } },
  },
];

/** The definitions of `json`, `yaml` and `toml`. */
export const DATA_FILES: readonly CheckType[] = FORMATS.map((format) =>
  defineCheckType({
    name: format.name,
    summary:
      `Passes if a file in ${format.title} has the given values. The outcome is error if it ` +
      `is not valid, or larger than ${bytesText(format.maxBytes)}. It may be in UTF-8, UTF-16, ` +
      "UTF-32 or Latin-1.",
    fields: {
      path: required(PATH, "Absolute path of the file."),
      values: optional(
        VALUES,
        "What the values must be, by their paths as in gjson: server.port, users.0.name, users.# " +
          '(how many), users.#(name=="eve").id. A backslash makes a dot a part of a name.',
      ),
      secret: withDefault(BOOLEAN, {
        default: false,
        summary: "If true, results do not show the values.",
      }),
      absent: optional(listOf(LOCATION), "Paths at which the file must have no value."),
    },
    atLeastOneOf: ["values", "absent"],
    example: format.example,
    async probe({ path, values = [], absent = [], secret }, context) {
      const text = await readText(path, { maxBytes: format.maxBytes, context });
      if (text === undefined) return { status: "fail", reason: `${path} does not exist` };
      const wanted = [...values, ...absent.map((path) => ({ path }))];
      const steps = values.reduce(
        (sum, { notation }) => sum + comparisonSteps(notation, text.length),
        text.length * (PARSE_STEPS + wanted.length),
      );
      const input = { path, format: format.name, text, wanted, secret };
      return await context.host.compute(JUDGE_DATA, input, steps, context);
    },
  })
);

/** Steps of `Host.compute` to parse one character. */
const PARSE_STEPS = 100;

/** A data file, and what a check expects of it. */
export interface DataCheck {
  readonly path: string;
  readonly format: "json" | "yaml" | "toml";
  readonly text: string;
  /** Paths in the file, with the notations of their matchers; without one, no value may be there. */
  readonly wanted: readonly { readonly path: string; readonly notation?: FieldValue }[];
  readonly secret: boolean;
}

/** Parses a data file and compares its values. */
export const JUDGE_DATA: Computation<DataCheck, Outcome> = {
  name: "judge_data",
  async prepare({ path, format, text, wanted, secret }) {
    const documents = await parse(text.replaceAll("\r\n", "\n"), { path, format });
    return () =>
      outcomeOf(path, wanted.map((each) => differenceAt(documents, each, { file: path, secret })));
  },
};

function differenceAt(
  documents: readonly FieldValue[],
  { path, notation }: DataCheck["wanted"][number],
  { file, secret }: { readonly file: string; readonly secret: boolean },
): Difference {
  const expected = notation === undefined ? undefined : MATCHER.read(notation);
  try {
    const value = findInDocuments(documents, { path, find: compileJsonPath(path) });
    if (value === undefined ? expected === undefined : expected?.matches(value)) return undefined;
    if (secret) return `${path} is not as expected`;
    const actual = value === undefined ? "missing" : shown(value);
    return `${path} is ${actual}, expected ${expected?.expected ?? "no value"}`;
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return secret ? new HostError(`${file}: ${path} cannot be compared`) : error;
  }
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
