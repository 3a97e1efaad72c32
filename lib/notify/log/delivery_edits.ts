/**
 * The edits of a notification log that a message makes: one before it is sent, and one when the receiver
 * has accepted or refused it. If the sender dies between them, any other one sends the message again.
 * @module
 */
import { hashPart } from "./comparison.ts";
import type { DueMessage } from "./due_messages.ts";
import { PARTS_MAX } from "./log_codec.ts";
import { isQuiet, type LoggedAlert } from "./logged_alerts.ts";
import { type IncidentRecord, type LogEdit, OTHERS } from "./notification_log.ts";

/** Records that a message may arrive. Returns no edit for a retry, or for a reminder. */
export function recordAttempt({ compared, state, record, reported }: DueMessage): LogEdit[] {
  const { subject, message, messageVersions: replaces } = compared;
  const incidents = new Map(
    reported.filter(({ record }) => record.delivery === "waiting")
      .map(({ key, record }) => [key, { ...record, delivery: "attempted" as const }]),
  );
  const isRecorded = message?.state === record.state && replaces.length === 1;
  if (state === "update" || state === "reminder" || isRecorded) {
    return incidents.size > 0 ? [{ subject, incidents }] : [];
  }
  const { serial = 0, count = 0 } = message ?? {};
  const value = { ...record, serial, count, isAccepted: false };
  return [{ subject, incidents, message: { value, replaces } }];
}

/** The records of the alert of a message, before and after its transmission. */
export interface AlertVersions {
  /** The records of its alert when it was sent. A message that another sender has recorded since stays. */
  readonly before: LoggedAlert | undefined;
  /** The records of its alert now. */
  readonly now: LoggedAlert | undefined;
}

/**
 * Takes back the attempt of a message that has certainly not arrived. An incident that was never sent
 * must not delay the end of its alert, if a hold covers it later.
 */
export function recordUnsent(due: DueMessage, { before, now }: AlertVersions): LogEdit[] {
  const { compared: { subject, message }, record: { starts }, reported } = due;
  const incidents = new Map<string, IncidentRecord>();
  for (const { key, record } of reported) {
    const present = now?.incidents.get(key)?.value;
    if (record.delivery !== "waiting" || present?.delivery !== "attempted") continue;
    incidents.set(key, { ...present, delivery: "waiting" });
  }
  if (!isQuiet(message)) return incidents.size > 0 ? [{ subject, incidents }] : [];
  // The new version of the last end looks recent, so the next attempt counts one start more.
  const value = message && { ...message, starts: starts - 1 };
  return [{ subject, incidents, message: { value, replaces: before?.messageVersions ?? [] } }];
}

/** What is known of a message that the receiver has accepted. */
export interface Acceptance extends AlertVersions {
  readonly serial: number;
  /** The number of members that it named. */
  readonly count: number;
}

/** Records that the receiver has accepted a message. */
export function recordAcceptance(due: DueMessage, acceptance: Acceptance): LogEdit {
  const { compared: { subject, alert, unrecorded }, state, record, reported } = due;
  const { serial, count, before, now } = acceptance;
  const incidents = new Map<string, IncidentRecord | undefined>();
  for (const { key, record: sent, state: was } of reported) {
    const present = now?.incidents.get(key)?.value;
    if (present?.delivery !== "attempted") continue;
    // The receiver knows of the others that the message had, whatever their number was before or is now.
    const told = was === "shown" && alert?.parts === undefined ? unrecorded.shown : sent.count;
    const parts = alert?.parts?.slice(0, PARTS_MAX).map(hashPart);
    const extent = key === OTHERS && { count: told, parts };
    incidents.set(key, { ...present, ...extent, delivery: "accepted", isTentative: undefined });
  }
  for (const [key, { value }] of state === "resolved" ? now?.incidents ?? [] : []) {
    if (value.resolution !== undefined && value.delivery === "accepted") {
      incidents.set(key, undefined);
    }
  }
  const value = { ...record, serial, count, isAccepted: true };
  return { subject, incidents, message: { value, replaces: before?.messageVersions ?? [] } };
}
