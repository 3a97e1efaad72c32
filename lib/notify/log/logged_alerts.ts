/**
 * Reads a notification log: one meaning for each record, also if it has concurrent versions. In doubt an
 * incident is open and a message has not arrived, so that a conflict costs a duplicate and never a loss.
 * @module
 */
import { type AlertSubject, incidentKey } from "../alert.ts";
import {
  type AlertRecords,
  DELIVERIES,
  type IncidentRecord,
  type MessageRecord,
  type NotificationLog,
  type RecordVersion,
} from "./notification_log.ts";

/** What a log says of one alert. */
export interface LoggedAlert {
  readonly subject: AlertSubject;
  /** The last message; absent if none was attempted. */
  readonly message: MessageRecord | undefined;
  /** The versions that `message` was read from. */
  readonly messageVersions: AlertRecords["messages"];
  /** By the key of the incident. */
  readonly incidents: ReadonlyMap<string, RecordVersion<IncidentRecord>>;
}

/** A log is read in each round, and the records of most alerts stay the same objects. */
const READ = new WeakMap<AlertRecords, LoggedAlert>();

/** The alerts of a log, by their keys. */
export function readLog({ alerts }: NotificationLog): Map<string, LoggedAlert> {
  return new Map(Array.from(alerts, ([key, records]) => [key, readAlert(records)]));
}

/** The number of notifications that the receiver has accepted. */
export function lastSerial({ alerts }: NotificationLog): number {
  return alerts.values().flatMap(({ messages }) => messages)
    .reduce((most, { value }) => Math.max(most, value.serial), 0);
}

/** Whether the receiver has certainly got an alert, and not its end. */
export function isFiring(message: MessageRecord | undefined): message is MessageRecord {
  return message !== undefined && message.isAccepted && message.state !== "resolved";
}

/** Whether the receiver has certainly got the end of an alert, or has never been sent the alert. */
export function isQuiet(message: MessageRecord | undefined): boolean {
  return message === undefined || message.isAccepted && message.state === "resolved";
}

function readAlert(records: AlertRecords): LoggedAlert {
  const known = READ.get(records);
  if (known !== undefined) return known;
  const { subject, messages } = records;
  const incidents = new Map(
    records.incidents.toSorted(byPrecedence).map((each) => [incidentKey(each.value), each]),
  );
  const read = { subject, message: combine(messages), messageVersions: messages, incidents };
  READ.set(records, read);
  return read;
}

/** The last one wins: an open incident can be closed again by its proof, but a closed one is forgotten. */
function byPrecedence(a: RecordVersion<IncidentRecord>, b: RecordVersion<IncidentRecord>): number {
  const rank = ({ resolution, delivery }: IncidentRecord) =>
    (resolution === undefined ? DELIVERIES.length : 0) + DELIVERIES.indexOf(delivery);
  return rank(a.value) - rank(b.value) || a.writer - b.writer || a.counter - b.counter;
}

/**
 * Nobody knows in which order concurrent messages have arrived. That does not matter if all are ends,
 * or if all say that the alert fires and no side has sent an end that the others have not.
 */
function combine(versions: AlertRecords["messages"]): MessageRecord | undefined {
  const values = versions.toSorted((a, b) => b.value.serial - a.value.serial || a.writer - b.writer)
    .map(({ value }) => value);
  if (values.length <= 1) return values[0];
  const open = values.find(({ state }) => state !== "resolved");
  const agrees = ({ state, lastEnd }: MessageRecord) =>
    open === undefined || state !== "resolved" && lastEnd === open.lastEnd;
  const isAccepted = values.every((each) => each.isAccepted && agrees(each));
  const { resolution } = values.find(({ state }) => state === "resolved") ?? values[0]!;
  return { ...open ?? values[0]!, serial: values[0]!.serial, isAccepted, resolution };
}
