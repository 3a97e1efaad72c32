/**
 * `-output json` and `-output jsonl`.
 * @module
 */
import {
  conflictResults,
  jsonDocument,
  jsonLines,
  missingRecords,
  reportRecord,
  resultRecord,
} from "../records/json_records.ts";
import type { ReportFormat } from "../report_format.ts";

/** The format `json`: one document, printed when the batch is complete or the wait ends. */
export const JSON_FORMAT: ReportFormat = {
  name: "json",
  summary: "one document, at the end",
  isGeneral: true,
  write: (report) => jsonDocument(reportRecord(report)),
};

/** The format `jsonl`: one line per result, for pipes into programs such as `jq`. */
export const JSONL_FORMAT: ReportFormat = {
  name: "jsonl",
  summary: "one line per result, as it arrives",
  isGeneral: true,
  stream: (arrived) => jsonLines(arrived.results.map((result) => resultRecord(result, arrived))),
  write: (report) => jsonLines([...missingRecords(report), ...conflictResults(report)]),
};
