/**
 * The lists of members, facts, schedules and events on several clusters. Each member has its cluster
 * before its name, as in `production/web-1`. A _site_ is a cluster to ask, and a _part_ is its answer or the reason
 * why there is none. Lists of sites and of parts have the same order.
 * @module
 */
import { printable } from "../../base/printable.ts";
import {
  type ClusterPart,
  gapLines,
  qualifyName,
} from "../../model/views/clusters/cluster_part.ts";
import {
  type ClusterJson,
  clustersLines,
  clustersRecord,
} from "../../model/views/clusters/cluster_records.ts";
import type { History, TimelineEvent } from "../../model/views/fleet_model.ts";
import { historyRecord } from "../../model/views/records/fleet_records.ts";
import { csvText } from "../../model/views/csv_text.ts";
import type { InventoryRecord } from "../../model/views/inventory.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { TextOptions } from "../../model/views/text/table.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import { compareNames, foldNames } from "../../model/views/name_list.ts";
import { historyText } from "../../model/views/text/history.ts";
import { isoTime } from "../../model/views/text/times.ts";
import type { CommandContext, ContextOf, Output } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { readTimeline, warnOfUnknownName } from "../commands/watch/status.ts";
import { factsOutput, membersOutput } from "../commands/members/list_members.ts";
import { listOutput } from "../schedule_output.ts";
import { warn } from "../safety_checks.ts";
import { deriveContext } from "../commands/derived_context.ts";
import {
  allClusters,
  askAll,
  askMembers,
  attempt,
  listSites,
  namesMembers,
  printShared,
  requireKnownMembers,
  reviewInClusters,
  type Site,
} from "./each_cluster.ts";
import { askDistinct } from "./identity.ts";
import { indentBelow, joinTexts, passingParts, printClusters } from "./outputs.ts";
import { withOwnNames } from "./selection.ts";
import { UsageError } from "../../base/errors.ts";

/** The latest time that a `Date` can hold. */
const LATEST_MS = 8.64e15;

type ClusterHistory = ClusterPart<History<TimelineEvent>>;

/** Shows the members of all clusters. Returns the exit code. */
export async function listClustersMembers(context: ContextOf<"list-members">): Promise<number> {
  const parts = await selectMembers(context, listSites(context));
  return printJoined(context, passingParts(parts, membersOutput), membersOutput(joinNamed(parts)));
}

/** Shows the facts, or the inventory, of all clusters. Returns the exit code. */
export async function showClustersFacts(context: ContextOf<"facts">): Promise<number> {
  const sites = listSites(context);
  const parts = await selectMembers(context, sites);
  const { inventoryColumns, output } = context.settings;
  if (inventoryColumns === undefined && output !== "csv") {
    return printJoined(context, passingParts(parts, factsOutput), factsOutput(joinNamed(parts)));
  }
  const { inventoryOutput, listColumns, readInventory } = await import(
    "../commands/members/inventory.ts"
  );
  const read = await allClusters(parts.map(({ report: members, ...part }, index) => {
    if (members === undefined) return Promise.resolve(part as ClusterPart<InventoryRecord[]>);
    return attempt(withOwnNames(sites[index]!, members), (own) => readInventory(own, members));
  }));
  const columns = listColumns(context);
  // A cluster is incomplete if the inventory of one of its members has a problem.
  const records = passingParts(read, (each) => inventoryOutput(each, columns)).map((part, index) =>
    read[index]!.report?.some(({ problem }) => problem)
      ? { ...part, report: { ...part.report!, verdict: "incomplete" as const } }
      : part
  );
  return printJoined(context, records, inventoryOutput(joinNamed(read), columns));
}

/** Shows the schedules of all clusters, equal lists once. Returns the exit code. */
export async function listClustersSchedules(context: ContextOf<"schedule">): Promise<number> {
  const parts = await askDistinct(listSites(context), (own) => apiOf(own).schedules());
  const texts = (options: TextOptions) => {
    const shown = parts.flatMap(({ cluster, report }) =>
      report
        ? {
          cluster,
          text: listOutput(report, context.clock.wallMs()).text({
            ...options,
            columns: options.columns && options.columns - 2,
          }),
        }
        : []
    );
    return joinTexts(shown, indentBelow);
  };
  return printClusters(context, passingParts(parts, (report) => listOutput(report)), texts);
}

/** The members of each cluster that the target selects, sorted by name. */
async function selectMembers(
  context: CommandContext,
  sites: readonly Site[],
): Promise<ClusterPart<MemberInfo[]>[]> {
  const all = await askDistinct(sites, (own) => apiOf(own).members());
  requireKnownMembers(context, all);
  for (const warning of reviewInClusters(context, all).warnings) warn(context, warning);
  return all.map(({ report, ...part }, index) => ({
    ...part,
    report: report?.filter((member) => isTargeted(member, sites[index]!.context!.settings.target))
      .sort((a, b) => compareNames(a.name, b.name)),
  }));
}

/** The items of all clusters in one list, with names of the form `CLUSTER/NAME`. */
function joinNamed<T extends { readonly name: string }>(
  parts: readonly ClusterPart<readonly T[]>[],
): T[] {
  return parts.flatMap(({ cluster, report = [] }) =>
    report.map((each) => ({ ...each, name: qualifyName(cluster, each.name) }))
  );
}

/** Prints the records of the clusters, or the `joined` text or rows. Returns the exit code. */
function printJoined(
  context: CommandContext,
  parts: readonly ClusterPart<ClusterJson>[],
  joined: Output,
): number {
  if (context.settings.output !== "csv") return printClusters(context, parts, joined.text);
  context.print(csvText(joined.rows!()));
  for (const line of gapLines(parts)) warn(context, line);
  return clustersRecord(parts).exit_status;
}

/** Shows the events of all clusters in the order of their times. Returns the exit code. */
export async function showClustersHistory(context: ContextOf<"history">): Promise<number> {
  const { argument: check, showsFiles } = context.settings;
  if (showsFiles) throw new UsageError("history -diff asks one cluster: name it with -cluster");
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
  // If a cluster's history was truncated, cut all histories at the same time, so that the result has no
  // holes.
  const fromMs = Math.max(
    0,
    ...found.map(({ report }) => report?.more ? report.events[0]?.atMs ?? 0 : 0),
  );
  const events = found.flatMap(({ cluster, report }) =>
    selectSince(report?.events ?? [], fromMs).map((event) => qualifyEvent(cluster, event))
  ).sort((a, b) => a.atMs - b.atMs);
  if (events.every(({ type }) => type === "edited")) {
    const answered = sites.filter((_, index) => found[index]!.report);
    await warnOfUnknownCheck(context, answered, check);
  }
  const parts = found.map((part) => buildHistoryPart(part, fromMs));
  // The line for a cluster that has not answered has no time, and comes last.
  const timeOf = (line: { readonly at?: string }) => line.at ? Date.parse(line.at) : LATEST_MS;
  const exitCode = printClusters(
    context,
    parts,
    (options) =>
      historyText(events, {
        ...options,
        nowMs: context.clock.wallMs(),
        isNamed: Boolean(check),
        hasNodes: Boolean(context.settings.target.nodes),
      }),
    clustersLines(parts).sort((a, b) => timeOf(a) - timeOf(b)),
  );
  warnOfMissingEvents(context, found, fromMs);
  return exitCode;
}

function selectSince(events: readonly TimelineEvent[], fromMs: number): TimelineEvent[] {
  return events.filter(({ atMs }) => atMs >= fromMs);
}

/** Warns if the clusters do not know the check that was asked for. Equal warnings are printed once. */
async function warnOfUnknownCheck(
  context: CommandContext,
  sites: readonly Site[],
  check: string | undefined,
): Promise<void> {
  const warned = await askAll(check ? sites : [], async (own) => {
    const lines: string[] = [];
    const printError = (text: string) => void lines.push(text.trimEnd());
    await warnOfUnknownName(deriveContext(own, { printError }), check!);
    return lines;
  });
  printShared(context, warned.map(({ cluster, report }) => ({ cluster, lines: report ?? [] })));
}

/** The JSON of one cluster's events since `fromMs`. */
function buildHistoryPart(
  { report, ...part }: ClusterHistory,
  fromMs: number,
): ClusterPart<ClusterJson> {
  if (report === undefined) return part;
  const events = selectSince(report.events, fromMs);
  const more = report.more || events.length < report.events.length;
  const own = historyRecord({ ...report, events, more });
  const document = { ...own, ...more && { next_until: isoTime(fromMs) } };
  const verdict = report.unanswered.length === 0 ? "pass" : "incomplete";
  return { ...part, report: { verdict, document, lines: document.events } };
}

/** Warns of the events that are cut off before `fromMs`, and of the members that have not answered. */
function warnOfMissingEvents(
  context: CommandContext,
  found: readonly ClusterHistory[],
  fromMs: number,
): void {
  if (fromMs > 0) {
    const flags = `-until ${isoTime(fromMs)}, -nodes or a check`;
    warn(context, `only the newest events are shown: ${flags} can select others`);
  }
  const warnOf = (problem: string, isKnown: boolean) => {
    const names = found.flatMap(({ cluster, report }) =>
      report?.unanswered.filter((node) => (report.lastKnown?.includes(node) ?? false) === isKnown)
        .map((node) => printable(qualifyName(cluster, node))) ?? []
    );
    if (names.length > 0) warn(context, `${problem}: ${foldNames(names).join(", ")}`);
  };
  warnOf("only the last hour is known of members that do not answer", true);
  warnOf("the events of members that do not answer are missing", false);
}

/** Puts the cluster before each name of a member in an event. */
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
