/**
 * `-output jsonl`: one JSON object per line, each as soon as it arrives.
 * @module
 */
import { conflictResults, jsonLines, missingRecords, resultRecord } from "../json_records.ts";
import type { ReportFormat } from "../report_format.ts";

/** The format `jsonl`: one line per result, for pipes into programs such as `jq`. */
export const JSONL_FORMAT: ReportFormat = {
  name: "jsonl",
  summary: "one line per result, as it arrives",
  isGeneral: true,
  stream: (arrived) => jsonLines(arrived.results.map((result) => resultRecord(result, arrived))),
  write: (report) => jsonLines([...missingRecords(report), ...conflictResults(report)]),
};
