/**
 * The registry of the computations that a worker thread can run.
 * @module
 */
import type { Computation } from "../base/platform/host.ts";
import { MATCH, VALIDATE_EXPRESSION } from "./matching/comparison.ts";
import { JUDGE_DATA } from "./probes/text/data_values.ts";
import { FIND_LINES } from "./probes/text/text_search.ts";
import { RENDER_FILE } from "./templates/computation.ts";
import { COUNT_LINES } from "./probes/logs/matching_lines.ts";
import { MATCH_VERSIONS } from "./probes/package_versions.ts";
import { EDIT_JSON } from "./types/data_file/json_edit.ts";
import { EDIT_LINES } from "./types/file_lines/computation.ts";

/** All computations that are passed to `Host.compute`. */
export const COMPUTATIONS: readonly Computation<never, unknown>[] = [
  MATCH,
  MATCH_VERSIONS,
  VALIDATE_EXPRESSION,
  FIND_LINES,
  COUNT_LINES,
  JUDGE_DATA,
  EDIT_JSON,
  EDIT_LINES,
  RENDER_FILE,
];
