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
import { type Tone, TONES } from "./tones.ts";
import { compareNaturally, counted, numberText } from "./words.ts";

/** The tones of members that do not count as changed. */
const UNFINISHED: readonly Tone[] = ["unknown", "busy", "fail", "error", "down"];

/** A member in the roll-out of a schedule. */
export interface DeployedMember extends Labelled {
  readonly name: string;
}

/**
 * The members of a schedule. Members with the new version come first, in the order of their stages.
 * `targeted` lists the members of the target, because a new schedule does not apply to a member until its
 * stage starts. The last `running` members with the new version are in a stage that has not passed yet.
 */
export function listDeployed(
  schedule: ScheduleRecord,
  members: readonly MemberStatusRecord[],
  targeted: ReadonlySet<string>,
  running = 0,
): DeployedMember[] {
  const order = new Map(schedule.staged_nodes?.map((node, index) => [node, index]));
  const rank = (name: string) => order.get(name) ?? order.size;
  const judge = (member: MemberStatusRecord): Labelled => {
    const state = judgeMember(member, schedule);
    const isWatched = rank(member.node) >= order.size - running && !UNFINISHED.includes(state.tone);
    return isWatched ? { tone: "busy", label: "being watched" } : state;
  };
  return members.filter(({ node, schedules }) =>
    order.has(node) || targeted.has(node) || schedules.includes(schedule.name)
  )
    .map((member): DeployedMember => ({
      name: member.node,
      ...order.has(member.node) ? judge(member) : { tone: "unknown", label: "waiting" },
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
  // Until its drain period has passed, the new checks fail because they are not repaired yet.
  if (member.drain === "changing") return { tone: "busy", label: "drained" };
  const hasRun = member.runs.some((run) => run.schedule === name && run.version === version);
  const tone = (hasRun && scheduleTone(member, schedule)) || "unknown";
  if (tone === "unknown") return { tone: "busy", label: "checking" };
  if (member.results.some((each) => each.schedule === name && each.held === "no_lease")) {
    return { tone: "busy", label: "queued" };
  }
  return { tone, label: tone === "pass" ? "updated" : TONES[tone] };
}

/** `2 of 6 members changed, 2 in progress`. Only a member that has finished without a failure has changed. */
export function describeProgress(members: readonly DeployedMember[]): string {
  const count = (...tones: Tone[]) => members.filter(({ tone }) => tones.includes(tone)).length;
  const others = {
    "in progress": count("busy"),
    failing: count("fail", "error"),
    "without results": count("down"),
  };
  const unfinished = count(...UNFINISHED);
  return [
    `${numberText(members.length - unfinished)} of ${counted(members.length, "member")} changed`,
    ...Object.entries(others).flatMap(([label, each]) =>
      each ? `${numberText(each)} ${label}` : []
    ),
  ].join(", ");
}

/** The name of the stage at an index, which has `count` members. */
export function nameStage(index: number, count: number): string {
  return index === 0 && count === 1 ? "Canary" : `Stage ${index + 1}`;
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
