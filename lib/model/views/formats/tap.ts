/**
 * `-output tap`: the Test Anything Protocol, version 13.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { isProblem, listReportCases, outputText, type ReportCase } from "../findings.ts";
import type { ReportFormat } from "../report_format.ts";

/** The format `tap`: a test point for each check on each node, with details in YAML. */
export const TAP_FORMAT: ReportFormat = {
  name: "tap",
  summary: "Test Anything Protocol",
  write(report) {
    const findings = listReportCases(report);
    const batch = report.batchId === undefined ? "" : `# batch ${printable(report.batchId)}\n`;
    return `TAP version 13\n1..${findings.length}\n${batch}${findings.map(testPoint).join("")}`;
  },
};

function testPoint(finding: ReportCase, index: number): string {
  const { node, check, grade, status, message, result } = finding;
  const verdict = isProblem(finding) ? "not ok" : "ok";
  const line = `${verdict} ${index + 1} - ${escape(`${node}: ${check}`)}`;
  if (grade === "skipped") return `${line} # SKIP ${printable(message)}\n`;
  const output = result === undefined ? "" : outputText(result);
  if (status === "pass" && message === "" && output === "") return `${line}\n`;
  const fields = Object.entries({ status, message, description: result?.description, output })
    .flatMap(([name, text]) => text ? [`  ${name}: ${yamlText(text)}\n`] : []);
  return `${line}\n  ---\n${fields.join("")}  ...\n`;
}

/** An unescaped `#` would start a directive, and `# TODO` makes a failure pass. */
function escape(description: string): string {
  return printable(description).replace(/[\\#]/g, "\\$&");
}

/** A quoted YAML string on one line. It uses only escapes that Perl's TAP parser understands. */
function yamlText(text: string): string {
  return JSON.stringify(text.replace(/[^\t\n\r]+/g, printable));
}
