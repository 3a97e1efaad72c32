/**
 * The JSON records of the status and the history of the fleet.
 * @module
 */
import { describeCrash } from "../crash.ts";
import { isTooOld } from "../../../base/features.ts";
import type { CheckResult } from "../../check.ts";
import { isCopy } from "../changes.ts";
import { listAwaited } from "../fleet/awaited_runs.ts";
import type {
  FleetStatus,
  History,
  MemberStatus,
  Repair,
  RunState,
  Standing,
  TimelineEvent,
} from "../fleet_model.ts";
import {
  acceptedCount,
  fleetReport,
  resultsOf,
  type StatusResult,
  withRepairs,
} from "../fleet/fleet_report.ts";
import { outcomeRecord, reportRecord } from "./json_records.ts";
import { type LastKnownRecord, lastKnownRecord } from "./last_known_records.ts";
import type { Integer, OutcomeRecord, Time } from "./json_types.ts";
import { type ScheduleInfo, scheduleOn } from "../schedule_model.ts";
import type { ReceiverState } from "../receiver_model.ts";
import { type SilenceRecord, silenceRecord } from "../silence_model.ts";
import { type ScheduleRecord, scheduleRecord } from "./schedule_records.ts";
import { type AuthorRecord, authorRecord, findSilenceEdit } from "../author.ts";
import type { SilenceEdit } from "../../silence_edit.ts";
import { batchSubject, describeReach, editText, findInterruption } from "../timeline.ts";
import { listedVerdict } from "../verdict.ts";
import { isoTime } from "../text/times.ts";
import type { NoticeRecord } from "../view/notices.ts";

/**
 * The state of one check on one member. For a passing check, the details are present only if the member was
 * queried directly, for example with `-nodes`.
 */
export interface CheckStateRecord extends OutcomeRecord {
  readonly schedule: string;
  /** Since when the check has been succeeding, or has been failing, without interruption. */
  readonly since?: Time;
  /** The number of consecutive runs since then. The real number may be higher. */
  readonly runs?: Integer;
  /** True if the check keeps alternating between success and failure. */
  readonly flapping?: true;
  /**
   * Why the repair is blocked: `silence`, `no_lease`, `back_off`, `max_repairs`, `halted` or `not_synced`.
   */
  readonly held?: string;
  readonly last_repair_at?: Time;
}

/** The last known run of a schedule on one member. */
export interface RunRecord {
  readonly schedule: string;
  readonly version: Integer;
  readonly ran_at: Time;
  readonly duration_ms: number;
  /** The number of checks with each outcome. */
  readonly counts: Readonly<Record<string, Integer>>;
}

/** A repair that is running or has ended. */
export interface RepairRecord extends OutcomeRecord {
  readonly schedule: string;
  readonly at: Time;
  /** The id of the deployment that has asked for the repair. Absent for drift. */
  readonly deployment?: string;
  /** True if that deployment has rolled the change back. */
  readonly rolled_back?: boolean;
}

/** The results of all schedules on one member. */
export interface MemberStatusRecord {
  readonly node: string;
  /** The overall status of the member. Every value except `ok` is a problem. */
  readonly standing: Standing;
  /** Why the member's results are missing or old. */
  readonly reason?: string;
  /**
   * Present if a roll-out has drained the member. It is `changing` during the change, and `failed` if the
   * member stays drained after a failure.
   */
  readonly drain?: "changing" | "failed";
  /** Why the member stays drained, including the id of the roll-out. */
  readonly drain_reason?: string;
  /** True if the results are not current, but only the last known state. */
  readonly stale?: true;
  /** For a member that has failed: when the responding member noticed that. */
  readonly down_since?: Time;
  readonly member_state: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly version?: string;
  /** True if the member is older than the previous release, and must be upgraded. */
  readonly too_old?: true;
  /**
   * When the member's latest results arrived at a collector, which is a member that gathers the results of
   * the others.
   */
  readonly heard_at?: Time;
  /**
   * What other members know of a member that is down. Its `results` then have its last known values. A status has
   * it for at least the ten selected members that went down last.
   */
  readonly last_known?: LastKnownRecord;
  /** True if the member has been down for over a day, and counts in neither `-alert-when`, `-fail-when` nor `same`. */
  readonly long_down?: true;
  /** The schedules that target the member. */
  readonly schedules: readonly string[];
  /** The schedules that the member has not run on time. Absent if there are none, or if `stale` is true. */
  readonly overdue?: readonly string[];
  /**
   * The schedules that have no current run on the member, but are not overdue yet. Absent if there are none,
   * or if `stale` is true.
   */
  readonly waiting?: readonly string[];
  readonly runs: readonly RunRecord[];
  readonly results: readonly CheckStateRecord[];
  /** The repairs that are running now. */
  readonly repairing: readonly RepairRecord[];
  /** The member's most recent repairs. */
  readonly repairs: readonly RepairRecord[];
  readonly receivers: readonly ReceiverState[];
  /** The problems of the daemon itself: `state_unwritable`, `stalled`. Absent if it has none. */
  readonly daemon_degraded?: readonly string[];
  /** True if the daemon has been slow for a minute or more, and uses longer timeouts. It raises no alert. */
  readonly daemon_slow?: boolean;
}

/** The output of `gcheck status`. */
export interface StatusRecord {
  readonly exit_status: Integer;
  /**
   * The number of members in each state and of checks with each outcome, as in `ReportRecord`. It also has
   * `accepted` and `tolerated` if they are not 0. Tolerated failures are included in `accepted`.
   */
  readonly summary: Readonly<Record<string, Integer>>;
  /** Why the status as a whole is incomplete. */
  readonly problems: readonly string[];
  /** The members that were forgotten in the last 30 days only because they stayed down. */
  readonly expired_members?: readonly string[];
  /** What to correct in the setup of members. Notices do not affect the verdict. */
  readonly notices?: readonly NoticeRecord[];
  /** The collectors that responded. A collector is a member that gathers the results of the others. */
  readonly collectors: readonly string[];
  readonly schedules: readonly ScheduleRecord[];
  /** The silences that have not ended. Absent if there are none. */
  readonly silences?: readonly SilenceRecord[];
  readonly nodes: readonly MemberStatusRecord[];
}

/** One event in the history. The fields of the outcome are present only in events about a check. */
export interface HistoryEventRecord extends Partial<OutcomeRecord> {
  readonly at: Time;
  readonly node: string;
  /** The id of the deployment that has asked for the repair. Absent for drift. */
  readonly deployment?: string;
  /** True if that deployment has rolled the change back. */
  readonly rolled_back?: boolean;
  /**
   * The kind of event. An event about a check is `change`, `flapping`, `held` (its repair is blocked) or
   * `repair`. An event about a member is `member`. With `-timeline` there are five more: `crash` is a crash
   * or a crash loop of a service or a container that a check names. `edit` is a change
   * of a schedule or silence, and `edit_lost` is a change of a schedule that a concurrent change has
   * overridden. `batch` has the verdict of a batch in `status`, and its command in `reason`. `batch_control`
   * is a pause, a resumption or a cancellation of a batch.
   */
  readonly event: string;
  readonly schedule?: string;
  /**
   * For a `member` event: `started`, `stopped`, `failed`, `left` or `returned`. For an `edit`: the kind of
   * change, such as `added` or `removed`. For a `batch`: `roll-out`, `run` or `tags`. For a `batch_control`:
   * `paused`, `resumed` or `cancelled`.
   */
  readonly change?: string;
  /** For a `member` event: the members that recorded it. */
  readonly seen_by?: readonly string[];
  /** For a `crash`: what has crashed, such as `shop.service` or `container shop-web-1`. */
  readonly workload?: string;
  /** For a `crash`: the number of crashes. In a crash loop, `at` is the time of the first. */
  readonly count?: Integer;
  /** For a `crash`: the time of the last crash, which `exit_code`, `signal`, `out_of_memory` and `log` describe. */
  readonly last_at?: Time;
  /** For a `crash`: the exit code. Absent after a signal, and if the supervisor no longer knew it. */
  readonly exit_code?: Integer;
  /** For a `crash`: the signal that has ended the process, such as `SIGSEGV`. */
  readonly signal?: string;
  /** For a `crash`: true if the process was killed for lack of memory. */
  readonly out_of_memory?: boolean;
  /** For a `crash`: its last 20 lines, with secrets redacted. Roles other than `admin` get a notice instead. */
  readonly log?: string;
  /** For an `edit`: the kind of object that has changed. */
  readonly subject?: "schedule" | "silence";
  /** For an `edit`: the name of the schedule, or the id of the silence. */
  readonly name?: string;
  readonly version?: Integer;
  /** For an `edit` of a silence: the silence that was added or removed. */
  readonly silence?: SilenceEditRecord;
  /** For a `batch` or a `batch_control`: the id of the batch. */
  readonly batch?: string;
  /**
   * For a `batch`: a description of its target. If only a few of the selected members ran the batch, their
   * names are included.
   */
  readonly ran_on?: string;
  /** For a `batch`: the subcommand of `gcheck` that has sent it, such as `run` or `copy`, if that is known. */
  readonly subcommand?: string;
  /** For a `batch`: the names of its check files. */
  readonly file?: string;
  /** For a `batch`: the number of successful repairs. Absent if there were none. */
  readonly repaired?: Integer;
  /**
   * For a `batch` that has run an action: the first failing checks of one member. If no check fails, the
   * first repaired checks.
   */
  readonly causes?: readonly OutcomeRecord[];
  /** For a `batch` that an operator stopped before it failed on any member: `paused` or `cancelled`. */
  readonly interruption?: string;
  /** Who made the `edit` or the `batch_control`, or sent the `batch`. `node` is the member through which they did so. */
  readonly author?: AuthorRecord;
  readonly signer?: string;
}

/** A silence as it was when it was added or removed. */
export interface SilenceEditRecord {
  /** `drain_end` is no silence: `gcheck maintenance end` has ended the drain of a failed roll-out. */
  readonly kind: "silence" | "maintenance" | "ack" | "accept" | "drain_end";
  /** A description of what the silence covers. */
  readonly subject: string;
  /** For a recurring silence: a description of its windows. */
  readonly recurrence?: string;
  /** When the silence starts. Absent if it started immediately. */
  readonly starts_at?: Time;
  /** When the silence ends. For a recurring silence, the end of the current or next window. */
  readonly ends_at?: Time;
}

/** The output of `gcheck history`. */
export interface HistoryRecord {
  /** Sorted from oldest to newest. */
  readonly events: readonly HistoryEventRecord[];
  /** The selected members that did not respond, so that their events are missing. */
  readonly unanswered: readonly string[];
  /** The members in `unanswered` of which the events of their last hour are included. Absent if there are none. */
  readonly last_known?: readonly string[];
  /** Whether older events were left out. */
  readonly more: boolean;
  /** Present if `more` is true. Pass it as `until` to get the next page of older events. */
  readonly next_until?: Time;
}

/** The document of a status. */
export function statusRecord(status: FleetStatus): StatusRecord {
  const nodes = status.members.map((member) => memberStatusRecord(member, status.schedules));
  return { ...statusHead(status), nodes };
}

/** The document of a status without its members. */
export function statusHead(status: FleetStatus): Omit<StatusRecord, "nodes"> {
  // The counts include the checks that pass, so the report need not list them for each member.
  const schedules = status.schedules.map((schedule) => ({ ...schedule, checks: [] }));
  const report = fleetReport({ ...status, schedules });
  return {
    exit_status: report.exitCode,
    summary: { ...reportRecord({ ...report, nodes: [] }).summary, ...acceptedCount(status) },
    problems: report.fleet?.problems ?? [],
    ...(status.expired?.length ? { expired_members: status.expired } : {}),
    ...(status.notices?.length ? { notices: status.notices } : {}),
    collectors: status.collectors,
    schedules: status.schedules.map(scheduleRecord),
    silences: status.silences?.map(silenceRecord),
  };
}

/** The lines of `-output jsonl`: each result, each member whose results are missing or old, each problem. */
export function statusLines({ nodes, problems }: StatusRecord): object[] {
  return [
    ...nodes.flatMap(({ node, standing, reason, stale, results }) => [
      ...results.map((result) => ({ node, stale, ...result })),
      ...(reason === undefined ? [] : [{ node, status: standing, reason }]),
    ]),
    ...problems.map((reason) => ({ status: "incomplete", reason })),
  ];
}

/** The document of a history. */
export function historyRecord(history: History<TimelineEvent>): HistoryRecord {
  const { events, unanswered, lastKnown, more } = history;
  const known = lastKnown && { last_known: lastKnown };
  const until = findNextUntil(history);
  const next = until && { next_until: until };
  return { events: events.map(eventRecord), unanswered, ...known, more, ...next };
}

/** The `until` that selects the older events, if there are any. */
export function findNextUntil({ events, more }: History<TimelineEvent>): string | undefined {
  return more && events[0] ? isoTime(events[0].atMs) : undefined;
}

/**
 * The record of a member. With `passing: false`, it omits the passing checks, which the summary only counts.
 */
export function memberStatusRecord(
  status: MemberStatus,
  schedules: readonly ScheduleInfo[],
  options: { passing?: boolean } = {},
): MemberStatusRecord {
  const member = withRepairs(status);
  const { why, version, heardAtMs, overdue } = member;
  const due = schedules.filter(({ name }) =>
    member.schedules.includes(name) && !overdue.includes(name)
  )
    .map((info) => scheduleOn(info, member.name));
  const ifAny = (names: readonly string[]) =>
    member.stale || names.length === 0 ? undefined : names;
  return {
    node: member.name,
    standing: member.standing,
    reason: why,
    drain: member.drain && (member.drain.isChanging ? "changing" : "failed"),
    drain_reason: member.drain?.failure,
    stale: member.stale || undefined,
    ...(member.state === "failed" && member.failedAtMs !== undefined &&
      { down_since: isoTime(member.failedAtMs) }),
    member_state: member.state,
    tags: member.tags,
    version,
    too_old: isTooOld(member) || undefined,
    heard_at: heardAtMs === undefined ? undefined : isoTime(heardAtMs),
    ...(member.lastKnown && { last_known: lastKnownRecord(member.lastKnown) }),
    ...(member.isLongDown && { long_down: true }),
    schedules: member.schedules,
    overdue: ifAny(overdue),
    waiting: ifAny(listAwaited(member, due)),
    runs: member.runs.map(runHead),
    results: resultsOf(member, schedules, options).map(checkRecord),
    repairing: member.repairing.map(repairRecord),
    repairs: member.repairs.map(repairRecord),
    receivers: member.receivers,
    ...(member.degraded && { daemon_degraded: member.degraded }),
    ...(member.isSlow && { daemon_slow: true }),
  };
}

function runHead({ schedule, version, atMs, durationMs, counts }: RunState): RunRecord {
  return {
    schedule,
    version: version.counter,
    ran_at: isoTime(atMs),
    duration_ms: durationMs,
    counts,
  };
}

function checkRecord({ schedule, result, state, finding }: StatusResult): CheckStateRecord {
  const record = scheduledRecord(schedule, result);
  const { flapping, held } = state ?? finding ?? {};
  const marks = { flapping: flapping || undefined, held };
  if (state === undefined) return { ...record, duration_ms: undefined, ...marks };
  const { sinceMs, runs, lastRepairAtMs } = state;
  return {
    ...record,
    since: isoTime(sinceMs),
    runs,
    ...marks,
    last_repair_at: lastRepairAtMs === undefined ? undefined : isoTime(lastRepairAtMs),
  };
}

function repairRecord({ atMs, schedule, result, deployment, isRolledBack }: Repair): RepairRecord {
  return {
    at: isoTime(atMs),
    ...scheduledRecord(schedule, result),
    ...deployment && { deployment },
    ...isRolledBack && { rolled_back: true },
  };
}

function silenceEditRecord({ fromMs, untilMs, ...words }: SilenceEdit): SilenceEditRecord {
  const [starts_at, ends_at] = [fromMs, untilMs].map((it) => it === undefined ? it : isoTime(it));
  return { ...words, starts_at, ends_at };
}

/** An event of the history as JSON. */
export function eventRecord(event: TimelineEvent): HistoryEventRecord {
  const head = { at: isoTime(event.atMs), node: event.node, event: event.type };
  if (event.type === "edit_lost") {
    return { ...head, schedule: event.schedule, reason: event.reason };
  }
  if (event.type === "crash") {
    const { schedule, check, workload, count, signal, log } = event;
    const what = { schedule, check, reason: describeCrash(event), workload, count };
    const end = { exit_code: event.exitCode, signal, out_of_memory: event.isOutOfMemory ?? false };
    const last_at = event.lastAtMs === event.atMs ? head.at : isoTime(event.lastAtMs);
    return Object.assign(head, what, { last_at }, end, { log });
  }
  if (event.type === "batch_control") {
    const { batchId: batch, change, token, atMs } = event;
    return { ...head, batch, change, author: authorRecord({ token, atMs }) };
  }
  if (event.type === "edited") {
    const { kind: subject, name, change, version, signer } = event;
    const schedule = subject === "schedule" ? name : event.schedule;
    const author = event.author && authorRecord(event.author);
    const reason = editText(event) || undefined;
    const silence = findSilenceEdit(event);
    return {
      ...head,
      event: "edit",
      subject,
      name,
      change,
      schedule,
      version,
      reason,
      silence: silence && silenceEditRecord(silence),
      author,
      signer,
    };
  }
  if (event.type === "batch") {
    const { batch, batch: { batchId, sender, signer }, atMs } = event;
    const author = sender && authorRecord({ ...sender, atMs });
    const status = listedVerdict(batch);
    const subject = { batch: batchId, ...batchSubject(batch), ran_on: describeReach(batch) };
    const repaired = batch.counts?.repaired || undefined;
    const interruption = findInterruption(batch);
    const causes = batch.causes?.map(outcomeRecord);
    const subcommand = isCopy(batch) ? "copy" : sender?.command;
    const work = { subcommand, file: sender?.file, status, repaired, causes };
    return { ...head, ...subject, ...work, interruption, author, signer };
  }
  return event.type === "member" ? { ...head, change: event.change, seen_by: event.seenBy } : {
    ...head,
    ...scheduledRecord(event.schedule, event.result),
    ...event.deployment && { deployment: event.deployment },
    ...event.isRolledBack && { rolled_back: true },
  };
}

function scheduledRecord(schedule: string, result: CheckResult): Omit<RepairRecord, "at"> {
  return { schedule, ...outcomeRecord(result) };
}
