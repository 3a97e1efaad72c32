/**
 * Flattens a report into test cases, for formats such as JUnit and TAP. There is one case for each result,
 * each member without a report, and each problem of the batch as a whole.
 * @module
 */
import { type CheckResult, endText, isAccepted, isDue, nameDue } from "../check.ts";
import { keptText } from "./text/command_output.ts";
import type { BatchReport } from "./batch_report.ts";
import { type ClusterPart, describeGap, qualifyName } from "./clusters/cluster_part.ts";
import { BATCH_LABEL, type NodeResults } from "./node_results.ts";
import {
  conflictText,
  leftHead,
  missingHead,
  partialLines,
  unjoinedLines,
} from "./text/batch_status.ts";
import { wholeOutput } from "../excerpts.ts";

/** Shown in place of a node's name for a problem of the batch as a whole. */
const CLUSTER_LABEL = "(cluster)";
/** Shown in place of a check's name for a member whose results are missing or old in `gcheck status`. */
const MEMBER_LABEL = "(member)";

/** How a finding counts. `unknown`: the check was not decided, or a result is missing. */
export type Grade = "ok" | "skipped" | "warning" | "failed" | "unknown";

/** One test case. */
export interface ReportCase {
  readonly node: string;
  /** `(batch)` if it is about the whole node. */
  readonly check: string;
  readonly grade: Grade;
  /** The outcome or the state of the node, as in JSON; or `accepted` or `due`. */
  readonly status: string;
  /** The title of the check and the reason of its outcome; may be empty. */
  readonly message: string;
  /** Absent if it is about the whole node. */
  readonly result?: CheckResult;
}

/** The findings of a report, by node. At least one is a problem unless the verdict is `pass`. */
export function listReportCases(report: BatchReport): ReportCase[] {
  if (report.clusters) return listClustersCases(report.clusters.parts);
  const { nodes, state, verdict, batchId = "", strict = false } = report;
  const findings = [
    ...nodes.flatMap((node) => {
      const gap = report.fleet?.gaps.get(node.node);
      if (gap === undefined) return nodeFindings(node, strict);
      const missing = wholeNode(node.node, "unknown", gap.standing, gap.why);
      return [
        ...(node.state === "done" ? nodeFindings(node, strict) : []),
        { ...missing, check: MEMBER_LABEL },
      ];
    }),
    ...(state?.left ?? []).map((node) =>
      wholeNode(node, "skipped", "left", leftHead(report.owed.has(node)))
    ),
    ...[
      ...(report.fleet?.problems ?? []),
      ...unjoinedLines(state?.unjoinedPeers),
      ...(state?.conflicts ?? []).map(conflictText),
      ...(state === undefined ? [] : partialLines(state, batchId)),
    ].map((message) => wholeNode(CLUSTER_LABEL, "unknown", "incomplete", message)),
  ];
  if (verdict === "pass" || findings.some(isProblem)) return findings;
  const message = report.counts.answered === 0 ? "no member ran the checks" : "checks did not run";
  return [...findings, wholeNode(CLUSTER_LABEL, "unknown", "incomplete", message)];
}

/**
 * The cases of each cluster, plus one for its gap. If the target selects no member anywhere, the gaps are
 * problems.
 */
function listClustersCases(parts: readonly ClusterPart<BatchReport>[]): ReportCase[] {
  const isEmpty = parts.every(({ gap }) => gap?.state === "not_selected");
  return parts.flatMap(({ cluster, report, gap }) => {
    const grade = gap?.state === "not_selected" && !isEmpty ? "skipped" : "unknown";
    return [
      ...report ? listReportCases(report) : [],
      ...gap ? [wholeNode(CLUSTER_LABEL, grade, gap.state, describeGap(gap))] : [],
    ].map((finding) => ({ ...finding, node: qualifyName(cluster, finding.node) }));
  });
}

/** Whether a finding makes the verdict other than `pass`. */
export function isProblem({ grade }: ReportCase): boolean {
  return grade !== "ok" && grade !== "skipped";
}

/** The title of a check and the reason of its outcome. */
export function reasonText({ title, outcome: { reason } }: CheckResult): string {
  return [title, reason].filter((part) => part !== undefined).join(": ");
}

/** What the command and the action of a check wrote, and how the action ended; may be empty. */
export function outputText({ output, action, validateOutput }: CheckResult): string {
  const parts = [
    output === undefined ? "" : keptText(output),
    action === undefined ? "" : `action: ${endText(action.end)}`,
    action ? wholeOutput(action) : "",
    validateOutput ?? "",
  ];
  return parts.filter((part) => part !== "").map((part) => part.replace(/\n?$/, "\n")).join("");
}

function nodeFindings(progress: NodeResults, strict: boolean): ReportCase[] {
  const { node } = progress;
  if (progress.state === "refused") {
    return [wholeNode(node, "unknown", "refused", `refused: ${progress.reason}`)];
  }
  if (progress.state !== "done") {
    const { state } = progress;
    const isLeftOut = state === "skipped" &&
      (progress.reason === "not_targeted" || progress.reason === "not_alive");
    const status = state === "pending" || state === "running" ? "unanswered" : state;
    return [wholeNode(node, isLeftOut ? "skipped" : "unknown", status, missingHead(progress)!)];
  }
  const findings = progress.results.map((result): ReportCase => ({
    node,
    check: result.check,
    grade: gradeOf(result, strict),
    status: isAccepted(result.outcome)
      ? "accepted"
      : isDue(result.outcome)
      ? nameDue(result.outcome)
      : result.outcome.status,
    message: reasonText(result),
    result,
  }));
  if (!progress.provisional) return findings;
  const message = "provisional: the node could not store its results";
  return [...findings, wholeNode(node, "unknown", "provisional", message)];
}

function wholeNode(node: string, grade: Grade, status: string, message: string): ReportCase {
  return { node, check: BATCH_LABEL, grade, status, message };
}

const GRADES = {
  pass: "ok",
  repaired: "ok",
  warning: "warning",
  fail: "failed",
  error: "unknown",
  skipped: "skipped",
} as const;

function gradeOf({ outcome: { status } }: CheckResult, strict: boolean): Grade {
  return strict && status === "repaired" ? "failed" : GRADES[status];
}
