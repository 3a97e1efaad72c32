/**
 * Assigns the limited slots of a notification log to alerts. Alerts that get no slot are combined into an
 * `overflow` alert, so that no limit hides a failure.
 * @module
 */
import type { Severity } from "../../../model/check.ts";
import {
  type Alert,
  alertKey,
  type AlertSubject,
  findWorst,
  hashIncident,
  type Incident,
  listOwed,
  narrowAlert,
} from "../alert.ts";
import { findRules } from "../kinds.ts";
import { isQuiet, type LoggedAlert } from "./logged_alerts.ts";
import { COUNTED } from "./notification_log.ts";
import { Shares } from "./shares.ts";

/** Maximum open alerts of checks. Alerts of members and of whole schedules are few, and always listed. */
export const CHECK_ALERTS_MAX = 500;
/** Maximum open alerts of single members, for a receiver with `per_member`. */
export const SINGLE_ALERTS_MAX = 200;
/** This many new warnings of one schedule would keep a slow sender busy for minutes, and delay its pages. */
const FLOOD_WARNINGS = 100;

/**
 * The alerts as a receiver gets them, by key. With `listsAll`, there is no limit and no `overflow` alert. With
 * `isSlow`, a flood of warnings gets no slots.
 */
export function assignSlots(
  alerts: readonly Alert[],
  logged: ReadonlyMap<string, LoggedAlert>,
  { perMember = 0, listsAll = false, isSlow = false } = {},
): Map<string, Alert> {
  const open = [...logged.values()]
    .filter(({ message, incidents }) => incidents.length > 0 || !isQuiet(message));
  const assigned = splitByMember(
    listsAll ? alerts : withOverflow(alerts, open, { isSlow }),
    open,
    perMember,
  );
  return new Map(assigned.map((alert) => [alertKey(alert), alert]));
}

/** The alerts that have or get a slot, plus an `overflow` alert for each schedule that has others. */
function withOverflow(
  alerts: readonly Alert[],
  open: readonly LoggedAlert[],
  { isSlow }: { readonly isSlow: boolean },
): Alert[] {
  const shares = new Shares(CHECK_ALERTS_MAX);
  const known = new Set<string>();
  const take = (subject: AlertSubject, severity: Severity) => {
    if (subject.check === undefined || known.has(sharedKey(subject))) return;
    known.add(sharedKey(subject));
    shares.take({ ...subject, severity }, 1);
  };
  for (const { subject, message, incidents: [first] } of open) {
    take(subject, (message ?? first!.value).severity);
  }
  const { listed = [], critical = [], warning = [] } = Object.groupBy(
    alerts,
    (alert) =>
      alert.check === undefined || known.has(alertKey(alert))
        ? "listed"
        : findWorst(alert.incidents),
  );
  const overflows = open.filter(({ subject }) => subject.kind === "overflow");
  const flood = isSlow ? findFlood(warning) : undefined;
  const rest = [...critical, ...warning].filter((alert) => {
    const holder = { schedule: alert.schedule, severity: findWorst(alert.incidents) };
    if (flood?.has(alert) || shares.roomFor(holder) === 0) return true;
    // A suppressed alert keeps an overflow open only if it has been a part of it.
    if (listOwed(alert).length === 0) return overflows.some((each) => mayHavePart(each, alert));
    take(alert, holder.severity);
    listed.push(alert);
    return false;
  });
  return [...listed, ...Map.groupBy(rest, ({ schedule }) => schedule).values().map(makeOverflow)];
}

/** An older stored log has only the number of parts. */
function mayHavePart({ indexes }: LoggedAlert, part: Alert): boolean {
  return indexes.has(hashIncident(partKey(part))) || indexes.has(COUNTED);
}

/** Identifies a part among the incidents of an `overflow` alert. No member has such a name. */
function partKey(part: Alert): string {
  return `\0${alertKey(part)}`;
}

/** Log lines are never a part of a flood, because they expire unless the log records them. */
function findFlood(warnings: readonly Alert[]): Set<Alert> {
  const owed = warnings.filter(({ incidents, held }) =>
    incidents.some(({ isStale }) => !isStale) && ![...incidents, ...held].some((it) => it.hasLines)
  );
  const bySchedule = Map.groupBy(owed, ({ schedule }) => schedule);
  return new Set(bySchedule.values().flatMap((all) => all.length >= FLOOD_WARNINGS ? all : []));
}

/**
 * Builds an `overflow` alert. It has an incident for each unlisted alert, which causes an update, and an
 * incident for each member, which proves the end.
 */
function makeOverflow(alerts: readonly Alert[]): Alert {
  const { schedule, seenAtMs, pageUrl } = alerts[0]!;
  const incidents = new Map<string, Incident>();
  const held = new Map<string, Incident>();
  const reason = "further alerts, which the status no longer shows";
  for (const part of alerts) {
    for (const { node, severity, isStale, isAcknowledged } of part.incidents) {
      if (incidents.has(node)) continue;
      const marks = { isStale, ...(isAcknowledged && { isAcknowledged }) };
      incidents.set(node, { id: hashIncident(node), node, reason, severity, ...marks });
    }
    const key = partKey(part);
    const whole = { id: hashIncident(key), node: "", reason, severity: findWorst(part.incidents) };
    const isAcknowledged = part.incidents.every((each) => each.isAcknowledged);
    (part.incidents.length > 0 ? incidents : held)
      .set(key, { ...whole, part, ...(isAcknowledged && { isAcknowledged }) });
  }
  for (const { node, severity } of alerts.values().flatMap((part) => part.held)) {
    if (incidents.has(node) || held.has(node)) continue;
    held.set(node, { id: hashIncident(node), node, reason, severity });
  }
  const lists = { incidents: [...incidents.values()], held: [...held.values()] };
  return { kind: "overflow", schedule, seenAtMs, pageUrl, ...lists };
}

/**
 * Splits alerts for `per_member`. An incident stays in the alert in which it began, even if `per_member`
 * changes.
 */
function splitByMember(
  alerts: readonly Alert[],
  open: readonly LoggedAlert[],
  perMember: number,
): readonly Alert[] {
  const singles = open.map(({ subject }) => subject).filter(({ node }) => node !== undefined);
  if (perMember === 0 && singles.length === 0) return alerts;
  const bySubject = Map.groupBy(singles, sharedKey);
  const shared = new Map(open.map(({ subject, indexes }) => [alertKey(subject), indexes]));
  let free = SINGLE_ALERTS_MAX - singles.length;
  // Alerts with few members get their slots first.
  return alerts.toSorted((a, b) => a.incidents.length - b.incidents.length).flatMap((alert) => {
    const { isUndivided, isDividedAlone } = findRules(alert);
    const hasSeveral = alert.incidents.length + alert.held.length > 1;
    const nodesMax = isUndivided || (isDividedAlone && hasSeveral) ? 0 : perMember;
    const nodes = new Set(bySubject.get(alertKey(alert))?.map(({ node }) => node!));
    const inShared = shared.get(alertKey(alert));
    for (const { id, node, isStale, isShared } of listOwed(alert)) {
      if (nodes.size >= nodesMax || free <= 0) break;
      if (isStale || isShared || nodes.has(node) || inShared?.has(id)) continue;
      nodes.add(node);
      free--;
    }
    if (nodes.size === 0) return [alert];
    const few = narrowAlert(alert, ({ node }) => nodes.has(node));
    return [
      ...[...nodes].flatMap((node) =>
        few.flatMap((some) => narrowAlert({ ...some, node }, (each) => each.node === node))
      ),
      ...narrowAlert(alert, ({ node }) => !nodes.has(node)),
    ];
  });
}

/** The key of the alert that all members share. */
function sharedKey({ kind, schedule, check }: AlertSubject): string {
  return alertKey({ kind, schedule, check });
}
