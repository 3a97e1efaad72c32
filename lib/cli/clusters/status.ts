/**
 * `status` on several clusters.
 * @module
 */
import type { BatchReport } from "../../model/views/batch_report.ts";
import type { ClusterPart } from "../../model/views/clusters/cluster_part.ts";
import { clustersLines, clustersRecord } from "../../model/views/clusters/cluster_records.ts";
import { clustersOnScreen } from "../../model/views/clusters/clusters_screen.ts";
import { joinReports } from "../../model/views/clusters/joined_report.ts";
import type { FleetStatus } from "../../model/views/fleet_model.ts";
import { statusLines, statusRecord } from "../../model/views/records/fleet_records.ts";
import { chooseNoteStyle, fleetReport } from "../../model/views/fleet/fleet_report.ts";
import { reportFormat } from "../../model/views/formats/registry.ts";
import { isForScreen } from "../../model/views/text/blocks.ts";
import type { CommandContext, ContextOf } from "../commands/context.ts";
import { readStatus } from "../commands/watch/read_status.ts";
import { screenOptions, showStatus, type StatusScreen } from "../commands/watch/status.ts";
import { formatOutput } from "../output.ts";
import { warn } from "../safety_checks.ts";
import {
  askMembers,
  listSites,
  namesMembers,
  requireKnownMembers,
  reviewInClusters,
  type Site,
} from "./each_cluster.ts";
import { askDistinct } from "./identity.ts";

/** Shows the status of all clusters, once or until Control-C. Returns the exit code. */
export function showClustersStatus(context: ContextOf<"status">): Promise<number> {
  const sites = listSites(context);
  let isChecked = false;
  return showStatus(context, async () => {
    const parts = (await askDistinct(sites, readStatus)).map((part) =>
      withSelection(context, part)
    );
    if (!isChecked) await checkTarget(context, sites, parts);
    isChecked = true;
    return screenOf(context, parts);
  });
}

/** Marks a cluster as not selected if its daemon has joined, and the target selects none of its members. */
function withSelection(
  { settings: { target } }: CommandContext,
  part: ClusterPart<FleetStatus>,
): ClusterPart<FleetStatus> {
  const { cluster, report } = part;
  const isEmpty = report?.members.length === 0 && report.unjoinedPeers === undefined;
  const hasTarget = (target.where ?? target.nodes) !== undefined;
  return isEmpty && hasTarget ? { cluster, gap: { state: "not_selected" } } : part;
}

/** Validates the target. Member lists are long, so they are requested only if the target may be mistyped. */
async function checkTarget(
  context: CommandContext,
  sites: readonly Site[],
  parts: readonly ClusterPart<FleetStatus>[],
): Promise<void> {
  const { where } = context.settings.target;
  const isLost = (index: number) => parts[index]!.gap?.state === "unreached";
  const isWhole = !parts.some((_, index) => isLost(index));
  const mayBeMistyped = where !== undefined && isWhole && !parts.some(({ report }) => report);
  if (!namesMembers(context) && !mayBeMistyped) return;
  const asked = await askMembers(
    sites.map((site, index) => isLost(index) ? { cluster: site.cluster } : site),
  );
  const members = asked.map((part, index) =>
    isLost(index) ? { ...part, gap: parts[index]!.gap } : part
  );
  requireKnownMembers(context, members);
  if (!isWhole) return;
  for (const warning of reviewInClusters(context, members).warnings) warn(context, warning);
}

function screenOf(
  context: ContextOf<"status">,
  parts: readonly ClusterPart<FleetStatus>[],
): StatusScreen {
  const { settings: { output, watch }, color, terminal, columns, verbose } = context;
  const options = { color, terminal, columns, verbose, showPassing: verbose };
  const join = () =>
    joinReports(
      parts.map(({ report, ...part }): ClusterPart<BatchReport> => (
        { ...part, report: report && fleetReport(report, chooseNoteStyle(output, terminal)) }
      )),
      { isStatus: true, verbose },
    );
  const content = watch
    ? reportFormat("text").write(join(), { ...options, columns: undefined })
    : "";
  if (output === "text" && isForScreen(options)) {
    const screen = { ...options, ...screenOptions(context) };
    return { ...clustersOnScreen(parts, screen), content };
  }
  if (output !== "json" && output !== "jsonl") {
    const format = reportFormat(output);
    const report = join();
    const exitCode = format.exitCode?.(report) ?? report.exitCode;
    return { text: format.write(report, options), content, exitCode };
  }
  const records = parts.map(({ report, ...part }) => {
    if (report === undefined) return part;
    const document = statusRecord(report);
    const { verdict } = fleetReport(report);
    return { ...part, report: { verdict, document, lines: statusLines(document) } };
  });
  const document = clustersRecord(records);
  const lines = output === "jsonl" ? clustersLines(records) : [];
  const text = formatOutput(output, { text: () => "", document, lines }, options);
  return { text, content, exitCode: document.exit_status };
}
