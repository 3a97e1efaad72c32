/**
 * `-output text`: the report on a batch as a table and a summary line, for people.
 * @module
 */
import { printable } from "../../base/printable.ts";
import type { BatchReport } from "../batch_report.ts";
import type { ReportFormat, ReportOptions } from "../report_format.ts";
import { actionOutputs, descriptions } from "../text/action_output.ts";
import { commandOutputs } from "../text/command_output.ts";
import { outcomeTable } from "../text/outcome_rows.ts";
import { batchLine, noteLines, senderLine, summaryText } from "../text/summary.ts";
import { paint, type Style, table } from "../text/table.ts";
import type { Verdict } from "../verdict.ts";

/** The format `text`: a table of results, and a summary line. */
export const TEXT_FORMAT: ReportFormat = {
  name: "text",
  summary: "for people",
  isGeneral: true,
  write: reportText,
};

const VERDICT_STYLES: Readonly<Record<Verdict, Style>> = {
  pass: "green",
  warning: "yellow",
  fail: "red",
  incomplete: "yellow",
};

function reportText(report: BatchReport, options: ReportOptions): string {
  const { nodes, verdict } = report;
  const { showPassing = false, seeLater, color } = options;
  const { columns, rows } = outcomeTable(report, { ...options, showPassing });
  const word = paint(verdict.toUpperCase(), { style: VERDICT_STYLES[verdict], color });
  return [
    options.batchShown ? "" : linesText(batchLine(report)),
    options.terminal || options.verbose ? linesText(senderLine(report)) : "",
    rows.length === 0 ? "" : table(columns, { ...options, rows }),
    commandOutputs(nodes, options),
    options.verbose === true ? descriptions(nodes) + actionOutputs(nodes) : "",
    linesText(noteLines(report, options)),
    `${word}  ${summaryText(report)}\n`,
    seeLater === undefined ? "" : `late results are shown by: ${printable(seeLater)}\n`,
  ].join("");
}

function linesText(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
