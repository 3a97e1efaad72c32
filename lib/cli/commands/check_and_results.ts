/**
 * The commands `check` and `run` (send a batch and wait for its results) and `results` (shows a
 * batch, or lists batches).
 * @module
 */
import { encodeBody } from "../../batch/body.ts";
import type { Check, CheckResult } from "../../batch/check.ts";
import type { Target } from "../../batch/target.ts";
import type { RequestSource } from "../../api/client.ts";
import type { Reply } from "../../api/protocol.ts";
import { EXIT_STATUS, UnreachableError, UsageError } from "../../errors.ts";
import {
  ACTION_TIMEOUT_MAX_MS,
  ACTIONS_EXPIRE_DEFAULT_MS,
  BATCH_EXPIRES_DEFAULT_MS,
} from "../../limits.ts";
import { missingLines, owedLines, unjoinedLines } from "../../status/text/batch_status.ts";
import { type BatchReport, BatchView, lacksNodes, owedNodes } from "../../status/batch_report.ts";
import { type NodeResults, nodeResults } from "../../status/node_results.ts";
import type { OutputEvent } from "../../status/report_format.ts";
import { outputNamed } from "../../status/formats/registry.ts";
import { printable } from "../../printable.ts";
import { batchRequest, signerOf } from "../signed_submission.ts";
import { ProgressLine } from "../progress_line.ts";
import { readChecks } from "./check_file.ts";
import type { CommandContext } from "./context.ts";
import { failedTarget } from "./failed_of.ts";
import { batchIdOf, cancelCommand, seeLater } from "./find_batch.ts";
import { ask, follow, silent } from "./daemon_replies.ts";

/** A command of `run` is ended so long before `-timeout` that its nodes can still report. */
const REPORT_MS = 2_000;

/** Sends the checks of the files, as `sendChecks` does. */
export async function check(context: CommandContext): Promise<number> {
  const checks = await readChecks(context);
  return checks === undefined ? EXIT_STATUS.usage : await sendChecks(context, checks);
}

/** The command `run`: sends a check that runs the command and shows its output. */
export async function run(context: CommandContext): Promise<number> {
  const { words = [], isPlugin, timeoutMs, dryRun } = context.settings;
  if (words.join("").trim() === "") throw new UsageError("the command of run is blank");
  const fields = {
    command: words.length === 1 ? words[0]! : words,
    ...(isPlugin && { plugin: true }),
    output: true,
  };
  const skip = dryRun ? { skip: true } : {};
  const beforeMs = Math.max(Math.ceil(timeoutMs / 2), timeoutMs - REPORT_MS);
  const endMs = Math.min(beforeMs, ACTION_TIMEOUT_MAX_MS);
  return await sendChecks(context, [
    { name: "command", type: "command", fields, actionTimeoutMs: endMs, timeoutMs: endMs, ...skip },
  ]);
}

/** Sends checks and, without `-no-wait`, waits for their results. Returns the exit status. */
async function sendChecks(context: CommandContext, checks: readonly Check[]): Promise<number> {
  const { settings } = context;
  const { failedOf } = settings;
  const chosen = failedOf === undefined ? settings : await failedTarget(context, failedOf);
  if ("exitStatus" in chosen) return chosen.exitStatus;
  const request = await checkRequest(context, { checks, target: chosen.target });
  if (settings.wait) {
    const names = checks.map(({ name }) => name);
    return await showBatch(context, { request, checks: names, follows: true });
  }
  return await send(context, request);
}

/**
 * Sends a batch without waiting for results; names the members that cannot get it now. Returns the exit
 * status, which is that of a batch without their results if there are any.
 */
async function send(context: CommandContext, request: RequestSource): Promise<number> {
  const accepted = await ask(context, { request, reply: "accepted" });
  if (accepted === undefined) return interruptedEarly(context);
  const { batchId, state } = accepted;
  const missing = (accepted.missing ?? []).map(nodeResults);
  const format = outputNamed(context.settings.output);
  const sent = { type: "sent", batchId, missing, ...(state && { state }) } as const;
  context.print(format.write(sent, context));
  const lines = [
    ...missingLines(missing),
    ...owedLines(owedNodes(missing, state), state),
    ...unjoinedLines(state?.unjoinedPeers),
  ];
  for (const line of lines) context.printError(`gcheck: ${line}\n`);
  const isWhole = missing.every((node) => node.state !== "unreached") &&
    (state === undefined || !lacksNodes(state));
  return isWhole ? EXIT_STATUS.ok : EXIT_STATUS.unanswered;
}

/** Lists batches, or shows the one whose id begins with the argument. Returns the exit status. */
export async function results(context: CommandContext): Promise<number> {
  const { argument } = context.settings;
  if (argument !== undefined) {
    const batchId = await batchIdOf(context, argument);
    if (batchId === undefined) return EXIT_STATUS.interrupted;
    const wait = context.settings.waitsForMissing ? { wait: true } : {};
    const request = { type: "results", batchId, ...wait } as const;
    return await showBatch(context, { request, checks: [], follows: false });
  }
  const reply = await ask(context, { request: { type: "batches" }, reply: "batches" });
  if (reply === undefined) return EXIT_STATUS.interrupted;
  const format = outputNamed(context.settings.output);
  const { batches } = reply;
  context.print(format.write({ type: "batches", batches, nowMs: context.clock.wallMs() }, context));
  return EXIT_STATUS.ok;
}

/** Builds the request; encodes the checks, once. */
async function checkRequest(
  context: CommandContext,
  { checks, target }: { readonly checks: readonly Check[]; readonly target: Target },
): Promise<RequestSource> {
  const { limit, rollout, expiresInMs, wait, aliveOnly, command, dryRun } = context.settings;
  const body = encodeBody({ type: dryRun ? "dry_run" : "checks", checks });
  // A node that returns later should not repair or change anything unexpectedly.
  const acts = command === "run" || checks.some(({ action }) => action !== undefined);
  const defaultMs = acts ? ACTIONS_EXPIRE_DEFAULT_MS : BATCH_EXPIRES_DEFAULT_MS;
  return batchRequest({
    order: { type: "unsigned", body, target, expiresInMs: expiresInMs ?? defaultMs },
    ...(limit === undefined ? {} : { limit }),
    ...(rollout === undefined ? {} : { rollout }),
    ...(aliveOnly ? { aliveOnly } : {}),
    wait,
  }, await signerOf(context));
}

interface Shown {
  readonly request: RequestSource;
  /** Whether to wait until the batch is complete (`check`), or only look it up (`results`). */
  readonly follows: boolean;
  /** The names of the checks; empty if they are not known. */
  readonly checks: readonly string[];
}

async function showBatch(context: CommandContext, shown: Shown): Promise<number> {
  const { clock, timers, live, printError } = context;
  const view = new BatchView({ checks: shown.checks, strict: context.settings.strict });
  const format = outputNamed(context.settings.output);
  const startMs = clock.nowMs();
  let batchId: string | undefined;
  const line = new ProgressLine({
    ...{ live, clock, timers },
    write: printError,
    counts: () => view.counts(),
    rollout: () => view.state?.rollout,
  });
  const take = (reply: Reply) => {
    if (reply.type === "accepted") {
      batchId = reply.batchId;
      view.expect(reply.nodes);
      if (shown.follows || context.settings.waitsForMissing) line.start();
    } else if (reply.type === "state") {
      view.setState(reply.state);
    } else if (reply.type === "progress") {
      const text = reply.members.map(nodeResults).map((progress) => {
        const results = view.update(progress);
        if (results === undefined || batchId === undefined) return "";
        return format.write(answeredEvent(progress, { batchId, results }), context);
      }).join("");
      if (text !== "") context.print(text);
    }
  };
  let end;
  try {
    end = await follow(context, { request: shown.request, take });
  } catch (error) {
    if (!(error instanceof UnreachableError) || batchId === undefined) throw error;
    const see = seeLater(context, batchId);
    const message = `batch ${batchId} was sent, but the daemon stopped answering; ` +
      `when it is up again run "${see}": ${error.message}`;
    throw new UnreachableError(message, { cause: error, reason: error.reason });
  } finally {
    line.stop();
  }
  if (batchId === undefined) {
    if (end === "interrupted") return interruptedEarly(context);
    throw silent(context);
  }
  const see = seeLater(context, batchId);
  if (end === "interrupted") {
    const how = `show it with "${see}", cancel it with "${cancelCommand(context, batchId)}"`;
    printError(`gcheck: interrupted; batch ${printable(batchId)} continues: ${how}\n`);
    return EXIT_STATUS.interrupted;
  }
  const elapsed = shown.follows ? { elapsedMs: clock.nowMs() - startMs } : {};
  const report = view.report({ batchId, ...elapsed });
  const hint = mayChange(report) ? { seeLater: see } : {};
  const event = { type: "report", report, showPassing: false, ...hint } as const;
  const { dryRun } = context.settings;
  context.print(format.write({ ...event, ...(dryRun && { dryRun }) }, context));
  return report.exitStatus;
}

function answeredEvent(
  progress: NodeResults,
  { batchId, results }: { readonly batchId: string; readonly results: readonly CheckResult[] },
): OutputEvent {
  const { provisional = false } = progress.state === "done" ? progress : {};
  return { type: "answered", batchId, node: progress.node, results, provisional };
}

/** Whether the daemon may have more results later; another one than the origin never has. */
function mayChange({ counts, state }: BatchReport): boolean {
  const { nodes, unreached, unanswered, provisional } = counts;
  return state?.partial !== true && (nodes === 0 || unreached + unanswered + provisional > 0);
}

/** Before the daemon accepts the batch, the client does not know whether it will run. */
function interruptedEarly(context: CommandContext): number {
  const see = seeLater(context, undefined);
  context.printError(
    `gcheck: interrupted before the daemon accepted the batch: see whether it has it with "${see}"\n`,
  );
  return EXIT_STATUS.interrupted;
}
