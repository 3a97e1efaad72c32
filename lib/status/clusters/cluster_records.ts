/**
 * The JSON records of a command on several clusters.
 * @module
 */
import type { Integer } from "../records/json_types.ts";
import { EXIT_STATUS_OF, type Verdict } from "../verdict.ts";
import { type ClusterPart, clusterVerdict, worstVerdict } from "./cluster_part.ts";

/** One of several clusters. Beside these fields it has those of the command's document on one cluster. */
export interface ClusterRecord {
  /** Its name in `-cluster`. */
  readonly cluster: string;
  /** `answered`, `unreached`, `refused`, `not_started` or `not_selected`. */
  readonly state: string;
  /** Why it has not answered. */
  readonly reason?: string;
  /** Absent if the target selects none of its members. */
  readonly verdict?: Verdict;
  /** The exit status of that verdict. */
  readonly exit_status?: Integer;
}

/** The document of a command on several clusters. */
export interface ClustersRecord {
  /** The worst verdict of a cluster. */
  readonly verdict: Verdict;
  /** The exit status of `gcheck`. */
  readonly exit_status: Integer;
  /** For batches and the status: the sums of the clusters' summaries. */
  readonly summary?: Readonly<Record<string, Integer>>;
  /** In the order of `-cluster`. */
  readonly clusters: readonly ClusterRecord[];
}

/** What a command prints as JSON for one cluster, and its verdict there. */
export interface ClusterJson {
  readonly verdict: Verdict;
  readonly document: object;
  /** Default: the document on one line. */
  readonly lines?: readonly object[] | undefined;
}

/** The document on all clusters. */
export function clustersRecord(parts: readonly ClusterPart<ClusterJson>[]): ClustersRecord {
  const summary: Record<string, number> = {};
  const clusters = parts.map(({ cluster, report, gap }): ClusterRecord => {
    const own = report?.document as Pick<ClustersRecord, "summary"> | undefined;
    for (const [name, count] of Object.entries(own?.summary ?? {})) {
      summary[name] = (summary[name] ?? 0) + count;
    }
    const verdict = clusterVerdict(gap, report?.verdict);
    const head = {
      cluster,
      state: gap?.state ?? "answered",
      reason: gap?.reason,
      verdict,
      exit_status: verdict && EXIT_STATUS_OF[verdict],
    };
    // The head comes first, and wins.
    return Object.assign({ ...head }, own, head);
  });
  const verdict = worstVerdict(clusters.map(({ verdict }) => verdict));
  return {
    verdict,
    exit_status: EXIT_STATUS_OF[verdict],
    ...(Object.keys(summary).length > 0 && { summary }),
    clusters,
  };
}

/** The lines of `-output jsonl`: those of each cluster with its name, and one for each gap. */
export function clustersLines(parts: readonly ClusterPart<ClusterJson>[]): object[] {
  return parts.flatMap(({ cluster, report, gap }) => [
    ...(report === undefined || gap?.state === "not_selected"
      ? []
      : report.lines ?? [report.document])
      .map((line) => ({ cluster, ...line })),
    ...gap ? [{ cluster, status: gap.state, reason: gap.reason }] : [],
  ]);
}
