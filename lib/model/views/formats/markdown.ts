/**
 * `-output markdown`: the content of the format `text` in GitHub Flavored Markdown, for a ticket,
 * a merge request or the summary of a CI job.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { ReportFormat } from "../report_format.ts";
import { actionOutputs, descriptions, validateOutputs } from "../text/action_output.ts";
import { commandOutputs } from "../text/command_output.ts";
import { outcomeTable } from "../text/outcome_rows.ts";
import { batchLine, noteLines, senderLine, summaryText } from "../text/summary.ts";
import { type Cell, usedColumns } from "../text/table.ts";

/** The format `markdown`: the verdict, a table of results, notes, and the output of commands. */
export const MARKDOWN_FORMAT: ReportFormat = {
  name: "markdown",
  summary: "for tickets and CI summaries",
  write(report, { showPassing = false, verbose = false }) {
    const { nodes, verdict } = report;
    const { columns, rows } = outcomeTable(report, { showPassing, verbose });
    const notes = [...batchLine(report), ...senderLine(report), ...noteLines(report, { verbose })];
    const outputs = commandOutputs(nodes, { verbose }) + validateOutputs(nodes) +
      (verbose ? descriptions(nodes) + actionOutputs(nodes) : "");
    return [
      `**${verdict.toUpperCase()}** ${summaryText(report)}\n`,
      rows.length === 0 ? "" : markdownTable(columns.map(({ head }) => head), rows),
      notes.map((line) => `- ${escape(line)}\n`).join(""),
      outputs === "" ? "" : codeBlock(outputs),
    ].filter((block) => block !== "").join("\n");
  },
};

function markdownTable(heads: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const used = usedColumns(rows);
  const line = (cell: (column: number) => string) => `| ${used.map(cell).join(" | ")} |\n`;
  return [
    line((column) => heads[column]!),
    line(() => "---"),
    ...rows.map((row) => line((column) => escape(row[column]!.text))),
  ].join("");
}

/** The fence is longer than any run of backticks in the text. */
function codeBlock(text: string): string {
  const longest = text.match(/`+/g)?.reduce((most, run) => Math.max(most, run.length), 0) ?? 0;
  const fence = "`".repeat(Math.max(3, longest + 1));
  return `${fence}text\n${text}${fence}\n`;
}

/** Escapes what could start emphasis, code, a link, HTML, an entity, a formula or a table cell. */
function escape(text: string): string {
  return printable(text).replace(/[\\`*_[\]<>&|~$]|:(?=\/\/)|(?<=www)\./gi, "\\$&");
}
