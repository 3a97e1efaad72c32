/**
 * Schedules in JSON, for `gcheck schedule` and the HTTP API.
 * @module
 */
import type { Severity } from "../../check.ts";
import { type AuthorRecord, authorRecord } from "../author.ts";
import { describeNames } from "../name_list.ts";
import type { Integer, ReceiptRecord, Time } from "./json_types.ts";
import { lacksMajority, type ScheduledCheck, type ScheduleInfo } from "../schedule_model.ts";
import { describeSettings } from "../../schedule_settings.ts";
import { isoTime } from "../text/times.ts";
import type { SecretChangeRecord } from "./secret_records.ts";
import { printable } from "../../../base/printable.ts";

/** One schedule. It has either `every_ms`, or both `cron` and `time_zone`. */
export interface ScheduleRecord {
  readonly name: string;
  /** Increases with each change of the definition, and with each stage of a roll-out. */
  readonly version: Integer;
  /**
   * `halted`: too many repairs have failed. `blocked`: the voters have no quorum. In both states the checks
   * still run, but nothing is repaired.
   */
  readonly state: "active" | "paused" | "halted" | "blocked";
  readonly every_ms?: Integer;
  readonly cron?: string;
  readonly time_zone?: string;
  /** True if the schedule is a job (`-job`), whose repairs are planned work and not drift. */
  readonly job?: true;
  readonly target: ScheduleTargetRecord;
  readonly checks: readonly ScheduledCheckRecord[];
  /** How many members may repair at the same time, such as `2` or `10%`. */
  readonly max_repairing?: string;
  /** How often one check may be repaired on one member within `repair_window_ms`. */
  readonly max_repairs: Integer;
  readonly repair_window_ms: Integer;
  /** All repairs of the schedule halt when repairs have failed on this many members. */
  readonly max_failures?: Integer;
  /** The voters: the members that enforce `max_repairing` and `max_failures`. */
  readonly arbiters: readonly string[];
  /** True if an operator chose the voters with `-arbiters`. They are then not replaced automatically. */
  readonly arbiters_named?: true;
  /** The voters that are down or have lost their state. */
  readonly missing_arbiters?: readonly string[];
  /** The members whose failed repairs have halted the schedule. */
  readonly halted_by?: readonly string[];
  /** How long a member is drained before its repairs start. Absent if the schedule does not drain members. */
  readonly drain_ms?: Integer;
  /** With `drain_ms`: the schedules that must pass on a member before its drain ends, separated by commas. */
  readonly healthy?: string;
  /** How long to wait for the schedules in `healthy` to pass. */
  readonly healthy_timeout_ms?: Integer;
  /** The number of consecutive failing runs after which a check alerts. */
  readonly alert_after: Integer;
  /** On how many members a check must fail before it alerts, such as `2` or `10%`. */
  readonly alert_when?: string;
  /**
   * On how many members a check must fail before `gcheck status` counts it as failing, such as `2` or `100%`.
   */
  readonly fail_when?: string;
  /** True if the cluster has receivers, but no receiver's `match` selects this schedule. */
  readonly unmatched?: true;
  /**
   * The checks that no receiver's `match` selects. Present only if other checks of the schedule are selected.
   */
  readonly unmatched_checks?: readonly string[];
  /**
   * The members for which no receiver's `match` selects some check, although that check is selected on other
   * members.
   */
  readonly unmatched_nodes?: readonly string[];
  /** The member through which this version was added. */
  readonly origin: string;
  /** The name of the trusted key that signed this version. */
  readonly signer?: string;
  /** Who wrote this version. */
  readonly author?: AuthorRecord;
  /** Who last paused, resumed or ran the schedule. */
  readonly control_author?: AuthorRecord;
  /**
   * During a roll-out: the members that already run the new version. Except for `staged_checks`, the other
   * fields describe the old version.
   */
  readonly staged_nodes?: readonly string[];
  /** During a roll-out: the checks of the new version. */
  readonly staged_checks?: readonly ScheduledCheckRecord[];
  /** Why a deployment of the schedule needs attention, for example because it has lost its client. */
  readonly deploy_warning?: string;
  /** The time of the next run on the responding member. */
  readonly next_run_at?: Time;
}

/** The members that a schedule targets. If it targets all members, the object is empty. */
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
  /** True if the check's value is compared across members. */
  readonly same?: boolean;
  /** Present if members are compared only with members that have the same value of this tag. */
  readonly same_tag?: string;
  /** The fields of the check, as `gcheck schedule show` prints them. Absent in lists of schedules. */
  readonly values?: Readonly<Record<string, string>>;
}

/** The list of schedules. */
export interface SchedulesRecord {
  readonly schedules: readonly ScheduleRecord[];
}

/** What a command has done to a schedule. */
export interface ScheduleChangeRecord {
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
  /** For `schedule add`: the differences from the previous version. */
  readonly differences?: readonly DifferenceRecord[];
  /** True after a dry run, which changes nothing. */
  readonly dry_run?: true;
  /** Whether each member has received the change. Absent after a dry run. */
  readonly members?: readonly ReceiptRecord[];
  /** Present with `-wait`. */
  readonly results?: FirstResultsRecord;
}

/** The results of the first run of a new version on each member, after its repairs. */
export interface FirstResultsRecord {
  /** The members on which no check fails. */
  readonly passed: readonly string[];
  /** The failures, except failures that `-fail-when` tolerates. */
  readonly failures: readonly StageFailureRecord[];
  /** The targeted members that reported no result, except the members in `waiting`. */
  readonly unanswered: readonly string[];
  /**
   * For a cron schedule: the members whose first run is later than `-timeout`. `gcheck` did not wait for
   * them.
   */
  readonly waiting?: readonly string[];
}

/** One failure on one member, found during a stage of a roll-out or with `-wait`. */
export interface StageFailureRecord {
  readonly node: string;
  /** Present if the check belongs to another schedule than the one that was being deployed. */
  readonly schedule?: string;
  /** Absent if the member has no results. */
  readonly check?: string;
  readonly reason: string;
}

/** What `gcheck apply` has done without `-batch-size`. */
export interface ApplyRecord {
  /** In the order in which they were sent. */
  readonly schedules: readonly ScheduleChangeRecord[];
  /** Always empty. */
  readonly skipped: readonly string[];
  /** The existing schedules that the fleet file does not list. They are removed only with `-prune`. */
  readonly unlisted: readonly string[];
  /** Present if the file has the key `secrets`. */
  readonly secrets?: readonly SecretChangeRecord[];
}

/** What `gcheck schedule export` has written. */
export interface ExportRecord {
  /** The path of `fleet.yaml`. */
  readonly file: string;
  readonly schedules: readonly string[];
  /**
   * The schedules that could not be exported exactly. Either `apply` would change them, or `apply` would
   * refuse them and they were left out of `file`.
   */
  readonly inexact: readonly string[];
}

/** A value that differs between two versions of a schedule. */
export interface DifferenceRecord {
  /** The check that the value belongs to. Absent for a setting of the schedule. */
  readonly check?: string;
  /** The name of the flag, or of the field in the check file. */
  readonly name: string;
  readonly before?: string;
  readonly after?: string;
}

/** The fields that the settings of every schedule give. */
type SettingKey = "target" | "max_repairs" | "repair_window_ms" | "arbiters" | "alert_after";

/** The record of a schedule. */
export function scheduleRecord(schedule: ScheduleInfo): ScheduleRecord {
  const { nextRunAtMs } = schedule;
  return {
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
    deploy_warning: schedule.deployWarning?.reason,
    next_run_at: nextRunAtMs === undefined ? undefined : isoTime(nextRunAtMs),
  };
}

function checkRecord(check: ScheduledCheck): ScheduledCheckRecord {
  const { name, type, title, description, severity, hasAction: has_action } = check;
  const same = check.same && { same: true, ...(check.same.tag && { same_tag: check.same.tag }) };
  return {
    name,
    type,
    title,
    description,
    severity,
    has_action,
    ...same,
  };
}

function stateOf(schedule: ScheduleInfo): ScheduleRecord["state"] {
  if (schedule.paused) return "paused";
  return schedule.haltedBy ? "halted" : lacksMajority(schedule) ? "blocked" : "active";
}

/**
 * Says that a schedule's voters have no quorum, and what to do. The warning comes before the command, so that
 * a truncated message never shows the command alone. During a partition, new voters on one side would grant
 * leases in addition to the old voters.
 */
export function blockedText({ name, brakes: limits, missingArbiters = [] }: ScheduleInfo): string {
  return `repairs of ${name} are blocked: no quorum, because ` +
    `${missingArbiters.length} of ${limits.arbiters.length} voters are down or have lost their state ` +
    `(${missingArbiters.join(", ")}); start them or fix the network; only if they are lost for ` +
    `good, and never during a partition, deploy ${name} again with -arbiters auto`;
}

/** Says that a roll-out of a schedule has not ended, and what to do. */
export function stageNotes({ name, stage, deployWarning }: ScheduleInfo): string[] {
  if (deployWarning) return [printable(deployWarning.reason)];
  if (stage === undefined) return [];
  const state = stage.nodes.length > 0
    ? `runs only on ${describeNames(stage.nodes, { maxColumns: 60 })}`
    : "is assigned to no member, as during a rollback";
  return [
    `a new version of ${name} ${state}: ` +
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
