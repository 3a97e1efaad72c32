/**
 * Finds the roll-outs of schedules in a history, where each stage is recorded as a separate edit.
 * @module
 */
import type { TimelineEvent } from "./fleet_model.ts";
import { plural } from "./text/counts.ts";

/** Edits that are further apart than this belong to different commands. */
const STAGE_GAP_MAX_MS = 3_600_000;

type Edit = TimelineEvent & { readonly type: "edited" };

/** A history in which each roll-out is one event. */
export interface FoldedRollouts {
  readonly events: readonly TimelineEvent[];
  /** For each event of a check during a roll-out of its schedule: the start of that roll-out. */
  readonly startsMs: ReadonlyMap<TimelineEvent, number>;
}

/**
 * Merges the stages of a roll-out and its final edit into one event, at the time of the first stage. A
 * rollback remains a separate event, after the failure that caused it.
 */
export function foldRollouts(all: readonly TimelineEvent[]): FoldedRollouts {
  const events: TimelineEvent[] = [];
  const startsMs = new Map<TimelineEvent, number>();
  const open = new Map<string, { index: number; startMs: number; stages: number; last: Edit }>();
  for (const event of all) {
    const schedule = "schedule" in event ? event.schedule ?? "" : "";
    const isEdit = event.type === "edited" && event.kind === "schedule";
    const key = isEdit ? event.name : schedule;
    let rollout = open.get(key);
    if (rollout && event.atMs - rollout.last.atMs > STAGE_GAP_MAX_MS) rollout = undefined;
    if (rollout && "result" in event) startsMs.set(event, rollout.startMs);
    if (!isEdit || ["paused", "resumed", "run"].includes(event.change)) {
      events.push(event);
      continue;
    }
    const isStage = event.change === "staged";
    if (!rollout || !continues(rollout.last, event)) {
      rollout = { index: events.push(event) - 1, startMs: event.atMs, stages: 0, last: event };
    }
    const stages = rollout.stages + Number(isStage);
    if (stages > 0) {
      const detail = isStage
        ? `${plural(stages, "stage")}, ${event.detail}`
        : `version ${event.version}, in ${plural(stages, "stage")}`;
      events[rollout.index] = { ...event, atMs: rollout.startMs, detail };
    }
    if (isStage) open.set(key, { ...rollout, stages, last: event });
    else open.delete(key);
  }
  return { events, startsMs };
}

/** Whether an edit is the next step of the command that has written a stage. */
function continues(stage: Edit, next: Edit): boolean {
  const senderOf = ({ node, author }: Edit) =>
    JSON.stringify([node, author?.user, author?.token, author?.comment]);
  return ["staged", "added", "replaced"].includes(next.change) &&
    next.version === stage.version! + 1 && senderOf(next) === senderOf(stage);
}
