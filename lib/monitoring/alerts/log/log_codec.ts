/**
 * The encoding of a notification log: on the disk, in a replicated map, and between senders.
 * @module
 */
import { CHECK_NAME_MAX_BYTES, CHECKS_MAX, NAME_MAX_BYTES } from "../../../base/limits.ts";
import { WireError } from "../../../base/errors.ts";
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
  trailing,
} from "../../../base/msgpack_codec.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { alertKey, type AlertSubject } from "../alert.ts";
import { ALERT_KINDS, isLateKind } from "../kinds.ts";
import { type DeliveryState, isOwed } from "./deliveries.ts";
import { RECENT_MEMBERS } from "./flapping.ts";
import { MEMBER_SETS, packSets, unpackSets } from "./member_sets.ts";
import {
  ENDS_MAX,
  type IncidentRecord,
  type MessageRecord,
  type NotificationLog,
  type RecordVersion,
} from "./notification_log.ts";
import { type IncidentStamp, RESOLUTIONS } from "../observe/proofs.ts";
import { isLinesReason } from "../../../model/log_reason.ts";

/** Maximum length of the reason in an incident's record. */
export const RECORD_REASON_BYTES = 120;
/** Maximum length of a reason that quotes log lines, until the receiver has accepted it. */
export const RECORD_LINES_BYTES = 480;
/** Maximum hashes in the record of an `overflow` alert: each check has up to three alerts. */
export const PARTS_MAX: number = 3 * CHECKS_MAX;

/** The reason with which senders up to 0.11.0 have stored an incident whose check flaps. */
const FLAPPING_REASON = "it is flapping";

const HASH = count(2 ** 32);
const TIME = count(8.64e15);
const SERIAL = count(2 ** 48);
const SEVERITY = oneOf(["warning", "critical"]);

/** An incident's record, with the index of its members among the sets of the log. */
type PackedRecord = Omit<IncidentRecord, "members"> & {
  readonly set?: number | undefined;
  /** The part of the reason after `RECORD_REASON_BYTES`. */
  readonly more?: string | undefined;
};

const INCIDENT = row<PackedRecord>({
  node: text({ max: NAME_MAX_BYTES }),
  atMs: optional(TIME),
  delivery: mapped(oneOf(["waiting", "attempted", "accepted"]), {
    write: (delivery: DeliveryState) => isOwed(delivery) ? delivery : "accepted",
    read: (delivery): DeliveryState => delivery,
  }),
  resolution: optional(oneOf(RESOLUTIONS)),
  severity: SEVERITY,
  reason: text({ max: RECORD_REASON_BYTES }),
  sinceMs: optional(TIME),
  stamp: optional(row<IncidentStamp>({ session: HASH, sequence: count(), runAtMs: TIME })),
  isTentative: optional(boolean),
  count: optional(count()),
  parts: optional(list(HASH, PARTS_MAX)),
  set: optional(count()),
  untilMs: optional(TIME),
  isLate: optional(boolean),
  news: optional(HASH),
  more: optional(text({ max: RECORD_LINES_BYTES })),
  hasLines: trailing(boolean),
  serial: trailing(SERIAL),
  isFlapping: trailing(boolean),
  sender: trailing(count(2 ** 48)),
  pendingSinceMs: trailing(TIME),
});

const MESSAGE = row<MessageRecord>({
  state: oneOf(["firing", "flapping", "resolved"]),
  isAccepted: boolean,
  severity: SEVERITY,
  serial: SERIAL,
  starts: count(),
  lastEnd: HASH,
  count: count(),
  startedAtMs: optional(TIME),
  resolution: optional(oneOf(RESOLUTIONS)),
  acceptedAtMs: trailing(TIME),
  endSerial: trailing(SERIAL),
  recentMembers: trailing(list(count(RECENT_MEMBERS.hashes), RECENT_MEMBERS.max)),
  totalCount: trailing(count()),
  thread: trailing(text({ min: 1, max: 64 })),
});

function versions<Value>(value: Codec<Value>): Codec<readonly RecordVersion<Value>[]> {
  return list(row<RecordVersion<Value>>({ writer: count(), counter: count(), value }));
}

const ALERT = row({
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
const END = row<{ id: number; untilMs: number }>({ id: count(2 ** 48), untilMs: TIME });
/** Far more writers than a log keeps. */
const WRITERS_MAX = 20_000;

/** A notification log. */
export const NOTIFICATION_LOG: Codec<NotificationLog> = mapped(
  row({
    seen: list(WRITER, WRITERS_MAX),
    alerts: list(ALERT),
    sets: optional(MEMBER_SETS),
    ends: optional(list(END, ENDS_MAX)),
    // Release 0.7.0 refuses a log with an unknown kind in `alerts`, and ignores this field.
    further: optional(list(ALERT)),
    // Release 0.14.0 refuses this kind in both lists, and ignores this field.
    crashes: trailing(list(ALERT)),
  }),
  {
    write({ seen, alerts, ends }: NotificationLog) {
      const all = [...alerts.values()];
      const { packed, indexes } = packSets(
        all.flatMap(({ incidents }) =>
          incidents.flatMap(({ value }) => value.members ? [value.members] : [])
        ),
      );
      const pack = ({ members, ...rest }: IncidentRecord): PackedRecord => {
        const { text: reason } = truncateUtf8(rest.reason, RECORD_REASON_BYTES);
        const more = (isOwed(rest.delivery) && rest.reason.slice(reason.length)) || undefined;
        return { ...rest, reason, more, set: members && indexes.get(members) };
      };
      const { known = [], further, crash: crashes } = Object.groupBy(
        all.map((each) => ({ ...each, incidents: mapValues(each.incidents, pack) })),
        ({ subject: { kind } }) => kind === "crash" ? kind : isLateKind(kind) ? "further" : "known",
      );
      return {
        seen: Array.from(seen, ([writer, counter]) => ({ writer, counter })),
        alerts: known,
        further,
        crashes,
        sets: indexes.size > 0 ? packed : undefined,
        ends: ends && Array.from(ends, ([id, untilMs]) => ({ id, untilMs })),
      };
    },
    read({ seen, alerts, sets: packed, ends, further = [], crashes = [] }): NotificationLog {
      const sets = packed ? unpackSets(packed) : [];
      const unpack = ({ set, more = "", ...head }: PackedRecord): IncidentRecord => {
        // An older stored log lacks `hasLines` and `isFlapping`.
        const rest = {
          ...isLinesReason(head.reason) && { hasLines: true },
          ...head.reason === FLAPPING_REASON && { isFlapping: true },
          ...head,
          reason: head.reason + more,
        };
        if (set === undefined) return rest;
        if (sets[set]?.length) return { ...rest, members: sets[set] };
        throw new WireError("malformed", `the log of a receiver has no set ${set}`);
      };
      return {
        seen: new Map(seen.map(({ writer, counter }) => [writer, counter])),
        alerts: new Map([...alerts, ...further, ...crashes].map((each) => [
          alertKey(each.subject),
          { ...each, incidents: mapValues(each.incidents, unpack) },
        ])),
        ...(ends && { ends: new Map(ends.map(({ id, untilMs }) => [id, untilMs])) }),
      };
    },
  },
);

function mapValues<From, To>(
  versions: readonly RecordVersion<From>[],
  convert: (value: From) => To,
): readonly RecordVersion<To>[] {
  return versions.map((each) => ({ ...each, value: convert(each.value) }));
}

/** Decodes a notification log. Raises `WireError`. */
export function decodeLog(bytes: Uint8Array): NotificationLog {
  return decodeMessage(bytes, { codec: NOTIFICATION_LOG, what: "the log of a receiver" });
}
