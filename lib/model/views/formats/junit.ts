/**
 * `-output junit`: the XML of JUnit, as Jenkins, GitLab and other CI servers read it.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { type Grade, listReportCases, outputText, type ReportCase } from "../findings.ts";
import type { ReportFormat } from "../report_format.ts";

/** The format `junit`: a test suite for each node, and a test case for each check. */
export const JUNIT_FORMAT: ReportFormat = {
  name: "junit",
  summary: "XML for CI servers",
  write(report) {
    const findings = listReportCases(report);
    const name = report.batchId === undefined ? "gossipcheck" : `gossipcheck ${report.batchId}`;
    const suites = Map.groupBy(findings, ({ node }) => node);
    return [
      '<?xml version="1.0" encoding="UTF-8"?>\n',
      `<testsuites${attributes({ name, ...totals(findings) })}>\n`,
      ...Array.from(suites, ([node, cases]) => testSuite(node, cases)),
      "</testsuites>\n",
    ].join("");
  },
};

const ELEMENTS: Readonly<Record<Grade, string | undefined>> = {
  ok: undefined,
  skipped: "skipped",
  warning: "failure",
  failed: "failure",
  unknown: "error",
};

function testSuite(name: string, cases: readonly ReportCase[]): string {
  const values = { name, ...totals(cases), skipped: count(cases, "skipped") };
  return `  <testsuite${attributes(values)}>\n${cases.map(testCase).join("")}  </testsuite>\n`;
}

function testCase(finding: ReportCase): string {
  const { node, check, grade, status, message, result } = finding;
  const children: string[] = [];
  const element = ELEMENTS[grade];
  if (element === "skipped") children.push(`<skipped${attributes({ message })}/>`);
  else if (element !== undefined) {
    // GitLab shows the content of the element, and Jenkins its attribute.
    const content = escape([message, result?.description ?? ""].join("\n").trim());
    children.push(`<${element}${attributes({ type: status, message })}>${content}</${element}>`);
  }
  const note = element === undefined && message !== "" ? `${status}: ${message}\n` : "";
  const output = note + (result === undefined ? "" : outputText(result));
  if (output !== "") children.push(`<system-out>${escape(output)}</system-out>`);
  const values = attributes({ classname: node, name: check, time: seconds([finding]) });
  if (children.length === 0) return `    <testcase${values}/>\n`;
  const inner = children.map((child) => `      ${child}\n`).join("");
  return `    <testcase${values}>\n${inner}    </testcase>\n`;
}

function totals(cases: readonly ReportCase[]): Record<string, string | number> {
  return {
    tests: cases.length,
    failures: count(cases, "failure"),
    errors: count(cases, "error"),
    time: seconds(cases),
  };
}

function count(cases: readonly ReportCase[], element: string): number {
  return cases.filter(({ grade }) => ELEMENTS[grade] === element).length;
}

function seconds(cases: readonly ReportCase[]): string {
  const totalMs = cases.reduce(
    (sum, { result }) => sum + (result?.durationMs ?? 0) + (result?.action?.durationMs ?? 0),
    0,
  );
  return (totalMs / 1_000).toFixed(3);
}

function attributes(values: Readonly<Record<string, string | number>>): string {
  // A parser turns a literal line break in an attribute into a space.
  return Object.entries(values)
    .map(([name, value]) => ` ${name}="${escape(String(value)).replaceAll("\n", "&#10;")}"`)
    .join("");
}

const ENTITIES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "\t": "&#9;",
  "\r": "&#13;",
  "\ufffe": "\\u{fffe}",
  "\uffff": "\\u{ffff}",
};

/** XML 1.0 cannot hold most control characters, not even as references: they are spelled out. */
function escape(text: string): string {
  return text.replace(/[^\t\n\r]+/g, printable)
    .replace(/[&<>"\t\r\ufffe\uffff]/g, (character) => ENTITIES[character]!);
}
