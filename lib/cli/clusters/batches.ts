/**
 * `run`, `check` and `patch` on several clusters: a batch for each, and one report.
 * @module
 */
import { addReply } from "../../api/batch_replies.ts";
import { EXIT_STATUS, UnreachableError, UsageError } from "../../base/errors.ts";
import { isAtMostWarning } from "../../model/check.ts";
import { isPattern } from "../../model/node_patterns.ts";
import { type BatchReport, mayChange, ReportBuilder } from "../../status/batch_report.ts";
import { type ClusterPart, sharedLines } from "../../status/clusters/cluster_part.ts";
import { clustersLines, clustersRecord } from "../../status/clusters/cluster_records.ts";
import { countLine, joinReports, sumCounts } from "../../status/clusters/joined_report.ts";
import { reportFormat } from "../../status/formats/registry.ts";
import {
  conflictResults,
  jsonLines,
  missingRecords,
  reportRecord,
  resultRecord,
} from "../../status/json_records.ts";
import { isTargeted, unknownName } from "../../status/member_selection.ts";
import type { MemberInfo } from "../../status/read_model.ts";
import type { ArrivedResults } from "../../status/report_format.ts";
import { unjoinedLines } from "../../status/text/batch_status.ts";
import { isForScreen } from "../../status/text/blocks.ts";
import { lacksNodes } from "../../status/verdict.ts";
import { invalidChecks, readChecks } from "../commands/check_file.ts";
import type { CommandContext, Requester } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { seeLater } from "../commands/find_batch.ts";
import { formatOutput, type Output } from "../output.ts";
import { ProgressLine } from "../progress_line.ts";
import { refuseOrWarn } from "../slips.ts";
import { changeClusters, type ClustersChange } from "./changes.ts";
import { deriveContext } from "../commands/derived_context.ts";
import {
  askAll,
  attempt,
  type Dispatch,
  findMistyped,
  listSites,
  requireKnownMembers,
  type Site,
} from "./each_cluster.ts";
import { collectOutput, printOutputs } from "./outputs.ts";

/** Sends the batch to each cluster. Returns the exit status. */
export async function sendToClusters(context: CommandContext, dispatch: Dispatch): Promise<number> {
  const { clock, settings: { command, failedOf, rollout, wait } } = context;
  if (failedOf !== undefined) {
    throw new UsageError("flag -failed-of names a batch of one cluster: give -cluster that one");
  }
  if (rollout !== undefined && !wait) {
    throw new UsageError(
      "a roll-out goes cluster by cluster, so gcheck must wait for it: leave out -no-wait, or " +
        "name one cluster",
    );
  }
  if (command === "check" && await readChecks(context) === undefined) return invalidChecks(context);
  const progress = new JointProgress(context);
  const plan = { ...await selectSites(context, listSites(progress.context)), dispatch };
  if (!wait) {
    const change = (site: Site) => collectOutput(site, dispatch);
    const parts = await changeClusters(context, { ...plan, change });
    return printOutputs(context, parts, (cluster, text) => `${cluster}: ${text}`);
  }
  const startMs = clock.nowMs();
  const parts = await changeClusters(context, {
    ...plan,
    change: (site) => sendToCluster(context, site, dispatch, progress),
    stages: rollout && { delayMs: rollout.delayMs ?? 0, hasFailed },
  }).finally(() => progress.stop());
  return printJoined(context, plan.sites, parts, clock.nowMs() - startMs);
}

/** The members of a cluster, and whether the target selects one of them. */
interface Selection {
  readonly members: MemberInfo[];
  readonly isSelected: boolean;
}

/**
 * Gives each cluster the names that it has, and leaves out those of which the target selects no member.
 * Raises `UsageError` if it selects none at all, or is probably mistyped.
 */
async function selectSites(
  context: CommandContext,
  all: readonly Site[],
): Promise<Pick<ClustersChange<unknown>, "sites" | "unreached" | "selectLate">> {
  const { where, nodes } = context.settings.target;
  if ((where ?? nodes) === undefined) return { sites: all };
  const parts = await askAll(all, readSelection);
  const members = parts.map((part) => ({ ...part, report: part.report?.members }));
  const unreached = parts.filter(({ gap }) => gap?.state === "unreached");
  const selectsAny = parts.some(({ report }) => report?.isSelected);
  const checkTarget = (checksConditions: boolean) => {
    requireKnownMembers(context, members);
    const mistyped = checksConditions ? findMistyped(context, members) : undefined;
    if (mistyped !== undefined) refuseOrWarn(context, mistyped);
  };
  // A target that selects nobody here may be meant for a cluster that is not reached.
  checkTarget(selectsAny || unreached.length === 0);
  if (unreached.length === 0 && !selectsAny) {
    throw new UsageError("the target names no member of any cluster; list-members shows them all");
  }
  return {
    sites: all.map((site, index) => withSelection(site, parts[index]!.report)),
    unreached,
    async selectLate(site) {
      const { cluster } = site;
      const selection = await readSelection(site.context!);
      const index = members.findIndex((each) => each.cluster === cluster);
      members[index] = { cluster, report: selection.members };
      checkTarget(selection.isSelected && !selectsAny);
      return withSelection(site, selection);
    },
  };
}

/** Raises `UnreachableError` if the daemon has not joined, and the target may mean members that it lacks. */
async function readSelection(context: CommandContext): Promise<Selection> {
  const [api, { target }] = [apiOf(context), context.settings];
  const members = await api.members();
  const isSelected = members.some((each) => each.runsGossipcheck && isTargeted(each, target));
  // A daemon that knows a second member has joined.
  if (!isSelected || (members.length === 1 && unknownName(target, members) !== undefined)) {
    const [unjoined] = unjoinedLines((await api.status(target)).unjoinedPeers);
    if (unjoined !== undefined) throw new UnreachableError(unjoined);
  }
  return { members, isSelected };
}

/** A site whose `-nodes` has only the patterns and the names of its own members, if those are known. */
function withSelection(site: Site, selection: Selection | undefined): Site {
  const { cluster, context } = site;
  if (selection?.isSelected === false) return { cluster };
  if (selection === undefined || context?.settings.target.nodes === undefined) return site;
  const { settings } = context;
  const known = new Set(selection.members.map(({ name }) => name));
  const nodes = settings.target.nodes!.filter((name) => isPattern(name) || known.has(name));
  const target = { ...settings.target, nodes };
  return { cluster, context: deriveContext(context, { settings: { ...settings, target } }) };
}

/** Whether a roll-out has stopped or not ended, or has more failures than `-max-failures` allows. */
function hasFailed({ nodes, counts, state }: BatchReport): boolean {
  const { unanswered, provisional, unreached, refused, skippedNodes } = counts;
  if (state === undefined || lacksNodes(state) || state.cancelled) return true;
  if (state.rollout?.stopped || unanswered + provisional + skippedNodes.expired > 0) return true;
  const failing = nodes.filter((node) =>
    node.state === "done" &&
    !node.results.every(({ outcome }) => isAtMostWarning(outcome))
  );
  return failing.length + unreached + refused > (state.rollout?.maxFailures ?? 0);
}

async function sendToCluster(
  { settings, print }: CommandContext,
  site: Site,
  dispatch: Dispatch,
  progress: JointProgress,
): Promise<ClusterPart<BatchReport>> {
  const { cluster } = site;
  const { output, quiet, rollout, strict, dryRun } = settings;
  // It has what has arrived, also if the daemon is lost.
  const builder = new ReportBuilder({ strict });
  let report: BatchReport | undefined;
  const { gap } = await attempt(site, async (context) => {
    const client: Requester = {
      async *request(...args) {
        for await (const reply of context.client.request(...args)) {
          addReply(builder, reply);
          if (reply.type === "accepted") progress.add(builder);
          yield reply;
        }
      },
    };
    const collector = {
      results(arrived: readonly ArrivedResults[]) {
        if (output !== "jsonl" || quiet || arrived.length === 0) return;
        progress.context.print(
          jsonLines(resultLines(arrived).map((line) => ({ cluster, ...line }))),
        );
      },
      report: (whole: BatchReport) => void (report = whole),
      output() {},
    };
    const live = context.live && rollout !== undefined;
    await dispatch(deriveContext(context, { client, collector, live }));
  });
  if (report === undefined) {
    return { cluster, gap, report: builder.batchId ? builder.report({ dryRun }) : undefined };
  }
  // The report comes after the last cluster, which may be hours away.
  if (rollout && output === "text" && !quiet && progress.context.terminal) {
    print(`${countLine(cluster, report, "member")}\n`);
  }
  return { cluster, report };
}

function resultLines(arrived: readonly ArrivedResults[]): object[] {
  return arrived.flatMap((each) => each.results.map((result) => resultRecord(result, each)));
}

/** Prints the report on all clusters. Returns the exit status. */
function printJoined(
  context: CommandContext,
  sites: readonly Site[],
  parts: readonly ClusterPart<BatchReport>[],
  elapsedMs: number,
): number {
  const { settings: { output, quiet }, color, terminal, columns, verbose, print } = context;
  const options = { color, terminal, columns, verbose, batchShown: !quiet };
  const noun = output === "text" && isForScreen(options) ? "member" : "node";
  const joined = joinReports(parts, { ...options, elapsedMs, noun });
  const format = reportFormat(output);
  const exitStatus = format.exitStatus?.(joined) ?? joined.exitStatus;
  if (quiet && joined.exitStatus === EXIT_STATUS.ok) return exitStatus;
  if (output === "json" || output === "jsonl") {
    print(formatOutput(output, jsonOutput(parts, quiet === true), options));
    return exitStatus;
  }
  print(format.write(joined, options));
  const late = parts.map(({ cluster, report, gap }, index) => ({
    cluster,
    lines: report && !gap && mayChange(report) && output === "text"
      ? [`late results are shown by: ${seeLater(sites[index]!.context!, report.batchId)}`]
      : [],
  }));
  for (const line of sharedLines(late)) print(`${line}\n`);
  return exitStatus;
}

function jsonOutput(parts: readonly ClusterPart<BatchReport>[], withResults: boolean): Output {
  const records = parts.map(({ report, ...part }) => {
    if (report === undefined) return part;
    const { batchId, nodes, verdict } = report;
    const arrived = nodes.flatMap((node) => node.state === "done" ? { ...node, batchId } : []);
    const lines = [
      ...withResults ? resultLines(arrived) : [],
      ...missingRecords(report),
      ...conflictResults(report),
    ];
    return { ...part, report: { verdict, document: reportRecord(report), lines } };
  });
  return { text: () => "", document: clustersRecord(records), lines: clustersLines(records) };
}

/** One progress line for the batches that run at once. A roll-out draws its own. */
class JointProgress {
  /** Prints above the line. */
  readonly context: CommandContext;
  readonly #builders = new Set<ReportBuilder>();
  readonly #line: ProgressLine;

  constructor(context: CommandContext) {
    const { live, clock, timers, columns, print, printError, settings } = context;
    const line = this.#line = new ProgressLine({
      live: live && !settings.quiet && settings.rollout === undefined,
      clock,
      timers,
      columns,
      write: printError,
      counts: () => sumCounts(Array.from(this.#builders, (builder) => builder.counts())),
      rollout: () => undefined,
    });
    this.context = deriveContext(context, {
      print: (text) => line.above(() => print(text)),
      printError: (text) => line.above(() => printError(text)),
    });
  }

  add(builder: ReportBuilder): void {
    const isFirst = this.#builders.size === 0;
    this.#builders.add(builder);
    if (isFirst) this.#line.start();
  }

  stop(): void {
    this.#line.stop();
  }
}
