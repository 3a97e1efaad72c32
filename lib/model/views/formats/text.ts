/**
 * `-output text`: the report on a batch as a table and a summary line, for people.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { CheckResult } from "../../check.ts";
import type { BatchReport } from "../batch_report.ts";
import type { ReportFormat, ReportOptions } from "../report_format.ts";
import { actionOutputs, descriptions, validateOutputs } from "../text/action_output.ts";
import { countFindings, findFoldedWarnings } from "../text/audits.ts";
import { isForScreen, labelledText, type ScreenOptions, wrappedText } from "../text/blocks.ts";
import { commandOutputs } from "../text/command_output.ts";
import { plannedDifferences } from "../text/differences.ts";
import { foldNames } from "../name_list.ts";
import { memberNoun } from "../text/counts.ts";
import { proseText } from "../text/wrap.ts";
import { groupOutcomes, outcomeTable, withPlannedDependencies } from "../text/outcome_rows.ts";
import { describeRow, downLine, outcomesOnScreen } from "../text/screen_rows.ts";
import {
  batchLine,
  isDown,
  noteLines,
  screenLabel,
  senderLine,
  summaryText,
  verdictCell,
} from "../text/summary.ts";
import { paint, table } from "../text/table.ts";

/** The format `text`: a table of results, and a summary line. */
export const TEXT_FORMAT: ReportFormat = {
  name: "text",
  summary: "for people",
  isGeneral: true,
  write: reportText,
};

function reportText(given: BatchReport, options: ReportOptions): string {
  const report = options.terminal || isForScreen(options)
    ? { ...given, nodes: given.nodes.map(withPlannedDependencies) }
    : given;
  if (isForScreen(options)) return reportOnScreen(report, options);
  const { nodes } = report;
  const { showPassing = false, color } = options;
  const { columns, rows } = outcomeTable(report, { ...options, showPassing });
  const { text, style } = options.terminal ? screenLabel(report) : verdictCell(report);
  return [
    options.batchShown ? "" : linesText(batchLine(report)),
    options.terminal || options.verbose ? linesText(senderLine(report)) : "",
    rows.length === 0 ? "" : table(columns, { ...options, rows }),
    commandOutputs(nodes, { ...options, isCompared: report.isCompared }),
    validateOutputs(nodes, options.terminal),
    options.verbose ? descriptions(nodes, options.columns) : "",
    options.showsFiles
      ? plannedDifferences(nodes, color)
      : options.verbose
      ? actionOutputs(nodes, options.terminal, options.columns)
      : "",
    proseText(linesText(noteLines(report, options)), options),
    proseText(`${text}  ${summaryText(report, memberNoun(options))}\n`, {
      columns: options.columns,
    })
      .replace(text, paint(text, { style, color })),
    laterLine(options),
  ].join("");
}

function reportOnScreen(report: BatchReport, options: ReportOptions & ScreenOptions): string {
  const { nodes, batchId } = report;
  const results = report.clusters ? "gcheck -cluster NAME results ID" : `gcheck results ${batchId}`;
  const { showPassing = false, seeLater = results } = options;
  const isLocal = batchId === undefined;
  const checks = groupOutcomes(nodes, { showPassing, describe: describeRow })
    .map((groups) =>
      groups.filter(({ result }) => report.isCompared || !isExplainedByOutput(result))
    )
    .filter((groups) => groups.length > 0);
  const folded = new Set(showPassing ? [] : findFoldedWarnings(checks));
  const audit = `${countFindings([...folded])}; "${seeLater} -v" lists them`;
  return [
    options.batchShown ? "" : linesText(batchLine(report)),
    proseText(linesText(senderLine(report)), { columns: options.columns }),
    downLine(
      foldNames(nodes.filter(isDown).map(({ node }) => printable(node))).join(", "),
      options,
    ),
    outcomesOnScreen(checks.filter((check) => !folded.has(check)), { ...options, isLocal }),
    folded.size === 0
      ? ""
      : wrappedText(printable(options.completeHints?.(audit) ?? audit), options),
    commandOutputs(nodes, { ...options, isCompared: report.isCompared }),
    validateOutputs(nodes, options.terminal),
    options.showsFiles ? plannedDifferences(nodes, options.color) : "",
    ...noteLines(report, { ...options, omitsDown: true }).map((line) => wrappedText(line, options)),
    labelledText(
      screenLabel(report),
      summaryText(report, "member"),
      options,
    ),
    laterLine(options),
  ].join("");
}

/**
 * Whether a failed `run` needs no table row, because its output already shows the exit code and the error.
 */
function isExplainedByOutput({ check, outcome, output, action }: CheckResult): boolean {
  return check === "command" && outcome.status === "fail" && Boolean(output?.status) && !action;
}

function laterLine({ seeLater }: ReportOptions): string {
  return seeLater === undefined ? "" : `late results are shown by: ${printable(seeLater)}\n`;
}

function linesText(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
