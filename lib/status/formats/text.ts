/**
 * `-output text`: the report on a batch as a table and a summary line, for people.
 * @module
 */
import { printable } from "../../printable.ts";
import type { BatchReport } from "../batch_report.ts";
import { foldNames } from "../name_list.ts";
import type { ReportFormat, ReportOptions } from "../report_format.ts";
import { actionOutputs, descriptions } from "../text/action_output.ts";
import {
  missingLines,
  owedLines,
  partialLines,
  provisionalLines,
  refusalLines,
  standingLines,
} from "../text/batch_status.ts";
import { commandOutputs } from "../text/command_output.ts";
import { countIfAny, plural } from "../text/counts.ts";
import { OUTCOME_HEADS, outcomeRows } from "../text/outcome_rows.ts";
import { type Cell, cutHint, paint, type Style, table, type TextOptions } from "../text/table.ts";
import { skippedCount, type Verdict } from "../verdict.ts";

/** The format `text`: a table of results, and a summary line. */
export const TEXT_FORMAT: ReportFormat = { name: "text", summary: "for people", write: reportText };

function reportText(report: BatchReport, options: ReportOptions): string {
  const { batchId, nodes } = report;
  const { showPassing = false, seeLater } = options;
  const rows = outcomeRows(nodes, { ...options, showPassing });
  const notes = [
    ...missingLines(nodes),
    ...provisionalLines(nodes),
    ...refusalLines(nodes, options),
    ...owedLines(report.owed, report.state),
    ...stateLines(report),
  ];
  return [
    batchId === undefined ? "" : `batch ${printable(batchId)}${signedText(report)}\n`,
    resultTable(report, rows, options),
    cutHint(rows, options),
    commandOutputs(nodes, options),
    options.verbose === true ? descriptions(nodes) + actionOutputs(nodes) : "",
    notes.map((line) => `${line}\n`).join(""),
    report.dryRun ? dryRunText(report) : "",
    summaryText(report, options),
    seeLater === undefined ? "" : `late results are shown by: ${printable(seeLater)}\n`,
  ].join("");
}

function signedText({ state }: BatchReport): string {
  return state?.signer === undefined ? "" : `, signed by ${printable(state.signer)}`;
}

function resultTable(
  { batchId }: BatchReport,
  rows: readonly Cell[][],
  { color }: TextOptions,
): string {
  if (rows.length === 0) return "";
  // `local-check` needs no column for the node.
  const first = batchId === undefined ? 1 : 0;
  return table(OUTCOME_HEADS.slice(first), { rows: rows.map((row) => row.slice(first)), color });
}

function stateLines({ state, counts, batchId = "" }: BatchReport): string[] {
  if (state === undefined) return [];
  return [...standingLines(state, counts.unanswered > 0), ...partialLines(state, batchId)];
}

/** Names the targeted members, since most of them may have no row. */
function dryRunText({ nodes }: BatchReport): string {
  const targeted = nodes.filter(({ state }) => state !== "skipped");
  const names = foldNames(targeted.map(({ node }) => printable(node))).join(", ");
  return `dry run, nothing was changed; target (${targeted.length}): ${names}\n`;
}

const VERDICT_STYLES: Readonly<Record<Verdict, Style>> = {
  pass: "green",
  warning: "yellow",
  fail: "red",
  incomplete: "yellow",
};

function summaryText(
  { batchId, counts, verdict, elapsedMs }: BatchReport,
  { color }: TextOptions,
): string {
  const answered = counts.nodes === 0
    ? "no node's outcomes are known here"
    : counts.answered === counts.nodes
    ? `${plural(counts.nodes, "node")} answered`
    : `${counts.answered} of ${plural(counts.nodes, "node")} answered`;
  const nodes = [
    answered,
    ...countIfAny(counts.unreached, "unreached"),
    ...countIfAny(counts.refused, "refused"),
    ...countIfAny(counts.unanswered, "not answered"),
    ...countIfAny(skippedCount(counts), "skipped"),
  ].join(", ");
  const outcomes = [
    `${counts.passed} passed`,
    ...countIfAny(counts.repaired, "repaired"),
    ...countIfAny(counts.warnings, counts.warnings === 1 ? "warning" : "warnings"),
    ...countIfAny(counts.failed, "failed"),
    ...countIfAny(counts.errors, "could not be decided"),
    ...countIfAny(counts.skipped, "skipped"),
  ].join(", ");
  const time = elapsedMs === undefined ? "" : ` in ${(elapsedMs / 1_000).toFixed(2)}s`;
  const word = paint(verdict.toUpperCase(), { style: VERDICT_STYLES[verdict], color });
  return `${word}  ${batchId === undefined ? "" : `${nodes}: `}${outcomes}${time}\n`;
}
