/**
 * Finds the alerts in the status of the fleet. A pure function.
 * @module
 */
import { resolveAmount } from "../model/amount.ts";
import { endText, isSuccess, type Severity } from "../model/check.ts";
import type { FleetStatus, MemberStatus, Repair } from "../status/fleet_model.ts";
import { type Finding, findingsOf } from "../status/outcomes.ts";
import {
  allChecks,
  type HoldReason,
  lacksMajority,
  type ScheduledCheck,
  type ScheduleInfo,
} from "../status/schedule_model.ts";
import { blockedText } from "../status/schedule_records.ts";
import { findHold } from "../silences/holds.ts";
import type { SilenceInfo } from "../status/silence_model.ts";
import type { Alert, Case, Observation } from "./alert.ts";
import { Recoveries, type RecoveriesOptions } from "./recoveries.ts";
import { isUp } from "../status/read_model.ts";

/** Older repairs are no news, for example to a new receiver. */
const REPAIR_NEWS_MS = 3_600_000;
/** The time over which members spread the runs of a cron schedule. */
const CRON_SPREAD_MS = 30_000;
/** Longest time in which further members join an alert without a notification. */
const SPREAD_MAX_MS = 5 * 60_000;

const BRAKES: Readonly<Partial<Record<HoldReason, string>>> = {
  max_repairs: "has reached -max-repairs",
  no_lease: "gets no lease from the arbiters",
};

/** One check on one member. */
interface Found {
  readonly node: string;
  readonly finding: Finding;
}

/**
 * The alerts of a status; undefined if no collector has answered. `notBack` names the members that
 * were shut down long enough ago to alert; without it, none ever does. `repairing` names the schedules
 * whose members take turns to repair, so that it is no problem if one waits for a lease.
 */
export function observe(
  status: FleetStatus,
  silences: readonly SilenceInfo[],
  { notBack, repairing = [], isForgotten }: Pick<RecoveriesOptions, "isForgotten"> & {
    readonly notBack: readonly string[] | undefined;
    readonly repairing?: readonly string[];
  },
): Observation | undefined {
  const { members, schedules, collectors } = status;
  if (collectors.length === 0) return undefined;
  const failed = members.filter(({ state }) => state === "failed")
    .map(({ name }) => ({ node: name, reason: "failed" }));
  const isLate = new Set(notBack);
  const left = members.filter(({ state }) => state === "left");
  const missed = left.filter(({ name, schedules }) => isLate.has(name) && schedules.length > 0)
    .map(({ name }) => ({ node: name, reason: "it was shut down, and its checks do not run" }));
  const expected = new Set(notBack && left.map(({ name }) => name)).difference(isLate);
  const drained = members.flatMap(({ name: node, drain }) =>
    drain?.failure ? [{ node, reason: drain.failure }] : []
  );
  const alerts: Alert[] = [
    ...alertOf({ kind: "member_failed", severity: "critical" }, failed),
    ...alertOf({ kind: "member_left", severity: "critical" }, missed),
    ...alertOf({ kind: "member_drained", severity: "critical" }, drained),
    ...schedules.flatMap((info) => [
      ...alertsOfSchedule(info, members).map((alert) =>
        alert.kind === "brake" && repairing.includes(info.name)
          ? holding(alert, ({ reason }) => reason === BRAKES.no_lease)
          : alert
      ),
      ...alertOfArbiters(info, expected),
    ]),
  ];
  const down = members.filter(isUp).flatMap(({ receivers }) =>
    receivers.filter(({ error }) => error)
  );
  return {
    alerts: withHolds(alerts, silences, members),
    fates: new Recoveries(status, { alertsOfLeft: notBack !== undefined, isForgotten }),
    status,
    downReceivers: [...new Set(down.map(({ name }) => name))],
    tags: new Map(members.map(({ name, tags }) => [name, tags])),
  };
}

/** The alerts with what holds do to them. */
function withHolds(
  alerts: readonly Alert[],
  silences: readonly SilenceInfo[],
  members: readonly MemberStatus[],
): Alert[] {
  const byName = new Map(members.map((member) => [member.name, member]));
  return alerts.map((whole) => {
    const { schedule, check } = whole;
    const holdOf = ({ node, isWarning }: Case) => {
      const severity = isWarning ? "warning" : whole.severity;
      return findHold(silences, byName.get(node), { node, schedule, check, severity });
    };
    const alert = holding(whole, (each) => holdOf(each) === "alerts");
    const isAcknowledged = alert.cases.length > 0 &&
      alert.cases.every((each) => holdOf(each) === "reminders");
    return isAcknowledged ? { ...alert, isAcknowledged } : alert;
  });
}

/** The alert with some of its cases held. */
function holding(alert: Alert, isHeld: (each: Case) => boolean): Alert {
  const { cases = [], held } = Object.groupBy(
    alert.cases,
    (each) => isHeld(each) ? "held" : "cases",
  );
  return held ? { ...alert, cases, held: [...alert.held ?? [], ...held] } : alert;
}

function alertOf(alert: Omit<Alert, "cases">, cases: readonly Case[]): Alert[] {
  return cases.length === 0 ? [] : [{ ...alert, cases }];
}

function alertsOfSchedule(info: ScheduleInfo, all: readonly MemberStatus[]): Alert[] {
  const { name: schedule } = info;
  const members = all.filter(({ state, schedules }) =>
    state !== "left" && schedules.includes(schedule)
  );
  const checks = allChecks(info);
  const byCheck = new Map(checks.map(({ name }) => [name, [] as Found[]]));
  for (const { name: node, runs } of members) {
    const run = runs.find((each) => each.schedule === schedule);
    const findings = run ? findingsOf(run, info).findings : [];
    for (const finding of findings) {
      const { check, outcome, flapping } = finding;
      if (flapping || !isSuccess(outcome)) byCheck.get(check)?.push({ node, finding });
    }
  }
  const overdue = members
    .filter((member) => member.state !== "failed" && isOverdue(member, schedule))
    .map(({ name, why }) => ({ node: name, reason: why ?? "it has not run" }));
  const alerts = [
    ...checks.flatMap((check) =>
      alertsOfCheck(info, check, byCheck.get(check.name)!, members.length)
    ),
    ...alertOf({ kind: "member_overdue", severity: "critical", schedule }, overdue),
    ...alertOf(
      { kind: "brake", severity: "critical", schedule },
      (info.haltedBy ?? []).map((node) => ({
        node,
        reason:
          `its repair failed; all repairs are halted until "gcheck schedule resume ${schedule}"`,
      })),
    ),
  ];
  return [
    // A pause is no recovery.
    ...info.paused ? alerts.map((alert) => holding(alert, () => true)) : alerts,
    ...alertsOfRepairs(schedule, members),
  ];
}

/** The alert waits while the arbiters that are `expected` back would restore the majority. */
function alertOfArbiters(info: ScheduleInfo, expected: ReadonlySet<string>): Alert[] {
  if (!lacksMajority(info)) return [];
  const { name: schedule, missingArbiters = [], paused } = info;
  const cases = missingArbiters.map((node) => ({ node, reason: blockedText(info) }));
  const lost = missingArbiters.filter((name) => !expected.has(name));
  const isHeld = paused || !lacksMajority({ ...info, missingArbiters: lost });
  return [holding({ kind: "no_majority", severity: "critical", schedule, cases }, () => isHeld)];
}

function isOverdue({ overdue, stale, standing }: MemberStatus, schedule: string): boolean {
  return overdue.includes(schedule) || stale && standing === "overdue";
}

/**
 * An alert begins when enough members have failed for long enough. It then names all that fail: by
 * its second run, a failure has been found by every member that has it. A check that was skipped for
 * its dependency neither alerts nor has recovered.
 */
function alertsOfCheck(
  { name: schedule, timing, alertAfter, alertWhen }: ScheduleInfo,
  { name: check, title, severity: declared }: ScheduledCheck,
  found: readonly Found[],
  targeted: number,
): Alert[] {
  const isSkipped = ({ finding: { outcome } }: Found) =>
    outcome.status === "skipped" && !outcome.planned;
  const failing = found.filter((each) => !isSkipped(each));
  const lasting = failing.filter(({ finding }) => finding.isLasting);
  const braked = lasting.filter(({ finding: { held } }) => held && BRAKES[held])
    .map(({ node, finding }) => ({ node, reason: BRAKES[finding.held!]! }));
  const brakes = alertOf({ kind: "brake", severity: declared, schedule, check }, braked);
  const needed = alertWhen === undefined ? 1 : resolveAmount(alertWhen, targeted);
  if (found.length < needed || found.length === 0) return brakes;
  const isWarning = ({ finding }: Found) => finding.outcome.status === "warning";
  const severity: Severity = failing.length > 0 && failing.every(isWarning) ? "warning" : declared;
  const everyMs = timing.type === "every" ? timing.everyMs : CRON_SPREAD_MS;
  const isDue = lasting.length >= needed;
  const held = (isDue ? found.filter(isSkipped) : found).map(caseOf);
  return [...brakes, {
    kind: "check",
    schedule,
    check,
    severity,
    cases: isDue ? failing.map(caseOf) : [],
    ...(held.length > 0 && { held }),
    flapping: failing.every(({ finding }) => finding.flapping),
    spreadMs: alertAfter > 1 ? 0 : Math.min(everyMs, SPREAD_MAX_MS),
    ...(title && { title }),
  }];
}

function caseOf({ node, finding: { flapping, outcome, state } }: Found): Case {
  const reason = flapping ? "it is flapping" : outcome.reason ?? outcome.status;
  return {
    node,
    reason,
    sinceMs: state?.sinceMs,
    ...(outcome.status === "warning" && { isWarning: true }),
  };
}

function alertsOfRepairs(schedule: string, members: readonly MemberStatus[]): Alert[] {
  const repairs = members.flatMap(({ name: node, runs, repairs }) => {
    const latestMs = Math.max(...runs.map(({ atMs }) => atMs));
    return repairs.filter((each) =>
      each.schedule === schedule && latestMs - each.atMs < REPAIR_NEWS_MS
    )
      .map((repair) => ({ ...repair, node }));
  });
  return Array.from(Map.groupBy(repairs, ({ result }) => result.check), ([check, group]) => ({
    kind: "repair",
    severity: "warning",
    schedule,
    check,
    cases: group.map((each) => ({ node: each.node, atMs: each.atMs, reason: repairText(each) })),
  }));
}

function repairText({ result: { outcome, action } }: Repair): string {
  if (outcome.status === "repaired") return `repaired (${outcome.reason})`;
  return `not repaired (${action ? endText(action.end) : outcome.status})`;
}
