/**
 * What a member reports of its part in a deployment, and the call that asks for it. Reasons may quote the
 * output of programs, so only the role `admin` gets reports.
 * @module
 */
import {
  boolean,
  count,
  type Decoded,
  encodedAs,
  list,
  oneOf,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import type { Method } from "../../gossip/transport/peer_calls.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";
import { DEPLOYMENT } from "./record.ts";

/**
 * Why a member cannot be judged, through no fault of a deployment.
 * - `upkeep`: a job or a batch has drained it, or is patching or rebooting it.
 * - `gone`: it is forgotten, or is ephemeral and has left.
 * - `unsupported`: it is older than `OLDEST_PEER`.
 */
export type AbsenceReason = "upkeep" | "maintenance" | "gone" | "unsupported";

const TEXT = text({ max: 64 * 1024 });

/** A remark on one check, or on the whole schedule. */
export type CheckRemark = Decoded<typeof CHECK_REMARK>;
const CHECK_REMARK = record({ check: optional(TEXT), reason: TEXT });

const REMARKS = list(CHECK_REMARK);

/** A check that does not pass, and that the baseline does not exempt. */
export type NewFailure = Decoded<typeof NEW_FAILURE>;
const NEW_FAILURE = record({
  schedule: SCHEDULE_NAME,
  check: TEXT,
  reason: TEXT,
  /** Whether it is new, or is changed and has failed before. `-fail-when` applies only to such a check. */
  isNew: optional(boolean),
  /** Whether it has also failed in the hour before the deployment. */
  isFlaky: optional(boolean),
  /** What every token may read of the reason. */
  summary: optional(TEXT),
  /** The error of its repair or of its service, which every token may read. */
  error: optional(TEXT),
  /** As in `CheckResult`. */
  errorLine: optional(TEXT),
  /** The last lines of that service. */
  log: optional(list(TEXT)),
  /** Whether it has failed without a break for `LASTING_MS`. */
  isLasting: optional(boolean),
  /** Whether the check has a repair or an action. */
  hasRepair: optional(boolean),
  /** Whether it depends on a service of its schedule, and so sees only its own member. */
  isOfOwnService: optional(boolean),
  /** Whether it has got the status 500. */
  isServerError: optional(boolean),
});

const REGRESSIONS = list(NEW_FAILURE);

/** How far a member is with its version of one schedule. */
export type ScheduleProgress = Decoded<typeof SCHEDULE_PROGRESS>;

/** The copies of the files that no schedule had managed before. */
export type SavedOriginals = Decoded<typeof SAVED_ORIGINALS>;
const SAVED_ORIGINALS = record({
  folder: TEXT,
  /** The path of the first of them. */
  first: TEXT,
  count: count(),
});

/** A member's rollback of a staged version. */
export type StageRollback = Decoded<typeof STAGE_ROLLBACK>;
const STAGE_ROLLBACK = record({
  /** After `failed`, the member keeps the saved files and tries again. */
  state: oneOf(["pending", "done", "failed"]),
  /** The paths that have their old content or attributes again. */
  restored: list(TEXT),
  /** The paths that the staged version had added. */
  removed: list(TEXT),
  /** Warnings about the restored files that somebody had edited meanwhile, or that other schedules manage. */
  edited: optional(list(TEXT)),
  /** The changes that stay, such as a package or the effect of an action. */
  lasting: REMARKS,
  /** What could not be restored so far. */
  failures: REMARKS,
});

const SCHEDULE_PROGRESS = record({
  schedule: SCHEDULE_NAME,
  /** The hash of the schedule's entry on the member. */
  entry: optional(TOKEN),
  isStaged: boolean,
  /**
   * - `running`: checks, repairs, a drain or a rollback are under way.
   * - `waiting`: a repair waits for its turn, a secret or another schedule.
   * - `blocked`: a silence blocks a repair, a pause blocks the run, or the member cannot write its state.
   * - `absent`: the schedule does not target the member.
   */
  phase: oneOf(["running", "waiting", "blocked", "finished", "absent"]),
  /** What it does or waits for, for people. */
  activity: optional(TEXT),
  /** With `waiting`: whether it cannot be drained, because no other server is healthy. */
  isLastServer: optional(boolean),
  /** The number of results that the member has published for the schedule since its start. */
  runs: count(),
  /** The number of checks that it has begun to repair for the deployment. */
  repairs: count(),
  isRepairing: boolean,
  /** Whether it has started, restarted or reloaded a service, or has run an action. */
  hasRestarted: boolean,
  /** Present if it was drained for these repairs: whether it still is. */
  drain: optional(oneOf(["active", "ended"])),
  /** Whether it has made a change that a rollback leaves in place, such as a migration. */
  isIrreversible: optional(boolean),
  /** As in `StagedChanges`. */
  originals: optional(SAVED_ORIGINALS),
  /** The failures that no further run can end, such as a repair that has failed or was refused. */
  failures: REGRESSIONS,
  rollback: optional(STAGE_ROLLBACK),
  /** The old failures that have ended with this version, as `SCHEDULE/CHECK`. */
  fixed: encodedAs("mended", optional(list(TEXT))),
  /** Whether the version that it had before this one was a fix too, to which it can return. */
  hasEarlierFix: optional(boolean),
  /** The checks that may need their actions again at any time, without any fault of the version. */
  cleanUps: optional(list(TEXT)),
});

/** A check that fails in a member's baseline. */
export type OldFailure = Decoded<typeof OLD_FAILURE>;
const OLD_FAILURE = record({
  schedule: SCHEDULE_NAME,
  check: TEXT,
  /** Whether it asks a service, rather than the host. */
  isOfService: boolean,
});

/** What an observer sees of one schedule while others change. It is only printed, and decides nothing. */
export type Sighting = Decoded<typeof SIGHTING>;
const SIGHTING = record({
  schedule: SCHEDULE_NAME,
  failures: REGRESSIONS,
  /** The names of the checks that pass. */
  passing: list(TEXT),
});

/** The answer to a `ReportQuery`. */
export type DeploymentReport = Decoded<typeof REPORT>;
const REPORT = record({
  /** Whether the member sees the client's lease. */
  isLive: boolean,
  schedules: list(SCHEDULE_PROGRESS),
  /** The newest inspection, once it has ended. */
  round: optional(count()),
  /** The newest inspection until then, with the schedules that are still running. */
  unfinished: optional(record({ round: count(), schedules: list(SCHEDULE_NAME) })),
  /** What that inspection has found so far. */
  regressions: REGRESSIONS,
  /** Its new warnings, and the ports that a restarted service no longer offers to other hosts. */
  warnings: optional(REGRESSIONS),
  /** Why the member cannot write its state. */
  storeError: optional(TEXT),
  /** The number of checks that cannot detect a bad change, because they fail in the baseline. */
  oldFailureCount: encodedAs("excusedChecks", optional(count())),
  /** In the answer to `prepares`: the first of those checks. */
  oldFailures: optional(
    list(OLD_FAILURE),
  ),
  /** In a voter's answer to `withLeases`: the members to which it has leased a slot. */
  leaseHolders: optional(list(MEMBER)),
  /** In the answer to `lookout`: the results on which the last two runs agree. */
  sightings: optional(
    list(SIGHTING),
  ),
  /** Set if it knows of an abort, which the client may not have received yet. */
  isAborted: optional(boolean),
  /** In the answer to `withDrainTest`. */
  drainTest: optional(oneOf(["running", "last server", "passed"])),
});

/** A question to a member. The member answers at once, so the caller repeats it until the answer is final. */
export type ReportQuery = Decoded<typeof REPORT_QUERY>;
/** A query in a request and in a call. */
export const REPORT_QUERY = record({
  id: TOKEN,
  /** Whether the deployment changes this member, or is about to. It then runs all its schedules for it. */
  isChanged: boolean,
  /** A schedule to report on, beside those that are staged on the member. An inspection covers only this one. */
  schedule: optional(SCHEDULE_NAME),
  /** A new number starts a new inspection. The same number repeats the runs that are ten seconds old. */
  round: optional(count()),
  /** Whether that inspection only takes or refreshes the baseline, and stores it. */
  prepares: optional(boolean),
  /** Whether it also runs the checks with `severity: warning` of other schedules. An audit has hundreds. */
  withWarnings: optional(boolean),
  /** Whether a voter of `schedule` also lists its lease holders. */
  withLeases: optional(boolean),
  /**
   * Whether it only runs the schedules of the file that this member has not got yet, once. Such failures are
   * unconfirmed, and decide nothing.
   */
  runsOnce: optional(boolean),
  /** Asks only for `sightings`. A new number discards the earlier runs. */
  lookout: optional(count()),
  /** Whether it also tests its disk, and if it could be drained for `schedule`. */
  withDrainTest: optional(boolean),
  /** Whether that test counts no other server. */
  isAlone: optional(boolean),
});

/** One member, as the daemon that has asked it sees it. */
export type MemberAnswer = Decoded<typeof MEMBER_ANSWER>;
/** An answer in a reply. */
export const MEMBER_ANSWER = record({
  node: MEMBER,
  isUp: boolean,
  absenceReason: encodedAs(
    "excuse",
    optional(oneOf(["upkeep", "maintenance", "gone", "unsupported"])),
  ),
  /** Absent if the member has not answered, or does not know the deployment yet. */
  report: optional(REPORT),
});

/** A deployment with its current circumstances. */
export type DeploymentView = Decoded<typeof DEPLOYMENT_VIEW>;
/** A view in a reply. */
export const DEPLOYMENT_VIEW = record({
  deployment: DEPLOYMENT,
  /** Whether its client holds the lease. */
  isLive: boolean,
  /** The entry of one of a deployment's schedules, as it is now. */
  entries: list(record({
    schedule: SCHEDULE_NAME,
    hash: optional(TOKEN),
    /** Whether it has a stage of this deployment, which may be withdrawn. */
    hasStage: boolean,
    isPaused: boolean,
  })),
});

/** Asks a member for its report. */
export const ASK_REPORT: Method<ReportQuery, Pick<MemberAnswer, "report">> = {
  name: "deployment.report",
  request: REPORT_QUERY,
  response: record<Pick<MemberAnswer, "report">>({ report: optional(REPORT) }),
};

/** A member's progress with a schedule, if it has reported that. */
export function findProgress(
  { report }: Pick<MemberAnswer, "report">,
  schedule: string | undefined,
): ScheduleProgress | undefined {
  return report?.schedules.find((each) => each.schedule === schedule);
}
