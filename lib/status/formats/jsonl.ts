/**
 * `-output jsonl`: one JSON object per line, each as soon as it arrives.
 * @module
 */
import { owedNodes } from "../batch_report.ts";
import type { OutputEvent, OutputFormat } from "../report_format.ts";
import { jsonText } from "../../printable.ts";
import {
  batchRecord,
  cancelRecord,
  conflictResults,
  keyRecord,
  memberRecord,
  missingRecord,
  partialRecord,
  problemRecord,
  resultRecord,
} from "../json_records.ts";

/** The format `jsonl`: one line per result, for pipes: `gcheck -output jsonl … | jq 'select(.status != "pass")'`. */
export const JSONL_OUTPUT: OutputFormat = {
  name: "jsonl",
  summary: "one line per result, as it arrives",
  write(event) {
    return recordsOf(event).map((record) => `${jsonText(record)}\n`).join("");
  },
};

function recordsOf(event: OutputEvent): readonly unknown[] {
  switch (event.type) {
    case "sent":
      return [
        { batch: event.batchId },
        ...event.missing.map((node) =>
          missingRecord(node, { ...event, owed: owedNodes(event.missing, event.state) })
        ),
        partialRecord(event),
      ].filter((record) => record !== undefined);
    case "answered":
      return event.results.map((result) => resultRecord(result, event));
    case "report":
      // The results were written as `answered` events; members without a report are still missing.
      return [
        ...[
          ...event.report.nodes.map((node) => missingRecord(node, event.report)),
          partialRecord(event.report),
        ].filter((record) => record !== undefined),
        ...conflictResults(event.report),
      ];
    case "members":
    case "facts":
      return event.members.map(memberRecord);
    case "batches":
      return event.batches.map(batchRecord);
    case "cancelled":
      return [cancelRecord(event)];
    case "key_made":
      return [keyRecord(event)];
    case "validated":
      return event.problems.map(problemRecord);
    default:
      return event satisfies never;
  }
}
