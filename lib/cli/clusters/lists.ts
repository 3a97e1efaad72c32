/**
 * `list-members` and `history` on several clusters: one table, in which each member has its cluster.
 * @module
 */
import { printable } from "../../base/printable.ts";
import { gapLines, qualifyName } from "../../status/clusters/cluster_part.ts";
import { clustersLines, clustersRecord } from "../../status/clusters/cluster_records.ts";
import type { TimelineEvent } from "../../status/fleet_model.ts";
import { historyRecord } from "../../status/fleet_records.ts";
import { csvText } from "../../status/csv_text.ts";
import { memberRows } from "../../status/inventory.ts";
import { memberRecord } from "../../status/json_records.ts";
import { isTargeted } from "../../status/member_selection.ts";
import { compareNames, foldNames } from "../../status/name_list.ts";
import { historyText } from "../../status/text/history.ts";
import { membersText } from "../../status/text/members.ts";
import { isoTime } from "../../status/text/times.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { readTimeline, warnOfUnknownName } from "../commands/watch/status.ts";
import { warn } from "../slips.ts";
import { deriveContext } from "../commands/derived_context.ts";
import {
  askAll,
  askMembers,
  findMistyped,
  listSites,
  namesMembers,
  printShared,
  requireKnownMembers,
} from "./each_cluster.ts";
import { askDistinct } from "./identity.ts";
import { printClusters } from "./outputs.ts";

/** Shows the members of all clusters. Returns the exit status. */
export async function listClustersMembers(context: CommandContext): Promise<number> {
  const sites = listSites(context);
  const all = await askDistinct(sites, (own) => apiOf(own).members());
  requireKnownMembers(context, all);
  const mistyped = findMistyped(context, all);
  if (mistyped) warn(context, mistyped);
  const parts = all.map(({ report, ...part }, index) => {
    const members = report
      ?.filter((member) => isTargeted(member, sites[index]!.context!.settings.target))
      .sort((a, b) => compareNames(a.name, b.name));
    const lines = members?.map(memberRecord);
    const json = { verdict: "pass", document: { members: lines }, lines } as const;
    return { ...part, members, report: members && json };
  });
  const members = parts.flatMap(({ cluster, members = [] }) =>
    members.map((member) => ({ ...member, name: qualifyName(cluster, member.name) }))
  );
  if (context.settings.output === "csv") {
    context.print(csvText(memberRows(members)));
    for (const line of gapLines(parts)) warn(context, line);
    return clustersRecord(parts).exit_status;
  }
  return printClusters(context, parts, (options) => membersText(members, options));
}

/** Shows the events of all clusters in the order of their times. Returns the exit status. */
export async function showClustersHistory(context: CommandContext): Promise<number> {
  const { argument: check } = context.settings;
  const sites = listSites(context);
  const [found, members] = await Promise.all([
    askDistinct(sites, readTimeline),
    namesMembers(context) ? askMembers(sites) : [],
  ]);
  // A member that was forgotten still has its events.
  requireKnownMembers(
    context,
    members.map(({ report = [], ...part }, index) => {
      const past = found[index]!.report?.events.map(({ node }) => ({ name: node })) ?? [];
      return { ...part, report: [...report, ...past] };
    }),
  );
  // Before the first event of a cluster that has left some out, the joined history would have holes.
  const fromMs = Math.max(
    0,
    ...found.map(({ report }) => report?.more ? report.events[0]?.atMs ?? 0 : 0),
  );
  const isShown = ({ atMs }: TimelineEvent) => atMs >= fromMs;
  const events = found.flatMap(({ cluster, report }) =>
    (report?.events ?? []).filter(isShown).map((event) => qualifyEvent(cluster, event))
  ).sort((a, b) => a.atMs - b.atMs);
  if (events.every(({ type }) => type === "edited")) {
    const answered = sites.filter((_, index) => found[index]!.report);
    const warned = await askAll(check ? answered : [], async (own) => {
      const lines: string[] = [];
      const printError = (text: string) => void lines.push(text.trimEnd());
      await warnOfUnknownName(deriveContext(own, { printError }), check!);
      return lines;
    });
    printShared(context, warned.map(({ cluster, report }) => ({ cluster, lines: report ?? [] })));
  }
  const parts = found.map(({ report, ...part }) => {
    if (report === undefined) return part;
    const events = report.events.filter(isShown);
    const more = report.more || events.length < report.events.length;
    const own = historyRecord({ ...report, events, more });
    const document = { ...own, ...more && { next_until: isoTime(fromMs) } };
    const verdict = report.unanswered.length === 0 ? "pass" as const : "incomplete" as const;
    return { ...part, report: { verdict, document, lines: document.events } };
  });
  const timeOf = (line: { readonly at?: string }) => line.at ? Date.parse(line.at) : 8.64e15;
  const exitStatus = printClusters(
    context,
    parts,
    (options) =>
      historyText(events, { ...options, nowMs: context.clock.wallMs(), isNamed: Boolean(check) }),
    clustersLines(parts).sort((a, b) => timeOf(a) - timeOf(b)),
  );
  if (fromMs > 0) {
    const flags = `-until ${isoTime(fromMs)}, -nodes or a check`;
    warn(context, `only the newest events are shown: ${flags} can select others`);
  }
  const unanswered = found.flatMap(({ cluster, report }) =>
    report?.unanswered.map((node) => printable(qualifyName(cluster, node))) ?? []
  );
  if (unanswered.length > 0) {
    const names = foldNames(unanswered).join(", ");
    warn(context, `the events of members that do not answer are missing: ${names}`);
  }
  return exitStatus;
}

function qualifyEvent(cluster: string, event: TimelineEvent): TimelineEvent {
  const qualify = (name: string) => qualifyName(cluster, name);
  const node = qualify(event.node);
  if (event.type === "batch") {
    const { target, ranOn } = event.batch;
    const batch = {
      ...event.batch,
      target: { ...target, nodes: (target.nodes ?? ["*"]).map(qualify) },
      ...ranOn && { ranOn: ranOn.split(", ").map(qualify).join(", ") },
    };
    return { ...event, node, batch };
  }
  return event.type === "member"
    ? { ...event, node, seenBy: event.seenBy.map(qualify) }
    : { ...event, node };
}
