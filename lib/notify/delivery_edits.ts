/**
 * The edits of a notification log that a message makes: one before it is sent, and one when the receiver
 * has accepted or refused it. If the sender dies between them, any other one sends the message again.
 * @module
 */
import { hashPart } from "./comparison.ts";
import type { DueMessage } from "./due_messages.ts";
import { PARTS_MAX } from "./log_codec.ts";
import type { LoggedAlert } from "./logged_alerts.ts";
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

/**
 * Takes back the attempt of a message that the receiver has refused. An incident that it has never got
 * must not delay the end of its alert, if a hold covers it later. `now` has the present records.
 */
export function recordRefusal(
  { compared, reported }: DueMessage,
  now: LoggedAlert | undefined,
): LogEdit {
  const incidents = new Map<string, IncidentRecord>();
  for (const { key, record } of reported) {
    const present = now?.incidents.get(key)?.value;
    if (record.delivery !== "waiting" || present?.delivery !== "attempted") continue;
    incidents.set(key, { ...present, delivery: "waiting" });
  }
  return { subject: compared.subject, incidents };
}

/** What is known of a message that the receiver has accepted. */
export interface Acceptance {
  readonly serial: number;
  /** The number of members that it named. */
  readonly count: number;
  /** The records of its alert when it was sent. A message that another sender has recorded since stays. */
  readonly before: LoggedAlert | undefined;
  /** The records of its alert now. */
  readonly now: LoggedAlert | undefined;
}

/** Records that the receiver has accepted a message. */
export function recordAcceptance(due: DueMessage, acceptance: Acceptance): LogEdit {
  const { compared: { subject, alert }, state, record, reported } = due;
  const { serial, count, before, now } = acceptance;
  const incidents = new Map<string, IncidentRecord | undefined>();
  for (const { key, record: sent } of reported) {
    const present = now?.incidents.get(key)?.value;
    if (present?.delivery !== "attempted") continue;
    // The others may have become more while the message was on its way.
    const parts = alert?.parts?.slice(0, PARTS_MAX).map(hashPart);
    const extent = key === OTHERS && { count: sent.count, parts };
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
