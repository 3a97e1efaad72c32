/**
 * Compares the records of a notification log with the status, and groups the members of each record by their
 * current state. All later steps work on the result. A pure function.
 * @module
 */
import type { Severity } from "../../../model/check.ts";
import { EVENT_MAX_MS } from "../../../model/views/fleet_model.ts";
import type { Alert, AlertSubject, Incident } from "../alert.ts";
import { isEvent } from "../kinds.ts";
import type { Observation } from "../observe/observation.ts";
import { isFinal, mayBeCutOff, type Resolution } from "../observe/proofs.ts";
import type { LoggedAlert } from "./logged_alerts.ts";
import {
  COUNTED,
  type IncidentRecord,
  listIds,
  type MessageRecord,
  narrowRecord,
  type RecordVersion,
} from "./notification_log.ts";

/** What one sender knows of the versions in its log, by its own monotonic clock. */
export interface VersionAges {
  /** For how long this session has had a version. A message that it has missed counts from its delivery. */
  ageMs(version: RecordVersion<unknown>): number;
  /** Like `ageMs`, but an incident that this session has missed counts from its stored start or end. */
  lastedMs(version: RecordVersion<unknown>): number;
  /** Whether this session has written it. */
  isOwn(version: RecordVersion<unknown>): boolean;
  /** Whether the version already existed when this session became a sender, and its age is unknown. */
  isInherited(version: RecordVersion<unknown>): boolean;
}

/** A record from another sender is settled after this time: replication has had two rounds. */
const SETTLE_MS = 20_000;

/** The incidents of one record that have the same state in the status. */
export interface IncidentGroup {
  /** The record, with only these members. */
  readonly record: IncidentRecord;
  /**
   * - `shown`: the status has them, and they are not suppressed.
   * - `held`: they are suppressed, have not lasted long enough, are events that are no longer selected, or
   *   wait for the passes that end an acknowledged incident, or for another sender to end them.
   * - `ending`: they have ended, but their record is still open.
   * - `unknown`: the status neither has them nor proves that they have ended.
   * - `closed`: their record is closed.
   */
  readonly state: "shown" | "held" | "ending" | "unknown" | "closed";
  /**
   * The incidents from the status, if they are `shown`, or are `closed` and have returned. If they are
   * `held`, only the incidents with `isSilenced`.
   */
  readonly incidents: readonly Incident[];
  /** The severity from the status if they are `shown`, and otherwise from the record. */
  readonly severity: Severity;
  /** Why they are `ending`. */
  readonly resolution?: Resolution | undefined;
  /** Set if they are `ending` while suppressed. */
  readonly isHeld?: boolean;
  /** Set if they would be `ending`, but their record is not settled yet. */
  readonly endsWhenSettled?: boolean;
  /** For how long this session has had the record. */
  readonly readAgeMs: () => number;
  /** For how long the record has been open, or closed. Unlike `readAgeMs`, this outlasts a restart. */
  readonly readLastedMs: () => number;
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
  /** Each incident that has a record is in one of these. */
  readonly groups: readonly IncidentGroup[];
  /** The incidents that have no record yet, but must be sent now or when their suppression ends. */
  readonly unrecorded: readonly Incident[];
  /**
   * Whether the status and the log have the same open incidents, and all are settled. There is then nothing to
   * open or close, and the comparison stays valid until the alert or its records change.
   */
  readonly isUnchanged: boolean;
}

/** How long this session has had a record. It changes with time, unlike the rest of a group. */
type RecordAge = Pick<IncidentGroup, "readAgeMs" | "readLastedMs" | "isSettled">;

/** A group of incidents that the status has. */
type PresentGroup = Pick<IncidentGroup, "record" | "state" | "incidents" | "severity">;

/** The incidents in the status that belong to one record. */
type RecordIncidents = Record<Severity | "held", Incident[]>;

/** The incidents of one record, split by whether the status has them. */
interface RecordMatch {
  readonly version: RecordVersion<IncidentRecord>;
  readonly present: readonly PresentGroup[];
  readonly absentIds: readonly number[];
}

/** The incidents of one alert, matched with its records. This part of a comparison does not depend on time. */
interface AlertMatch {
  readonly alert: Alert | undefined;
  readonly records: readonly RecordMatch[];
  readonly unrecorded: readonly Incident[];
  /** The last comparison, if it has `isUnchanged`. */
  unchanged?: ComparedAlert;
}

/** A record with only the incidents that the status no longer has. */
interface AbsentRecord {
  readonly subject: AlertSubject;
  readonly record: IncidentRecord;
  readonly age: RecordAge;
}

/** What is known of an incident that the status no longer has. */
type AbsentState = Pick<IncidentGroup, "state" | "resolution" | "isHeld" | "endsWhenSettled">;

/** A cache by object identity. An alert and its records remain the same objects until they change. */
const MATCH_CACHE = new WeakMap<LoggedAlert | Alert, AlertMatch>();

/** Compares each alert, in the order of the keys. */
export function compareAlerts(
  alerts: ReadonlyMap<string, Alert>,
  log: ReadonlyMap<string, LoggedAlert>,
  observation: Observation,
  ages: VersionAges,
): ComparedAlert[] {
  const keys = new Set([...alerts.keys(), ...log.keys()]);
  return [...keys].sort().map((key) => {
    const alert = alerts.get(key);
    const logged = log.get(key);
    const match = matchAlertCached(alert, logged);
    if (match.unchanged) return match.unchanged;

    const subject = logged?.subject ?? alert!;
    const groups = match.records.flatMap((each) => listGroups(subject, each, observation, ages));
    const compared: ComparedAlert = {
      key,
      subject,
      alert,
      message: logged?.message,
      messageVersions: logged?.messageVersions ?? [],
      groups,
      unrecorded: match.unrecorded,
      isUnchanged: isUnchanged(match, groups),
    };
    if (compared.isUnchanged) match.unchanged = compared;
    return compared;
  });
}

/**
 * Whether this node knows what the receiver was last told of an alert. Until it has caught up with most members,
 * it knows that only of the alerts that it has sent since its start.
 */
export function knowsLastMessage(
  { messageVersions }: ComparedAlert,
  { isCurrent, ages }: { readonly isCurrent: boolean; readonly ages: VersionAges },
): boolean {
  return isCurrent || (messageVersions.length > 0 && messageVersions.every((it) => ages.isOwn(it)));
}

/** The names of the members of a record, as far as this node knows them. */
export function listNames(record: IncidentRecord, { proofs }: Observation): string[] {
  return record.node
    ? [record.node]
    : record.members?.flatMap((id) => proofs.findName(id) ?? []) ?? [];
}

/** The number of members of a record. */
export function countMembers({ members, count = 1 }: IncidentRecord): number {
  return members?.length ?? count;
}

function isUnchanged(match: AlertMatch, groups: readonly IncidentGroup[]): boolean {
  if (match.unrecorded.length > 0) return false;
  if (match.records.some(({ absentIds }) => absentIds.length > 0)) return false;
  return groups.every(({ state, isSettled }) => isSettled && state !== "closed");
}

function matchAlertCached(alert: Alert | undefined, logged: LoggedAlert | undefined): AlertMatch {
  // All receivers share an alert, but each has its own records.
  const cacheKey = logged ?? alert!;
  const cached = MATCH_CACHE.get(cacheKey);
  if (cached !== undefined && cached.alert === alert) return cached;

  const match = matchAlert(alert, logged);
  MATCH_CACHE.set(cacheKey, match);
  return match;
}

/** Finds the record of each incident in the status. */
function matchAlert(alert: Alert | undefined, logged: LoggedAlert | undefined): AlertMatch {
  const versions = logged?.incidents ?? [];
  const byRecord = versions.map((): RecordIncidents => ({ critical: [], warning: [], held: [] }));
  const unrecorded: Incident[] = [];
  for (const incident of alert?.incidents ?? []) {
    const index = logged?.indexes.get(incident.id);
    if (index === undefined) {
      unrecorded.push(incident);
      continue;
    }
    const limited = limitSeverity(incident, versions[index]!.value);
    byRecord[index]![limited.severity].push(limited);
  }
  for (const incident of alert?.held ?? []) {
    const index = logged?.indexes.get(incident.id);
    if (index !== undefined) byRecord[index]!.held.push(incident);
    else if (incident.isSilenced) unrecorded.push(incident);
  }
  const records = versions.map((version, index) => matchRecord(version, byRecord[index]!));
  return { alert, records, unrecorded };
}

/** An outdated result opens no incident, so it makes none critical either: both would page. */
function limitSeverity(incident: Incident, record: IncidentRecord): Incident {
  const hasRisen = incident.severity === "critical" && record.severity === "warning";
  return hasRisen && incident.isStale ? { ...incident, severity: "warning" } : incident;
}

/** Splits a record into its critical, warning, held and absent incidents. */
function matchRecord(version: RecordVersion<IncidentRecord>, found: RecordIncidents): RecordMatch {
  const ids = listIds(version.value);
  const present: PresentGroup[] = [];
  let presentCount = 0;
  for (const category of ["critical", "warning", "held"] as const) {
    const incidents = found[category];
    if (incidents.length === 0) continue;
    const record = incidents.length === ids.length
      ? version.value
      : narrowRecord(version.value, incidents.map(({ id }) => id));
    present.push(makePresentGroup(record, category, incidents));
    presentCount += incidents.length;
  }

  // The two usual cases need no set.
  if (presentCount === 0) return { version, present, absentIds: ids };
  if (presentCount === ids.length) return { version, present, absentIds: [] };
  const presentIds = new Set(present.flatMap(({ record }) => listIds(record)));
  const absentIds = ids.filter((id) => !presentIds.has(id));
  return { version, present, absentIds };
}

function makePresentGroup(
  record: IncidentRecord,
  category: keyof RecordIncidents,
  found: readonly Incident[],
): PresentGroup {
  const incidents = category === "held" ? found.filter(({ isSilenced }) => isSilenced) : found;
  if (record.resolution) return { record, state: "closed", severity: record.severity, incidents };
  if (category === "held") return { record, state: "held", severity: record.severity, incidents };
  return { record, state: "shown", severity: category, incidents };
}

/** The groups of one record: first those that the status has, and then the others. */
function listGroups(
  subject: AlertSubject,
  { version, present, absentIds }: RecordMatch,
  observation: Observation,
  ages: VersionAges,
): IncidentGroup[] {
  // A closure would keep the observation in memory for as long as the group is cached.
  const readAgeMs = ages.ageMs.bind(ages, version);
  const readLastedMs = ages.lastedMs.bind(ages, version);
  const isSettled = ages.isOwn(version) || readAgeMs() >= SETTLE_MS;
  // Object spread is several times slower, and this runs for each incident.
  const presentGroups = present.map(({ record, state, incidents, severity }): IncidentGroup => (
    { record, state, incidents, severity, readAgeMs, readLastedMs, isSettled }
  ));
  if (absentIds.length === 0) return presentGroups;

  const record = narrowRecord(version.value, absentIds);
  const age = { readAgeMs, readLastedMs, isSettled };
  const absentGroups = groupAbsent({ subject, record, age }, observation);
  return [...presentGroups, ...absentGroups];
}

/** Groups the incidents that the status no longer has by their state. */
function groupAbsent(absent: AbsentRecord, observation: Observation): IncidentGroup[] {
  const { record, age } = absent;
  const common = { severity: record.severity, incidents: [], ...age };
  if (record.resolution !== undefined) return [{ ...common, record, state: "closed" }];

  const groups: { readonly found: AbsentState; readonly ids: number[] }[] = [];
  for (const id of listIds(record)) {
    const found = findAbsentState(id, absent, observation);
    const group = groups.find((each) => isSameState(each.found, found));
    if (group === undefined) groups.push({ found, ids: [id] });
    else group.ids.push(id);
  }
  return groups.map(({ found, ids }) => ({
    ...common,
    ...found,
    record: narrowRecord(record, ids),
  }));
}

function isSameState(a: AbsentState, b: AbsentState): boolean {
  return a.state === b.state && a.resolution === b.resolution && a.isHeld === b.isHeld &&
    a.endsWhenSettled === b.endsWhenSettled;
}

/** Decides whether the end of one incident is proven, and whether the incident is suppressed. */
function findAbsentState(
  id: number,
  { subject, record, age }: AbsentRecord,
  observation: Observation,
): AbsentState {
  // Nothing can be proven about members that the record only counts.
  if (id === COUNTED) return { state: "unknown" };

  const { proofs } = observation;
  const node = record.node || proofs.findName(id);
  const resolve = (isSettled: boolean) =>
    proofs.resolve(subject, { node, stamp: record.stamp, isSettled });
  const resolution = resolve(age.isSettled);
  const isHeld = node !== undefined && observation.isHeld(subject, node);
  if (resolution === undefined) {
    const endsWhenSettled = !age.isSettled && resolve(true) !== undefined;
    const isSuppressed = isHeld || isPaused(subject, observation);
    return { state: isSuppressed ? "held" : "unknown", endsWhenSettled };
  }
  if (resolution === "passed" && !isEvent(subject)) {
    const mayBeLuck = proofs.awaitsSecondPass(subject, node) &&
      observation.isAcknowledged(subject, node!, proofs.severity);
    if (mayBeLuck) return { state: "held" };
    if (belongsToOtherSide(record, node, observation)) return { state: "held" };
  }
  // If it ended, a relapse would be a new alert for a receiver that gets no warnings.
  const isDowngraded = resolution === "still_warning" && node !== undefined;
  if (isDowngraded && observation.isAcknowledged(subject, node, "critical")) {
    return { state: "held" };
  }
  if (!mayEventReturn(subject, resolution, age)) return { state: "ending", resolution, isHeld };

  const maySend = !isHeld && proofs.selects(subject, node);
  return { state: maySend ? "unknown" : "held" };
}

/**
 * Whether a member may still have failed for the sender that has reported that. It is no recovery that the
 * member answers on this side of a partition, unless it had stopped answering here too.
 */
function belongsToOtherSide(
  { sender, sinceMs }: IncidentRecord,
  node: string | undefined,
  { proofs }: Observation,
): boolean {
  if (sender === undefined || proofs.hasSeenReturn(node, sinceMs)) return false;
  return mayBeCutOff(proofs.findState(proofs.findName(sender)));
}

/** Whether a pause suppresses an alert, also for a member that has lost its results in a reboot. */
function isPaused(subject: AlertSubject, { status }: Observation): boolean {
  if (isEvent(subject)) return false;
  return status.schedules.some(({ name, paused }) => name === subject.schedule && paused);
}

/**
 * Whether a member may still list an event, although it is forgotten, or the check is removed or no longer
 * selected. The record must stay open: if the member or the check came back, the event would be sent again.
 */
function mayEventReturn(subject: AlertSubject, resolution: Resolution, age: RecordAge): boolean {
  if (!isEvent(subject) || !isFinal(resolution)) return false;
  return age.readLastedMs() < EVENT_MAX_MS;
}
