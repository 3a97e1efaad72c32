/**
 * Check types `json`, `yaml` and `toml`: values in a file, found by their paths.
 * @module
 */
import { YAML_FILE_MAX_BYTES } from "../../../base/limits.ts";
import { type CheckType, defineCheckType } from "../../check_type.ts";
import { type DataFileFormat, defineDataFile } from "./definition.ts";
import { JSON_FILE } from "./json.ts";

const READ_ONLY: readonly DataFileFormat[] = [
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
export const DATA_FILES: readonly CheckType[] = [
  JSON_FILE,
  ...READ_ONLY.map(defineDataFile).map(defineCheckType),
];
