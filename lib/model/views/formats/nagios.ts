/**
 * `-output nagios`: the output and exit code of a plugin, as in the Monitoring Plugins Development
 * Guidelines.
 * @module
 */
import { formatPerformance, parsePerformance } from "../../performance.ts";
import { printable } from "../../../base/printable.ts";
import type { BatchReport } from "../batch_report.ts";
import { isProblem, listReportCases, type ReportCase } from "../findings.ts";
import { describeNames } from "../name_list.ts";
import type { ReportFormat } from "../report_format.ts";
import { summaryText } from "../text/summary.ts";

/** The states of a plugin, by exit code. */
const STATES = ["OK", "WARNING", "CRITICAL", "UNKNOWN"] as const;
/** The grades that decide the state, the worst first, in the order of Icinga's severities. */
const PRECEDENCE = [["failed", 2], ["unknown", 3], ["warning", 1]] as const;
/** Maximum number of lines after the first, without `-v`: Nagios keeps only 8 KiB of the output. */
const DETAILS_MAX = 20;
/** Maximum width of the node names of one line, without `-v`. */
const NAMES_MAX_COLUMNS = 100;

/** The format `nagios`: a status line with performance data, and a line for each problem. */
export const NAGIOS_FORMAT: ReportFormat = {
  name: "nagios",
  summary: "a plugin's output and exit code",
  write(report, { verbose = false }) {
    const findings = listReportCases(report);
    const details = detailLines(findings, verbose);
    const worst = findings.some(isProblem) ? `; ${details[0]}` : "";
    const status = `GOSSIPCHECK ${STATES[findExitCode(findings)]} - ${summaryText(report)}${worst}`;
    const shown = verbose ? details : details.slice(0, DETAILS_MAX);
    const rest = details.length - shown.length;
    return [
      `${escape(status)} | ${performanceText(report, findings)}`,
      ...shown.map(escape),
      ...(rest === 0 ? [] : [`${rest} more lines: -v shows all`]),
    ].map((line) => `${line}\n`).join("");
  },
  exitCode: (report) => findExitCode(listReportCases(report)),
  failure: (message) => ({ text: `GOSSIPCHECK UNKNOWN - ${escape(message)}\n`, exitCode: 3 }),
};

function findExitCode(findings: readonly ReportCase[]): 0 | 1 | 2 | 3 {
  const grades = new Set(findings.map(({ grade }) => grade));
  return PRECEDENCE.find(([grade]) => grades.has(grade))?.[1] ?? 0;
}

/**
 * One line for each distinct problem, repair, accepted failure or departure, with its nodes. The worst comes
 * first.
 */
function detailLines(findings: readonly ReportCase[], verbose: boolean): string[] {
  const notable = [
    ...PRECEDENCE.flatMap(([grade]) => findings.filter((each) => each.grade === grade)),
    ...findings.filter((each) =>
      !isProblem(each) && ["repaired", "left", "accepted"].includes(each.status)
    ),
  ];
  const groups = Map.groupBy(
    notable,
    ({ check, status, message, result }) =>
      result === undefined
        ? message
        : `${check}: ${status === "accepted" ? "" : `${status}: `}${message}`,
  );
  const width = verbose ? {} : { maxColumns: NAMES_MAX_COLUMNS };
  return Array.from(
    groups,
    ([text, same]) => `${describeNames(same.map(({ node }) => node), width)}: ${text}`,
  );
}

/** The counts, and then the values of the checks as `node/check/label`. */
function performanceText(report: BatchReport, findings: readonly ReportCase[]): string {
  const { batchId, fleet, counts } = report;
  const isLocal = batchId === undefined && fleet === undefined;
  const { nodes, answered, passed, repaired, warnings, failed, errors, skipped } = counts;
  const totals = Object.entries({
    ...(!isLocal && { nodes, answered }),
    passed,
    repaired,
    warnings,
    failed,
    errors,
    skipped,
    ...(counts.accepted && { accepted: counts.accepted }),
  }).map(([label, value]) => ({ label, value, minimum: 0 }));
  const measured = findings.flatMap(({ node, check, result }) =>
    parsePerformance(result?.performance ?? "").map((value) => {
      const path = [...(isLocal ? [] : [node]), check, value.label].join("/");
      // The guidelines forbid these characters in a label.
      return { ...value, label: path.replace(/['=]/g, "_") };
    })
  );
  return escape(formatPerformance([...totals, ...measured]));
}

/** A vertical bar would start performance data: it becomes a broken bar. */
function escape(text: string): string {
  return printable(text).replaceAll("|", "¦");
}
