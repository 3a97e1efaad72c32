/**
 * Incidents, the alerts that group them, and the notifications about alerts.
 * @module
 */
import type { Severity } from "../model/check.ts";

/** The time for which a flapping alert must have no incident before it is resolved. */
export const FLAP_WINDOW_MS: number = 10 * 60_000;

/** The kinds of alerts. `overflow` stands for the alerts of a schedule that a log has no place for. */
export const ALERT_KINDS = [
  "check",
  "repair",
  "brake",
  "member_failed",
  "member_overdue",
  "overflow",
  "member_left",
  "no_majority",
  "member_drained",
] as const;

/** What an alert is about. The same problem on any number of members is one alert. */
export interface AlertSubject {
  readonly kind: typeof ALERT_KINDS[number];
  readonly schedule?: string;
  readonly check?: string;
  /** The member, if the receiver has `per_member` and this alert is about one member alone. */
  readonly node?: string;
}

/** One problem on one member, as the status shows it. */
export interface Incident {
  readonly node: string;
  readonly reason: string;
  /** The end of a repair, which distinguishes the repairs on one member. */
  readonly atMs?: number;
  /** Since when its check has failed, by the member's clock; absent if that is not known. */
  readonly sinceMs?: number | undefined;
  /** Set if it is only a warning on this member, whatever the severity of the alert. */
  readonly isWarning?: true;
  /** Set if it is only the last known state of the member. That begins no incident. */
  readonly isStale?: true;
  /** Set if it is acknowledged, so that it causes no reminder. */
  readonly isAcknowledged?: true;
}

/** The incidents of one subject that the status shows. */
export interface Alert extends AlertSubject {
  readonly severity: Severity;
  /** The incidents that a receiver should know of. */
  readonly incidents: readonly Incident[];
  /** The others: they are silenced or paused, or have not lasted long enough. */
  readonly held?: readonly Incident[];
  readonly title?: string;
  /** The description of its check. */
  readonly description?: string | undefined;
  /** When this node first saw it, in Unix milliseconds. */
  readonly seenAtMs?: number;
  /** The setting `http-url`. */
  readonly pageUrl?: string | undefined;
  readonly flapping?: boolean;
  /** For how long further members may find the same failure in their first run after it. */
  readonly spreadMs?: number;
  /** For the kind `overflow`: the alerts that it stands for, the critical ones first. */
  readonly parts?: readonly Alert[];
}

/** One alert in a notification. `update`: it has further members, or has become critical. */
export interface AlertNews extends AlertSubject {
  readonly state: "firing" | "update" | "flapping" | "reminder" | "resolved";
  readonly severity: Severity;
  readonly title?: string;
  /** That of its check. */
  readonly description?: string;
  /** When the problem began, in ISO 8601; absent if an older node has sent the alert without it. */
  readonly started_at?: string;
  /** Its view on the page; absent without `http-url`. */
  readonly url?: string;
  /** Why a `resolved` alert is over, such as `the check was removed`; absent if the members pass. */
  readonly ended?: string;
  /** The number of members; for `resolved`, of those that had the problem last. */
  readonly count: number;
  /** For `resolved`: those members, if they are at most three. */
  readonly nodes?: readonly string[];
  /** The number of further members that had the problem, and whose state is not known now. */
  readonly unknown?: number;
  /** Set if it is `flapping` because the alert has begun again and again, on whichever members. */
  readonly recurring?: true;
  /** The members by their reason, the most frequent first. Long lists are cut. */
  readonly reasons: readonly {
    readonly reason: string;
    readonly count: number;
    /** Folded, as `-nodes` takes them: `web-[1-500]`. */
    readonly nodes: readonly string[];
  }[];
}

/** One message to a receiver. A webhook and a command get it as JSON. */
export interface Notification {
  /** The same in each retry, and if another node takes over and sees the same. */
  readonly id: string;
  /** The setting `cluster-name`, or else the start of `cluster_id`. */
  readonly cluster: string;
  readonly cluster_id: string;
  readonly receiver: string;
  /** The node that sends it. */
  readonly sender: string;
  /** When it was made, in ISO 8601. */
  readonly at: string;
  /** For people: one line for each alert. */
  readonly text: string;
  readonly alerts: readonly AlertNews[];
  /** Set if the receiver has refused a longer form. */
  readonly shortened?: true;
  /** The number of alerts that a shortened form leaves out. */
  readonly omitted?: number;
  /** Set by `gcheck notify test`. */
  readonly test?: true;
}

/** Identifies an alert. */
export function alertKey({ kind, schedule = "", check = "", node }: AlertSubject): string {
  return `${kind}/${schedule}/${check}${node === undefined ? "" : `\0${node}`}`;
}

/** Identifies an incident within its alert. */
export function incidentKey({ node, atMs }: Pick<Incident, "node" | "atMs">): string {
  return atMs === undefined ? node : `${node}\0${atMs}`;
}

/** The subject of an alert, without its other fields. */
export function pickSubject({ kind, schedule, check, node }: AlertSubject): AlertSubject {
  return { kind, ...(schedule && { schedule }), ...(check && { check }), ...(node && { node }) };
}

/** Whether a sender concludes the incidents of an alert from not hearing of their members. */
export function isAboutAbsence({ kind }: AlertSubject): boolean {
  return ["member_failed", "member_left", "member_overdue", "no_majority"].includes(kind);
}

/** When the first incident of an alert began, or else when this node first saw the alert. */
export function findStartMs(
  { incidents, seenAtMs }: Pick<Alert, "incidents" | "seenAtMs">,
): number | undefined {
  const firstMs = incidents.reduce(
    (ms, each) => Math.min(ms, each.sinceMs ?? each.atMs ?? ms),
    Infinity,
  );
  return firstMs === Infinity ? seenAtMs : firstMs;
}

/** The alert with only some of its incidents. It is a warning if all of those are. */
export function narrowAlert(alert: Alert, isKept: (incident: Incident) => boolean): Alert {
  const [incidents, held] = [alert.incidents.filter(isKept), alert.held?.filter(isKept)];
  const isMinor = incidents.length > 0 && incidents.every(({ isWarning }) => isWarning);
  return { ...alert, severity: isMinor ? "warning" : alert.severity, incidents, held };
}

/** Whether an alert has no incident, held or not. */
export function isEmptyAlert({ incidents, held = [] }: Alert): boolean {
  return incidents.length + held.length === 0;
}
