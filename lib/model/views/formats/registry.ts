/**
 * The formats of reports.
 * @module
 */
import type { ReportFormat } from "../report_format.ts";
import { CSV_FORMAT } from "./csv.ts";
import { JSON_FORMAT, JSONL_FORMAT } from "./json.ts";
import { JUNIT_FORMAT } from "./junit.ts";
import { MARKDOWN_FORMAT } from "./markdown.ts";
import { NAGIOS_FORMAT } from "./nagios.ts";
import { PROMETHEUS_FORMAT } from "./prometheus.ts";
import { TAP_FORMAT } from "./tap.ts";
import { TEXT_FORMAT } from "./text.ts";

/** All formats, the default one first. */
export const REPORT_FORMATS: readonly ReportFormat[] = [
  TEXT_FORMAT,
  JSON_FORMAT,
  JSONL_FORMAT,
  JUNIT_FORMAT,
  TAP_FORMAT,
  NAGIOS_FORMAT,
  PROMETHEUS_FORMAT,
  MARKDOWN_FORMAT,
  CSV_FORMAT,
];

/** The format of that name; the default one for an unknown name. */
export function reportFormat(name: string): ReportFormat {
  return REPORT_FORMATS.find((format) => format.name === name) ?? TEXT_FORMAT;
}
