/**
 * The notification log of a receiver: the incidents that the receiver should know about, and their delivery
 * states. Any sender may edit its own copy, and copies are merged record by record. This is the dot store of
 * Almeida, Shoker and Baquero, "Delta state replicated data types", 2018.
 *
 * Invariants:
 * - Each version of a record is identified by its writer and that writer's counter, and a log knows each
 *   writer's highest counter. So a version that only one copy has is either new or deleted, without
 *   tombstones.
 * - Concurrent versions are all kept until an edit replaces them. Clocks play no part in ordering versions.
 * - A log is immutable, and merging is commutative and idempotent.
 * - A partitioned sender may have its own version of an incident that the others have already sent and
 *   deleted. The log remembers recent ends, and a merge drops such a version.
 * @module
 */
import type { Severity } from "../../../model/check.ts";
import { alertKey, type AlertSubject, findStartMs, hashIncident, pickSubject } from "../alert.ts";
import type { IncidentStamp, Resolution } from "../observe/proofs.ts";
import { type DeliveryState, isOwed } from "./deliveries.ts";

/**
 * Maximum number of writers without records that a log remembers. Beyond that, an old copy can bring back
 * records that they deleted.
 */
const FORMER_WRITERS_MAX = 200;
/** The ended incidents that a log remembers. */
export const ENDS_MAX = 500;
/** A writer's id is a generation, which orders the writers, and this many random values. */
const WRITER_RANDOM = 2 ** 24;

/** The id that represents the members that an older stored log only counts. */
export const COUNTED = 0;

/** One incident, or several that are in the same state. */
export interface IncidentRecord {
  /** The member; empty if the record has `members`, or only a `count`. */
  readonly node: string;
  /** As in `Incident`. */
  readonly atMs?: number | undefined;
  /** The ids of its incidents, in any order. */
  readonly members?: readonly number[] | undefined;
  readonly delivery: DeliveryState;
  /** Absent while the incident is open. */
  readonly resolution?: Resolution | undefined;
  /** The severity that was last sent to the receiver, or that is waiting to be sent. */
  readonly severity: Severity;
  /** For a message that is sent when the status no longer shows the incident. */
  readonly reason: string;
  /** When it began and when it was over, in Unix milliseconds, for people. */
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  readonly stamp?: IncidentStamp | undefined;
  /**
   * True if an isolated sender found the incident. It is then not sent if it ends first.
   *
   * False once that sender has reached the receiver but still no member. The incident is then sent even after
   * its end, provided that its member has restarted.
   */
  readonly isTentative?: boolean | undefined;
  /** Set if it was over when the receiver got it. */
  readonly isLate?: boolean | undefined;
  /** As in `Incident`. */
  readonly news?: number | undefined;
  readonly hasLines?: boolean | undefined;
  /** The `serial` of the message that has reported it, or that it has joined. */
  readonly serial?: number | undefined;
  /** Set if the receiver knows that its check flaps, or will learn it when the incident is sent. */
  readonly isFlapping?: boolean | undefined;
  /** For `member_failed`: the `hashIncident` of the sender that has reported it. */
  readonly sender?: number | undefined;
  /** Set while it waits for the receiver's `after`: when that wait began, in Unix milliseconds. */
  readonly pendingSinceMs?: number | undefined;
  /** The number of its members, and the parts of an `overflow`. An older stored log has only these. */
  readonly count?: number | undefined;
  readonly parts?: readonly number[] | undefined;
}

/** The last message about one alert. */
export interface MessageRecord {
  readonly state: "firing" | "flapping" | "resolved";
  /** False if it was attempted, but its delivery is unconfirmed. */
  readonly isAccepted: boolean;
  readonly severity: Severity;
  /** The number of notifications that the receiver had accepted, with the last one about this alert. */
  readonly serial: number;
  /** How many times in a row the alert has started soon after its previous end, on a member that had it. */
  readonly starts: number;
  /** Short hashes of the last members that had the alert in those starts. */
  readonly recentMembers?: readonly number[] | undefined;
  /** Identifies the last end of the alert that was attempted; 0 if there was none. */
  readonly lastEnd: number;
  /** The number of members that it named. */
  readonly count: number;
  /**
   * An upper bound of the members that all messages have named since the alert began. Default: `count`.
   */
  readonly totalCount?: number | undefined;
  /** For mail: the id of the first notification about the open alert. */
  readonly thread?: string | undefined;
  /** When the alert began, in Unix milliseconds, for people. */
  readonly startedAtMs?: number | undefined;
  /**
   * Why the last end was not a recovery. It is stored here because that end may be sent again after its
   * incidents are deleted.
   */
  readonly resolution?: Resolution | undefined;
  /** When the receiver last accepted a message, in Unix milliseconds. */
  readonly acceptedAtMs?: number | undefined;
  /** The `serial` of the last earlier end that the receiver has accepted. */
  readonly endSerial?: number | undefined;
}

/** One version of a record. */
export interface RecordVersion<Value> {
  readonly writer: number;
  readonly counter: number;
  readonly value: Value;
}

/** The records of one alert, with all their concurrent versions. */
export interface AlertRecords {
  readonly subject: AlertSubject;
  readonly messages: readonly RecordVersion<MessageRecord>[];
  readonly incidents: readonly RecordVersion<IncidentRecord>[];
}

/** One copy of a log. It is never changed in place. */
export interface NotificationLog {
  /** By writer: the highest counter that this copy has seen. */
  readonly seen: ReadonlyMap<number, number>;
  /** By the key of the alert. */
  readonly alerts: ReadonlyMap<string, AlertRecords>;
  /** By `hashEnd`: when an incident that the receiver has got was last over, in Unix milliseconds. */
  readonly ends?: ReadonlyMap<number, number> | undefined;
}

/** A change of the records of one alert. */
export interface LogEdit {
  readonly subject: AlertSubject;
  /** The next message record, or none. Versions that it does not replace stay beside it. */
  readonly message?: {
    readonly value: MessageRecord | undefined;
    readonly replaces: AlertRecords["messages"];
  };
  /** The new records of some incidents. Those incidents are removed from their previous records. */
  readonly put?: readonly IncidentRecord[];
  /** The incidents of these records are deleted. */
  readonly drop?: readonly IncidentRecord[];
}

/** The log of a receiver that has been sent nothing. */
export const EMPTY_LOG: NotificationLog = { seen: new Map(), alerts: new Map() };

/** An id for a session that writes, higher than all that the log knows. `random` is in [0, 1). */
export function newWriter({ seen }: NotificationLog, random: number): number {
  const generation = Math.floor(Math.max(0, ...seen.keys()) / WRITER_RANDOM) + 1;
  return Math.floor((generation + random) * WRITER_RANDOM);
}

/** The log after some edits; `log` itself if there are none. */
export function editLog(
  log: NotificationLog,
  writer: number,
  edits: readonly LogEdit[],
): NotificationLog {
  if (edits.length === 0) return log;
  const alerts = new Map(log.alerts);
  let counter = log.seen.get(writer) ?? 0;
  const versions = <Value>(value: Value | undefined) =>
    value === undefined ? [] : [{ writer, counter: ++counter, value }];
  for (const { subject, message, put = [], drop = [] } of edits) {
    const key = alertKey(subject);
    const { messages = [], incidents: before = [] } = alerts.get(key) ?? {};
    const replaced = new Set(message?.replaces.map(versionId));
    const { kept, written } = replaceIncidents(before, put, drop);
    setRecords(alerts, key, {
      subject: pickSubject(subject),
      messages: [
        ...messages.filter((each) => !replaced.has(versionId(each))),
        ...versions(message?.value),
      ],
      incidents: [...kept, ...written.flatMap(versions<IncidentRecord>)],
    });
  }
  const ends = edits.flatMap(({ subject, put = [] }) =>
    put.filter(({ node, untilMs, delivery }) => node && untilMs && !isOwed(delivery))
      .map((record) => [hashEnd(subject, record), record.untilMs!] as const)
  );
  return { seen: new Map(log.seen).set(writer, counter), alerts, ...addEnds(log, ends) };
}

/** Identifies what a receiver is told of one member, in 48 bits. It is part of the protocol between nodes. */
function hashEnd(subject: AlertSubject, { node, atMs, severity, news }: IncidentRecord): number {
  return hashIncident([alertKey(subject), node, severity, news].join("\0"), atMs);
}

/** Merges further ends into a log's ends, and keeps the most recent `ENDS_MAX`. */
function addEnds(
  { ends }: NotificationLog,
  further: readonly (readonly [number, number])[],
): Pick<NotificationLog, "ends"> {
  const later = further.filter(([id, untilMs]) => untilMs > (ends?.get(id) ?? 0));
  if (later.length === 0) return ends ? { ends } : {};
  const latest = [...new Map([...ends ?? [], ...later])].sort((a, b) => b[1] - a[1] || b[0] - a[0]);
  return { ends: new Map(latest.slice(0, ENDS_MAX)) };
}

/** Whether `other` has already sent an incident and seen it end, while `own` still has it as unsent. */
function wasSentBy(
  other: NotificationLog,
  own: NotificationLog,
  subject: AlertSubject,
  record: IncidentRecord,
): boolean {
  if (other.ends === undefined || !isOwed(record.delivery)) return false;
  const id = hashEnd(subject, record);
  const untilMs = other.ends.get(id) ?? 0;
  return untilMs > (own.ends?.get(id) ?? 0) && untilMs >= (record.sinceMs ?? Infinity);
}

/** The ids of the incidents of a record. */
export function listIds({ members, node, atMs }: IncidentRecord): readonly number[] {
  return members ?? [node === "" ? COUNTED : hashIncident(node, atMs)];
}

/** The record of some of the incidents of a record. */
export function narrowRecord(record: IncidentRecord, members: readonly number[]): IncidentRecord {
  if (members.length === (record.members?.length ?? 1)) return record;
  return { ...record, members, count: members.length };
}

/** The versions that an edit leaves as they are, and the records that it writes. */
function replaceIncidents(
  before: AlertRecords["incidents"],
  put: readonly IncidentRecord[],
  drop: readonly IncidentRecord[],
): { kept: AlertRecords["incidents"]; written: IncidentRecord[] } {
  if (put.length + drop.length === 0) return { kept: before, written: [] };
  const replaced = new Set<number>();
  for (const record of before.length > 0 ? [...put, ...drop] : []) {
    for (const id of listIds(record)) replaced.add(id);
  }
  const changed = [...put];
  const untouched = before.filter(({ value }) => {
    const ids = listIds(value);
    const rest = ids.filter((id) => !replaced.has(id));
    if (rest.length > 0 && rest.length < ids.length) changed.push(narrowRecord(value, rest));
    return rest.length === ids.length;
  });
  // Merge the sets that have the same state, so that their number stays small.
  const sets = Map.groupBy(changed, describeSetState);
  const kept = untouched.filter(({ value }) =>
    !value.members || !sets.get(describeSetState(value))?.push(value)
  );
  return { kept, written: [...sets].flatMap(([state, all]) => state ? uniteRecords(all) : all) };
}

/** The state that all incidents of a set share; undefined for the record of a single incident. */
function describeSetState(record: IncidentRecord): string | undefined {
  const { members, delivery, resolution, severity, isTentative, isLate, isFlapping, sender } =
    record;
  const owed = isOwed(delivery) && delivery;
  const marks = [isTentative, isLate, isFlapping, sender, record.pendingSinceMs];
  return members && [owed, resolution, severity, ...marks].join();
}

function uniteRecords(records: readonly IncidentRecord[]): IncidentRecord {
  if (records.length === 1) return records[0]!;
  const members = [...new Set(records.flatMap(listIds))];
  const latest = (times: (number | undefined)[]) => Math.max(...times.map((ms) => ms ?? 0));
  const runAtMs = latest(records.map(({ stamp }) => stamp?.runAtMs));
  return {
    ...records[0]!,
    members,
    count: members.length,
    sinceMs: findStartMs(records),
    untilMs: latest(records.map(({ untilMs }) => untilMs)) || undefined,
    serial: latest(records.map(({ serial }) => serial)) || undefined,
    stamp: { session: 0, sequence: 0, runAtMs },
  };
}

/** Merges two copies. The merge is commutative and idempotent. */
export function mergeLogs(one: NotificationLog, other: NotificationLog): NotificationLog {
  const alerts = new Map<string, AlertRecords>();
  const merge = <Version extends RecordVersion<unknown>>(
    ones: readonly Version[] = [],
    others: readonly Version[] = [],
    isTold = (_by: NotificationLog, _own: NotificationLog, _version: Version) => false,
  ) => {
    const shared = new Set(others.map(versionId));
    return [
      ...ones.filter((each) =>
        shared.has(versionId(each)) || (!hasSeen(other, each) && !isTold(other, one, each))
      ),
      ...others.filter((each) => !hasSeen(one, each) && !isTold(one, other, each)),
    ];
  };
  for (const [key, { subject }] of new Map([...other.alerts, ...one.alerts])) {
    const ones = one.alerts.get(key);
    const others = other.alerts.get(key);
    // Later steps cache by object identity.
    if (ones && hasSameVersions(ones, others)) {
      setRecords(alerts, key, ones);
      continue;
    }
    setRecords(alerts, key, {
      subject,
      messages: merge(ones?.messages, others?.messages),
      incidents: merge(
        ones?.incidents,
        others?.incidents,
        (by, own, { value }) => wasSentBy(by, own, subject, value),
      ),
    });
  }
  const seen = new Map(one.seen);
  for (const [writer, counter] of other.seen) {
    seen.set(writer, Math.max(counter, seen.get(writer) ?? 0));
  }
  return { seen: withoutOldWriters(seen, alerts), alerts, ...addEnds(one, [...other.ends ?? []]) };
}

/** Whether a version only counts its members, as in an older stored log. */
export function lacksMembers({ value }: RecordVersion<unknown>): boolean {
  return (value as IncidentRecord).node === "" && !(value as IncidentRecord).members;
}

/** Whether two copies have the same versions. */
export function hasSameRecords(one: NotificationLog, other: NotificationLog): boolean {
  return one.alerts.size === other.alerts.size &&
    one.alerts.entries().every(([key, records]) => hasSameVersions(records, other.alerts.get(key)));
}

function hasSameVersions(one: AlertRecords, other: AlertRecords | undefined): boolean {
  type Versions = readonly RecordVersion<unknown>[];
  const areSame = (ones: Versions, others: Versions) =>
    ones.length === others.length &&
    ones.every(({ writer, counter }) =>
      others.some((it) => it.counter === counter && it.writer === writer)
    );
  if (one === other) return true;
  if (other === undefined) return false;
  return areSame(one.messages, other.messages) && areSame(one.incidents, other.incidents);
}

/** For each of two copies, the ids of its versions in the alerts that they do not share as objects. */
export function listDifferingIds(
  one: NotificationLog,
  other: NotificationLog,
): [Set<string>, Set<string>] {
  const listOwn = (own: NotificationLog, { alerts }: NotificationLog) => {
    const differing = own.alerts.entries().filter(([key, records]) => records !== alerts.get(key));
    return new Set(listVersions(new Map(differing)).map(versionId));
  };
  return [listOwn(one, other), listOwn(other, one)];
}

/** Identifies a version among all copies. */
export function versionId({ writer, counter }: RecordVersion<unknown>): string {
  return `${writer}.${counter}`;
}

/** All versions of all records. */
export function listVersions(alerts: NotificationLog["alerts"]): RecordVersion<unknown>[] {
  return alerts.values().flatMap(({ messages, incidents }) => [...messages, ...incidents])
    .toArray();
}

function hasSeen({ seen }: NotificationLog, { writer, counter }: RecordVersion<unknown>): boolean {
  return counter <= (seen.get(writer) ?? 0);
}

function setRecords(alerts: Map<string, AlertRecords>, key: string, records: AlertRecords): void {
  if (records.messages.length + records.incidents.length > 0) alerts.set(key, records);
  else alerts.delete(key);
}

function withoutOldWriters(
  seen: NotificationLog["seen"],
  alerts: NotificationLog["alerts"],
): NotificationLog["seen"] {
  if (seen.size <= FORMER_WRITERS_MAX) return seen;
  const present = new Set(listVersions(alerts).map(({ writer }) => writer));
  const former = [...seen.keys()].filter((writer) => !present.has(writer)).sort((a, b) => b - a);
  const dropped = new Set(former.slice(FORMER_WRITERS_MAX));
  return new Map(seen.entries().filter(([writer]) => !dropped.has(writer)));
}
