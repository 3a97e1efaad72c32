/**
 * Sets the records of a notification log beside the status. Both `incident_changes.ts` and
 * `due_messages.ts` work on the result. A pure function.
 * @module
 */
import { weightOf } from "../../base/rendezvous.ts";
import { type Alert, alertKey, type AlertSubject, type Incident, incidentKey } from "../alert.ts";
import type { LoggedAlert } from "./logged_alerts.ts";
import {
  type IncidentRecord,
  type MessageRecord,
  OTHERS,
  type RecordVersion,
} from "./notification_log.ts";
import type { Observation } from "../observe/observation.ts";
import type { Resolution } from "../observe/proofs.ts";

/** What one sender knows of the versions in its log, by its own monotonic clock. */
export interface VersionAges {
  /** For how long this session has had a version. */
  ageMs(version: RecordVersion<unknown>): number;
  /** Whether this session has written it. */
  isOwn(version: RecordVersion<unknown>): boolean;
  /** Whether this session found it when it began to send, so that it may be of any age. */
  isInherited(version: RecordVersion<unknown>): boolean;
}

/** A record from another sender is settled after this time: replication has had two rounds. */
const SETTLE_MS = 20_000;

/** An incident's record, and what the status says of it. */
export interface ComparedIncident {
  readonly key: string;
  readonly record: IncidentRecord;
  /**
   * - `shown`: the status has it, and nothing holds it.
   * - `held`: a hold covers it.
   * - `ending`: it is over, and its record is still open.
   * - `unknown`: the status neither has it nor proves its end.
   * - `closed`: its record is closed.
   */
  readonly state: "shown" | "held" | "ending" | "unknown" | "closed";
  /** The incident in the status, if it is `shown`. */
  readonly incident?: Incident;
  /** Why it is `ending`. */
  readonly resolution?: Resolution;
  /** As in `OpenIncident`. */
  readonly isSettled: boolean;
}

/** One alert in the status, in the log, or in both. */
export interface ComparedAlert {
  readonly key: string;
  readonly subject: AlertSubject;
  readonly alert: Alert | undefined;
  readonly message: MessageRecord | undefined;
  readonly messageVersions: LoggedAlert["messageVersions"];
  /** All records of the alert, that of `OTHERS` included. */
  readonly incidents: readonly ComparedIncident[];
  /** The numbers of the alert's incidents that have no open record of their own. */
  readonly unrecorded: { readonly shown: number; readonly stale: number };
}

/** The incidents of an alert that have a record, and the numbers of all. */
interface IncidentIndex {
  /** The records that it was made for. */
  readonly versions: LoggedAlert["incidents"];
  readonly shown: ReadonlyMap<string, Incident>;
  readonly held: ReadonlySet<string>;
  readonly staleCount: number;
}

/** An alert and its records stay the same objects while nothing changes. */
const INDEXES = new WeakMap<Alert, IncidentIndex>();
const NO_RECORDS: LoggedAlert["incidents"] = new Map();

/** Compares each alert, in the order of the keys. */
export function compareAlerts(
  alerts: ReadonlyMap<string, Alert>,
  logged: ReadonlyMap<string, LoggedAlert>,
  observation: Observation,
  ages: VersionAges,
): ComparedAlert[] {
  return [...new Set([...alerts.keys(), ...logged.keys()])].sort().map((key) => {
    const [alert, known] = [alerts.get(key), logged.get(key)];
    const { subject = alert!, message, messageVersions = [], incidents = NO_RECORDS } = known ?? {};
    const compared = compareIncidents({ subject, alert, versions: incidents }, observation, ages);
    return { key, subject, alert, message, messageVersions, ...compared };
  });
}

/** Identifies one of the alerts that an `overflow` alert stands for. */
export function hashPart(part: Alert): number {
  return weightOf("", alertKey(part) + part.severity) * 2 ** 32;
}

/** The records of one alert. */
interface AlertVersions {
  readonly subject: AlertSubject;
  readonly alert: Alert | undefined;
  readonly versions: LoggedAlert["incidents"];
}

function compareIncidents(
  { subject, alert, versions }: AlertVersions,
  { proofs, isHeld }: Observation,
  ages: VersionAges,
): Pick<ComparedAlert, "incidents" | "unrecorded"> {
  const index = indexIncidents(alert, versions);
  const start = ([key, version]: [string, RecordVersion<IncidentRecord>]) => ({
    key,
    record: version.value,
    isSettled: ages.isOwn(version) || ages.ageMs(version) >= SETTLE_MS,
  });
  const { own = [], others: [others] = [] } = Object.groupBy(
    Array.from(versions, start),
    ({ key }) => key === OTHERS ? "others" : "own",
  );
  const incidents = own.map((known): ComparedIncident => {
    const { key, record: { node, stamp, resolution: closed }, isSettled } = known;
    if (closed !== undefined) return { ...known, state: "closed" };
    const incident = index.shown.get(key);
    if (incident !== undefined) return { ...known, state: "shown", incident };
    if (index.held.has(key)) return { ...known, state: "held" };
    const resolution = proofs.resolve(subject, { node, stamp, isSettled });
    if (resolution !== undefined) return { ...known, state: "ending", resolution };
    return { ...known, state: isHeld(subject, node) ? "held" : "unknown" };
  });
  const shown = incidents.flatMap(({ incident }) => incident ?? []);
  const unrecorded = {
    shown: (alert?.incidents.length ?? 0) - shown.length,
    stale: index.staleCount - shown.filter(({ isStale }) => isStale).length,
  };
  if (others === undefined) return { incidents, unrecorded };

  const open = new Set(incidents.filter(({ state }) => state !== "closed").map(({ key }) => key));
  const compareOthers = (): ComparedIncident => {
    if (others.record.resolution !== undefined) return { ...others, state: "closed" };
    if (unrecorded.shown > 0 || alert?.parts?.length) return { ...others, state: "shown" };
    const hasHeld = (alert?.held?.length ?? 0) > index.held.intersection(open).size;
    if (alert?.parts || hasHeld) return { ...others, state: "held" };
    const resolution = others.isSettled && proofs.resolveOthers(subject, (node) => open.has(node));
    return resolution
      ? { ...others, state: "ending", resolution }
      : { ...others, state: "unknown" };
  };
  return { incidents: [...incidents, compareOthers()], unrecorded };
}

function indexIncidents(
  alert: Alert | undefined,
  versions: LoggedAlert["incidents"],
): IncidentIndex {
  const known = alert && INDEXES.get(alert);
  if (known?.versions === versions) return known;
  const { incidents = [], held = [] } = alert ?? {};
  const recorded = incidents.filter((each) => versions.has(incidentKey(each)));
  const index = {
    versions,
    shown: new Map(recorded.map((each) => [incidentKey(each), each])),
    held: new Set(held.map(incidentKey).filter((key) => versions.has(key))),
    staleCount: incidents.filter(({ isStale }) => isStale).length,
  };
  if (alert) INDEXES.set(alert, index);
  return index;
}
