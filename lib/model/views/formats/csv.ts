/**
 * `-output csv`: a report for a spreadsheet.
 * @module
 */
import { csvText } from "../csv_text.ts";
import { listReportCases, outputText } from "../findings.ts";
import type { ReportFormat } from "../report_format.ts";

/** The format `csv`: a row for each result, and for each member without one. */
export const CSV_FORMAT: ReportFormat = {
  name: "csv",
  summary: "for spreadsheets",
  write: (report) =>
    csvText([
      ["node", "check", "status", "reason", "values", "exit_status", "output"],
      ...listReportCases(report).map(({ node, check, status, message, result }) => [
        node,
        check,
        status,
        message,
        result?.performance ?? "",
        String(result?.output?.status ?? ""),
        result ? outputText(result).replace(/\n$/, "") : "",
      ]),
    ]),
};
