/**
 * The JSON records of a command on several clusters.
 * @module
 */
import type { Integer } from "../records/json_types.ts";
import { EXIT_CODE_BY_VERDICT, type Verdict } from "../verdict.ts";
import { type ClusterPart, clusterVerdict, worstVerdict } from "./cluster_part.ts";

/**
 * The result on one of several clusters. It also has all the fields that the command prints for a single
 * cluster.
 */
export interface ClusterRecord {
  /** The name of the cluster, as given in `-cluster`. */
  readonly cluster: string;
  /** `answered`, `unreached`, `refused`, `not_started` or `not_selected`. */
  readonly state: string;
  /** Why the cluster has no result. */
  readonly reason?: string;
  /** Absent if the target selects no member of this cluster. */
  readonly verdict?: Verdict;
  /** The exit code that corresponds to `verdict`. */
  readonly exit_status?: Integer;
}

/** The output of a command that ran on several clusters. */
export interface ClustersRecord {
  /** The worst of the clusters' verdicts. */
  readonly verdict: Verdict;
  /** The exit code of `gcheck`. */
  readonly exit_status: Integer;
  /** For batches and `gcheck status`: the sum of the `summary` fields of all clusters. */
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
      exit_status: verdict && EXIT_CODE_BY_VERDICT[verdict],
    };
    // The fields of `head` come first in the output, and override fields with the same names.
    return Object.assign({ ...head }, own, head);
  });
  const verdict = worstVerdict(clusters.map(({ verdict }) => verdict));
  return {
    verdict,
    exit_status: EXIT_CODE_BY_VERDICT[verdict],
    ...(Object.keys(summary).length > 0 && { summary }),
    clusters,
  };
}

/** The lines of `-output jsonl`: each cluster's lines with its name added, and one line for each gap. */
export function clustersLines(parts: readonly ClusterPart<ClusterJson>[]): object[] {
  return parts.flatMap(({ cluster, report, gap }) => [
    ...(report === undefined || gap?.state === "not_selected"
      ? []
      : report.lines ?? [report.document])
      .map((line) => ({ cluster, ...line })),
    ...gap ? [{ cluster, status: gap.state, reason: gap.reason }] : [],
  ]);
}
