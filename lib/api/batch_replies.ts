/**
 * Turns a daemon's replies about a batch into its report.
 * @module
 */
import type { ReportBuilder } from "../status/batch_report.ts";
import { nodeResults } from "../status/node_results.ts";
import type { ArrivedResults } from "../status/report_format.ts";
import type { Reply } from "./protocol.ts";

/** Adds a reply to a `check` or `results` request to the report. Returns the results that are new. */
export function addReply(builder: ReportBuilder, reply: Reply): ArrivedResults[] {
  if (reply.type === "accepted") {
    builder.batchId = reply.batchId;
    builder.expect(reply.nodes);
  }
  if (reply.type === "state") builder.state = reply.state;
  if (reply.type !== "progress") return [];
  return reply.members.map(nodeResults).flatMap((progress) => {
    const results = builder.update(progress);
    if (results === undefined || progress.state !== "done") return [];
    const { node, provisional } = progress;
    return [{ batchId: builder.batchId, node, results, provisional }];
  });
}
