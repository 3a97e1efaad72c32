/**
 * `gcheck run -same`: the command fails on the members whose output differs from the majority's output.
 * @module
 */
import { printable } from "../../base/printable.ts";
import type { CheckResult } from "../check.ts";
import { findMajority } from "../same.ts";
import type { AnsweredNode, NodeResults } from "./node_results.ts";
import { groupOutputs } from "./text/command_output.ts";

/**
 * Compares the outputs of all members of a batch. The returned function gives one member's results, marked as
 * failed if its output differs. A command that had already failed keeps its own reason.
 */
export function compareOutputs(
  all: readonly NodeResults[],
): (node: AnsweredNode) => readonly CheckResult[] {
  const groups = Array.from(groupOutputs(all), ({ nodes }) => nodes);
  const majority = new Set(findMajority(groups));
  const reason = majority.size === 0
    ? `no output has a majority: there are ${groups.length} different ones`
    : `output differs from that on ${majority.size} of ${groups.flat().length} members`;
  return ({ node, results }) =>
    results.map((result) =>
      result.output && result.outcome.status === "pass" && !majority.has(printable(node))
        ? { ...result, outcome: { status: "fail", reason } }
        : result
    );
}
