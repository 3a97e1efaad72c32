/**
 * The interface of report formats. To add a format, add a file in `formats/` and a line in
 * `formats/registry.ts`.
 * @module
 */
import type { CheckResult } from "../check.ts";
import type { BatchReport } from "./batch_report.ts";
import type { TextOptions } from "./text/table.ts";

/** Results of one member, as they arrive. */
export interface ArrivedResults {
  /** Absent for `local-check`. */
  readonly batchId?: string | undefined;
  readonly node: string;
  readonly results: readonly CheckResult[];
  /** Whether the member could not store them; its final results then follow. */
  readonly provisional?: boolean | undefined;
}

/** How a report is shown to people. Formats for programs ignore these options. */
export interface ReportOptions extends TextOptions {
  /** Whether to show passing outcomes too. */
  readonly showPassing?: boolean;
  /** Whether to show what the repairs of a dry run would change in files. */
  readonly showsFiles?: boolean | undefined;
  /** Whether to say that a dry run has not run the `validate` of a change. */
  readonly isUnvalidated?: boolean | undefined;
  /** Whether the line that names the batch was printed already. */
  readonly batchShown?: boolean;
  /** The command that shows later results; absent if there will be none. */
  readonly seeLater?: string;
}

/** One format of the report on a batch. Its texts are empty or end in a newline. */
export interface ReportFormat {
  /** Its name for `-output`. */
  readonly name: string;
  /** What it prints, in a few words, for help. */
  readonly summary: string;
  /** Whether commands that print no report support this format too. Default false. */
  readonly isGeneral?: boolean;
  /** Formats results as they arrive. Only a streaming format has this method. */
  stream?(arrived: ArrivedResults): string;
  /** Formats the report at the end; a streaming format leaves out what `stream` has formatted. */
  write(report: BatchReport, options: ReportOptions): string;
  /** The exit code of `gcheck`, if the format defines its own. Default: the exit code of the report. */
  exitCode?(report: BatchReport): number;
  /**
   * The output and exit code for a command that fails without a report. Only formats whose readers always
   * expect output have this method.
   */
  failure?(message: string): FormatFailure;
}

/** The output and the exit code of a command that has no report. */
export interface FormatFailure {
  readonly text: string;
  readonly exitCode: number;
}

/** Formats a whole report whose results were not streamed. */
export function formatReport(
  format: ReportFormat,
  report: BatchReport,
  options: ReportOptions,
): string {
  const { batchId, nodes } = report;
  const streamed = nodes.map((node) =>
    node.state === "done" ? format.stream?.({ ...node, batchId }) ?? "" : ""
  );
  return streamed.join("") + format.write(report, options);
}
