/**
 * Whether the report of a member can be judged, and whether the deployment waits for one.
 * @module
 */
import { describeAbsence, describeLoss } from "../absences.ts";
import { type Deployment, isJudged } from "../record.ts";
import { findProgress } from "../report.ts";
import type {
  DeployFailure,
  MemberWait,
  Participant,
  Situation,
  UnjudgedMember,
} from "./situation.ts";

/** Why a member that has left the target takes no part. */
export const UNTARGETED = "the schedule no longer targets it";

/** The state of one member. */
export interface ReportState {
  /** `outdated`: it has no report that could be judged, such as one about the awaited run. */
  readonly type: "done" | "busy" | "outdated" | "untried" | "unjudged" | "lost";
  /** Present if the deployment waits for the member. */
  readonly activity?: string;
}

/** The state of a member while `schedule` is in progress. */
export function readState(
  member: Participant,
  schedule: string | undefined,
  situation: Situation,
): ReportState {
  const { awaited, round, ends } = situation;
  const { part, report, lost, absenceReason } = member;
  // A member that was cut off may have rolled back by itself. Its checks then pass, but with the old version.
  if (report?.isAborted && ends !== "rollback" && ends !== "abandoned") {
    return { type: "outdated", activity: "it has ended the deployment" };
  }
  if (part === "stage" && awaited !== undefined) return readChange(member, schedule, awaited);
  if (part === "observer" || ends === "rollback") {
    // Like any silenced member, an observer in maintenance can still show what a change has broken.
    const isOut = absenceReason !== undefined &&
      (absenceReason !== "maintenance" || part !== "observer");
    if (isOut) return { type: "outdated" };
    if (lost !== undefined) return { type: "done" };
  } else if (absenceReason !== undefined || report === undefined) {
    const state = readAbsence(member);
    // The inspection after the stage waits for it.
    return awaited ? { type: state.type } : state;
  } else if (lost !== undefined) return { type: "lost" };
  if (report === undefined) return readAbsence(member);
  if (round === undefined || report.round === round) return { type: "done" };
  const { schedules = [] } = report.unfinished ?? {};
  const slowest = schedules.length === 1 ? ` of ${schedules[0]}` : "";
  return { type: "busy", activity: `it runs the checks${slowest}` };
}

/** The state of a member that is being changed. The result of its own repairs counts even during an absence. */
function readChange(
  member: Participant,
  schedule: string | undefined,
  { entry, runsBefore }: NonNullable<Situation["awaited"]>,
): ReportState {
  const { node, report, lost, absenceReason } = member;
  const progress = findProgress(member, schedule);
  if (report === undefined) return readAbsence(member);
  if (lost !== undefined) {
    return absenceReason && progress?.repairs === 0 ? { type: "untried" } : readAbsence(member);
  }
  if (progress?.entry !== entry) {
    return { type: "outdated", activity: "it has not received the version" };
  }
  const { phase, repairs, runs, activity = "it runs the checks" } = progress;
  if (phase === "absent" || (phase === "blocked" && repairs === 0)) return { type: "untried" };
  if (runs === runsBefore?.get(node)) return { type: "outdated", activity };
  return phase === "running" || phase === "waiting" ? { type: "busy", activity } : { type: "done" };
}

function readAbsence(member: Participant): ReportState {
  if (member.lost === undefined) return { type: "outdated", activity: describeAbsence(member) };
  return { type: member.absenceReason === undefined ? "lost" : "unjudged" };
}

/** The members of a stage that have left the target. They run none of its checks, so their silence proves nothing. */
export function listUntargeted(
  members: readonly Participant[],
  { watched: schedule }: Situation,
): UnjudgedMember[] {
  return members
    .filter((it) => it.part === "stage" && findProgress(it, schedule)?.phase === "absent")
    .map(({ node }) => ({ node, schedule, reason: UNTARGETED, isUntargeted: true }));
}

/** The schedules that no observer runs any more: the members to wait for, and those that have had their time. */
export function findMissingEvidence(
  deployment: Deployment,
  { members, round, ends }: Situation,
): { waits: MemberWait[]; losses: DeployFailure[] } {
  const waits: MemberWait[] = [];
  const losses: DeployFailure[] = [];
  if (round === undefined || ends === "rollback" || ends === "abandoned") return { waits, losses };
  for (const { schedule, nodes } of deployment.observers) {
    const asked = members.filter(({ node, absenceReason }) =>
      nodes.includes(node) && absenceReason !== "gone"
    );
    if (!isJudged(deployment, schedule) || !asked.every(isMissingObserver)) continue;
    const remark = `no other member runs the checks of ${schedule}`;
    for (const member of asked) {
      const { node, absentMs, lost } = member;
      const loss = absentMs === undefined ? lost : describeLoss(member, absentMs);
      const reason = `${loss ?? describeAbsence(member)}, and ${remark}`;
      if (loss === undefined) waits.push({ node, activity: reason });
      else losses.push({ node, schedule, reason, summary: reason });
    }
  }
  return { waits, losses };
}

function isMissingObserver({ part, report, absenceReason, lost }: Participant): boolean {
  return part === "observer" &&
    (report === undefined || absenceReason === "upkeep" || lost !== undefined);
}
