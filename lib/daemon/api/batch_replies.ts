/**
 * Turns a daemon's replies about a batch into its report.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { isPattern, matchesNames } from "../../model/node_patterns.ts";
import type { BatchReport, ReportBuilder } from "../../model/views/batch_report.ts";
import { nodeResults } from "../../model/views/node_results.ts";
import type { ArrivedResults } from "../../model/views/report_format.ts";
import type { Reply } from "./protocol.ts";

/**
 * Adds a reply to a `check` or `results` request to the report; with `nodes`, only the members that
 * these names or patterns select. Returns the results that are new and final.
 */
export function addReply(
  builder: ReportBuilder,
  whole: Reply,
  nodes?: readonly string[],
): ArrivedResults[] {
  const reply = nodes ? replyAbout(nodes, whole) : whole;
  if (nodes && builder.isCompared && whole.type === "progress") {
    const others = whole.members.filter(({ node }) => !matchesNames(nodes, node));
    for (const each of others) builder.addForComparison(nodeResults(each));
  }
  if (reply.type === "accepted") {
    builder.batchId = reply.batchId;
    builder.expect(reply.nodes);
  }
  if (reply.type === "state") builder.state = reply.state;
  if (reply.type !== "progress") return [];
  return reply.members.map(nodeResults).flatMap((progress) => {
    const results = builder.update(progress);
    if (results === undefined || progress.state !== "done" || builder.isCompared) return [];
    const { node, provisional } = progress;
    return [{ batchId: builder.batchId, node, results, provisional }];
  });
}

/** A reply to a `results` request, with only the members that the names or patterns select. */
function replyAbout(nodes: readonly string[], reply: Reply): Reply {
  const isSelected = (name: string) => matchesNames(nodes, name);
  if (reply.type === "accepted") return { ...reply, nodes: reply.nodes.filter(isSelected) };
  if (reply.type === "progress") {
    return { ...reply, members: reply.members.filter(({ node }) => isSelected(node)) };
  }
  if (reply.type !== "state") return reply;
  const left = reply.state.left?.filter(isSelected);
  return { ...reply, state: { ...reply.state, left: left?.length ? left : undefined } };
}

/**
 * Raises `UsageError` if `nodes` names a member that does not take part in a stored batch. `source` names the
 * flag or parameter.
 */
export function requireParts(
  { batchId, state, nodes: parts }: BatchReport,
  nodes: readonly string[] | undefined,
  source: string,
): void {
  if (state === undefined || state.partial) return;
  const known = new Set([...parts.map(({ node }) => node), ...state.left ?? []]);
  const unknown = nodes?.find((name) => !isPattern(name) && !known.has(name));
  if (unknown === undefined) return;
  const problem = `batch ${batchId} was not for ${JSON.stringify(unknown)}`;
  throw new UsageError(`${source}: ${problem}: leave it out to see its members`);
}
