/**
 * Follows a batch at the daemon: streams its results, draws the progress line, prints its report.
 * @module
 */
import { addReply, replyAbout } from "../../api/batch_replies.ts";
import type { RequestSource } from "../../api/client.ts";
import { isPattern } from "../../batch/node_patterns.ts";
import type { Target } from "../../batch/target.ts";
import { EXIT_STATUS, UnreachableError, UsageError } from "../../errors.ts";
import { printable } from "../../printable.ts";
import { type BatchReport, mayChange, ReportBuilder } from "../../status/batch_report.ts";
import { printReport, printResults } from "../output.ts";
import { ProgressLine } from "../progress_line.ts";
import type { CommandContext } from "./context.ts";
import { follow, silent, type WaitEnd } from "./daemon_replies.ts";
import { cancelCommand, seeLater } from "./find_batch.ts";

/**
 * Sends a `check` or `results` request and shows the batch. `sentChecks` are the names of its checks
 * if the request sends the batch. Returns the exit status.
 */
export async function showBatch(
  context: CommandContext,
  request: RequestSource,
  sentChecks?: readonly string[],
): Promise<number> {
  const { clock, settings: { strict, dryRun, waitsForMissing } } = context;
  const sends = sentChecks !== undefined;
  const builder = new ReportBuilder({ checks: sentChecks ?? [], strict });
  const startMs = clock.nowMs();
  const end = await streamResults(context, request, builder, { waits: sends || waitsForMissing });
  const { batchId } = builder;
  if (batchId === undefined) {
    if (end === "interrupted") return interruptedEarly(context);
    throw silent(context);
  }
  const see = seeLater(context, batchId);
  if (end === "interrupted") {
    const how = `show it with "${see}", cancel it with "${cancelCommand(context, batchId)}"`;
    context.printError(`gcheck: interrupted; batch ${printable(batchId)} continues: ${how}\n`);
    return EXIT_STATUS.interrupted;
  }
  const report = builder.report(sends ? { elapsedMs: clock.nowMs() - startMs, dryRun } : {});
  if (context.settings.command === "results") requireParts(context.settings.target, report);
  return printReport(context, report, mayChange(report) ? { seeLater: see } : {});
}

/** Raises `UsageError` if `-nodes` names a member that has no part in a stored batch. */
function requireParts({ nodes = [] }: Target, { batchId, state, nodes: parts }: BatchReport): void {
  if (state === undefined || state.partial) return;
  const known = new Set([...parts.map(({ node }) => node), ...state.left ?? []]);
  const unknown = nodes.find((name) => !isPattern(name) && !known.has(name));
  if (unknown === undefined) return;
  throw new UsageError(
    `flag -nodes: batch ${batchId} was not for ${
      JSON.stringify(unknown)
    }: leave the flag out to see its members`,
  );
}

/** Adds the daemon's replies to `builder`; draws the progress line if the request `waits`. */
async function streamResults(
  context: CommandContext,
  request: RequestSource,
  builder: ReportBuilder,
  { waits }: { readonly waits: boolean },
): Promise<WaitEnd> {
  const { live, clock, timers, printError } = context;
  const { command, target } = context.settings;
  const nodes = command === "results" ? target.nodes : undefined;
  const line = new ProgressLine({
    live: live && !context.settings.quiet,
    clock,
    timers,
    write: printError,
    counts: () => builder.counts(),
    rollout: () => builder.state?.rollout,
  });
  try {
    return await follow(context, request, (reply) => {
      printResults(context, addReply(builder, nodes ? replyAbout(nodes, reply) : reply));
      if (reply.type === "accepted" && waits) line.start();
    });
  } catch (error) {
    const { batchId } = builder;
    if (!(error instanceof UnreachableError) || batchId === undefined) throw error;
    const message = `batch ${batchId} was sent, but the daemon stopped answering; ` +
      `when it is up again run "${seeLater(context, batchId)}": ${error.message}`;
    throw new UnreachableError(message, { cause: error, reason: error.reason });
  } finally {
    line.stop();
  }
}

/** Reports a Control-C before the daemon's first reply, when the batch may or may not run. */
export function interruptedEarly(context: CommandContext): number {
  const see = seeLater(context, undefined);
  context.printError(
    `gcheck: interrupted before the daemon accepted the batch: see whether it has it with "${see}"\n`,
  );
  return EXIT_STATUS.interrupted;
}
