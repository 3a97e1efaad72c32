/**
 * Shares the places of a notification log among the alerts. What gets no place of its own is sent
 * together with others, so that no limit hides a failure.
 * @module
 */
import type { Severity } from "../../model/check.ts";
import { type Alert, alertKey, type AlertSubject, isEmptyAlert, narrowAlert } from "../alert.ts";
import { isQuiet, type LoggedAlert } from "./logged_alerts.ts";
import { Shares } from "./shares.ts";

/** Maximum open alerts of checks. Alerts of members and of whole schedules are few, and always listed. */
export const CHECK_ALERTS_MAX = 500;
/** Maximum open alerts of single members, for a receiver with `per_member`. */
export const SINGLE_ALERTS_MAX = 200;

/** The alerts as a receiver gets them, by their keys. */
export function placeAlerts(
  alerts: readonly Alert[],
  logged: ReadonlyMap<string, LoggedAlert>,
  perMember = 0,
): Map<string, Alert> {
  const open = [...logged.values()]
    .filter(({ message, incidents }) => incidents.size > 0 || !isQuiet(message));
  const placed = splitByMember(withOverflow(alerts, open), open, perMember);
  return new Map(placed.map((alert) => [alertKey(alert), alert]));
}

/** The alerts that have a place or get one, and for each schedule one that stands for its others. */
function withOverflow(alerts: readonly Alert[], open: readonly LoggedAlert[]): Alert[] {
  const shares = new Shares(CHECK_ALERTS_MAX);
  const known = new Set<string>();
  const take = (subject: AlertSubject, severity: Severity) => {
    if (subject.check === undefined || known.has(sharedKey(subject))) return;
    known.add(sharedKey(subject));
    shares.take({ ...subject, severity }, 1);
  };
  for (const { subject, message, incidents: [first] } of open) {
    take(subject, (message ?? first![1].value).severity);
  }
  const { listed = [], fresh = [] } = Object.groupBy(
    alerts,
    (alert) => alert.check === undefined || known.has(alertKey(alert)) ? "listed" : "fresh",
  );
  fresh.sort((a, b) => Number(a.severity === "warning") - Number(b.severity === "warning"));
  const rest = fresh.filter((alert) => {
    if (alert.incidents.length === 0 || shares.roomFor(alert) === 0) return true;
    take(alert, alert.severity);
    listed.push(alert);
    return false;
  });
  const overflows = Array.from(
    Map.groupBy(rest, ({ schedule }) => schedule!),
    ([schedule, all]) => {
      const parts = all.filter(({ incidents }) => incidents.length > 0);
      const { severity = "warning", seenAtMs, pageUrl } = parts[0] ?? {};
      return {
        kind: "overflow",
        schedule,
        severity,
        incidents: [],
        parts,
        seenAtMs,
        pageUrl,
      } as const;
    },
  );
  return [...listed, ...overflows];
}

/** An incident stays in the alert in which it began, also if `per_member` changes. */
function splitByMember(alerts: Alert[], open: readonly LoggedAlert[], perMember: number): Alert[] {
  const singles = open.map(({ subject }) => subject).filter(({ node }) => node !== undefined);
  if (perMember === 0 && singles.length === 0) return alerts;
  const bySubject = Map.groupBy(singles, sharedKey);
  const shared = new Map(open.map(({ subject, incidents }) => [alertKey(subject), incidents]));
  let free = SINGLE_ALERTS_MAX - singles.length;
  // A failure of few members gets its places before one of many.
  return alerts.toSorted((a, b) => a.incidents.length - b.incidents.length).flatMap((alert) => {
    if (alert.kind === "overflow" || alert.kind === "no_majority") return [alert];
    const nodes = new Set(bySubject.get(alertKey(alert))?.map(({ node }) => node!));
    const inShared = shared.get(alertKey(alert));
    for (const { node, isStale } of alert.incidents) {
      if (nodes.size >= perMember || free <= 0) break;
      if (isStale || nodes.has(node) || inShared?.has(node)) continue;
      nodes.add(node);
      free--;
    }
    if (nodes.size === 0) return [alert];
    const few = narrowAlert(alert, ({ node }) => nodes.has(node));
    return [
      ...Array.from(nodes, (node) => ({ ...narrowAlert(few, (each) => each.node === node), node })),
      narrowAlert(alert, ({ node }) => !nodes.has(node)),
    ].filter((each) => !isEmptyAlert(each));
  });
}

/** The key of the alert that all members share. */
function sharedKey({ kind, schedule, check }: AlertSubject): string {
  return alertKey({ kind, schedule, check });
}
