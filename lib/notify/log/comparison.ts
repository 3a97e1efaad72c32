/**
 * Compares the records of a notification log with the status, and groups the members of each record by their
 * current state. All later steps work on the result. A pure function.
 * @module
 */
import type { Severity } from "../../model/check.ts";
import { REPAIR_NEWS_MS } from "../../status/fleet_model.ts";
import type { Alert, AlertSubject, Incident } from "../alert.ts";
import { isEvent } from "../kinds.ts";
import type { Observation } from "../observe/observation.ts";
import { isFinal, type Resolution } from "../observe/proofs.ts";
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
  /** For how long this session has had a version. */
  ageMs(version: RecordVersion<unknown>): number;
  /** Whether this session has written it. */
  isOwn(version: RecordVersion<unknown>): boolean;
  /** Whether the version already existed when this session became a sender, so that its age is unknown. */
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
   * - `held`: they are suppressed, have not lasted long enough, or are events that are no longer selected.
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
  /** For how long this session has had the record. */
  readonly readAgeMs: () => number;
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

/** The members of one record, split by whether the status shows them. */
interface Division {
  readonly present: readonly Pick<IncidentGroup, "record" | "state" | "incidents" | "severity">[];
  readonly absent: readonly number[];
}

/** The divisions of the records of one alert. */
interface Divided {
  readonly alert: Alert | undefined;
  readonly divisions: readonly Division[];
  readonly unrecorded: readonly Incident[];
  /** The last comparison, if it has `isUnchanged`. */
  unchanged?: ComparedAlert;
}

/** A cache by object identity. An alert and its records remain the same objects until they change. */
const DIVIDED = new WeakMap<LoggedAlert | Alert, Divided>();

/** Compares each alert, in the order of the keys. */
export function compareAlerts(
  alerts: ReadonlyMap<string, Alert>,
  log: ReadonlyMap<string, LoggedAlert>,
  observation: Observation,
  ages: VersionAges,
): ComparedAlert[] {
  return [...new Set([...alerts.keys(), ...log.keys()])].sort().map((key) => {
    const [alert, logged] = [alerts.get(key), log.get(key)];
    const divided = divide(alert, logged);
    if (divided.unchanged) return divided.unchanged;
    const { subject = alert!, message, messageVersions = [], incidents = [] } = logged ?? {};
    const { divisions, unrecorded } = divided;
    const groups = incidents.flatMap((version, index) => {
      // A closure would keep the observation in memory for as long as the group is cached.
      const readAgeMs = ages.ageMs.bind(ages, version);
      const age = { readAgeMs, isSettled: ages.isOwn(version) || readAgeMs() >= SETTLE_MS };
      const { present, absent } = divisions[index]!;
      const gone = absent.length === 0 ? [] : judgeAbsent(
        { subject, record: narrowRecord(version.value, absent), ...age },
        observation,
      );
      // Object spread is several times slower, and this runs for each incident.
      const groups = present.map(({ record, state, incidents, severity }): IncidentGroup => (
        { record, state, incidents, severity, readAgeMs, isSettled: age.isSettled }
      ));
      for (const group of gone) groups.push({ ...group, ...age });
      return groups;
    });
    const isUnchanged = unrecorded.length === 0 &&
      divisions.every(({ absent }) => absent.length === 0) &&
      groups.every(({ state, isSettled }) => isSettled && state !== "closed");
    const compared = {
      key,
      subject,
      alert,
      message,
      messageVersions,
      groups,
      unrecorded,
      isUnchanged,
    };
    if (isUnchanged) divided.unchanged = compared;
    return compared;
  });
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

function divide(alert: Alert | undefined, logged: LoggedAlert | undefined): Divided {
  // All receivers share an alert, but each has its own records.
  const cacheKey = logged ?? alert!;
  const known = DIVIDED.get(cacheKey);
  if (known !== undefined && known.alert === alert) return known;
  const records = logged?.incidents.map(({ value }) => value) ?? [];
  const parts = records.map(() => (
    { critical: [] as Incident[], warning: [] as Incident[], held: [] as Incident[] }
  ));
  const partOf = ({ id }: Incident) => parts[logged?.indexes.get(id) ?? -1];
  const unrecorded = alert?.incidents.filter((each) => !partOf(each)?.[each.severity].push(each));
  for (const each of alert?.held ?? []) {
    if (!partOf(each)?.held.push(each) && each.isSilenced) unrecorded!.push(each);
  }
  const divisions = records.map((whole, index): Division => {
    const [ids, lists] = [listIds(whole), Object.entries(parts[index]!)];
    const present = lists.filter(([, some]) => some.length > 0).map(([part, some]) => {
      const record = some.length === ids.length
        ? whole
        : narrowRecord(whole, some.map(({ id }) => id));
      const state = whole.resolution ? "closed" : part === "held" ? "held" : "shown";
      const { severity } = state === "shown" ? some[0]! : whole;
      const incidents = part === "held" ? some.filter(({ isSilenced }) => isSilenced) : some;
      return { record, state, severity, incidents } as const;
    });
    const found = lists.reduce((sum, [, some]) => sum + some.length, 0);
    if (found === 0 || found === ids.length) return { present, absent: found === 0 ? ids : [] };
    const isPresent = new Set(present.flatMap(({ record }) => listIds(record)));
    return { present, absent: ids.filter((id) => !isPresent.has(id)) };
  });
  const divided = { alert, divisions, unrecorded: unrecorded ?? [] };
  DIVIDED.set(cacheKey, divided);
  return divided;
}

/** Groups the members of a record that the status no longer shows, by whether their end is proven. */
function judgeAbsent(
  { subject, record, isSettled, readAgeMs }: {
    subject: AlertSubject;
    record: IncidentRecord;
    isSettled: boolean;
    readAgeMs: () => number;
  },
  { proofs, isHeld }: Observation,
): Omit<IncidentGroup, "readAgeMs" | "isSettled">[] {
  const { severity, stamp } = record;
  if (record.resolution !== undefined) {
    return [{ record, state: "closed", severity, incidents: [] }];
  }
  const byVerdict = Map.groupBy(listIds(record), (id) => {
    if (id === COUNTED) return "";
    const node = record.node || proofs.findName(id);
    const found = proofs.resolve(subject, { node, stamp, isSettled });
    // The member still lists the event. If the record were closed and the check came back, it would be sent
    // again.
    const mayReturn = found && isEvent(subject) && isFinal(found) && found !== "forgotten" &&
      readAgeMs() < REPAIR_NEWS_MS;
    const resolution = mayReturn ? "" : found ?? "";
    const isKeptBack = mayReturn && !proofs.selects(subject, node) ||
      node !== undefined && isHeld(subject, node);
    return isKeptBack ? `${resolution} held` : resolution;
  });
  return Array.from(byVerdict, ([verdict, ids]) => {
    const [resolution, held] = verdict.split(" ") as [Resolution | "", string?];
    const group = { record: narrowRecord(record, ids), severity, incidents: [] };
    return resolution
      ? { ...group, state: "ending", resolution, isHeld: held !== undefined }
      : { ...group, state: held ? "held" : "unknown" };
  });
}
