/**
 * Decides what a receiver must be sent: it groups the incidents of each alert into one message, and
 * handles flapping and reminders. A pure function of the status and the log, so that there is no queue
 * which a crash could lose.
 * @module
 */
import type { Severity } from "../../model/check.ts";
import {
  type AlertNews,
  findStartMs,
  FLAP_WINDOW_MS,
  type Incident,
  incidentKey,
  pickSubject,
} from "../alert.ts";
import {
  type ComparedAlert,
  type ComparedIncident,
  hashPart,
  type VersionAges,
} from "./comparison.ts";
import { isFiring, isQuiet } from "./logged_alerts.ts";
import { type MessageRecord, OTHERS } from "./notification_log.ts";
import { isFinal, type Resolution } from "../observe/proofs.ts";
import { END_TEXTS, groupReasons, listOverflowIncidents, makeLink } from "../text/wording.ts";

/** An alert that begins for this time, each within `FLAP_WINDOW_MS` of its end, is flapping. */
const FLAP_STARTS = 3;

/** One alert of a notification that is due. */
export interface DueMessage {
  readonly compared: ComparedAlert;
  readonly state: AlertNews["state"];
  /** How long it must have been due before it is sent. */
  readonly delayMs: number;
  /** The record of the message, but for its serial and whether it was accepted. */
  readonly record: Omit<MessageRecord, "serial" | "isAccepted" | "count">;
  /** The incidents that it reports for the first time, or again. */
  readonly reported: readonly ComparedIncident[];
}

/** What decides which messages are due, beside the alerts. */
export interface MessageContext {
  readonly ages: VersionAges;
  /**
   * Whether this node has caught up with the others since its start. If not, it sends only what fails
   * now: the others may have sent and ended the rest, and it could not end that again.
   */
  readonly isCurrent: boolean;
  /** Between reminders; 0 if there are none. */
  readonly repeatMs: number;
  /** Least time between a message about an alert and one about further members. */
  readonly updateMs: number;
  /** Identifies an end that this sender would send now. */
  readonly endId: number;
}

/** The messages that are due, at most one for each alert. */
export function findDueMessages(
  compared: readonly ComparedAlert[],
  context: MessageContext,
): DueMessage[] {
  return compared.flatMap((each) => {
    if (!context.isCurrent && !each.incidents.some(isPresent)) return [];
    const unsent = each.incidents.filter(isUnsent);
    const due = isFiring(each.message)
      ? findUpdate(each, unsent, context)
      : findBeginning(each, unsent, context);
    return due ?? (unsent.length === 0 && findEnd(each, context) || []);
  });
}

function isPresent({ state, incident }: ComparedIncident): boolean {
  return state === "shown" && !incident?.isStale;
}

/** An incident that is over is still sent, so that a failure during an outage of the receiver is not lost. */
function isUnsent({ record, state }: ComparedIncident): boolean {
  if (record.delivery === "accepted") return false;
  return state === "shown" || !record.isTentative && (state === "closed" || state === "unknown");
}

/** For an alert that the receiver may not know as firing. */
function findBeginning(
  compared: ComparedAlert,
  unsent: readonly ComparedIncident[],
  { ages }: MessageContext,
): DueMessage | undefined {
  const { subject, alert, message, messageVersions, incidents } = compared;
  // The other side of a partition may have sent an end although these lasted.
  const lasting = incidents.filter(({ record, state, isSettled }) =>
    record.delivery === "accepted" && (state === "shown" || state === "unknown" && isSettled)
  );
  const reported = [...unsent, ...lasting];
  if (reported.length === 0) return undefined;
  const severity = findSeverity(compared, reported);
  if (message !== undefined && message.state !== "resolved") {
    const { state } = message;
    return { compared, state, delayMs: 0, record: { ...message, severity }, reported };
  }
  const hasEndedLately = subject.kind !== "repair" && !isDeliberate(message?.resolution) &&
    messageVersions.some((each) => !ages.isInherited(each) && ages.ageMs(each) < FLAP_WINDOW_MS);
  const starts = hasEndedLately ? message!.starts + 1 : 1;
  const flaps = alert?.flapping && alert.incidents.length > 0;
  const state = flaps || starts >= FLAP_STARTS ? "flapping" : "firing";
  const startedAtMs = findStartMs({ incidents: reported.map(({ record }) => record) });
  const record = { state, severity, starts, startedAtMs, lastEnd: message?.lastEnd ?? 0 } as const;
  return { compared, state, delayMs: 0, record, reported };
}

/** Whether an operator has ended an alert. If it begins again then, its check does not flap. */
function isDeliberate(resolution: Resolution | undefined): boolean {
  return resolution !== undefined && (isFinal(resolution) || resolution === "accepted");
}

/** For an alert that the receiver knows as firing. */
function findUpdate(
  compared: ComparedAlert,
  unsent: readonly ComparedIncident[],
  { ages, updateMs, repeatMs }: MessageContext,
): DueMessage | undefined {
  const { subject, alert, messageVersions, incidents } = compared;
  const message = compared.message!;
  const shown = incidents.filter(({ state }) => state === "shown");
  const hasRisen = message.severity === "warning" &&
    findSeverity(compared, [...shown, ...unsent]) === "critical";
  const record = hasRisen ? { ...message, severity: "critical" as const } : message;
  const due = (state: AlertNews["state"]) => (
    { compared, state, delayMs: 0, record, reported: unsent }
  );
  const ageMs = Math.min(...messageVersions.map((each) => ages.ageMs(each)));
  const holdsUpEnd = !incidents.some(needsEnd) && message.state === "firing";
  if (hasRisen || unsent.length > 0 && (ageMs >= updateMs || holdsUpEnd)) return due("update");
  const isReminded = subject.kind !== "repair" && repeatMs > 0 && ageMs >= repeatMs &&
    shown.length > 0 && (alert!.parts ?? [alert!])
    .some((each) => each.incidents.some(({ isAcknowledged }) => !isAcknowledged));
  return isReminded ? due("reminder") : undefined;
}

/** An alert is over when every incident that the receiver may know of is closed. */
function findEnd(compared: ComparedAlert, { endId }: MessageContext): DueMessage | undefined {
  const { subject, message, incidents } = compared;
  if (subject.kind === "repair" || isQuiet(message) || incidents.some(needsEnd)) return undefined;
  const mayReturn = message!.state === "flapping" &&
    !incidents.every(({ record: { resolution } }) => resolution && isFinal(resolution));
  const lastEnd = message!.state === "resolved" ? message!.lastEnd : endId;
  const resolutions = incidents.flatMap(({ record }) => record.resolution ?? []);
  // That a member still fails matters more than why the others are over.
  const resolution = resolutions.length === 0
    ? message!.resolution
    : resolutions.find((each) => each === "below_threshold") ??
      resolutions.find((each) => END_TEXTS[each]);
  return {
    compared,
    state: "resolved",
    delayMs: mayReturn ? FLAP_WINDOW_MS : 0,
    record: { ...message!, state: "resolved", lastEnd, resolution },
    reported: [],
  };
}

function needsEnd({ record, state }: ComparedIncident): boolean {
  return state !== "closed" && record.delivery !== "waiting";
}

function findSeverity({ alert }: ComparedAlert, incidents: readonly ComparedIncident[]): Severity {
  const isCritical = incidents.some(({ state, record }) =>
    (state === "shown" ? alert! : record).severity === "critical"
  );
  return isCritical ? "critical" : "warning";
}

/** A due message as a receiver gets it. */
export function describeMessage(due: DueMessage): AlertNews {
  const { compared: { subject, alert, message, incidents }, state, record, reported } = due;
  const { severity, startedAtMs } = record;
  const start = startedAtMs !== undefined && { started_at: new Date(startedAtMs).toISOString() };
  const countMembers = (some: readonly ComparedIncident[]) =>
    some.reduce((sum, { record }) => sum + (record.count ?? 1), 0);
  if (state === "resolved") {
    const closed = incidents.filter((each) => each.state === "closed");
    const ended = record.resolution && END_TEXTS[record.resolution];
    const count = countMembers(closed) || message!.count;
    const why = ended && { ended };
    return { ...pickSubject(subject), state, ...why, severity, count, reasons: [], ...start };
  }
  const past = reported.filter((each) => each.state !== "shown");
  const listed = [
    ...listShown(due),
    ...past.filter(({ key }) => key !== OTHERS).map(({ record }) => record),
  ];
  const counted = past.find(({ key }) => key === OTHERS)?.record;
  const isUnknown = (each: ComparedIncident) =>
    each.state === "unknown" && each.record.delivery === "accepted" && !reported.includes(each);
  const unknown = subject.kind === "repair" ? 0 : countMembers(incidents.filter(isUnknown));
  const { title, description, pageUrl, flapping } = alert ?? {};
  return {
    ...pickSubject(subject),
    ...(title && { title }),
    ...(description && { description }),
    ...(pageUrl && { url: makeLink(alert!, listed) }),
    state,
    severity,
    count: new Set(listed.map(({ node }) => node)).size + (counted?.count ?? 0),
    ...(unknown > 0 && { unknown }),
    ...(state === "flapping" && !flapping && { recurring: true as const }),
    reasons: listed.length > 0 || counted === undefined
      ? groupReasons(listed)
      : [{ reason: counted.reason, count: counted.count!, nodes: [] }],
    ...start,
  };
}

/** The incidents in the status that a message names. Each of them has a record, or is counted. */
function listShown(
  { compared: { subject, alert, incidents }, state, reported }: DueMessage,
): readonly Incident[] {
  // An update about repairs or unlisted alerts names only the new ones.
  const isAddition = state === "update" && reported.length > 0 &&
    (subject.kind === "repair" || subject.kind === "overflow");
  const shown = (isAddition ? reported : incidents).filter((each) => each.state === "shown");
  const others = shown.find(({ key }) => key === OTHERS);
  if (alert === undefined || shown.length === 0) return [];
  if (alert.parts !== undefined) {
    const known = new Set(isAddition ? others?.record.parts : []);
    const added = alert.parts.filter((part) => !known.has(hashPart(part)));
    return listOverflowIncidents(added.length > 0 ? added : alert.parts);
  }
  const keys = new Set(shown.map(({ key }) => key));
  return others ? alert.incidents : alert.incidents.filter((each) => keys.has(incidentKey(each)));
}
