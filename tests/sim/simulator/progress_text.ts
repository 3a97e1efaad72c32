/**
 * The progress of a simulated member as a short text, which tests compare.
 * @module
 */
import type { MemberProgress } from "../../../lib/model/progress.ts";
import { decodeReport } from "../../../lib/model/report.ts";

/** `state`, `state:reason`, or how the run ended. */
export function progressText(progress: MemberProgress): string {
  switch (progress.state) {
    case "done":
      return describeReport(progress.report);
    case "unreached":
      return `unreached:${progress.memberState}`;
    case "skipped":
    case "refused":
      return `${progress.state}:${progress.reason}`;
    default:
      return progress.state;
  }
}

/** How a run ended: as `GossipNode` wrote it, or, after a crash, as the journal did. */
function describeReport(bytes: Uint8Array): string {
  const text = new TextDecoder().decode(bytes);
  const [, end] = text.match(/^n\d+ (\w+)$/) ?? [];
  if (end !== undefined) return end;
  const report = decodeReport(bytes);
  return report.type === "batch" && report.outcome.status === "skipped" ? "interrupted" : text;
}
