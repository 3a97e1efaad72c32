/**
 * Decides the overall status (`standing`) of a member. A member is `ok` only if it has a current summary that
 * shows a good run of every schedule that applies to it.
 * @module
 */
import { isSuccess } from "../../model/check.ts";
import { describeOverdue, listAwaited } from "../../model/views/fleet/awaited_runs.ts";
import type {
  Drain,
  MemberStatus,
  OwnState,
  RunState,
  Standing,
  SummaryStamp,
} from "../../model/views/fleet_model.ts";
import { type ScheduleInfo, scheduleOn } from "../../model/views/schedule_model.ts";
import type { FleetPeer } from "./members.ts";
import { dropWithdrawn } from "./withdrawn.ts";
import { memberStateName } from "../../model/progress.ts";

/** The summary of a member of which nothing is known. */
export const NO_SUMMARY: OwnState = {
  runs: [],
  overdue: [],
  waiting: [],
  repairing: [],
  repairs: [],
  receivers: [],
};

/** What is known of one member. */
export interface Evidence {
  readonly peer: FleetPeer;
  /** Whether its release has schedules. */
  readonly isSupported: boolean;
  /** The schedules that apply to it. */
  readonly schedules: readonly ScheduleInfo[];
  /** Whether any collector has answered. */
  readonly isCollected: boolean;
  readonly heard?: {
    readonly summary: OwnState;
    readonly atMs: number;
    readonly stamp: SummaryStamp;
    /** Whether the summary is from the member's current session. */
    readonly isOfSession: boolean;
    /** Whether its validity has ended without a refresh. */
    readonly isExpired: boolean;
    /** As in `Collected`. */
    readonly isRestored?: boolean | undefined;
  };
}

/** The status of a member. */
export function memberStatus(evidence: Evidence): MemberStatus {
  const { peer: { name, state, tags, version }, heard } = evidence;
  const schedules = evidence.schedules.map(({ name }) => name);
  const sent = heard?.summary ?? NO_SUMMARY;
  const summary = { ...sent, runs: dropWithdrawn(sent.runs, evidence.schedules) };
  const ofMember = evidence.schedules.map((info) => scheduleOn(info, name));
  const staleness = whyStale(evidence);
  // A current summary may include a schedule that this node lacks. A stale one may include a removed
  // schedule.
  const runs = summary.runs.filter(({ schedule }) => !staleness || schedules.includes(schedule));
  return {
    name,
    state: memberStateName(state),
    tags: Object.fromEntries(tags),
    ...(version !== undefined && { version }),
    ...summary,
    runs,
    ...(staleness ? { ...staleness, repairing: [] } : judgeStanding(summary, ofMember)),
    stale: staleness !== undefined,
    ...(heard && { heardAtMs: heard.atMs, stamp: heard.stamp }),
    ...(evidence.peer.isLongDown && { isLongDown: true }),
    schedules,
  };
}

/**
 * Adds its drain to a member's status. A member that has stayed drained is not `ok`, whatever its checks say.
 */
export function withDrain(member: MemberStatus, drain: Drain | undefined): MemberStatus {
  if (drain === undefined) return member;
  const fails = drain.failure !== undefined && member.standing === "ok";
  return { ...member, drain, ...(fails && { standing: "failing" }) };
}

interface Judgement {
  readonly standing: Standing;
  readonly why?: string;
}

/** Why the summary of a member is not current; undefined if it is. */
function whyStale(evidence: Evidence): Judgement | undefined {
  const { peer, isSupported, isCollected, heard, schedules } = evidence;
  if (peer.state === "dead") return { standing: "failed", why: "it does not answer" };
  if (peer.state === "left") return { standing: "left", why: "it has left the cluster" };
  if (!isSupported) {
    return { standing: "too_old", why: peer.unsupported ?? "its release has no schedules" };
  }
  if (peer.state === "suspect") return { standing: "unknown", why: "it is suspect" };
  if (!isCollected) return { standing: "unknown", why: "no collector answers" };
  if (heard?.isOfSession && !heard.isExpired) return undefined;
  // A member without schedules need not report.
  if (schedules.length === 0) return { standing: "ok" };
  if (!heard?.isOfSession) {
    return { standing: "unknown", why: "it has not reported since its start" };
  }
  if (heard.isRestored) {
    return { standing: "unknown", why: "it has not reported since its collector restarted" };
  }
  return { standing: "overdue", why: "it has stopped reporting" };
}

/** The status of a member with a current summary, based on the schedules that apply to it. */
export function judgeStanding(summary: OwnState, schedules: readonly ScheduleInfo[]): Judgement {
  const { runs, overdue } = summary;
  if (overdue.length > 0) {
    return { standing: "overdue", why: describeOverdue(overdue) };
  }
  const missing = listAwaited(summary, schedules);
  const why = missing.length > 0
    ? `it has no recent run of the present version of ${missing.join(", ")}`
    : schedules.length > 0 && schedules.every(({ paused }) => paused)
    ? "all its schedules are paused"
    : undefined;
  const fails = runs.some(isFailing) ||
    summary.repairing.some(({ result }) => !isSuccess(result.outcome));
  const standing = fails ? "failing" : why === undefined ? "ok" : "unknown";
  return { standing, ...(why !== undefined && { why }) };
}

function isFailing({ counts, checks }: RunState): boolean {
  return counts.fail + counts.warning + counts.error > 0 ||
    checks.some(({ result }) => !isSuccess(result.outcome));
}
