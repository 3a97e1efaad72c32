/**
 * The commands that send a batch, on several clusters: a batch for each, and one report.
 * @module
 */
import { addReply } from "../../daemon/api/batch_replies.ts";
import { EXIT_CODE, UsageError } from "../../base/errors.ts";
import { isAtMostWarning } from "../../model/check.ts";
import { type BatchReport, mayChange, ReportBuilder } from "../../model/views/batch_report.ts";
import { type ClusterPart, sharedLines } from "../../model/views/clusters/cluster_part.ts";
import { clustersLines, clustersRecord } from "../../model/views/clusters/cluster_records.ts";
import { countLine, joinReports, sumCounts } from "../../model/views/clusters/joined_report.ts";
import { reportFormat } from "../../model/views/formats/registry.ts";
import {
  conflictResults,
  jsonLines,
  missingRecords,
  reportRecord,
  resultRecord,
} from "../../model/views/records/json_records.ts";
import type { ArrivedResults } from "../../model/views/report_format.ts";
import { isForScreen } from "../../model/views/text/blocks.ts";
import { lacksNodes } from "../../model/views/verdict.ts";
import { collectingMistakes, invalidChecks, readChecks } from "../commands/check_file.ts";
import type { ContextOf, ContextWith, Requester } from "../commands/context.ts";
import { seeLater } from "../commands/batches/find_batch.ts";
import { formatOutput, type Output } from "../output.ts";
import { ProgressLine } from "../progress_line.ts";
import { changeClusters, type ChangeCollector } from "./changes.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { listSites, type Site } from "./each_cluster.ts";
import type { ChangePlanner } from "../commands/planned_change.ts";
import { changeWithOutputs, printOutputs } from "./outputs.ts";
import { selectSites } from "./selection.ts";

/** Sends the batch to each cluster. Returns the exit code. */
export async function sendToClusters(
  context: ContextOf<"check" | "run" | "copy" | "reboot" | "patch">,
  planner: ChangePlanner,
): Promise<number> {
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
  if (command === "check" && await readChecks(collectingMistakes(context, [])) === undefined) {
    return invalidChecks(context);
  }
  const progress = new JointProgress(context);
  const plan = { ...await selectSites(context, listSites(progress.context)), planner };
  if (!wait) {
    const layOut = (cluster: string, text: string) => `${cluster}: ${text}`;
    return printOutputs(context, await changeWithOutputs(context, plan, layOut), layOut);
  }
  const startMs = clock.nowMs();
  const parts = await changeClusters(context, {
    ...plan,
    collect: (own) => collectReport(context, own, progress),
    stopsAt: rollout && hasFailed,
  }).finally(() => progress.stop());
  return printJoined(context, plan.sites, parts, clock.nowMs() - startMs);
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

function collectReport(
  { settings, print }: ContextWith<"dryRun" | "quiet" | "rollout" | "strict">,
  context: ContextWith<"dryRun" | "quiet" | "rollout" | "strict">,
  progress: JointProgress,
): ChangeCollector<BatchReport> {
  const cluster = context.settings.cluster!;
  const { output, quiet, rollout, strict, dryRun } = settings;
  // Collects the results separately, so that they can be shown even if the connection to the daemon is lost.
  const builder = new ReportBuilder({ strict });
  let report: BatchReport | undefined;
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
    report: (whole: BatchReport) => {
      report = whole;
    },
    output() {},
  };
  const live = context.live && rollout !== undefined;
  const finish = ({ gap }: ClusterPart<number>) => {
    if (report === undefined) {
      return { cluster, gap, report: builder.batchId ? builder.report({ dryRun }) : undefined };
    }
    // Print a summary now, because the full report comes only after the last cluster, which may take hours.
    if (rollout && output === "text" && !quiet && progress.context.terminal) {
      print(`${countLine(cluster, report, "member")}\n`);
    }
    return { cluster, report };
  };
  return { context: deriveContext(context, { client, collector, live }), finish };
}

function resultLines(arrived: readonly ArrivedResults[]): object[] {
  return arrived.flatMap((each) => each.results.map((result) => resultRecord(result, each)));
}

/** Prints the report on all clusters. Returns the exit code. */
function printJoined(
  context: ContextWith<"quiet" | "showsFiles">,
  sites: readonly Site[],
  parts: readonly ClusterPart<BatchReport>[],
  elapsedMs: number,
): number {
  const { settings: { output, quiet, showsFiles }, color, terminal, columns, verbose, print } =
    context;
  const options = { color, terminal, columns, verbose, showsFiles, batchShown: !quiet };
  const onScreen = output === "text" && isForScreen(options) &&
    { noun: "member", omitsDown: true, nowMs: context.clock.wallMs() };
  const joined = joinReports(parts, { ...options, elapsedMs, ...onScreen });
  const format = reportFormat(output);
  const exitCode = format.exitCode?.(joined) ?? joined.exitCode;
  if (quiet && joined.exitCode === EXIT_CODE.ok) return exitCode;
  if (output === "json" || output === "jsonl") {
    print(formatOutput(output, jsonOutput(parts, quiet === true), options));
    return exitCode;
  }
  print(format.write(joined, options));
  const late = parts.map(({ cluster, report, gap }, index) => ({
    cluster,
    lines: report && !gap && mayChange(report) && output === "text"
      ? [`late results are shown by: ${seeLater(sites[index]!.context!, report.batchId)}`]
      : [],
  }));
  for (const line of sharedLines(late)) print(`${line}\n`);
  return exitCode;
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
  readonly context: ContextWith<"dryRun" | "quiet" | "rollout">;
  readonly #builders = new Set<ReportBuilder>();
  readonly #line: ProgressLine;

  constructor(context: ContextWith<"dryRun" | "quiet" | "rollout">) {
    const { live, clock, timers, columns, print, printError, settings } = context;
    const line = new ProgressLine({
      live: live && !settings.quiet && settings.rollout === undefined,
      clock,
      timers,
      columns,
      write: printError,
      counts: () => sumCounts(Array.from(this.#builders, (builder) => builder.counts())),
      rollout: () => undefined,
      isDryRun: settings.dryRun,
    });
    this.#line = line;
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
