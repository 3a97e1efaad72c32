/**
 * Incidents, the alerts that group them, and the notifications about alerts.
 * @module
 */
import { weightOf } from "../../base/rendezvous.ts";
import type { Severity } from "../../model/check.ts";
import type { LastKnownRecord } from "../../model/views/records/last_known_records.ts";
import type { AlertKind } from "./kinds.ts";

/** The time for which a flapping alert must have no incident before it is resolved. */
export const FLAP_WINDOW_MS: number = 10 * 60_000;
/**
 * Maximum number of incidents in an alert for which each incident gets its own record, with its own reason
 * and times.
 */
export const ALERT_RECORDS_MAX = 100;

/** What an alert is about. The same problem on any number of members is one alert. */
export interface AlertSubject {
  readonly kind: AlertKind;
  readonly schedule?: string;
  readonly check?: string;
  /** The member, if the receiver has `per_member` and this alert is about one member alone. */
  readonly node?: string;
}

/** One problem on one member, as the status shows it. */
export interface Incident {
  /** As in `DeploymentEnd`. */
  readonly brief?: string | undefined;
  /** As in `ReasonGroup`. */
  readonly headline?: string | undefined;
  /** As in `DeploymentEnd`. */
  readonly isRoutine?: boolean;
  /** Its `hashIncident`. */
  readonly id: number;
  readonly node: string;
  readonly reason: string;
  /** As in `CheckResult`. `selectIncidents` appends it to the reason if the receiver asks for it. */
  readonly errorLine?: string | undefined;
  /** Set if the reason ends with `errorLine`, which a message must not cut. */
  readonly hasErrorLine?: true;
  /** The worst severity that has lasted long enough to alert. If none has, the severity of the last run. */
  readonly severity: Severity;
  /** The end of a repair, which distinguishes the repairs on one member. */
  readonly atMs?: number;
  /** For a repair: the deployment that has asked for it. */
  readonly deployment?: string | undefined;
  /** When the problem began, if known. For a check, this is by the member's clock. */
  readonly sinceMs?: number | undefined;
  /** Set if `sinceMs` is only when this session first saw it. Its record may have an earlier start. */
  readonly isSinceSeen?: true;
  /** The severity of its last run, if that has not lasted for long enough and is not suppressed. */
  readonly rising?: Severity | undefined;
  /** Set if its check flaps at its severity. */
  readonly isFlapping?: true | undefined;
  /** Set if it is critical, and its check flaps only if warnings count as failures. */
  readonly hasFlappingWarning?: true | undefined;
  /** Set if this is only the member's last known state, which cannot open an incident. */
  readonly isStale?: true | undefined;
  /** Set if the cause is the same on all members, so that `per_member` does not split the alert. */
  readonly isShared?: true | undefined;
  /** Set if the member has not tried a change, because that change was rolled back on another one. */
  readonly isBlocked?: true | undefined;
  /** Set if it is acknowledged, so that it causes no reminder. */
  readonly isAcknowledged?: true;
  /**
   * Set if the incident is suppressed, and is a repair or has log lines. It is sent as a warning when the
   * suppression ends.
   */
  readonly isSilenced?: true;
  /** Set if its reason reports the lines of a log. */
  readonly hasLines?: boolean | undefined;
  /** Set if its reason has lines from the notification log, which a message must not cut. */
  readonly hasStoredLines?: boolean | undefined;
  /** A hash of the wording of the log line, or the `news` of the check's state. A change causes an update. */
  readonly news?: number | undefined;
  /**
   * In an `overflow` alert: set if this incident represents one of the unlisted alerts instead of a member.
   */
  readonly part?: Alert;
}

/** The incidents of one subject that the status shows. */
export interface Alert extends AlertSubject {
  /** The incidents that a receiver should know of. */
  readonly incidents: readonly Incident[];
  /** The suppressed incidents: they are silenced or paused, or have not lasted long enough. */
  readonly held: readonly Incident[];
  readonly title?: string | undefined;
  /** The description of its check. */
  readonly description?: string | undefined;
  /** When this node first saw it, in Unix milliseconds. */
  readonly seenAtMs?: number | undefined;
  /** The setting `http-url`. */
  readonly pageUrl?: string | undefined;
  /** The time within which every member detects a failure that affects them all. */
  readonly spreadMs?: number;
  /** Set if the first failing run is already an incident, so that more members may join within `spreadMs`. */
  readonly isInstant?: boolean;
}

/** The members of a message that have one reason. */
export interface ReasonGroup {
  /** For a deployment: its id, its outcome and what was not rolled back. */
  readonly brief?: string;
  /** For a deployment that has failed: the words with which the text of its alert begins. */
  readonly headline?: string;
  readonly reason: string;
  readonly count: number;
  /** Folded, as `-nodes` takes them: `web-[1-500]`. */
  readonly nodes: readonly string[];
}

/** What is last known of a member that has failed. */
export interface FailedMemberNews extends LastKnownRecord {
  readonly node: string;
  /** Set if it has been down for over a day. */
  readonly long_down?: true;
}

/** One alert in a notification. `update`: it has further members, has become critical, or has begun to flap. */
export interface AlertNews extends AlertSubject {
  readonly state: "firing" | "update" | "flapping" | "reminder" | "resolved";
  readonly severity: Severity;
  readonly title?: string;
  /** The description of the check. */
  readonly description?: string;
  /** When the problem began, in ISO 8601; absent if an older node has sent the alert without it. */
  readonly started_at?: string;
  /** The link to the alert in the web UI; absent without `http-url`. */
  readonly url?: string;
  /** Why a `resolved` alert is over, such as `the check was removed`; absent if the members pass. */
  readonly ended?: string;
  /** The number of members; for `resolved`, of those that had the problem last. */
  readonly count: number;
  /** For `resolved`: those members, if they are at most three. */
  readonly nodes?: readonly string[];
  /** The number of further members that had the problem, and whose state is not known now. */
  readonly unknown?: number;
  /** Set if the alert is `flapping` because it has repeatedly resolved and fired again on the same member. */
  readonly recurring?: true;
  /** Set if the check flaps on one of the members, which keeps the alert open until the check is stable. */
  readonly flapping?: true;
  /** Set if members have failed, and the sender reaches at most half of the cluster, as in a partition. */
  readonly minority?: true;
  /** For `member_failed`: what is last known of up to ten of the members. */
  readonly last_known?: readonly FailedMemberNews[];
  /** The members by their reason, the most frequent first. Long lists are cut. */
  readonly reasons: readonly ReasonGroup[];
  /**
   * The members whose problem ended before it could be sent, with the longest duration. If no member has the
   * problem now, `count` and `reasons` describe these members.
   */
  readonly past?: readonly (ReasonGroup & { readonly duration_ms: number })[];
  /** Set if no member has the problem now, although the alert is not resolved yet. */
  readonly over?: true;
  /** For `resolved`: when the problem was over, in ISO 8601. */
  readonly ended_at?: string;
  /** For `resolved`: set if earlier messages had further members, whose problem ended earlier. */
  readonly ended_earlier?: true;
}

/** One message to a receiver. A webhook and a command get it as JSON. */
export interface Notification {
  /**
   * Stays the same across retries. Another sender that takes over with the same data computes the same id.
   */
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

/** A notification for a mail receiver. */
export interface MailNotification extends Notification {
  /** The ids of the first notifications about its alerts, the most urgent alert first. */
  readonly threads?: readonly string[];
}

/** Identifies an alert. */
export function alertKey({ kind, schedule = "", check = "", node }: AlertSubject): string {
  return `${kind}/${schedule}/${check}${node === undefined ? "" : `\0${node}`}`;
}

/**
 * Identifies an incident within its alert, in 48 bits. Logs store it, so it is part of the protocol
 * between nodes. It is never 0.
 */
export function hashIncident(node: string, atMs?: number): number {
  const text = atMs === undefined ? node : `${node}\0${atMs}`;
  return weightOf("", text) * 2 ** 48 + Math.floor(weightOf(text, "low") * 2 ** 16) || 1;
}

/** The subject of an alert, without its other fields. */
export function pickSubject({ kind, schedule, check, node }: AlertSubject): AlertSubject {
  return { kind, ...(schedule && { schedule }), ...(check && { check }), ...(node && { node }) };
}

/** The earliest of some times; undefined if none is known. */
export function findStartMs(
  incidents: readonly { readonly sinceMs?: number | undefined }[],
): number | undefined {
  const firstMs = incidents.reduce((ms, each) => Math.min(ms, each.sinceMs ?? ms), Infinity);
  return firstMs === Infinity ? undefined : firstMs;
}

/** The worst severity of some incidents. */
export function findWorst(incidents: readonly { readonly severity: Severity }[]): Severity {
  return incidents.some(({ severity }) => severity === "critical") ? "critical" : "warning";
}

/**
 * The incidents of an alert that need a record: the incidents to send now, and the incidents to send when
 * their suppression ends.
 */
export function listOwed({ incidents, held }: Alert): readonly Incident[] {
  const silenced = held.filter(({ isSilenced }) => isSilenced);
  return silenced.length === 0 ? incidents : [...incidents, ...silenced];
}

/**
 * Filters the incidents of an alert, including the suppressed ones. Returns an empty list if none remains.
 */
export function narrowAlert(alert: Alert, isKept: (incident: Incident) => boolean): Alert[] {
  const incidents = alert.incidents.filter(isKept);
  const held = alert.held.filter(isKept);
  const count = incidents.length + held.length;
  if (count === 0) return [];
  // Later steps cache by object identity.
  const isWhole = count === alert.incidents.length + alert.held.length;
  return [isWhole ? alert : { ...alert, incidents, held }];
}

/** Whether two alerts are equal in all their fields and incidents. */
export function isSameAlert(one: Alert, other: Alert): boolean {
  const areSame = (ones: readonly Incident[], others: readonly Incident[]) =>
    ones.length === others.length && ones.every((each, at) => hasSameFields(each, others[at]!));
  return areSame(one.incidents, other.incidents) && areSame(one.held, other.held) &&
    hasSameFields(one, { ...other, incidents: one.incidents, held: one.held });
}

function hasSameFields<Value extends object>(one: Value, other: Value): boolean {
  if (one === other) return true;
  for (const field in one) if (one[field] !== other[field]) return false;
  for (const field in other) if (one[field] !== other[field]) return false;
  return true;
}
