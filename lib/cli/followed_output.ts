/**
 * Formats the lines of `-follow`, and keeps the report from repeating them.
 * @module
 */
import type { LinesReply } from "../api/followed_lines.ts";
import { printable } from "../base/printable.ts";
import type { BatchReport } from "../status/batch_report.ts";
import { linesOf } from "../status/text/action_output.ts";
import { plural } from "../status/text/counts.ts";

/** The lines of a reply, each after the name of its node. */
export function followedText({ node, skipped, lines }: LinesReply): string {
  const name = printable(node);
  const gap = skipped === 0 ? "" : `${name} (${plural(skipped, "line")} not shown)\n`;
  return gap + lines.flatMap((line) => linesOf(`${line}\n`)).map((line) => `${name}: ${line}\n`)
    .join("");
}

/** The report without the outputs of the nodes whose lines were all shown. */
export function withoutShownOutput(report: BatchReport, shown: ReadonlySet<string>): BatchReport {
  const nodes = report.nodes.map((node) =>
    node.state === "done" && shown.has(node.node)
      ? { ...node, results: node.results.map(({ output: _, ...result }) => result) }
      : node
  );
  return { ...report, nodes };
}
