/**
 * The encoding of a notification log: on the disk, in a replicated map, and between senders.
 * @module
 */
import { CHECK_NAME_MAX_BYTES, CHECKS_MAX, NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  type Codec,
  count,
  decodeMessage,
  list,
  mapped,
  oneOf,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import { ALERT_KINDS, alertKey, type AlertSubject } from "../alert.ts";
import {
  type AlertRecords,
  DELIVERIES,
  type IncidentRecord,
  type MessageRecord,
  type NotificationLog,
  type RecordVersion,
} from "./notification_log.ts";
import { type IncidentStamp, RESOLUTIONS } from "../observe/proofs.ts";

/** Maximum length of the reason in an incident's record. */
export const RECORD_REASON_BYTES = 120;
/** Maximum hashes in the record of an `overflow` alert: each check has up to three alerts. */
export const PARTS_MAX: number = 3 * CHECKS_MAX;

const HASH = count(2 ** 32);
const TIME = count(8.64e15);
const SEVERITY = oneOf(["warning", "critical"]);

const INCIDENT = row<IncidentRecord>({
  node: text({ max: NAME_MAX_BYTES }),
  atMs: optional(TIME),
  delivery: oneOf(DELIVERIES),
  resolution: optional(oneOf(RESOLUTIONS)),
  severity: SEVERITY,
  reason: text({ max: RECORD_REASON_BYTES }),
  sinceMs: optional(TIME),
  stamp: optional(row<IncidentStamp>({ session: HASH, sequence: count(), runAtMs: TIME })),
  isTentative: optional(boolean),
  count: optional(count()),
  parts: optional(list(HASH, PARTS_MAX)),
});

const MESSAGE = row<MessageRecord>({
  state: oneOf(["firing", "flapping", "resolved"]),
  isAccepted: boolean,
  severity: SEVERITY,
  serial: count(2 ** 48),
  starts: count(),
  lastEnd: HASH,
  count: count(),
  startedAtMs: optional(TIME),
  resolution: optional(oneOf(RESOLUTIONS)),
});

function versions<Value>(value: Codec<Value>): Codec<readonly RecordVersion<Value>[]> {
  return list(row<RecordVersion<Value>>({ writer: count(), counter: count(), value }));
}

const ALERT = row<AlertRecords>({
  subject: row<AlertSubject>({
    kind: oneOf(ALERT_KINDS),
    schedule: optional(text({ min: 1, max: 64 })),
    check: optional(text({ min: 1, max: CHECK_NAME_MAX_BYTES })),
    node: optional(text({ min: 1, max: NAME_MAX_BYTES })),
  }),
  messages: versions(MESSAGE),
  incidents: versions(INCIDENT),
});

const WRITER = row<{ writer: number; counter: number }>({ writer: count(), counter: count() });
/** Far more writers than a log keeps. */
const WRITERS_MAX = 20_000;

/** A notification log. */
export const NOTIFICATION_LOG: Codec<NotificationLog> = mapped(
  row({ seen: list(WRITER, WRITERS_MAX), alerts: list(ALERT) }),
  {
    write: ({ seen, alerts }) => ({
      seen: Array.from(seen, ([writer, counter]) => ({ writer, counter })),
      alerts: [...alerts.values()],
    }),
    read: ({ seen, alerts }) => ({
      seen: new Map(seen.map(({ writer, counter }) => [writer, counter])),
      alerts: new Map(alerts.map((records) => [alertKey(records.subject), records])),
    }),
  },
);

/** Decodes a notification log. Raises `WireError`. */
export function decodeLog(bytes: Uint8Array): NotificationLog {
  return decodeMessage(bytes, { codec: NOTIFICATION_LOG, what: "the log of a receiver" });
}
