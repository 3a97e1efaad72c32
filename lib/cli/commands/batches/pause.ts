/**
 * The command `pause ID`, Control-C during a roll-out, and the warning about a short `-expires`.
 * @module
 */
import { resolveAmount } from "../../../model/amount.ts";
import type { Check } from "../../../model/check.ts";
import { resolveRollout, stageCount } from "../../../model/stage_sizes.ts";
import type { Target } from "../../../model/target.ts";
import { formatDuration } from "../../../base/duration.ts";
import { EXIT_CODE, GossipcheckError } from "../../../base/errors.ts";
import { CHECK_TIMEOUT_MS } from "../../../base/limits.ts";
import { printable } from "../../../base/printable.ts";
import type { BatchState } from "../../../model/views/read_model.ts";
import { printOutput } from "../../output.ts";
import type { CommandContext, ContextOf, ContextWith } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { batchIdOf, cancelCommand, resumeCommand } from "./find_batch.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { proseText } from "../../../model/views/text/wrap.ts";

/** Pauses the roll-out whose id begins with the argument. Returns the exit code. */
export async function pause(context: ContextOf<"pause">): Promise<number> {
  const batchId = await batchIdOf(context, context.settings.argument ?? "");
  await apiOf(context).ask({ type: "pause", batchId });
  printOutput(context, {
    // Wrap only the first line. The other lines contain commands to copy.
    text: (options) =>
      pausedText(context, batchId).replace(/.*/, (line) => proseText(line, options)),
    document: { batch: batchId, paused: true },
  });
  return EXIT_CODE.ok;
}

/**
 * After Control-C: pauses a roll-out that a person has started or resumed. Returns a text that says
 * how to continue; undefined if the batch continues.
 */
export async function pauseAfterInterrupt(
  context: CommandContext,
  batchId: string,
  state: BatchState | undefined,
): Promise<string | undefined> {
  const { interactive, settings: { command }, printError } = context;
  if (!interactive || command === "results" || state?.rollout === undefined) return undefined;
  const uninterrupted = { ...context, interrupted: new AbortController().signal };
  try {
    await apiOf(uninterrupted).ask({ type: "pause", batchId });
  } catch (error) {
    if (!(error instanceof GossipcheckError)) throw error;
    printError(`gcheck: not paused: ${printable(error.message)}\n`);
    return undefined;
  }
  return pausedText(context, batchId).trimEnd();
}

function pausedText(context: CommandContext, batchId: string): string {
  return `roll-out ${
    printable(batchId)
  } is paused: running members finish, and no further stage starts\n` +
    `continue it with: ${resumeCommand(context, batchId)}\n` +
    `end it with:      ${cancelCommand(context, batchId)}\n`;
}

/**
 * Warns if the batch could expire before its last stage starts, assuming that each stage takes its
 * maximum.
 */
export async function warnOfExpiry(
  context: ContextWith<"expiresInMs" | "limit" | "rollout">,
  checks: readonly Check[],
  target: Target,
): Promise<void> {
  const { rollout: options, limit, expiresInMs } = context.settings;
  if (options === undefined || !expiresInMs) return;
  const selected = (await apiOf(context).members())
    .filter((member) => member.runsGossipcheck && member.state !== "left")
    .filter((member) => isTargeted(member, target)).length;
  const total = limit === undefined ? selected : resolveAmount(limit, selected);
  if (total === 0) return;
  const stages = stageCount(resolveRollout(options, total), total);
  const stageMs = (options.delayMs ?? 0) + Math.max(...checks.map(longestMs));
  if ((stages - 1) * stageMs < expiresInMs) return;
  context.printError(
    `gcheck: warning: -expires ${formatDuration(expiresInMs)} may end the roll-out early: it has ` +
      `${stages} stages of up to ${
        formatDuration(stageMs)
      }; leave -expires out to run it to its end\n`,
  );
}

function longestMs({ timeoutMs = CHECK_TIMEOUT_MS, action, actionTimeoutMs }: Check): number {
  return action === undefined ? timeoutMs : actionTimeoutMs;
}
