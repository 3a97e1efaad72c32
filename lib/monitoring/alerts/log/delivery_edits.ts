/**
 * The edits that sending a message makes in a notification log: one before sending, and one after the
 * receiver has accepted or refused it. If the sender dies between them, another sender sends the message
 * again.
 * @module
 */
import { hashIncident } from "../alert.ts";
import type { IncidentGroup } from "./comparison.ts";
import { advance, isOwed } from "./deliveries.ts";
import type { DueMessage } from "./due_messages.ts";
import { isQuiet, type LoggedAlert } from "./logged_alerts.ts";
import { type IncidentRecord, listIds, type LogEdit, narrowRecord } from "./notification_log.ts";

/** Records that a message may arrive. Returns no edit for a retry, or for a reminder. */
export function recordAttempt({ compared, state, record, reported }: DueMessage): LogEdit[] {
  const { subject, message, messageVersions: replaces } = compared;
  const put = reported.filter(isWaiting)
    .map(({ record }) => ({ ...record, delivery: advance(record.delivery, "attempt") }));
  const isRecorded = message?.state === record.state && replaces.length === 1;
  if (state === "update" || state === "reminder" || isRecorded) {
    return put.length > 0 ? [{ subject, put }] : [];
  }
  const { serial = 0, count = 0 } = message ?? {};
  const value = { ...record, serial, count, isAccepted: false };
  return [{ subject, put, message: { value, replaces } }];
}

/** The records of the alert of a message, before and after its transmission. */
export interface AlertVersions {
  /**
   * The alert's records when the message was sent. A message that another sender has recorded since then is
   * kept.
   */
  readonly before: LoggedAlert | undefined;
  /** The records of its alert now. */
  readonly now: LoggedAlert | undefined;
}

/**
 * Removes the recorded attempt of a message that has certainly not arrived. Otherwise an incident that was
 * never sent would delay the end of its alert if it is suppressed later.
 */
export function recordUnsent(due: DueMessage, { before, now }: AlertVersions): LogEdit[] {
  const { compared: { subject, message }, state, record: { starts }, reported } = due;
  const put = reported.filter(isWaiting).flatMap((each) => findPresent(each, now))
    .filter(({ delivery }) => isOwed(delivery))
    .map((record) => ({ ...record, delivery: advance(record.delivery, "fail") }));
  if (!isQuiet(message) || state === "update") return put.length > 0 ? [{ subject, put }] : [];
  // Rewriting the last end makes it look recent, so the next attempt counts an extra start. Compensate for
  // that.
  const value = message && { ...message, starts: starts - 1 };
  return [{ subject, put, message: { value, replaces: before?.messageVersions ?? [] } }];
}

/** What is known of a message that the receiver has accepted. */
export interface Acceptance extends AlertVersions {
  readonly serial: number;
  /** The number of members that it named. */
  readonly count: number;
  /** In Unix milliseconds. */
  readonly acceptedAtMs: number;
  /** The name of this node. */
  readonly sender: string;
  /** The id of the notification, if it was a mail. */
  readonly mailId?: string | undefined;
}

/** Records that the receiver has accepted a message. */
export function recordAcceptance(due: DueMessage, acceptance: Acceptance): LogEdit {
  const { compared: { subject }, record, reported, lowered, ended } = due;
  const { serial, count, acceptedAtMs, before, now } = acceptance;
  const sender = subject.kind === "member_failed" && { sender: hashIncident(acceptance.sender) };
  // Record what was sent, so that anything that has become worse in the meantime is sent again.
  const put = [...new Set([...reported, ...lowered])].flatMap((told) =>
    findPresent(told, now).map((present) => ({
      ...present,
      delivery: advance(present.delivery, "accept"),
      severity: lowered.includes(told) ? told.severity : told.record.severity,
      news: told.record.news,
      ...(!told.record.isFlapping && { isFlapping: undefined }),
      serial,
      ...sender,
      isTentative: undefined,
      isLate: told.state === "closed" || undefined,
    }))
  );
  const drop = ended.flatMap((each) => findPresent(each, now))
    .filter(({ resolution, delivery }) => resolution !== undefined && !isOwed(delivery));
  const isUsual = record.state === "resolved" || (record.totalCount ?? 0) <= count;
  const total = isUsual && { totalCount: undefined };
  const thread = record.state === "resolved" ? undefined : record.thread ?? acceptance.mailId;
  const value = { ...record, ...total, thread, serial, count, acceptedAtMs, isAccepted: true };
  return { subject, put, drop, message: { value, replaces: before?.messageVersions ?? [] } };
}

function isWaiting({ record }: IncidentGroup): boolean {
  return record.delivery === "waiting";
}

/** The records that the incidents of a group have now. */
function findPresent({ record }: IncidentGroup, now: LoggedAlert | undefined): IncidentRecord[] {
  return [...Map.groupBy(listIds(record), (id) => now?.indexes.get(id))]
    .flatMap(([index, ids]) =>
      index === undefined ? [] : narrowRecord(now!.incidents[index]!.value, ids)
    );
}
