/**
 * Merges the reports of several clusters into one. Each member is named `CLUSTER/NAME`, so that the formats
 * for a single cluster can group equal results. The counts are summed, and the worst verdict wins.
 * @module
 */
import type { CheckResult } from "../../check.ts";
import { type BatchReport, type FleetDetails, ReportBuilder } from "../batch_report.ts";
import { noteLines, type NoteOptions, screenLabel, summaryText } from "../text/summary.ts";
import { type BatchCounts, EXIT_CODE_BY_VERDICT } from "../verdict.ts";
import {
  type ClusterPart,
  clusterVerdict,
  gapLines,
  listClusters,
  qualifyName,
  sharedLines,
  VERDICTS_WORST_FIRST,
  worstVerdict,
} from "./cluster_part.ts";

/** Without `-v`, each cluster gets its own line of counts only if there are at most this many clusters. */
const LISTED_MAX = 10;

export interface JoinOptions extends NoteOptions {
  /** Whether the reports are of `gcheck status`, and not of batches. */
  readonly isStatus?: boolean;
  /** What the notes call a member. Default: `node`. */
  readonly noun?: string;
  readonly elapsedMs?: number;
}

/** The report on all clusters. */
export function joinReports(
  parts: readonly ClusterPart<BatchReport>[],
  options: JoinOptions,
): BatchReport {
  const reported = parts.flatMap(({ cluster, report }) => report ? [{ cluster, report }] : []);
  const verdict = worstVerdict(
    parts.map(({ gap, report }) => clusterVerdict(gap, report?.verdict)),
  );
  const counted = parts.filter(({ gap }) => gap?.state !== "not_selected");
  const notes = [
    ...sharedLines(counted.map(({ cluster, report }) => (
      { cluster, lines: report ? noteLines(report, options) : [] }
    ))),
    ...countLines(parts, options),
    ...gapLines(parts),
  ];
  const ids = reported.map(({ cluster, report }) => qualifyName(cluster, report.batchId ?? ""));
  return {
    ...(options.isStatus
      ? { fleet: joinFleets(reported, notes) }
      : { batchId: ids.join(", ") || "none" }),
    nodes: reported.flatMap(({ cluster, report }) => qualifyNodes(cluster, report.nodes)),
    owed: new Set(
      reported.flatMap(({ cluster, report }) =>
        Array.from(report.owed, (node) => qualifyName(cluster, node))
      ),
    ),
    counts: sumCounts(reported.map(({ report }) => report.counts)),
    verdict,
    exitCode: EXIT_CODE_BY_VERDICT[verdict],
    ...(options.elapsedMs !== undefined && { elapsedMs: options.elapsedMs }),
    clusters: { parts, notes },
  };
}

/** The sums of counts. */
export function sumCounts(all: readonly BatchCounts[]): BatchCounts {
  const add = <T extends object>(sums: T, more: T): T => ({
    ...sums,
    ...Object.fromEntries(
      Object.entries(more).map(([name, value]) => {
        const sum = (sums as Record<string, never>)[name] ?? 0;
        return [name, typeof value === "number" ? sum + value : add(sum as never, value)];
      }),
    ),
  });
  return all.reduce(add, new ReportBuilder().counts());
}

/** The verdict and the counts of one cluster, such as `eu: PASS  3 nodes answered: 6 passed`. */
export function countLine(cluster: string, report: BatchReport, noun?: string): string {
  const label = noun === "member" ? screenLabel(report).text : report.verdict.toUpperCase();
  return `${cluster}: ${label}  ${summaryText(report, noun)}`;
}

/** A line for each cluster that has responded. If there are many clusters, a line for each verdict. */
function countLines(
  parts: readonly ClusterPart<BatchReport>[],
  { verbose, noun }: JoinOptions,
): string[] {
  const whole = parts.flatMap(({ cluster, report, gap }) =>
    report && !gap ? [{ cluster, report }] : []
  );
  if (verbose || whole.length <= LISTED_MAX) {
    return whole.map(({ cluster, report }) => countLine(cluster, report, noun));
  }
  return VERDICTS_WORST_FIRST.toReversed().flatMap((verdict) => {
    const same = whole.filter(({ report }) => report.verdict === verdict);
    if (same.length === 0) return [];
    const counts = sumCounts(same.map(({ report }) => report.counts));
    const { elapsedMs: _, ...first } = same[0]!.report;
    return countLine(listClusters(same), { ...first, counts }, noun);
  });
}

function joinFleets(
  reported: readonly { readonly cluster: string; readonly report: BatchReport }[],
  notes: readonly string[],
): FleetDetails {
  const since = new Map<CheckResult, number>();
  for (const { report } of reported) report.fleet?.since.forEach((ms, key) => since.set(key, ms));
  const shown = reported.flatMap(({ cluster, report }) =>
    qualifyNodes(cluster, report.fleet?.shown ?? [])
  );
  // Gaps and problems are read from the parts.
  return { shown, since, gaps: new Map(), problems: [], notes };
}

function qualifyNodes<T extends { readonly node: string }>(
  cluster: string,
  nodes: readonly T[],
): T[] {
  return nodes.map((each) => ({ ...each, node: qualifyName(cluster, each.node) }));
}
