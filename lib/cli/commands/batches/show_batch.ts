/**
 * Follows a batch at the daemon: streams its results, draws the progress line, prints its report.
 * @module
 */
import { addReply, requireParts } from "../../../daemon/api/batch_replies.ts";
import type { RequestSource } from "../../../daemon/api/client.ts";
import type { Check } from "../../../model/check.ts";
import { UnreachableError } from "../../../base/errors.ts";
import { STAGE_DELAY_MAX_MS } from "../../../base/limits.ts";
import { printable } from "../../../base/printable.ts";
import { type BatchReport, mayChange, ReportBuilder } from "../../../model/views/batch_report.ts";
import type { NodeProgress } from "../../../model/views/read_model.ts";
import { describePhase } from "../../../model/views/text/phases.ts";
import { batchLine } from "../../../model/views/text/summary.ts";
import { runLimitMs } from "../../patience.ts";
import { printReport, printResults } from "../../output.ts";
import { ProgressLine } from "../../progress_line.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { follow, makeTimeoutError } from "../daemon_replies.ts";
import { warnOfCaveats } from "./caveats.ts";
import { cancelCommand, seeLater } from "./find_batch.ts";
import { pauseAfterInterrupt } from "./pause.ts";
import { warnOfSkippedChecks } from "./skipped_checks.ts";
import { skipsValidate } from "./unvalidated.ts";
import { WaitNotices } from "./wait_notices.ts";
import { Interrupted } from "../interrupted.ts";
import { followedText, offerToCancel } from "./following.ts";
import { listArtifacts } from "../../../model/artifact.ts";

/**
 * Sends a `check` or `results` request and shows the batch. `sentChecks` are its checks if
 * the request sends the batch. Returns the exit code.
 */
export async function showBatch(
  context: ContextWith<"dryRun" | "follows" | "strict" | "validateCommand">,
  request: RequestSource,
  sentChecks?: readonly Check[],
  onReport?: (report: BatchReport) => void,
): Promise<number> {
  const { clock, settings: { strict, dryRun } } = context;
  const sends = sentChecks !== undefined;
  const checks = sentChecks?.map(({ name }) => name) ?? [];
  const builder = new ReportBuilder({ checks, strict });
  const startMs = clock.nowMs();
  const { batchShown, followed } = await streamResults(context, request, builder, sentChecks)
    .catch(async (error) => {
      throw error instanceof Interrupted ? await interruptionOf(context, builder) : error;
    });
  if (builder.batchId === undefined) throw makeTimeoutError(context);
  const see = seeLater(context, builder.batchId);
  const report = builder.report(sends ? { elapsedMs: clock.nowMs() - startMs, dryRun } : {});
  onReport?.(report);
  const { command, target } = context.settings;
  if (command === "results") requireParts(report, target.nodes, "flag -nodes");
  // No warning with a collector: it sees only one of several clusters, or the checks of `facts`, which are
  // meant to be skipped.
  const skipped = sends && command === "check" && !context.collector &&
    warnOfSkippedChecks(report.nodes, sentChecks);
  if (skipped) warn(context, skipped);
  if (sends && command === "check") warnOfCaveats(context, report.nodes);
  const later = mayChange(report) ? { seeLater: see } : {};
  if (report.isCompared) {
    const { batchId, nodes } = report;
    printResults(
      context,
      nodes.flatMap((node) => node.state === "done" ? { ...node, batchId } : []),
    );
  }
  const isUnvalidated = dryRun && sends && context.terminal &&
    skipsValidate(report, sentChecks, context.settings.validateCommand !== undefined);
  const shown = { ...later, batchShown, isUnvalidated };
  return printReport(context, withoutShownOutput(report, followed), shown);
}

/** What was printed during the wait. */
interface Streamed {
  readonly batchShown: boolean;
  /** The nodes whose output was printed whole. */
  readonly followed: ReadonlySet<string>;
}

/** The context of a command that waits for the end of a roll-out, unless `-timeout` is given. */
export function untilRolloutEnds(context: CommandContext): CommandContext {
  const { settings } = context;
  if (settings.waitsForMissing) return context;
  const timeoutMs = STAGE_DELAY_MAX_MS;
  return { ...context, settings: { ...settings, timeoutMs, waitsForMissing: true } };
}

/** Adds the daemon's replies to `builder`; prints what can be shown at once. */
async function streamResults(
  context: ContextWith<"dryRun" | "quiet">,
  request: RequestSource,
  builder: ReportBuilder,
  sentChecks: readonly Check[] | undefined,
): Promise<Streamed> {
  const { live, clock, timers, printError } = context;
  const { command, target, output, quiet, timeoutMs, waitsForMissing: hasTimeout } =
    context.settings;
  const sends = sentChecks !== undefined;
  const isText = output === "text";
  const limitMs = runLimitMs(sentChecks ?? []);
  const patienceMs = () => timeoutMs + (builder.isRunning ? limitMs : 0);
  const followed = new Set<string>();
  let batchShown = false;
  const nodes = command === "results" ? target.nodes : undefined;
  const pulls = live && !quiet && listArtifacts(sentChecks ?? []).length > 0
    ? (await import("../upload.ts")).watchPulls(context, sentChecks!)
    : undefined;
  const line = new ProgressLine({
    details: pulls?.lines,
    live: live && !context.settings.quiet,
    clock,
    timers,
    write: printError,
    counts: () => builder.counts(),
    rollout: () => builder.state?.rollout,
    isDryRun: context.settings.dryRun,
    columns: context.columns,
  });
  try {
    using waits = new WaitNotices(timers, (text) => line.above(() => printError(text)));
    await follow(context, request, (reply) => {
      const arrived = addReply(builder, reply, nodes);
      if (isText || arrived.length === 0) printResults(context, arrived);
      else line.above(() => printResults(context, arrived));
      if (reply.type === "accepted") reply.warnings?.forEach((each) => warn(context, each));
      if (reply.type === "accepted" && (sends || hasTimeout)) line.start();
      // The first state follows `accepted` at once, and names the signer.
      if (reply.type === "state" && sends && isText && !quiet && !batchShown) {
        batchShown = true;
        line.above(() => context.print(`${batchLine(builder.report()).join("")}\n`));
      }
      if (reply.type === "progress" && !quiet && (sends || hasTimeout)) {
        for (const each of reply.members) line.setPhase(each.node, ...findPhase(each, command));
        waits.add(reply.members);
      }
      if (reply.type !== "lines") return;
      line.above(() => (isText ? context.print : printError)(followedText(reply)));
      if (reply.complete && isText) followed.add(reply.node);
    }, sends && !hasTimeout ? patienceMs : undefined);
    return { batchShown, followed };
  } catch (error) {
    const { batchId } = builder;
    if (!(error instanceof UnreachableError) || batchId === undefined) throw error;
    // The advice for a lost connection would run the batch twice.
    const cause = error.message.replace(/; try again$/, "");
    const message = `batch ${batchId} was sent, but the daemon stopped answering; ` +
      `when it is up again run "${seeLater(context, batchId)}": ${cause}`;
    throw new UnreachableError(message, { cause: error, reason: error.reason });
  } finally {
    line.stop();
    pulls?.stop();
  }
}

/** The phase of a member that is running the batch, and its duration if the origin knows that. */
function findPhase(progress: NodeProgress, command: string): [phase?: string, ageMs?: number] {
  if (progress.state !== "running") return [];
  if (progress.waitsFor !== undefined) return ["waiting"];
  const told = describePhase(progress);
  if (told !== undefined) return [told, progress.phaseMs];
  return [progress.awayMs && command === "reboot" ? "rebooting" : "running"];
}

/** Says what becomes of the batch after Control-C. A roll-out may be paused first, and a followed command cancelled. */
async function interruptionOf(
  context: ContextWith<"follows">,
  { batchId, state }: ReportBuilder,
): Promise<Interrupted> {
  if (batchId === undefined) return new Interrupted(interruptedEarly(context));
  const paused = await pauseAfterInterrupt(context, batchId, state);
  const continues = `batch ${printable(batchId)} continues: show it with ` +
    `"${seeLater(context, batchId)}", cancel it with "${cancelCommand(context, batchId)}"`;
  const message = `interrupted; ${paused ?? continues}`;
  const { interactive, collector, settings: { follows } } = context;
  if (!follows || !interactive || collector) return new Interrupted(message);
  // A second Control-C exits at once, so the message precedes the question.
  context.printError(`gcheck: ${message}\n`);
  return new Interrupted(await offerToCancel(context, batchId));
}

/** The message of a Control-C before the daemon's first reply, when the batch may or may not run. */
export function interruptedEarly(context: CommandContext): string {
  const see = seeLater(context, undefined);
  return `interrupted before the daemon accepted the batch: to see whether it was sent, run "${see}"`;
}

/** The report without the outputs of the nodes whose lines were all shown. */
function withoutShownOutput(report: BatchReport, shown: ReadonlySet<string>): BatchReport {
  const nodes = report.nodes.map((node) =>
    node.state === "done" && shown.has(node.node)
      ? { ...node, results: node.results.map(({ output: _, ...result }) => result) }
      : node
  );
  return { ...report, nodes };
}
