/**
 * `-output json`: one JSON document at the end.
 * @module
 */
import type { ValidationRecord } from "../json_types.ts";
import type { OutputEvent, OutputFormat } from "../report_format.ts";
import { jsonText } from "../../printable.ts";
import {
  batchRecord,
  cancelRecord,
  keyRecord,
  memberRecord,
  problemRecord,
  reportRecord,
  sentRecord,
} from "../json_records.ts";

/** The format `json`: one document, printed when the batch is complete or the wait ends. */
export const JSON_OUTPUT: OutputFormat = {
  name: "json",
  summary: "one document, at the end",
  write(event) {
    const value = documentOf(event);
    return value === undefined ? "" : `${jsonText(value, { indent: 2 })}\n`;
  },
};

function documentOf(event: OutputEvent): unknown {
  switch (event.type) {
    case "sent":
      return sentRecord(event);
    case "answered":
      return undefined;
    case "report":
      return reportRecord(event);
    case "members":
    case "facts":
      return { members: event.members.map(memberRecord) };
    case "batches":
      return { batches: event.batches.map(batchRecord) };
    case "cancelled":
      return cancelRecord(event);
    case "key_made":
      return keyRecord(event);
    case "validated":
      return {
        file: event.file,
        valid: event.problems.length === 0,
        checks: event.checks,
        problems: event.problems.map(problemRecord),
      } satisfies ValidationRecord;
    default:
      return event satisfies never;
  }
}
