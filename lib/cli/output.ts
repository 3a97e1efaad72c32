/**
 * Prints what a command has to show in the format of `-output`.
 * @module
 */
import type { BatchReport } from "../status/batch_report.ts";
import { reportFormat } from "../status/formats/registry.ts";
import { jsonDocument, jsonLines } from "../status/json_records.ts";
import type { ArrivedResults, ReportOptions } from "../status/report_format.ts";
import type { TextOptions } from "../status/text/table.ts";
import type { CommandContext } from "./commands/context.ts";

/** The output of a command that has no report on a batch, such as a list of members. */
export interface Output {
  /** For people; ends in a newline. */
  text(options: TextOptions): string;
  /** For `-output json`. */
  readonly document: unknown;
  /** For `-output jsonl`. Default: the document on one line. */
  readonly lines?: readonly unknown[];
}

/** Formats an output; as text for a format that exists only for reports. */
export function formatOutput(format: string, output: Output, options: TextOptions): string {
  if (format === "json") return jsonDocument(output.document);
  if (format === "jsonl") return jsonLines(output.lines ?? [output.document]);
  return output.text(options);
}

/** Prints an output to stdout. */
export function printOutput(context: CommandContext, output: Output): void {
  context.print(formatOutput(context.settings.output, output, context));
}

/** Prints results that have just arrived, if the format is a streaming one. */
export function printResults(context: CommandContext, arrived: readonly ArrivedResults[]): void {
  const format = reportFormat(context.settings.output);
  const text = arrived.map((each) => format.stream?.(each) ?? "").join("");
  if (text !== "") context.print(text);
}

/** Prints a report whose results have been passed to `printResults`. */
export function printReport(
  { settings, print, color, terminal, verbose }: CommandContext,
  report: BatchReport,
  options: Omit<ReportOptions, keyof TextOptions>,
): void {
  print(reportFormat(settings.output).write(report, { color, terminal, verbose, ...options }));
}
