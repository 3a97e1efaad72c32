/**
 * Schedules in JSON, for `gcheck schedule` and the HTTP API.
 * @module
 */
import type { Severity } from "../../model/check.ts";
import { type AuthorRecord, authorRecord } from "../author.ts";
import { describeNames } from "../name_list.ts";
import type { Integer, ReceiptRecord, Time } from "./json_types.ts";
import { withOldNames } from "./old_names.ts";
import { lacksMajority, type ScheduledCheck, type ScheduleInfo } from "../schedule_model.ts";
import { describeSettings } from "../../model/schedule_settings.ts";
import { isoTime } from "../text/times.ts";
import type { SecretChangeRecord } from "./secret_records.ts";

/** One schedule. It has `every_ms`, or `cron` and `time_zone`. */
export interface ScheduleRecord {
  readonly name: string;
  /** Rises with each change of its definition, and with each stage of a roll-out. */
  readonly version: Integer;
  /** `halted` by failed repairs, or `blocked` for lack of arbiters: only its checks run. */
  readonly state: "active" | "paused" | "halted" | "blocked";
  readonly every_ms?: Integer;
  readonly cron?: string;
  readonly time_zone?: string;
  /** True if its repairs are planned work. */
  readonly job?: true;
  readonly target: ScheduleTargetRecord;
  readonly checks: readonly ScheduledCheckRecord[];
  /** The members that may repair at once: `2` or `10%`. */
  readonly max_repairing?: string;
  /** The repairs of one check on one member within `repair_window_ms`. */
  readonly max_repairs: Integer;
  readonly repair_window_ms: Integer;
  /** All repairs halt when repairs have failed on this many members. */
  readonly max_failures?: Integer;
  /** The members that enforce `max_repairing` and `max_failures`. */
  readonly arbiters: readonly string[];
  /** True if an operator has named the arbiters, so that they are not replaced. */
  readonly arbiters_named?: true;
  /** The arbiters that are down or have lost their state. */
  readonly missing_arbiters?: readonly string[];
  /** The members whose failed repairs have halted all repairs. */
  readonly halted_by?: readonly string[];
  /** How long a member is drained before its repairs; absent if it is not drained. */
  readonly drain_ms?: Integer;
  /** With `drain_ms`: the schedule that a member must pass before its drain ends; several have commas between them. */
  readonly healthy?: string;
  /** The time that it has for that. */
  readonly healthy_timeout_ms?: Integer;
  /** The failing runs in a row before a check alerts. */
  readonly alert_after: Integer;
  /** The members on which a check must fail before it alerts: `2` or `10%`. */
  readonly alert_when?: string;
  /** The members on which a check must fail before it fails in the status: `2` or `100%`. */
  readonly fail_when?: string;
  /** True if the cluster has receivers, and the `match` of none selects this schedule. */
  readonly unmatched?: true;
  /** The checks whose alerts no receiver gets, if it gets those of others. */
  readonly unmatched_checks?: readonly string[];
  /** The members of which no receiver gets the alerts of some further check. */
  readonly unmatched_nodes?: readonly string[];
  /** The member through which this version was added. */
  readonly origin: string;
  /** The name of the trusted key that signed it. */
  readonly signer?: string;
  /** Who wrote this version. */
  readonly author?: AuthorRecord;
  /** Who last paused, resumed or ran it. */
  readonly control_author?: AuthorRecord;
  /** During a roll-out: the members that run the new version. The other fields are of the old one. */
  readonly staged_nodes?: readonly string[];
  /** The checks that those members run. */
  readonly staged_checks?: readonly ScheduledCheckRecord[];
  /** The next run on the member that answers. */
  readonly next_run_at?: Time;
}

/** The members that a schedule is for; it has no field for all members. */
export interface ScheduleTargetRecord {
  /** The conditions, as in `-target`. */
  readonly where?: string;
  /** Member names, as in `-nodes`. */
  readonly nodes?: readonly string[];
}

/** One check of a schedule. */
export interface ScheduledCheckRecord {
  readonly name: string;
  readonly type: string;
  readonly title?: string;
  readonly description?: string;
  readonly severity: Severity;
  readonly has_action: boolean;
  /** True if it is compared across members. */
  readonly same?: boolean;
  /** The tag within whose values it is compared. */
  readonly same_tag?: string;
  /** Its fields, as `gcheck schedule show` prints them; absent in lists. */
  readonly values?: Readonly<Record<string, string>>;
}

/** The list of schedules. */
export interface SchedulesRecord {
  readonly schedules: readonly ScheduleRecord[];
}

/** What a command has done to a schedule. */
export interface ScheduleChangeRecord {
  /** In the API, after a pause: what that does to load balancers. */
  readonly warnings?: readonly string[];
  readonly schedule: string;
  readonly version: Integer;
  readonly change:
    | "added"
    | "replaced"
    | "unchanged"
    | "paused"
    | "resumed"
    | "started"
    | "removed"
    | "rolled_back";
  /** What `add` changes. */
  readonly differences?: readonly DifferenceRecord[];
  /** Why a roll-out was taken back. */
  readonly failures?: readonly StageFailureRecord[];
  /** True after a dry run, which changes nothing. */
  readonly dry_run?: true;
  /** Absent only after a dry run. */
  readonly members?: readonly ReceiptRecord[];
  /** With `-wait`. */
  readonly results?: FirstResultsRecord;
}

/** The results of the members after their first run of a version, with its repairs. */
export interface FirstResultsRecord {
  /** The members on which no check fails. */
  readonly passed: readonly string[];
  /** Without those that `-fail-when` tolerates. */
  readonly failures: readonly StageFailureRecord[];
  /** The targeted members that have no result, without those in `waiting`. */
  readonly unanswered: readonly string[];
  /** The members that run a cron schedule only after `-timeout`, and so were not awaited. */
  readonly waiting?: readonly string[];
}

/** What has failed on a member of a stage, or with `-wait`. */
export interface StageFailureRecord {
  readonly node: string;
  /** Absent if the member has no results. */
  readonly check?: string;
  readonly reason: string;
}

/** What `gcheck apply` has done. */
export interface ApplyRecord {
  /** Up to the first roll-out that has failed. */
  readonly schedules: readonly ScheduleChangeRecord[];
  /** The schedules that were not changed because of that failure. */
  readonly skipped: readonly string[];
  /** The schedules that the file lacks, and that stay for lack of `-prune`. */
  readonly unlisted: readonly string[];
  /** Present if the file has the key `secrets`. */
  readonly secrets?: readonly SecretChangeRecord[];
}

/** What `gcheck schedule export` has written. */
export interface ExportRecord {
  /** The path of `fleet.yaml`. */
  readonly file: string;
  readonly schedules: readonly string[];
  /** The schedules that `apply` would change, and those that it would refuse and `file` lacks. */
  readonly inexact: readonly string[];
}

/** A value that differs between two versions of a schedule. */
export interface DifferenceRecord {
  /** The check that it belongs to; absent for a setting of the schedule. */
  readonly check?: string;
  /** The flag, or the field of the check file. */
  readonly name: string;
  readonly before?: string;
  readonly after?: string;
}

/** The fields that the settings of every schedule give. */
type SettingKey = "target" | "max_repairs" | "repair_window_ms" | "arbiters" | "alert_after";

/** The record of a schedule. */
export function scheduleRecord(schedule: ScheduleInfo): ScheduleRecord {
  const { nextRunAtMs } = schedule;
  return withOldNames<ScheduleRecord>("Schedule", {
    name: schedule.name,
    version: schedule.version.counter,
    state: stateOf(schedule),
    ...describeSettings(schedule, "record") as Pick<ScheduleRecord, SettingKey>,
    checks: schedule.checks.map(checkRecord),
    arbiters_named: schedule.arbitersNamed || undefined,
    missing_arbiters: schedule.missingArbiters,
    halted_by: schedule.haltedBy,
    unmatched: schedule.unmatched || undefined,
    unmatched_checks: schedule.unmatchedChecks,
    unmatched_nodes: schedule.unmatchedNodes,
    origin: schedule.writer,
    signer: schedule.signer,
    author: schedule.author && authorRecord(schedule.author),
    control_author: schedule.controlAuthor && authorRecord(schedule.controlAuthor),
    staged_nodes: schedule.stage?.nodes,
    staged_checks: schedule.stage?.checks.map(checkRecord),
    next_run_at: nextRunAtMs === undefined ? undefined : isoTime(nextRunAtMs),
  });
}

function checkRecord(check: ScheduledCheck): ScheduledCheckRecord {
  const { name, type, title, description, severity, hasAction: has_action } = check;
  const same = check.same && { same: true, ...(check.same.tag && { same_tag: check.same.tag }) };
  return withOldNames("ScheduledCheck", {
    name,
    type,
    title,
    description,
    severity,
    has_action,
    ...same,
  });
}

function stateOf(schedule: ScheduleInfo): ScheduleRecord["state"] {
  if (schedule.paused) return "paused";
  return schedule.haltedBy ? "halted" : lacksMajority(schedule) ? "blocked" : "active";
}

/**
 * Says that a schedule lacks a majority of its arbiters, and what to do. The condition comes before the
 * command, so that no shortened text has the command alone: new arbiters on one side of a partition
 * would grant leases beside the old ones.
 */
export function blockedText({ name, brakes, missingArbiters = [] }: ScheduleInfo): string {
  return `repairs of ${name} are blocked: no quorum, because ` +
    `${missingArbiters.length} of ${brakes.arbiters.length} voters are down or have lost their state ` +
    `(${missingArbiters.join(", ")}); start them or fix the network; only if they are lost for ` +
    `good, and never during a partition, repeat "gcheck schedule add ${name}" with -arbiters auto`;
}

/** Says that a roll-out of a schedule has not ended, and what to do. */
export function stageNotes({ name, stage }: ScheduleInfo): string[] {
  if (stage === undefined) return [];
  return [
    `a new version of ${name} runs only on ${describeNames(stage.nodes, { maxColumns: 60 })}: ` +
    `if its roll-out was interrupted, repeat the command or run "gcheck schedule rollback ${name}"`,
  ];
}

/** The record of a schedule, with the fields of each of its checks. */
export function scheduleDetailRecord(
  schedule: ScheduleInfo,
  values: readonly ReadonlyMap<string, string>[],
): ScheduleRecord {
  const record = scheduleRecord(schedule);
  const checks = record.checks.map((check, index) => ({
    ...check,
    values: Object.fromEntries(values[index] ?? []),
  }));
  return { ...record, checks };
}

/** The warning of a pause. */
export function pauseWarning(schedule: string): string {
  return `until it is resumed, /healthz/${schedule} answers with 503 on every member, which empties ` +
    "a load balancer that asks it; to stop only repairs, resume it and use " +
    `"gcheck silence add -schedule ${schedule} -hold repairs -for 2h"`;
}
