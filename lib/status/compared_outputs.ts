/**
 * `gcheck run -same`: the command fails on the members whose output differs from that of the majority.
 * @module
 */
import { printable } from "../base/printable.ts";
import { findMajority } from "../model/same.ts";
import { type BatchReport, withResults } from "./batch_report.ts";
import { groupOutputs } from "./text/command_output.ts";

/** The report with those failures. A command that has failed by itself keeps its reason. */
export function withComparedOutputs(report: BatchReport): BatchReport {
  const groups = Array.from(groupOutputs(report.nodes), ({ nodes }) => nodes);
  const majority = new Set(findMajority(groups));
  const reason = majority.size === 0
    ? `no output has a majority: there are ${groups.length} different ones`
    : `output differs from that on ${majority.size} of ${groups.flat().length} members`;
  const compared = withResults(
    report,
    ({ node, results }) =>
      results.map((result) =>
        result.output && result.outcome.status === "pass" && !majority.has(printable(node))
          ? { ...result, outcome: { status: "fail", reason } }
          : result
      ),
  );
  return { ...compared, owed: report.owed, isCompared: true };
}
