/**
 * Finds the incidents in the status of the fleet, and groups them into alerts. A pure function.
 * @module
 */
import { findErrorLine } from "../../base/error_line.ts";
import { endText } from "../../model/check.ts";
import { withoutContent, withoutDifference } from "../../model/file_contents.ts";
import { findHold } from "../../silences/holds.ts";
import { describeFailure } from "../../status/failure_text.ts";
import { describeRetry } from "../../status/due.ts";
import type { FleetStatus, MemberStatus, Repair } from "../../status/fleet_model.ts";
import type { CheckVerdict, FleetVerdict, MemberFinding } from "../../status/fleet_verdict.ts";
import type { Finding } from "../../status/outcomes.ts";
import {
  allChecks,
  type HoldReason,
  lacksMajority,
  type ScheduledCheck,
  type ScheduleInfo,
  scheduleOn,
} from "../../status/schedule_model.ts";
import { blockedText } from "../../status/schedule_records.ts";
import type { SilenceInfo } from "../../status/silence_model.ts";
import { type Alert, type AlertSubject, type Incident, isAboutAbsence } from "../alert.ts";
import type { Proofs } from "./proofs.ts";

/** Older repairs are no news, for example to a new receiver. */
const REPAIR_NEWS_MS = 3_600_000;
/** The time over which members spread the runs of a cron schedule. */
const CRON_SPREAD_MS = 30_000;
/** Longest time in which further members join an alert without a notification. */
const SPREAD_MAX_MS = 5 * 60_000;

const BRAKES: Readonly<Partial<Record<HoldReason, string>>> = {
  max_repairs: "it was already repaired as often as -max-repairs allows",
  no_lease: "gets no lease from the arbiters",
};

/** What a sender needs of the status of the fleet. */
export interface Observation {
  readonly alerts: readonly Alert[];
  readonly proofs: Proofs;
  /** The status that it was made of. */
  readonly status: FleetStatus;
  /** Whether a hold covers an incident, also one that the status no longer shows. */
  readonly isHeld: (subject: AlertSubject, node: string) => boolean;
  /** As in `Isolation`. */
  readonly isIsolated: boolean;
  /** Names of receivers that a node has failed to send to. */
  readonly downReceivers: readonly string[];
}

/** What a sender knows beside the status. All of it is JSON, so that a change is easy to find. */
export interface AlertContext {
  readonly silences: readonly SilenceInfo[];
  /** The members that were shut down long enough ago to alert; absent if none ever does. */
  readonly notBack: readonly string[] | undefined;
  /** The schedules whose members take turns to repair, so that waiting for a lease is no problem. */
  readonly repairing: readonly string[];
  /** By schedule: the members that are up, and have been without a run for too long. */
  readonly late: Readonly<Record<string, readonly string[]>>;
  /** Whether this node is returning from isolation, so that it cannot say yet who is absent. */
  readonly isReturning: boolean;
}

/** One check on one member. */
interface Found {
  readonly incident: Incident;
  readonly finding: Finding;
}

/** Sorts the incidents of an alert into those that are sent and those that are held. */
type ApplyHolds = (alert: Alert) => Alert;

/** The alerts of a status, each with its held incidents apart. */
export function findAlerts(verdict: FleetVerdict, context: AlertContext): Alert[] {
  const { members, schedules } = verdict.status;
  const { notBack } = context;
  const applyHolds = holdsIn(members, context);
  const failed = members.filter(({ state }) => state === "failed")
    .map(({ name }) => ({ node: name, reason: "failed" }));
  const isLate = new Set(notBack);
  const left = members.filter(({ state }) => state === "left");
  const missed = left.filter(({ name, schedules }) => isLate.has(name) && schedules.length > 0)
    .map(({ name }) => ({ node: name, reason: "it was shut down, and its checks do not run" }));
  const expected = new Set(notBack && left.map(({ name }) => name)).difference(isLate);
  const drained = members.filter(({ drain }) => drain?.failure).map((member) => ({
    node: member.name,
    reason: `${withoutContent(member.drain!.failure!)}; ${
      describeRetry(member, { members, schedules })
    }`,
  }));
  return [
    ...[
      ...criticalAlert({ kind: "member_failed" }, failed),
      ...criticalAlert({ kind: "member_left" }, missed),
      ...criticalAlert({ kind: "member_drained" }, drained),
    ].map(applyHolds),
    ...schedules.flatMap((info) => [
      ...findScheduleAlerts(info, verdict, context, applyHolds),
      ...findArbiterAlert(info, expected).map(applyHolds),
    ]),
  ];
}

function holdsIn(members: readonly MemberStatus[], context: AlertContext): ApplyHolds {
  const byName = new Map(members.map((member) => [member.name, member]));
  return (alert) => {
    if (context.isReturning && isAboutAbsence(alert)) return holding(alert, () => true);
    const { schedule, check } = alert;
    // No change explains that a member is up and stays unheard, so its drain does not hold that.
    const late = new Set(alert.kind === "member_overdue" ? listLate(context, schedule!) : []);
    const [incidents, held] = [[] as Incident[], [...alert.held ?? []]];
    for (const incident of alert.incidents) {
      const { node, isWarning } = incident;
      const problem = { node, schedule, check, severity: isWarning ? "warning" : alert.severity };
      const hold = findHold(
        context.silences,
        late.has(node) ? undefined : byName.get(node),
        problem,
      );
      if (hold === "alerts") held.push(incident);
      else incidents.push(hold === "reminders" ? { ...incident, isAcknowledged: true } : incident);
    }
    return { ...alert, incidents, held };
  };
}

function listLate({ late }: AlertContext, schedule: string): readonly string[] {
  return Object.hasOwn(late, schedule) ? late[schedule]! : [];
}

/** The alert with some of its incidents held. */
function holding(alert: Alert, isHeld: (each: Incident) => boolean): Alert {
  const { incidents = [], held } = Object.groupBy(
    alert.incidents,
    (each) => isHeld(each) ? "held" : "incidents",
  );
  return held ? { ...alert, incidents, held: [...alert.held ?? [], ...held] } : alert;
}

function criticalAlert(subject: AlertSubject, incidents: readonly Incident[]): Alert[] {
  return incidents.length === 0 ? [] : [{ ...subject, severity: "critical", incidents }];
}

function findScheduleAlerts(
  info: ScheduleInfo,
  verdict: FleetVerdict,
  context: AlertContext,
  applyHolds: ApplyHolds,
): Alert[] {
  const { name: schedule } = info;
  const members = verdict.status.members.filter(({ state, schedules }) =>
    state !== "left" && schedules.includes(schedule)
  );
  const isLate = new Set(listLate(context, schedule));
  const overdue = members
    .filter((each) =>
      each.state !== "failed" && (isOverdue(each, schedule) || isLate.has(each.name))
    )
    .map(({ name, why }) => ({ node: name, reason: why ?? "it has not run" }));
  const halted = (info.haltedBy ?? []).map((node) => ({
    node,
    reason: `its repair failed; all repairs are halted until "gcheck schedule resume ${schedule}"`,
  }));
  const isQueued = ({ reason }: Incident) =>
    reason === BRAKES.no_lease && context.repairing.includes(schedule);
  const alerts = [
    ...allChecks(info).flatMap((check) => {
      const judged = verdict.checks(schedule).get(check.name);
      if (!judged?.staysOpen) return [];
      const found = judged.found.map((each) => withIncident(info, each));
      return [
        ...findBrakeAlert(info, check, found).map((alert) => applyHolds(holding(alert, isQueued))),
        ...findCheckAlert({ info, check, found, judged }, applyHolds),
      ];
    }),
    ...criticalAlert({ kind: "member_overdue", schedule }, overdue).map(applyHolds),
    ...criticalAlert({ kind: "brake", schedule }, halted).map(applyHolds),
  ];
  return [
    ...info.paused ? alerts.map((alert) => holding(alert, () => true)) : alerts,
    ...info.job ? [] : findRepairAlerts(schedule, members).map(applyHolds),
  ];
}

function withIncident(info: ScheduleInfo, { member, finding }: MemberFinding): Found {
  const { name: node, runs, stale, waiting } = member;
  const run = runs.find(({ schedule }) => schedule === info.name)!;
  const isStale = stale || run.version.hash !== scheduleOn(info, node).version.hash ||
    run.isRestored && waiting.includes(info.name);
  const { outcome, flapping, state } = finding;
  // A job has no alert about its repairs, so this one has their error.
  const reason = info.job && state?.result.action
    ? describeFailure(state.result)
    : outcome.reason ?? outcome.status;
  const incident: Incident = {
    node,
    reason: flapping ? "it is flapping" : withoutContent(reason),
    sinceMs: state?.sinceMs,
    isWarning: outcome.status === "warning" || undefined,
    isStale: isStale || undefined,
  };
  return { incident, finding };
}

/** The alert waits while the arbiters that are `expected` back would restore the majority. */
function findArbiterAlert(info: ScheduleInfo, expected: ReadonlySet<string>): Alert[] {
  if (!lacksMajority(info)) return [];
  const { name: schedule, missingArbiters = [], paused } = info;
  const incidents = missingArbiters.map((node) => ({ node, reason: blockedText(info) }));
  const lost = missingArbiters.filter((name) => !expected.has(name));
  const isHeld = paused || !lacksMajority({ ...info, missingArbiters: lost });
  return criticalAlert({ kind: "no_majority", schedule }, incidents)
    .map((alert) => holding(alert, () => isHeld));
}

function isOverdue({ overdue, stale, standing }: MemberStatus, schedule: string): boolean {
  return overdue.includes(schedule) || stale && standing === "overdue";
}

function findBrakeAlert(
  { name: schedule }: ScheduleInfo,
  { name: check, severity }: ScheduledCheck,
  found: readonly Found[],
): Alert[] {
  const incidents = found
    .filter(({ finding }) => finding.held && BRAKES[finding.held] && finding.isLasting)
    .map(({ incident: { node, isStale }, finding }) => (
      { node, reason: BRAKES[finding.held!]!, isStale }
    ));
  return incidents.length === 0 ? [] : [{ kind: "brake", schedule, check, severity, incidents }];
}

/** The failures of one check. */
interface CheckFailures {
  readonly info: ScheduleInfo;
  readonly check: ScheduledCheck;
  readonly found: readonly Found[];
  readonly judged: CheckVerdict;
}

/**
 * An alert begins when enough members that are not held have failed for long enough. It then names all
 * that fail: by its second run, a failure has been found by every member that has it. A check that was
 * skipped for its dependency neither alerts nor has recovered. A member that waits for its first run
 * delays the beginning of an alert, but does not end one.
 */
function findCheckAlert(
  { info, check: { name: check, title, severity }, found, judged }: CheckFailures,
  applyHolds: ApplyHolds,
): Alert[] {
  const { name: schedule, timing, alertAfter } = info;
  const { failing = [], skipped = [] } = Object.groupBy(
    found,
    ({ finding: { outcome } }) =>
      outcome.status === "skipped" && !outcome.planned ? "skipped" : "failing",
  );
  const everyMs = timing.type === "every" ? timing.everyMs : CRON_SPREAD_MS;
  const alert = applyHolds({
    kind: "check",
    schedule,
    check,
    severity,
    incidents: failing.map(({ incident }) => incident),
    held: skipped.map(({ incident }) => incident),
    spreadMs: alertAfter > 1 ? 0 : Math.min(everyMs, SPREAD_MAX_MS),
    ...(title && { title }),
  });
  const held = new Set(alert.held);
  const sent = failing.filter(({ incident }) => !held.has(incident));
  const isDue = judged.mayBegin(sent.filter(({ finding }) => finding.isLasting).length);
  const isMinor = (isDue ? sent : failing).every(({ incident }) => incident.isWarning);
  return [{
    ...isDue ? alert : holding(alert, () => true),
    severity: isMinor && failing.length > 0 ? "warning" : severity,
    flapping: sent.every(({ finding }) => finding.flapping),
  }];
}

function findRepairAlerts(schedule: string, members: readonly MemberStatus[]): Alert[] {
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
    incidents: group.map((each) => ({
      node: each.node,
      atMs: each.atMs,
      reason: withoutContent(repairText(each)),
    })),
  }));
}

function repairText({ result: { outcome, action } }: Repair): string {
  if (outcome.status === "repaired") return `repaired (${outcome.reason})`;
  if (action === undefined) return `not repaired (${outcome.status})`;
  const hasRun = action.end.type === "exited" && action.end.code === 0;
  const line = hasRun ? "" : findErrorLine(withoutDifference(action.output));
  return `not repaired (${endText(action.end)}${line && `: ${line}`})`;
}
