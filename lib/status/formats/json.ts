/**
 * `-output json`: one JSON document at the end.
 * @module
 */
import { jsonDocument, reportRecord } from "../json_records.ts";
import type { ReportFormat } from "../report_format.ts";

/** The format `json`: one document, printed when the batch is complete or the wait ends. */
export const JSON_FORMAT: ReportFormat = {
  name: "json",
  summary: "one document, at the end",
  isGeneral: true,
  write: (report) => jsonDocument(reportRecord(report)),
};
