/**
 * The status of several clusters on a terminal.
 * @module
 */
import type { FleetStatus } from "../fleet_model.ts";
import { statusHeadline } from "../fleet/headline.ts";
import { plural } from "../text/counts.ts";
import { buildStatusContent } from "../text/status_content.ts";
import { layOutStatus, type StatusScreenOptions } from "../text/status_screen.ts";
import { type ClusterPart, qualifyName } from "./cluster_part.ts";
import { joinReports } from "./joined_report.ts";

/** The headline names at most this many clusters, and otherwise counts them. */
const NAMED_CLUSTERS_MAX = 3;

/** The text and the exit code. The headline starts with the clusters that returned no status. */
export function clustersOnScreen(
  parts: readonly ClusterPart<FleetStatus>[],
  options: StatusScreenOptions,
): { readonly text: string; readonly exitCode: number } {
  const contents = parts.map(({ report, ...part }) => (
    { ...part, content: report && buildStatusContent(report, options.nowMs) }
  ));
  const reports = contents.map(({ content, ...part }) => ({ ...part, report: content?.report }));
  const joinOptions = { isStatus: true, noun: "member" };
  const report = joinReports(reports, joinOptions);
  const nodes = contents.flatMap(({ cluster, content }) =>
    content?.nodes.map((each) => ({ ...each, node: qualifyName(cluster, each.node) })) ?? []
  );
  const down = contents.flatMap(({ cluster, content }) =>
    content?.down.map((each) => ({ ...each, node: qualifyName(cluster, each.node) })) ?? []
  );
  // If a schedule with this name is paused in any cluster, show it as paused. The notes say where.
  const all = contents.flatMap(({ content }) => content?.schedules ?? [])
    .sort((a, b) => Number(a.state === "paused") - Number(b.state === "paused"));
  const schedules = [...new Map(all.map((each) => [each.name, each])).values()];
  const statuses = contents.flatMap(({ content }) => content?.report.exitCode ?? []);
  const passing = parts.reduce((sum, { report }) => sum + (report?.passing?.members ?? 0), 0);
  const { text } = statusHeadline(
    { nodes, schedules, exit_status: Math.max(0, ...statuses) },
    passing,
  );
  const gaps = [
    sayOfClusters(parts, "unreached", ["is not reached", "are not reached"]),
    sayOfClusters(parts, "refused", ["has no such status", "have no such status"]),
  ].flat();
  const rest = statuses.length === 0
    ? []
    : [`elsewhere, ${text.replace(/^(All|No|Nothing|The) /, (word) => word.toLowerCase())}`];
  const headline = gaps.length === 0 ? text : [...gaps, ...rest].join("; ");
  return {
    text: layOutStatus({ report, nodes, down }, headline, options),
    exitCode: report.exitCode,
  };
}

function sayOfClusters(
  parts: readonly ClusterPart<unknown>[],
  state: "unreached" | "refused",
  [one, many]: readonly [string, string],
): string[] {
  const names = parts.filter(({ gap }) => gap?.state === state).map(({ cluster }) => cluster);
  if (names.length < 2) return names.map((name) => `cluster ${name} ${one}`);
  const isNamed = names.length <= NAMED_CLUSTERS_MAX;
  return [`${isNamed ? `clusters ${names.join(", ")}` : plural(names.length, "cluster")} ${many}`];
}
