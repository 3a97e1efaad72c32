/**
 * The report on a batch whose checks have not run.
 * @module
 */
import type { ReadBody } from "../../model/body.ts";
import { type Outcome, resultOf } from "../../model/check.ts";
import type { Report } from "../../model/report.ts";
import { tagsReport } from "../../model/tag_change.ts";

/** A report with the same outcome for all checks of a batch. */
export function uniformReport(body: ReadBody, outcome: Outcome): Report {
  switch (body.type) {
    case "unreadable":
    case "stored_dry_run":
      return { type: "batch", outcome };
    case "keys":
      return { type: "keys", outcome };
    case "tags":
      return tagsReport(body.changes, outcome);
    case "checks":
    case "dry_run":
      return {
        type: "checks",
        results: body.checks.map((check) => resultOf(check, { outcome, durationMs: 0 })),
      };
    default:
      return body satisfies never;
  }
}
