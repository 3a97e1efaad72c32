/**
 * `-failed-of`: the members that failed in an earlier batch become the target of a new one.
 * @module
 */
import { addReply } from "../../../daemon/api/batch_replies.ts";
import { allPassed, isAtMostWarning } from "../../../model/check.ts";
import type { BatchId } from "../../../model/id.ts";
import { limitedPatterns } from "../../../model/node_patterns.ts";
import type { Target } from "../../../model/target.ts";
import type { BatchState } from "../../../model/views/read_model.ts";
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { ReportBuilder } from "../../../model/views/batch_report.ts";
import { foldNames } from "../../../model/views/name_list.ts";
import type { NodeResults } from "../../../model/views/node_results.ts";
import type { CommandContext } from "../context.ts";
import { apiOf, repliesTo } from "../daemon_replies.ts";
import { findResults, resumeCommand } from "./find_batch.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";

/** How a member did in a batch, in the words of the messages. */
type MemberState =
  | "failed"
  | "refused"
  | "unreached"
  | "not reported yet"
  | "passed"
  | "skipped"
  | "did not run it";

/** The states that make a member a target of the next batch. */
const FAILED: readonly MemberState[] = ["failed", "refused", "unreached"];

/**
 * Narrows the target to the members that failed in the batch whose id begins with `typed`, and lists them
 * on stderr. Two groups are listed but not selected: members that have not reported yet, since their
 * actions may still run, and members that a roll-out skipped. Returns an exit code if no member is left.
 * Raises `UsageError` if the daemon does not have the results of the batch.
 */
export async function failedTarget(
  context: CommandContext,
  typed: string,
): Promise<{ readonly target: Target } | { readonly exitCode: number }> {
  const { batchId, context: found } = await findResults(context, typed);
  const nodes = await nodesOf(found, batchId);
  const known = await apiOf(context).members();
  const members = new Map(known.map((member) => [member.name, member]));
  const { target } = context.settings;
  const selected = nodes.filter(({ node }) => {
    const member = members.get(node);
    return member !== undefined && isTargeted(member, target);
  });
  const byState = Map.groupBy(selected, stateOf);
  const listInState = (state: MemberState) => (byState.get(state) ?? []).map(({ node }) => node);
  const failed = FAILED.flatMap(listInState);
  const counts = FAILED.map((state) => [listInState(state).length, state] as const)
    .filter(([count]) => count > 0).map(([count, state]) => `${count} ${state}`).join(", ");
  const batch = `batch ${printable(batchId)}`;
  context.printError(
    failed.length === 0
      ? `gcheck: no member of the target failed in ${batch}: nothing was sent\n`
      : `gcheck: target (${failed.length}): ${listed(failed)}: ${counts} in ${batch}\n`,
  );
  const late = listInState("not reported yet");
  if (late.length > 0) {
    context.printError(`gcheck: left out, not reported yet (${late.length}): ${listed(late)}\n`);
  }
  const skipped = listInState("skipped");
  if (skipped.length > 0) {
    const how = `"${resumeCommand(context, batchId)}" continues a stopped roll-out`;
    context.printError(
      `gcheck: left out, skipped in ${batch} (${skipped.length}): ${listed(skipped)}; ${how}\n`,
    );
  }
  if (failed.length > 0) return { target: { ...target, nodes: limitedPatterns(failed) } };
  return { exitCode: late.length + skipped.length > 0 ? EXIT_CODE.unanswered : EXIT_CODE.ok };
}

/** The names of the members that failed in a batch, as one string; empty if this daemon knows of none. */
export async function listFailed(context: CommandContext, batchId: BatchId): Promise<string> {
  const { nodes } = (await resultsOf(context, batchId)).report();
  const failed = nodes.filter((each) => FAILED.includes(stateOf(each)) && !hasOnlyWarnings(each));
  return listed(failed.map(({ node }) => node));
}

function hasOnlyWarnings(progress: NodeResults): boolean {
  return progress.state === "done" &&
    progress.results.every(({ outcome }) => isAtMostWarning(outcome));
}

function listed(names: readonly string[]): string {
  return foldNames(names.map(printable)).join(", ");
}

function stateOf(progress: NodeResults): MemberState {
  switch (progress.state) {
    case "done":
      return allPassed(progress.results) ? "passed" : "failed";
    case "pending":
    case "running":
      return "not reported yet";
    case "skipped":
      if (progress.reason === "expired") return "unreached";
      return ["rollout_stopped", "cancelled"].includes(progress.reason)
        ? "skipped"
        : "did not run it";
    case "refused":
    case "unreached":
      return progress.state;
    default:
      return progress satisfies never;
  }
}

/** What is known of the members of a batch. */
async function nodesOf(
  context: CommandContext,
  batchId: BatchId,
): Promise<readonly NodeResults[]> {
  const builder = await resultsOf(context, batchId);
  if (builder.state?.partial) throw elsewhere(batchId, builder.state);
  return builder.report().nodes;
}

async function resultsOf(context: CommandContext, batchId: BatchId): Promise<ReportBuilder> {
  const builder = new ReportBuilder();
  for (const reply of await repliesTo(context, { type: "results", batchId })) {
    addReply(builder, reply);
  }
  return builder;
}

function elsewhere(batchId: BatchId, { origin, originUnreached }: BatchState): UsageError {
  const what = `flag -failed-of: this daemon does not have the results of batch ${batchId}`;
  if (originUnreached) {
    return new UsageError(`${what}: ${origin} does not answer: name the members with -nodes`);
  }
  return new UsageError(
    origin === undefined
      ? `${what} any more: name the members with -nodes`
      : `${what}: only ${origin} has them: run the command there, or with its address in -server`,
  );
}
