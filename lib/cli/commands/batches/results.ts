/**
 * The commands `results` and `resume`: list batches, or show the results of one.
 * @module
 */
import { EXIT_CODE } from "../../../base/errors.ts";
import { batchRecord } from "../../../model/views/records/json_records.ts";
import type { BatchInfo } from "../../../model/views/read_model.ts";
import { batchesText } from "../../../model/views/text/batches.ts";
import { type Output, printOutput } from "../../output.ts";
import { warn } from "../../safety_checks.ts";
import { sinceTimeMs } from "../../../model/views/since.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { listFailed } from "./failed_of.ts";
import { batchIdOf, findResults, pauseCommand } from "./find_batch.ts";
import { requireKnownNames } from "../members/list_members.ts";
import { showBatch, untilRolloutEnds } from "./show_batch.ts";
import { printable } from "../../../base/printable.ts";
import { sendAhead } from "../send_ahead.ts";
import { isPlanStep } from "../../../model/views/records/plan_steps.ts";

/** Lists batches, or shows the one whose id begins with the argument. Returns the exit code. */
export async function results(context: ContextOf<"results">): Promise<number> {
  const { argument, waitsForMissing, since, target: { nodes } } = context.settings;
  if (argument !== undefined && waitsForMissing) {
    const batchId = await batchIdOf(context, argument);
    return await showBatch(context, { type: "results", batchId, wait: true });
  }
  if (argument !== undefined) {
    const { batchId, context: found } = await findResults(context, argument);
    return await showBatch(found, { type: "results", batchId });
  }
  const ahead = sendAhead(context, (api) => nodes && api.members());
  const nowMs = context.clock.wallMs();
  const filter = { ...(since && { sinceMs: sinceTimeMs(since, nowMs) }), ...(nodes && { nodes }) };
  const reply = await apiOf(context).ask({ type: "batches", ...filter });
  if (nodes !== undefined && reply.batches.length === 0) {
    const members = await apiOf(ahead).members();
    requireKnownNames({ nodes }, members);
  }
  printOutput(context, batchesOutput(reply.batches, nowMs));
  if (reply.more && (since !== undefined || context.terminal)) {
    const hint = since === undefined ? "-since" : "-nodes";
    const listed = `only the newest ${reply.batches.length} batches are listed`;
    context.printError(`gcheck: ${listed}: ${hint} can select older ones\n`);
  }
  return EXIT_CODE.ok;
}

/** The output of `results` without an id. `nowMs` is the present Unix time. */
export function batchesOutput(batches: readonly BatchInfo[], nowMs: number): Output {
  const lines = batches.map(batchRecord);
  return {
    text: (options) =>
      batchesText(
        batches.filter((_, at) => options.verbose || !isPlanStep(lines[at]!)),
        nowMs,
        options,
      ),
    document: { batches: lines },
    lines,
  };
}

/** Resumes the roll-out whose id begins with the argument, and shows it. Returns the exit code. */
export async function resume(context: ContextOf<"resume">): Promise<number> {
  const { batchId, context: found } = await findResults(context, context.settings.argument ?? "");
  const failed = await listFailed(found, batchId);
  await apiOf(context).ask({ type: "resume", batchId });
  if (failed !== "") {
    const pause = pauseCommand(context, batchId);
    warn(
      context,
      `the roll-out has failed on ${failed}, and continues without checking that this is fixed; ` +
        `"${pause}" starts no further stage`,
    );
  }
  if (context.settings.wait) {
    return await showBatch(untilRolloutEnds(context), { type: "results", batchId, wait: true });
  }
  printOutput(context, {
    text: () => `${printable(batchId)}\n`,
    document: { batch: batchId, resumed: true },
  });
  return EXIT_CODE.ok;
}
