/**
 * Check types `json`, `yaml` and `toml`: values in a file, found by their paths.
 * @module
 */
import type { FieldValue } from "../../model/check.ts";
import { bytesText } from "../../base/byte_size.ts";
import { UsageError } from "../../base/errors.ts";
import { JSON_FILE_MAX_BYTES, YAML_FILE_MAX_BYTES } from "../../base/limits.ts";
import {
  type CheckType,
  defineCheckType,
  type FieldValues,
  optional,
  required,
  withDefault,
} from "../check_type.ts";
import { comparisonSteps } from "../matching/comparison.ts";
import { JUDGE_DATA } from "../probes/text/data_values.ts";
import { compileJsonPath } from "../probes/text/json_path.ts";
import { BOOLEAN, type Kind, listOf, mapOf, MATCHER, PATH, TEXT } from "../fields/kinds.ts";
import { readText } from "../probes/text/read_text.ts";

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
    summary: `Passes if a ${format.title} file has the given values. The outcome is error if the ` +
      `file is invalid, or larger than ${bytesText(format.maxBytes)}. It may be in UTF-8, ` +
      "UTF-16, UTF-32 or Latin-1.",
    fields: {
      path: required(PATH, "Absolute path of the file."),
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
    },
    readsFiles: () => false,
    inputs: () => ["files"],
    atLeastOneOf: ["values", "absent"],
    example: format.example,
    async probe({ path, values = [], absent = [], secret }, context) {
      const text = await readText(path, { maxBytes: format.maxBytes, context });
      if (text === undefined) return { status: "fail", reason: `${path} does not exist` };
      const compared = values.map((each) => ({
        ...each,
        isHidden: context.hasSecret?.("values", each.path),
      }));
      const wanted = [...compared, ...absent.map((path) => ({ path }))];
      const steps = values.reduce(
        (sum, { notation }) => sum + comparisonSteps(notation, text.length),
        text.length * (PARSE_STEPS + wanted.length),
      );
      const input = { path, format: format.name, text, wanted, secret };
      return await context.host.compute(JUDGE_DATA, input, steps, context);
    },
  })
);

/** The estimated cost of parsing one character, in the steps of `Host.compute`. */
const PARSE_STEPS = 100;
