/**
 * Runs a batch on some members, and collects its results without printing them.
 * @module
 */
import { addReply } from "../../daemon/api/batch_replies.ts";
import { type BatchBody, encodeBody } from "../../model/body.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import { ReportBuilder } from "../../model/views/batch_report.ts";
import { BATCH_LABEL } from "../../model/views/node_results.ts";
import { runLimitMs } from "../patience.ts";
import { batchRequest, type Signer } from "../signed_submission.ts";
import type { CommandContext } from "../commands/context.ts";
import { follow, makeTimeoutError } from "../commands/daemon_replies.ts";

/** A member that returns later than this does not run the batch: nobody waits for its results. */
const EXPIRES_MS = 300_000;

/** The results of one member, by check. A refusal of the whole batch is under `BATCH_LABEL`. */
export type ResultsByCheck = ReadonlyMap<string, CheckResult>;

/** Checks for some members. */
export interface MemberOrder {
  readonly checks: readonly Check[];
  readonly nodes: readonly string[];
  readonly signer: Signer | undefined;
}

/** Like `runOn`, but as a dry run. `showsFiles` asks for diffs, which requires an admin token. */
export function dryRunOn(
  context: CommandContext,
  { showsFiles = false, isRollback = false, ...order }:
    & MemberOrder
    & Partial<Record<"showsFiles" | "isRollback", boolean>>,
): Promise<Map<string, ResultsByCheck>> {
  return runOn(context, order, { type: "dry_run", checks: order.checks, showsFiles, isRollback });
}

/** Like `dryRunOn` with `showsFiles`. Sends the checks only to the members that have not stored them. */
export async function dryRunStoredOn(
  context: CommandContext,
  order: MemberOrder,
  stored: { readonly schedule: string; readonly digest: string },
): Promise<Map<string, ResultsByCheck>> {
  const answers = await runOn(context, order, { type: "stored_dry_run", ...stored });
  const nodes = order.nodes.filter((node) => answers.get(node)?.has(BATCH_LABEL));
  for (const node of nodes) answers.delete(node);
  return new Map([...answers, ...await dryRunOn(context, { ...order, nodes, showsFiles: true })]);
}

/** Resolves with the results by member, without those that have not answered. Raises as `follow` does. */
async function runOn(
  context: CommandContext,
  { checks, nodes, signer }: MemberOrder,
  body: BatchBody,
): Promise<Map<string, ResultsByCheck>> {
  if (nodes.length === 0 || checks.length === 0) {
    return new Map(nodes.map((node) => [node, new Map()]));
  }
  const { timeoutMs, waitsForMissing } = context.settings;
  const builder = new ReportBuilder({ checks: checks.map(({ name }) => name) });
  const order = {
    type: "unsigned",
    body: encodeBody(body),
    target: { nodes },
    expiresInMs: EXPIRES_MS,
    sender: { user: context.user(), plan: true },
  } as const;
  const limitMs = runLimitMs(checks);
  await follow(
    context,
    batchRequest({ order, wait: true }, signer),
    (reply) => addReply(builder, reply),
    waitsForMissing ? undefined : () => timeoutMs + (builder.isRunning ? limitMs : 0),
  );
  if (builder.batchId === undefined) throw makeTimeoutError(context);
  const answers = new Map<string, ResultsByCheck>();
  for (const each of builder.report().nodes) {
    if (each.state === "done") {
      answers.set(each.node, new Map(each.results.map((result) => [result.check, result])));
    } else if (each.state === "refused") {
      const outcome = { status: "error", reason: `it refuses: ${each.reason}` } as const;
      const result = { check: BATCH_LABEL, outcome, durationMs: 0 };
      answers.set(each.node, new Map([[BATCH_LABEL, result]]));
    }
  }
  return answers;
}
