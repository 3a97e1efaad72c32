/**
 * Finds the checks that have corrected drift on this node, as far as its history goes back.
 * @module
 */
import type { HistoryEvent } from "../../model/views/fleet_model.ts";
import type { EventLog } from "./event_log.ts";

/** The edits that give a member other checks. */
const NEW_VERSIONS = ["added", "replaced", "staged", "rolled_back"];

/** The whole history of a node, oldest first. Raises `StoreError`. */
export function readAllEvents(log: Pick<EventLog, "page">): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  let before: number | undefined;
  do {
    const page = log.page({ query: { sinceMs: 0, timeline: true }, all: true, before });
    events.push(...page.events);
    before = page.next;
  } while (before !== undefined);
  return events.reverse();
}

/**
 * The checks of a schedule that were repaired although nobody had changed them. A repair is no drift if a deployment
 * has asked for it, or if it began within one interval after a new version, or after the first run on this node.
 */
export function findDrifting(
  events: readonly HistoryEvent[],
  { schedule, firstRunMs, intervalMs }: {
    readonly schedule: string;
    readonly firstRunMs: number;
    readonly intervalMs: number;
  },
): Set<string> {
  const drifting = new Set<string>();
  let changedMs = firstRunMs;
  for (const event of events) {
    if (!("schedule" in event) || event.schedule !== schedule) continue;
    if (event.type === "edited" && event.kind === "schedule") {
      if (NEW_VERSIONS.includes(event.change)) changedMs = Math.max(changedMs, event.atMs);
    } else if (event.type === "repair" && event.result.outcome.status === "repaired") {
      const startMs = event.atMs - (event.result.action?.durationMs ?? 0);
      const isAsked = event.deployment !== undefined || startMs < changedMs + intervalMs;
      // The next repair of the same run may have waited for this one.
      if (isAsked) changedMs = Math.max(changedMs, event.atMs - intervalMs / 2);
      else drifting.add(event.result.check);
    }
  }
  return drifting;
}
