/**
 * The status and the history of the fleet: what the schedules have found on each member. Times are
 * Unix milliseconds, by the clock of the member that they are about unless they say otherwise.
 * @module
 */
import type { CheckResult, Outcome } from "../model/check.ts";
import type { Target } from "../model/target.ts";
import type { Edited } from "./author.ts";
import type { Availability, AvailabilityQuery } from "./availability.ts";
import type { BatchInfo, MemberInfo } from "./read_model.ts";
import type { EditLost, HoldReason, ScheduleInfo, ScheduleVersion } from "./schedule_model.ts";
import type { ReceiverState } from "./receiver_model.ts";
import type { SilenceInfo } from "./silence_model.ts";

/** One check of a schedule on one member. */
export interface CheckState {
  /** Of the last run, with its outputs cut. */
  readonly result: CheckResult;
  /** Since when it has succeeded in every run, or in none. */
  readonly sinceMs: number;
  /** The number of these runs. In a summary it may lag once it has reached `alertAfter`. */
  readonly runs: number;
  /** Bit `n` is set if it did not succeed `n` runs ago. */
  readonly recent: number;
  /** Whether it changes again and again between success and failure, or between warning and failure. */
  readonly flapping: boolean;
  /** Why the last run did not repair it. */
  readonly held?: HoldReason;
  /** Repairs after which it passed. */
  readonly repairs: number;
  /** All other repairs. */
  readonly failedRepairs: number;
  /** When the last repair ended. */
  readonly lastRepairAtMs?: number;
  /** Absent if `criticalSeries` finds the same without it. */
  readonly critical?: Series;
  /** Changes when a further part of a lasting failure has lasted too, such as a second full disk. */
  readonly news?: number;
  /** The parts that have failed lately. No summary has them. */
  readonly parts?: readonly FailedPart[];
}

/** One of the `parts` of the results of a check, at one severity. */
export interface FailedPart {
  /** A hash of its name and the severity. */
  readonly id: number;
  /** The runs in a row in which it has failed, until it is known. */
  readonly runs: number;
  /** Present once it is known: the runs since it has last failed. */
  readonly goodRuns?: number;
}

/** What one check with `same` has found on one member. */
export interface ComparedValue {
  /** Stands for the name of the check; see `comparedKey`. */
  readonly key: number;
  /** A short text, or a digest. */
  readonly value: string;
  /** Since when it has had this value, in Unix seconds. */
  readonly sinceS: number;
  /** The runs with this value, up to the number from which it is steady. */
  readonly runs: number;
  /** The further runs after which a difference may alert. */
  readonly settling: number;
  /** The value that it had before its present maintenance or drain, if that is another one. */
  readonly vote?: string;
  /** If it has had other values: when it had the first one, in Unix seconds. */
  readonly firstS?: number;
  /** The last steady values before this one, the newest first: their `hashValue`, and their end. */
  readonly former?: readonly { readonly hash: number; readonly untilS: number }[];
}

/** The counts of a check as in `CheckState`, but for its runs that were worse than a warning. */
export type Series = Pick<CheckState, "runs" | "recent" | "flapping">;

/** The last run of a schedule on one member. */
export interface RunState {
  readonly schedule: string;
  readonly version: ScheduleVersion;
  /** Its start. In a summary, later runs may have had the same outcomes. */
  readonly atMs: number;
  readonly durationMs: number;
  /** Its checks by outcome. */
  readonly counts: Readonly<Record<Outcome["status"], number>>;
  /** All checks; in a summary only those that flap or whose outcome is not `pass`. */
  readonly checks: readonly CheckState[];
  /** For how many of those the summary had no room. */
  readonly omitted?: number;
  /** If some are omitted, the outcomes of all checks; see `findingsOf`. Absent without `summary_outcomes`. */
  readonly outcomes?: Uint8Array;
  /** As in `ScheduleRan`. */
  readonly provisional?: boolean;
  /**
   * Whether the member has read this run from its disk at its start. A later run may have been lost,
   * so it proves no recovery. Absent if the member's release does not say.
   */
  readonly isRestored?: boolean;
  /** Of a job: whether a check is due. */
  readonly awaitsTurn?: boolean;
  /** The values of its passing checks with `same`. Clients do not get them. */
  readonly compared?: readonly ComparedValue[];
  /** Beside `outcomes`, if warnings and failures of a check alternate; see `findingsOf`. */
  readonly criticals?: Uint8Array;
  /**
   * Beside `compared`, if a job has had work on the member since this run began: the start of that
   * job's run, in Unix seconds.
   */
  readonly jobSinceS?: number;
}

/** A repair that runs or has ended. */
export interface Repair {
  readonly schedule: string;
  readonly atMs: number;
  /** While it runs, what the check found. */
  readonly result: CheckResult;
}

/** Older repairs are no news, for example to a new receiver. */
export const REPAIR_NEWS_MS = 3_600_000;

/** A repair that has ended, without its details. */
export interface RepairNote {
  readonly schedule: string;
  readonly check: string;
  readonly atMs: number;
  readonly hasHelped: boolean;
}

/** What a member knows of itself. */
export interface OwnState {
  /** One for each schedule that applies to it and has run. */
  readonly runs: readonly RunState[];
  /** The schedules that should have run by now and have not. */
  readonly overdue: readonly string[];
  /** The schedules without a recent run of their present version, which is not due yet. */
  readonly waiting: readonly string[];
  /** The repairs that run now. */
  readonly repairing: readonly Repair[];
  /** The latest repairs that have ended, the oldest first. */
  readonly repairs: readonly Repair[];
  readonly receivers: readonly ReceiverState[];
  /** The ids of the holds under which its findings may have been made; see `lib/silences/holds.ts`. */
  readonly heldBy?: readonly string[];
  /** The schedules with `same` whose runs may show a roll-out of which it is the origin. */
  readonly rollingOut?: readonly string[];
  /** The last repair of each check, if it is news. A summary leaves out those in `repairs`. */
  readonly repairNotes?: readonly RepairNote[] | undefined;
}

/** The standings of a member. Only `ok` is good. */
export const STANDINGS = [
  "ok",
  "failing",
  "overdue",
  "failed",
  "left",
  "too_old",
  "unknown",
] as const;

/** One of `STANDINGS`. */
export type Standing = typeof STANDINGS[number];

/** Why the health routes of a member answer 503 for a roll-out with `-drain`. */
export interface Drain {
  /** Whether a roll-out changes it now, so that its schedules neither alert nor repair. */
  readonly isChanging: boolean;
  /** Why it has stayed drained after a roll-out. */
  readonly failure?: string;
  /** The schedule for whose repairs it is drained; absent for a roll-out. */
  readonly schedule?: string;
  /** Whether that schedule is a job. */
  readonly isJob?: boolean;
}

/** Orders the summaries of one member: within a session, a later summary has a higher sequence. */
export interface SummaryStamp {
  readonly session: string;
  readonly sequence: number;
}

/** One member, with its summary; that is empty if none is known. */
export interface MemberStatus extends OwnState {
  readonly name: string;
  readonly state: MemberInfo["state"];
  readonly tags: Readonly<Record<string, string>>;
  /** Its release. */
  readonly version?: string;
  readonly standing: Standing;
  /** Why results are missing or old; present unless the standing is `ok` or `failing`, and may be then. */
  readonly why?: string;
  /** Whether the summary is only its last known state. */
  readonly stale: boolean;
  /** When its summary arrived, by the clock of a collector. */
  readonly heardAtMs?: number;
  /** When the node that answers found that it has failed, by that node's clock. */
  readonly failedAtMs?: number;
  /** The stamp of its summary. Clients do not get it. */
  readonly stamp?: SummaryStamp;
  /** Present if a roll-out has drained it. */
  readonly drain?: Drain;
  /** The schedules that apply to it. */
  readonly schedules: readonly string[];
}

/**
 * Whether a schedule applies to a member or its record, in its own view or in that of the node that
 * answers. Other members do not count for the verdict on the fleet.
 */
export function isWatched(member: Record<"schedules" | "runs", readonly unknown[]>): boolean {
  return member.schedules.length + member.runs.length > 0;
}

/** The members that a brief status leaves out, and the outcomes of their checks. */
export interface PassingMembers {
  readonly members: number;
  readonly passed: number;
  /** As their check files say, so these are successes. */
  readonly skipped: number;
}

/** The fleet as one node sees it. */
export interface FleetStatus {
  /** Present in a brief status; see `lib/fleet/brief_status.ts`. */
  readonly passing?: PassingMembers | undefined;
  /** The members that run gossipcheck, in the order of their names. */
  readonly members: readonly MemberStatus[];
  readonly schedules: readonly ScheduleInfo[];
  /** The silences in effect; the API adds them if there are any. */
  readonly silences?: readonly SilenceInfo[];
  /** The collectors that answered. */
  readonly collectors: readonly string[];
  /** The peers of `-peers` that the node has not reached, if it is not in its cluster. */
  readonly unjoinedPeers?: readonly string[];
  /** Lines about the members that lack a secret; the API adds them if there are any. */
  readonly secretGaps?: readonly string[] | undefined;
}

/** What may happen to a member. It records `started` and `stopped` itself; collectors record the rest. */
export const MEMBER_CHANGES = ["started", "stopped", "failed", "left", "returned"] as const;

/** One entry of the history. */
export type HistoryEvent =
  /**
   * `change`: the outcome is another than in the run before. `flapping`: changes are not recorded
   * until it is steady. `held`: a brake or a silence keeps it from being repaired. `repair`: one has ended.
   */
  | {
    readonly type: "change" | "flapping" | "held" | "repair";
    readonly atMs: number;
    readonly node: string;
    readonly schedule: string;
    readonly result: CheckResult;
  }
  | EditLost & { readonly atMs: number; readonly node: string }
  /** `node` is the one through which the change was made. */
  | Omit<Edited, "origin"> & { readonly atMs: number; readonly node: string }
  | {
    readonly type: "member";
    /** By the clock of the first of `seenBy`. */
    readonly atMs: number;
    readonly node: string;
    readonly change: typeof MEMBER_CHANGES[number];
    /** The members that recorded it. */
    readonly seenBy: readonly string[];
  };

/** An event of the history, or the start of a batch that may have changed hosts. */
export type TimelineEvent =
  | HistoryEvent
  | {
    readonly type: "batch";
    readonly atMs: number;
    readonly node: string;
    readonly batch: BatchInfo;
  };

/** Selects events. */
export interface HistoryQuery {
  readonly sinceMs: number;
  /** Only events before this time. A member without `timelines` ignores it. */
  readonly untilMs?: number;
  /** Names or patterns. Default: all members. */
  readonly nodes?: readonly string[];
  /** `CHECK`, `SCHEDULE` or `SCHEDULE/CHECK`. Default: all, and the events of members. */
  readonly check?: string;
  /** Whether to include `edit_lost`, which a reader without `timelines` cannot decode. */
  readonly edits?: boolean;
  /** Whether to include `edited`, which a reader without `timelines` cannot decode. */
  readonly timeline?: boolean;
}

/** The answer to a `HistoryQuery`. */
export interface History<Event = HistoryEvent> {
  /** The oldest first. */
  readonly events: readonly Event[];
  /** The selected members whose events are missing. */
  readonly unanswered: readonly string[];
  /** Whether older events were left out. */
  readonly more: boolean;
}

/** The fleet, for reading. No method rejects because of another member. */
export interface FleetView {
  /** This node, with all its checks. */
  own(): OwnState;
  /** Asks the collectors for what has changed, so it may be called every second. */
  status(target?: Target): Promise<FleetStatus>;
  /** Asks a bounded number of members for the details that their summaries omit. */
  detailed(status: FleetStatus): Promise<FleetStatus>;
  /** Asks a member for all its checks; undefined if it does not answer. */
  member(name: string): Promise<readonly RunState[] | undefined>;
  /** Asks the members for their events. */
  history(query: HistoryQuery, signal?: AbortSignal): Promise<History>;
  /** Asks the members for their availability. */
  availability(query: AvailabilityQuery): Promise<Availability>;
}
