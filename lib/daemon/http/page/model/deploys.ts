/**
 * The progress of a schedule's new version, which `gcheck deploy` rolls out in stages.
 * @module
 */
import type {
  HistoryEventRecord,
  MemberStatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { labelMemberState } from "../../../../model/views/view/labels.ts";
import type { Labelled } from "./batches.ts";
import { scheduleTone } from "./cells.ts";
import { TONES } from "./tones.ts";
import { compareNaturally } from "./words.ts";

/** A member in the roll-out of a schedule. */
export interface DeployedMember extends Labelled {
  readonly name: string;
}

/**
 * The members of a schedule. Members with the new version come first, in the order of their stages.
 * `targeted` lists the members of the target, because a new schedule does not apply to a member until its
 * stage starts.
 */
export function listDeployed(
  schedule: ScheduleRecord,
  members: readonly MemberStatusRecord[],
  targeted: ReadonlySet<string>,
): DeployedMember[] {
  const order = new Map(schedule.staged_nodes?.map((node, index) => [node, index]));
  const rank = (name: string) => order.get(name) ?? order.size;
  return members.filter(({ node, schedules }) =>
    order.has(node) || targeted.has(node) || schedules.includes(schedule.name)
  )
    .map((member): DeployedMember => ({
      name: member.node,
      ...order.has(member.node)
        ? judgeMember(member, schedule)
        : { tone: "unknown", label: "waiting" },
    }))
    .sort((a, b) => rank(a.name) - rank(b.name) || compareNaturally(a.name, b.name));
}

/** A member's progress with the new version. Results of earlier versions are ignored. */
function judgeMember(member: MemberStatusRecord, schedule: ScheduleRecord): Labelled {
  const { name, version } = schedule;
  if (member.stale) return { tone: "down", label: labelMemberState(member.standing) };
  if (member.repairing.some((each) => each.schedule === name)) {
    return { tone: "busy", label: "changing" };
  }
  const hasRun = member.runs.some((run) => run.schedule === name && run.version === version);
  const tone = (hasRun && scheduleTone(member, schedule)) || "unknown";
  if (tone === "unknown") return { tone: "busy", label: "checking" };
  return { tone, label: tone === "pass" ? "updated" : TONES[tone] };
}

/** How the last roll-out of a schedule has ended, by its history; undefined if that does not show it yet. */
export function findDeployEnd(
  schedule: string,
  events: readonly HistoryEventRecord[],
): Labelled | undefined {
  const ends: Readonly<Record<string, Labelled | undefined>> = {
    added: { tone: "pass", label: "deployed" },
    replaced: { tone: "pass", label: "deployed" },
    rolled_back: { tone: "fail", label: "rolled back" },
    removed: { tone: "fail", label: "removed" },
    staged: undefined,
  };
  const last = events.findLast(({ subject, name, change = "" }) =>
    subject === "schedule" && name === schedule && change in ends
  );
  return last && ends[last.change!];
}
