/**
 * The labels that the terminal and the web UI share. JSON, piped text and notifications keep their own words,
 * because programs read them.
 * @module
 */
import type { HistoryEventRecord } from "../records/fleet_records.ts";

/** A member that is switched off or cut off. JSON calls it `failed`, or `unreached` in a report. */
export const DOWN = "down";

/** The label of a member's state, of its status, or of its part in a report: `down`, `left`, `too old`. */
export function labelMemberState(state: string): string {
  if (state === "failed" || state === "unreached") return DOWN;
  return state.replace("_", " ");
}

/** The label of an event of a member itself: `member down`. */
export function labelMemberEvent(change: string): string {
  return `member ${labelMemberState(change)}`;
}

/** What has happened to a check, if its outcome does not say that. */
export type CheckEventLabel =
  | "flapping"
  | "repair blocked"
  | "restored"
  | "rolled back"
  | "deployed"
  | "repair did not help"
  | "repair failed";

/** The label of an event of a check. Undefined if the event is only a new outcome. */
export function labelCheckEvent(record: HistoryEventRecord): CheckEventLabel | undefined {
  const { event, status, undone, action } = record;
  if (event === "flapping") return "flapping";
  if (event === "held") return "repair blocked";
  if (status === "repaired") {
    if (record.rolled_back) return "rolled back";
    if (record.deployment) return "deployed";
    return undone ? "restored" : undefined;
  }
  if (event !== "repair") return undefined;
  if (undone) return "rolled back";
  if (succeeded(record)) return undefined;
  return action?.code === 0 ? "repair did not help" : "repair failed";
}

/** Whether an outcome is a success. */
export function succeeded(
  { status, planned, accepted }: Pick<HistoryEventRecord, "status" | "planned" | "accepted">,
): boolean {
  return status === "pass" || status === "repaired" ||
    (status === "skipped" && !!(planned || accepted));
}
