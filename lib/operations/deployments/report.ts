/**
 * What a member reports of its part in a deployment, and the call that asks for it. Reasons may quote the
 * output of programs, so only the role `admin` gets reports.
 * @module
 */
import {
  boolean,
  type Codec,
  count,
  encodedAs,
  list,
  oneOf,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import type { Method } from "../../gossip/transport/peer_calls.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";
import type { CheckRemark, SavedOriginals, StageRollback } from "./rollback/staged_changes.ts";
import { DEPLOYMENT, type Deployment } from "./record.ts";
import type { ScheduleCheck } from "./open_failure.ts";

/** A question to a member. The member answers at once, so the caller repeats it until the answer is final. */
export interface ReportQuery {
  readonly id: string;
  /** Whether the deployment changes this member, or is about to. It then runs all its schedules for it. */
  readonly isChanged: boolean;
  /** A schedule to report on, beside those that are staged on the member. An inspection covers only this one. */
  readonly schedule?: string | undefined;
  /** A new number starts a new inspection. The same number repeats the runs that are ten seconds old. */
  readonly round?: number | undefined;
  /** Whether that inspection only takes or refreshes the baseline, and stores it. */
  readonly prepares?: boolean | undefined;
  /**
   * Whether it only runs the schedules of the file that this member has not got yet, once. Such failures are
   * unconfirmed, and decide nothing.
   */
  readonly runsOnce?: boolean | undefined;
  /** Asks only for `sightings`. A new number discards the earlier runs. */
  readonly lookout?: number | undefined;
  /** Whether it also runs the checks with `severity: warning` of other schedules. An audit has hundreds. */
  readonly withWarnings?: boolean | undefined;
  /** Whether a voter of `schedule` also lists its lease holders. */
  readonly withLeases?: boolean | undefined;
  /** Whether it also tests its disk, and if it could be drained for `schedule`. */
  readonly withDrainTest?: boolean | undefined;
  /** Whether that test counts no other server. */
  readonly isAlone?: boolean | undefined;
}

/** A check that does not pass, and that the baseline does not exempt. */
export interface NewFailure {
  readonly schedule: string;
  readonly check: string;
  readonly reason: string;
  /** Whether it is new, or is changed and has failed before. `-fail-when` applies only to such a check. */
  readonly isNew?: boolean | undefined;
  /** Whether it has also failed in the hour before the deployment. */
  readonly isFlaky?: boolean | undefined;
  /** Whether it has failed without a break for `LASTING_MS`. */
  readonly isLasting?: boolean | undefined;
  /** Whether the check has a repair or an action. */
  readonly hasRepair?: boolean | undefined;
  /** Whether it depends on a service of its schedule, and so sees only its own member. */
  readonly isOfOwnService?: boolean | undefined;
  /** What every token may read of the reason. */
  readonly summary?: string | undefined;
  /** The error of its repair or of its service, which every token may read. */
  readonly error?: string | undefined;
  /** As in `CheckResult`. */
  readonly errorLine?: string | undefined;
  /** The last lines of that service. */
  readonly log?: readonly string[] | undefined;
}

/** A check that fails in a member's baseline. */
export interface OldFailure extends ScheduleCheck {
  /** Whether it asks a service, rather than the host. */
  readonly isOfService: boolean;
}

/** What an observer sees of one schedule while others change. It is only printed, and decides nothing. */
export interface Sighting {
  readonly schedule: string;
  readonly failures: readonly NewFailure[];
  /** The names of the checks that pass. */
  readonly passing: readonly string[];
}

/** How far a member is with its version of one schedule. */
export interface ScheduleProgress {
  readonly schedule: string;
  /** The hash of the schedule's entry on the member. */
  readonly entry?: string | undefined;
  readonly isStaged: boolean;
  /**
   * - `running`: checks, repairs, a drain or a rollback are under way.
   * - `waiting`: a repair waits for its turn, a secret or another schedule.
   * - `blocked`: a silence blocks a repair, a pause blocks the run, or the member cannot write its state.
   * - `absent`: the schedule does not target the member.
   */
  readonly phase: "running" | "waiting" | "blocked" | "finished" | "absent";
  /** What it does or waits for, for people. */
  readonly activity?: string | undefined;
  /** With `waiting`: whether it cannot be drained, because no other server is healthy. */
  readonly isLastServer?: boolean | undefined;
  /** The number of results that the member has published for the schedule since its start. */
  readonly runs: number;
  /** The number of checks that it has begun to repair for the deployment. */
  readonly repairs: number;
  readonly isRepairing: boolean;
  /** Whether it has started, restarted or reloaded a service, or has run an action. */
  readonly hasRestarted: boolean;
  /** Present if it was drained for these repairs: whether it still is. */
  readonly drain?: "active" | "ended" | undefined;
  /** Whether it has made a change that a rollback leaves in place, such as a migration. */
  readonly isIrreversible?: boolean | undefined;
  /** The old failures that have ended with this version, as `SCHEDULE/CHECK`. */
  readonly fixed?: readonly string[] | undefined;
  /** Whether the version that it had before this one was a fix too, to which it can return. */
  readonly hasEarlierFix?: boolean | undefined;
  /** As in `StagedChanges`. */
  readonly originals?: SavedOriginals | undefined;
  /** The failures that no further run can end, such as a repair that has failed or was refused. */
  readonly failures: readonly NewFailure[];
  readonly rollback?: StageRollback | undefined;
}

/** The answer to a `ReportQuery`. */
export interface DeploymentReport {
  /** Whether the member sees the client's lease. */
  readonly isLive: boolean;
  /** Set if it knows of an abort, which the client may not have received yet. */
  readonly isAborted?: boolean | undefined;
  readonly schedules: readonly ScheduleProgress[];
  /** The newest inspection, once it has ended. */
  readonly round?: number | undefined;
  /** The newest inspection until then, with the schedules that are still running. */
  readonly unfinished?:
    | { readonly round: number; readonly schedules: readonly string[] }
    | undefined;
  /** What that inspection has found so far. */
  readonly regressions: readonly NewFailure[];
  /** Its new warnings, and the ports that a restarted service no longer offers to other hosts. */
  readonly warnings?: readonly NewFailure[] | undefined;
  /** Why the member cannot write its state. */
  readonly storeError?: string | undefined;
  /** The number of checks that cannot detect a bad change, because they fail in the baseline. */
  readonly oldFailureCount?: number | undefined;
  /** In the answer to `prepares`: the first of those checks. */
  readonly oldFailures?: readonly OldFailure[] | undefined;
  /** In a voter's answer to `withLeases`: the members to which it has leased a slot. */
  readonly leaseHolders?: readonly string[] | undefined;
  /** In the answer to `withDrainTest`. */
  readonly drainTest?: "running" | "last server" | "passed" | undefined;
  /** In the answer to `lookout`: the results on which the last two runs agree. */
  readonly sightings?: readonly Sighting[] | undefined;
}

/**
 * Why a member cannot be judged, through no fault of a deployment.
 * - `upkeep`: a job or a batch has drained it, or is patching or rebooting it.
 * - `gone`: it is forgotten, or is ephemeral and has left.
 * - `unsupported`: it is older than `OLDEST_PEER`.
 */
export type AbsenceReason = "upkeep" | "maintenance" | "gone" | "unsupported";

/** One member, as the daemon that has asked it sees it. */
export interface MemberAnswer {
  readonly node: string;
  readonly isUp: boolean;
  readonly absenceReason?: AbsenceReason | undefined;
  /** Absent if the member has not answered, or does not know the deployment yet. */
  readonly report?: DeploymentReport | undefined;
}

/** The entry of one of a deployment's schedules, as it is now. */
export interface PlanStepEntry {
  readonly schedule: string;
  readonly hash?: string | undefined;
  /** Whether it has a stage of this deployment, which may be withdrawn. */
  readonly hasStage: boolean;
  readonly isPaused: boolean;
}

/** A deployment with its current circumstances. */
export interface DeploymentView {
  readonly deployment: Deployment;
  /** Whether its client holds the lease. */
  readonly isLive: boolean;
  readonly entries: readonly PlanStepEntry[];
}

const TEXT = text({ max: 64 * 1024 });
const REMARKS = list(record<CheckRemark>({ check: optional(TEXT), reason: TEXT }));
const REGRESSIONS = list(record<NewFailure>({
  schedule: SCHEDULE_NAME,
  check: TEXT,
  reason: TEXT,
  isNew: optional(boolean),
  isFlaky: optional(boolean),
  summary: optional(TEXT),
  error: optional(TEXT),
  errorLine: optional(TEXT),
  log: optional(list(TEXT)),
  isLasting: optional(boolean),
  hasRepair: optional(boolean),
  isOfOwnService: optional(boolean),
}));

const REPORT = record<DeploymentReport>({
  isLive: boolean,
  schedules: list(record<ScheduleProgress>({
    schedule: SCHEDULE_NAME,
    entry: optional(TOKEN),
    isStaged: boolean,
    phase: oneOf(["running", "waiting", "blocked", "finished", "absent"]),
    activity: optional(TEXT),
    isLastServer: optional(boolean),
    runs: count(),
    repairs: count(),
    isRepairing: boolean,
    hasRestarted: boolean,
    drain: optional(oneOf(["active", "ended"])),
    isIrreversible: optional(boolean),
    originals: optional(record<SavedOriginals>({ folder: TEXT, first: TEXT, count: count() })),
    failures: REGRESSIONS,
    rollback: optional(record<StageRollback>({
      state: oneOf(["pending", "done", "failed"]),
      restored: list(TEXT),
      removed: list(TEXT),
      edited: optional(list(TEXT)),
      lasting: REMARKS,
      failures: REMARKS,
    })),
    fixed: encodedAs("mended", optional(list(TEXT))),
    hasEarlierFix: optional(boolean),
  })),
  round: optional(count()),
  unfinished: optional(record({ round: count(), schedules: list(SCHEDULE_NAME) })),
  regressions: REGRESSIONS,
  warnings: optional(REGRESSIONS),
  storeError: optional(TEXT),
  oldFailureCount: encodedAs("excusedChecks", optional(count())),
  oldFailures: optional(
    list(record<OldFailure>({ schedule: SCHEDULE_NAME, check: TEXT, isOfService: boolean })),
  ),
  leaseHolders: optional(list(MEMBER)),
  sightings: optional(
    list(record<Sighting>({ schedule: SCHEDULE_NAME, failures: REGRESSIONS, passing: list(TEXT) })),
  ),
  isAborted: optional(boolean),
  drainTest: optional(oneOf(["running", "last server", "passed"])),
});

/** A query in a request and in a call. */
export const REPORT_QUERY: Codec<ReportQuery> = record<ReportQuery>({
  id: TOKEN,
  isChanged: boolean,
  schedule: optional(SCHEDULE_NAME),
  round: optional(count()),
  prepares: optional(boolean),
  withWarnings: optional(boolean),
  withLeases: optional(boolean),
  runsOnce: optional(boolean),
  lookout: optional(count()),
  withDrainTest: optional(boolean),
  isAlone: optional(boolean),
});

/** An answer in a reply. */
export const MEMBER_ANSWER: Codec<MemberAnswer> = record<MemberAnswer>({
  node: MEMBER,
  isUp: boolean,
  absenceReason: encodedAs(
    "excuse",
    optional(oneOf(["upkeep", "maintenance", "gone", "unsupported"])),
  ),
  report: optional(REPORT),
});

/** A view in a reply. */
export const DEPLOYMENT_VIEW: Codec<DeploymentView> = record<DeploymentView>({
  deployment: DEPLOYMENT,
  isLive: boolean,
  entries: list(record<PlanStepEntry>({
    schedule: SCHEDULE_NAME,
    hash: optional(TOKEN),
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
