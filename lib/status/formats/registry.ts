/**
 * The formats of reports.
 * @module
 */
import type { ReportFormat } from "../report_format.ts";
import { JSON_FORMAT } from "./json.ts";
import { JSONL_FORMAT } from "./jsonl.ts";
import { TEXT_FORMAT } from "./text.ts";

/** All formats, the default one first. */
export const REPORT_FORMATS: readonly ReportFormat[] = [TEXT_FORMAT, JSON_FORMAT, JSONL_FORMAT];

/** The format of that name; the default one for an unknown name. */
export function reportFormat(name: string): ReportFormat {
  return REPORT_FORMATS.find((format) => format.name === name) ?? TEXT_FORMAT;
}
