/**
 * Reads a notification log, and resolves concurrent versions of a record. When in doubt, an incident counts
 * as open and a message as undelivered. A conflict can therefore cause a duplicate, but never a lost
 * notification.
 * @module
 */
import type { AlertSubject } from "../alert.ts";
import { rankDelivery } from "./deliveries.ts";
import {
  type AlertRecords,
  type IncidentRecord,
  lacksMembers,
  listIds,
  type MessageRecord,
  narrowRecord,
  type NotificationLog,
  type RecordVersion,
  versionId,
} from "./notification_log.ts";

/** What a log says of one alert. */
export interface LoggedAlert {
  readonly subject: AlertSubject;
  /** The last message; absent if none was attempted. */
  readonly message: MessageRecord | undefined;
  /** The versions that `message` was read from. */
  readonly messageVersions: AlertRecords["messages"];
  /** Each incident is in one of these. */
  readonly incidents: readonly RecordVersion<IncidentRecord>[];
  /** By the id of each incident: the index of its record. */
  readonly indexes: ReadonlyMap<number, number>;
}

/** More than the members of any cluster. Each partition can double the bound of an alert that lasts. */
const REPORTED_MAX = 2 ** 20;

/** A log is read in each round, and the records of most alerts stay the same objects. */
const READ = new WeakMap<AlertRecords, LoggedAlert>();

/** The alerts of a log, by their keys. */
export function readLog({ alerts }: NotificationLog): Map<string, LoggedAlert> {
  return new Map(Array.from(alerts, ([key, records]) => [key, readAlert(records)]));
}

/**
 * The log without the unsent incident versions that have lost to concurrent ones. Senders that record the same
 * incidents before they exchange their logs would otherwise keep one version each until the incidents end.
 */
export function dropShadowed(log: NotificationLog): NotificationLog {
  const alerts = new Map(log.alerts);
  for (const [key, records] of alerts) {
    const { incidents: winners } = readAlert(records);
    if (winners.length === records.incidents.length) continue;
    const ids = new Set(winners.map(versionId));
    const incidents = records.incidents.filter((each) =>
      each.value.delivery !== "waiting" || lacksMembers(each) || ids.has(versionId(each))
    );
    if (incidents.length < records.incidents.length) alerts.set(key, { ...records, incidents });
  }
  return { ...log, alerts };
}

/** The number of notifications that the receiver has accepted. */
export function lastSerial({ alerts }: NotificationLog): number {
  return alerts.values().flatMap(({ messages }) => messages)
    .reduce((most, { value }) => Math.max(most, value.serial), 0);
}

/** Whether the receiver has certainly received the alert, and has not been sent its resolution. */
export function isFiring(message: MessageRecord | undefined): message is MessageRecord {
  return message !== undefined && message.isAccepted && message.state !== "resolved";
}

/** Whether the receiver has certainly got the end of an alert, or has never been sent the alert. */
export function isQuiet(message: MessageRecord | undefined): boolean {
  return message === undefined || (message.isAccepted && message.state === "resolved");
}

/** An upper bound of the members that the receiver was told to have an alert, since that began. */
export function countReported({ count, totalCount, isAccepted }: MessageRecord): number {
  // Until it is accepted, a message has the `count` of the one before.
  return isAccepted ? Math.max(count, totalCount ?? 0) : totalCount ?? count;
}

/** The `serial` of the last end of an alert that the receiver has accepted; undefined if none is known. */
export function findEndSerial(versions: AlertRecords["messages"]): number | undefined {
  const serials = versions.map(({ value }) => isQuiet(value) ? value.serial : value.endSerial ?? 0);
  return Math.max(0, ...serials) || undefined;
}

/**
 * Whether the receiver has got an end of the alert since it got this incident. Such a record was deleted, and
 * has come back with the concurrent version of another sender.
 */
export function wasEnded({ serial }: IncidentRecord, versions: AlertRecords["messages"]): boolean {
  return serial !== undefined && serial <= (findEndSerial(versions) ?? 0);
}

function readAlert(records: AlertRecords): LoggedAlert {
  const known = READ.get(records);
  if (known !== undefined) return known;
  const { subject, messages } = records;
  const incidents = [] as RecordVersion<IncidentRecord>[];
  const indexes = new Map<number, number>();
  for (const version of records.incidents.toSorted(byPrecedence)) {
    const all = listIds(version.value);
    const ids = incidents.length === 0 ? all : all.filter((id) => !indexes.has(id));
    if (ids.length === 0) continue;
    for (const id of ids) indexes.set(id, incidents.length);
    incidents.push({ ...version, value: narrowRecord(version.value, ids) });
  }
  const read = {
    subject,
    message: combine(messages),
    messageVersions: messages,
    incidents,
    indexes,
  };
  READ.set(records, read);
  return read;
}

/**
 * Sorts concurrent versions so that the winner is first. An open version wins, because it can be closed
 * again, while a closed one would be forgotten. Of pending versions, the one with the longest wait wins.
 */
function byPrecedence(a: RecordVersion<IncidentRecord>, b: RecordVersion<IncidentRecord>): number {
  const rank = ({ resolution, delivery }: IncidentRecord) =>
    (resolution === undefined ? 10 : 0) + rankDelivery(delivery);
  const waitOrder = (a.value.pendingSinceMs ?? 0) - (b.value.pendingSinceMs ?? 0);
  return rank(b.value) - rank(a.value) || waitOrder || b.writer - a.writer || b.counter - a.counter;
}

/**
 * Combines concurrent message records, whose order of arrival is unknown. The order does not matter if all
 * are resolutions, or if all are firing and have the same last resolution. Otherwise the result is marked as
 * not accepted.
 */
function combine(versions: AlertRecords["messages"]): MessageRecord | undefined {
  const values = versions.toSorted((a, b) => b.value.serial - a.value.serial || a.writer - b.writer)
    .map(({ value }) => value);
  if (values.length <= 1) return values[0];
  const open = values.find(({ state }) => state !== "resolved");
  const agrees = ({ state, lastEnd }: MessageRecord) =>
    open === undefined || (state !== "resolved" && lastEnd === open.lastEnd);
  const isAccepted = values.every((each) => each.isAccepted && agrees(each));
  const { resolution } = values.find(({ state }) => state === "resolved") ?? values[0]!;
  const totalCount = sumReported(values);
  return { ...open ?? values[0]!, serial: values[0]!.serial, isAccepted, resolution, totalCount };
}

/** The members that concurrent messages may have reported. The sides of a partition report different ones. */
function sumReported(messages: readonly MessageRecord[]): number {
  const open = messages.filter((each) => !isQuiet(each));
  return Math.min(REPORTED_MAX, open.reduce((sum, each) => sum + countReported(each), 0));
}
