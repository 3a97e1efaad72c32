/**
 * The labels that the terminal and the web UI share. JSON, piped text and notifications keep their own words,
 * because programs read them.
 * @module
 */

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
  | "deployed, later rolled back"
  | "repair did not help"
  | "repair failed";

/** The fields of an event's JSON that decide its label. */
interface CheckEvent {
  readonly event: string;
  readonly status?: string | undefined;
  readonly planned?: unknown;
  readonly accepted?: unknown;
  readonly undone?: boolean | undefined;
  readonly deployment?: string | undefined;
  readonly rolled_back?: boolean | undefined;
  readonly action?: { readonly code?: number | undefined } | undefined;
}

/** The label of an event of a check. Undefined if the event is only a new outcome. */
export function labelCheckEvent(record: CheckEvent): CheckEventLabel | undefined {
  const { event, status, undone, action } = record;
  if (event === "flapping") return "flapping";
  if (event === "held") return "repair blocked";
  if (status === "repaired") {
    // The event has the time of the change.
    if (record.rolled_back) return "deployed, later rolled back";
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
  { status, planned, accepted }: Pick<CheckEvent, "status" | "planned" | "accepted">,
): boolean {
  return status === "pass" || status === "repaired" ||
    (status === "skipped" && !!(planned || accepted));
}
