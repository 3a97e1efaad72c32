/**
 * One cluster's part of the result of a command that ran on several clusters.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { foldNames } from "../name_list.ts";
import { plural } from "../text/counts.ts";
import type { Verdict } from "../verdict.ts";

/** Why a cluster has no result, or only a part of it. */
export interface ClusterGap {
  /**
   * - `unreached`: its daemon did not respond, or the response was incomplete.
   * - `refused`: the command does not apply to this cluster.
   * - `not_started`: the command has failed on an earlier cluster.
   * - `not_selected`: the target selects none of its members. That is an error only if the same is true of
   *   all clusters.
   */
  readonly state: "unreached" | "refused" | "not_started" | "not_selected";
  readonly reason?: string | undefined;
}

/** A cluster with its report, its gap, or both if the daemon was lost during a batch. */
export interface ClusterPart<Report> {
  readonly cluster: string;
  readonly report?: Report | undefined;
  readonly gap?: ClusterGap | undefined;
}

/** Prefixes the name of a member or batch with its cluster. A cluster name cannot contain a slash. */
export function qualifyName(cluster: string, name: string): string {
  return `${cluster}/${name}`;
}

/** The verdicts, from worst to best. */
export const VERDICTS_WORST_FIRST: readonly Verdict[] = ["incomplete", "fail", "warning", "pass"];

/** For each kind of gap: its heading, and the verdict that it causes. */
const GAPS: Readonly<Record<ClusterGap["state"], readonly [head: string, Verdict | undefined]>> = {
  unreached: ["not reached", "incomplete"],
  refused: ["refused", "incomplete"],
  not_started: ["not started", "fail"],
  not_selected: ["no member is selected", undefined],
};

/** The verdict on one cluster; undefined if it does not count. */
export function clusterVerdict(
  gap: ClusterGap | undefined,
  own: Verdict | undefined,
): Verdict | undefined {
  return gap === undefined ? own : GAPS[gap.state][1];
}

/** The worst of some verdicts. If all are undefined, nothing has passed, so the result is `incomplete`. */
export function worstVerdict(verdicts: readonly (Verdict | undefined)[]): Verdict {
  return VERDICTS_WORST_FIRST.find((verdict) => verdicts.includes(verdict)) ?? "incomplete";
}

/** The lines about the clusters with gaps, such as `us: not reached: …`. */
export function gapLines(parts: readonly ClusterPart<unknown>[]): string[] {
  return sharedLines(
    parts.map(({ cluster, gap }) => ({ cluster, lines: gap ? [describeGap(gap)] : [] })),
  );
}

/** A gap in words. */
export function describeGap({ state, reason }: ClusterGap): string {
  return printable([GAPS[state][0], reason].filter(Boolean).join(": "));
}

/** Each distinct line once, after the clusters that have it: `eu, us: LINE`. */
export function sharedLines(
  all: readonly { readonly cluster: string; readonly lines: readonly string[] }[],
): string[] {
  const pairs = all.flatMap(({ cluster, lines }) => lines.map((line) => ({ cluster, line })));
  return Array.from(
    Map.groupBy(pairs, ({ line }) => line),
    ([line, same]) => `${listClusters(same)}: ${line}`,
  );
}

/** The names of clusters, folded if they are many. */
export function listClusters(parts: readonly { readonly cluster: string }[]): string {
  return foldNames(parts.map(({ cluster }) => cluster)).join(", ");
}

/** `3 clusters`, or `1 of 3 clusters` if some were not reached or not started. */
export function countClusters(parts: readonly ClusterPart<unknown>[]): string {
  const whole = parts.filter(({ gap }) => gap === undefined || gap.state === "not_selected").length;
  return `${whole === parts.length ? "" : `${whole} of `}${plural(parts.length, "cluster")}`;
}
