/**
 * Prints what a command has to show in the format of `-output`.
 * @module
 */
import { printable } from "../base/printable.ts";
import type { BatchReport } from "../model/views/batch_report.ts";
import { csvText } from "../model/views/csv_text.ts";
import { reportFormat } from "../model/views/formats/registry.ts";
import { jsonDocument, jsonLines } from "../model/views/records/json_records.ts";
import {
  type ArrivedResults,
  type FormatFailure,
  formatReport,
  type ReportOptions,
} from "../model/views/report_format.ts";
import type { TextOptions } from "../model/views/text/table.ts";
import { proseText } from "../model/views/text/wrap.ts";
import type { CommandContext, ContextWith, Output } from "./commands/context.ts";

export type { Output };

/** Formats an output; as text for a format that exists only for reports. */
export function formatOutput(format: string, output: Output, options: TextOptions): string {
  if (format === "json") return jsonDocument(output.document);
  if (format === "jsonl") return jsonLines(output.lines ?? [output.document]);
  if (format === "csv" && output.rows) return csvText(output.rows());
  return output.text(options);
}

/** Prints an output to stdout. */
export function printOutput(context: CommandContext, output: Output): void {
  if (context.collector) return context.collector.output(output);
  context.print(formatOutput(context.settings.output, output, context));
}

/** Prints results that have just arrived, if the format is a streaming one. */
export function printResults(
  context: ContextWith<"quiet">,
  arrived: readonly ArrivedResults[],
): void {
  if (context.collector) return context.collector.results(arrived);
  // With `-quiet`, only the verdict decides whether anything is printed.
  if (context.settings.quiet) return;
  const format = reportFormat(context.settings.output);
  const text = arrived.map((each) => format.stream?.(each) ?? "").join("");
  if (text !== "") context.print(text);
}

/** Prints a report whose results have been passed to `printResults`. Returns the exit code. */
export function printReport(
  { settings, print, color, terminal, columns, verbose, collector, clock, completeHints }:
    ContextWith<"quiet" | "showsFiles">,
  report: BatchReport,
  shown: Omit<ReportOptions, keyof TextOptions>,
): number {
  collector?.report(report);
  if (collector) return report.exitCode;
  const format = reportFormat(settings.output);
  const options = {
    color,
    terminal,
    columns,
    verbose,
    completeHints,
    showsFiles: settings.showsFiles,
    ...terminal && { nowMs: clock.wallMs() },
    ...shown,
  };
  if (!settings.quiet) print(format.write(report, options));
  else if (report.verdict !== "pass") print(formatReport(format, report, options));
  return format.exitCode?.(report) ?? report.exitCode;
}

/** The text of an error for stderr: one line, wrapped if that is a terminal of this width. */
export function formatError(message: string, columns: number | undefined): string {
  return proseText(`gcheck: ${printable(message)}\n`, { columns });
}

/**
 * The output and exit code of a format after an error; undefined if the format has no special form for
 * that.
 */
export function formatFailure(format: string, message: string): FormatFailure | undefined {
  return reportFormat(format).failure?.(message);
}

/**
 * Ends a command that failed before it had a report, and has already printed the error to stderr. If the
 * output format can represent a failure, prints `message` in that format too. Returns the format's own
 * exit code, or else `exitCode`.
 */
export function printFailure(context: CommandContext, message: string, exitCode: number): number {
  const failure = formatFailure(context.settings.output, message);
  if (failure !== undefined) context.print(failure.text);
  return failure?.exitCode ?? exitCode;
}
