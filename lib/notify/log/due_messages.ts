/**
 * Decides what a receiver must be sent: it groups the incidents of each alert into one message, and
 * handles flapping and reminders. A pure function of the status and the log, so that there is no queue
 * which a crash could lose.
 * @module
 */
import {
  type AlertNews,
  type AlertSubject,
  findStartMs,
  findWorst,
  FLAP_WINDOW_MS,
} from "../alert.ts";
import { findRules, isEvent } from "../kinds.ts";
import { isAboutLines, type Observation } from "../observe/observation.ts";
import { isFinal, type Resolution } from "../observe/proofs.ts";
import {
  type ComparedAlert,
  type IncidentGroup,
  listNames,
  type VersionAges,
} from "./comparison.ts";
import { isOwed } from "./deliveries.ts";
import { isFiring, isQuiet } from "./logged_alerts.ts";
import type { MessageRecord } from "./notification_log.ts";

/** An alert is flapping when it starts this many times, each within `FLAP_WINDOW_MS` of its previous end. */
const FLAP_STARTS = 3;
/** Minimum time between notifications about one alert, as a multiple of `notify-wait`. */
const UPDATE_WAITS = 6;
/** How long an incident that was sent late stays open: twice the default of Alertmanager's `group_wait`. */
const LATE_INCIDENT_MS = 60_000;
/** The longest time for which an unconfirmed incident delays the end of its alert. */
const CONFIRMATION_MS = 60_000;

/** One alert of a notification that is due. */
export interface DueMessage {
  readonly compared: ComparedAlert;
  readonly state: AlertNews["state"];
  /** How long it must have been due before it is sent. */
  readonly delayMs: number;
  /** The record of the message, without the fields that are known only after sending. */
  readonly record: Omit<MessageRecord, "serial" | "isAccepted" | "count">;
  /** The incidents that it reports for the first time, or again. */
  readonly reported: readonly IncidentGroup[];
  /** The open incidents that it reports as warnings, after they were critical. */
  readonly lowered: readonly IncidentGroup[];
  /** The incidents whose end it reports. */
  readonly ended: readonly IncidentGroup[];
}

/** What decides which messages are due, beside the alerts. */
export interface MessageContext {
  readonly observation: Observation;
  readonly ages: VersionAges;
  /**
   * Whether this node has caught up with the others since its start. Until then, it sends only current
   * failures. Other senders may already have sent and resolved the older incidents.
   */
  readonly isCurrent: boolean;
  /**
   * Whether the receiver gets the start and end of each incident and groups them itself, as Alertmanager
   * does.
   */
  readonly sendsEachIncident: boolean;
  /** Between reminders; 0 if there are none. */
  readonly repeatMs: number;
  /** The setting `notify-wait`. */
  readonly waitMs: number;
  /** Identifies an end that this sender would send now. */
  readonly endId: number;
}

/** The messages that are due, at most one for each alert. */
export function findDueMessages(
  compared: readonly ComparedAlert[],
  context: MessageContext,
): DueMessage[] {
  return compared.flatMap((each) => {
    if (!context.isCurrent && !each.groups.some(isPresent)) return [];
    const unsent = each.groups.filter(isUnsent);
    const due = findMessage(each, unsent, context);
    if (due === undefined) return [];
    // An end has had its wait, so the new lines of another member do not delay it.
    const mustWait = due.ended.length === 0 && hasOnlyNewLines(each, unsent, context);
    return mustWait ? { ...due, delayMs: context.waitMs } : due;
  });
}

/** Log lines are recorded without waiting for `notify-wait`, so their message has to wait instead. */
function hasOnlyNewLines(
  { subject }: ComparedAlert,
  unsent: readonly IncidentGroup[],
  { observation }: MessageContext,
): boolean {
  return unsent.length > 0 && isAboutLines(subject, observation) &&
    unsent.every(({ state, record }) => state === "shown" && record.delivery === "waiting");
}

function findMessage(
  compared: ComparedAlert,
  unsent: readonly IncidentGroup[],
  context: MessageContext,
): DueMessage | undefined {
  if (context.sendsEachIncident) return findChanges(compared, unsent, context);
  const due = isFiring(compared.message)
    ? findUpdate(compared, unsent, context)
    : findBeginning(compared, unsent, context);
  return due ?? (unsent.length === 0 ? findEnd(compared, context) : undefined);
}

/** The incidents that a message names as open. */
export function listOpen(
  { compared, reported }: Pick<DueMessage, "compared" | "reported">,
): IncidentGroup[] {
  return compared.groups.filter((each) =>
    each.state === "shown" || each.state === "unknown" && reported.includes(each)
  );
}

/** When the last of some closed incidents ended, in Unix milliseconds; 0 if that is unknown. */
export function findEndMs(ended: readonly IncidentGroup[]): number {
  return Math.max(0, ...ended.map(({ record }) => record.untilMs ?? 0));
}

/** Whether a check flaps on all the members that a message names as open. */
export function isFlapping(open: readonly IncidentGroup[]): boolean {
  const incidents = open.flatMap((each) => each.incidents);
  return incidents.length > 0 && incidents.every((each) => each.isFlapping);
}

function isPresent({ state, incidents }: IncidentGroup): boolean {
  return state === "shown" && incidents.some(({ isStale }) => !isStale);
}

/**
 * Whether a group still has to be sent. An incident that has ended is sent too, so that a pause or an outage
 * of the receiver loses nothing.
 */
function isUnsent({ record, state, isSettled }: IncidentGroup): boolean {
  if (!isOwed(record.delivery)) return false;
  // A record that has just arrived from another sender may already be over. Wait, so that it can be sent in
  // the past tense.
  if (state === "unknown") return isSettled && record.isTentative === undefined;
  return state === "shown" || state === "closed" && !record.isTentative;
}

/** Whether a problem has become constant. In a flapping alert, that causes an update. */
function isSteady({ state, incidents, readAgeMs }: IncidentGroup): boolean {
  return state === "shown" && readAgeMs() >= FLAP_WINDOW_MS &&
    incidents.some(({ isFlapping, isStale, isAcknowledged }) =>
      !isFlapping && !isStale && !isAcknowledged
    );
}

function isLowered({ state, severity, record }: IncidentGroup): boolean {
  return state === "shown" && severity === "warning" && record.severity === "critical";
}

/**
 * Builds a message. Its severity is the worst of its open incidents, or of the reported incidents if none is
 * open.
 */
function makeMessage(
  compared: ComparedAlert,
  state: AlertNews["state"],
  reported: readonly IncidentGroup[],
  record: Omit<DueMessage["record"], "severity">,
): DueMessage {
  const open = listOpen({ compared, reported });
  const severity = findWorst(open.length > 0 ? open : reported);
  const lowered = compared.groups.filter(isLowered);
  return {
    compared,
    state,
    delayMs: 0,
    record: { ...record, severity },
    reported,
    lowered,
    ended: [],
  };
}

/** The message for an alert that the receiver may not know to be firing. */
function findBeginning(
  compared: ComparedAlert,
  unsent: readonly IncidentGroup[],
  { ages, observation }: MessageContext,
): DueMessage | undefined {
  const { subject, message, messageVersions, groups } = compared;
  // The other side of a partition may have sent a resolution although these incidents were still open.
  const lasting = groups.filter(({ record, state, isSettled }) =>
    !isOwed(record.delivery) && (state === "shown" || state === "unknown" && isSettled)
  );
  const reported = [...unsent, ...lasting];
  if (reported.length === 0) return undefined;
  if (message !== undefined && message.state !== "resolved") {
    return makeMessage(compared, message.state, reported, message);
  }
  const hasEndedLately = !isEvent(subject) && !isAboutLines(subject, observation) &&
    !isDeliberate(message?.resolution) &&
    messageVersions.some((each) => !ages.isInherited(each) && ages.ageMs(each) < FLAP_WINDOW_MS);
  const starts = hasEndedLately ? message!.starts + 1 : 1;
  const state = isFlapping(listOpen({ compared, reported })) || starts >= FLAP_STARTS
    ? "flapping"
    : "firing";
  const startedAtMs = findStartMs(reported.map(({ record }) => record));
  const lastEnd = message?.lastEnd ?? 0;
  return makeMessage(compared, state, reported, { state, starts, startedAtMs, lastEnd });
}

/** Whether an operator ended the alert. If the alert then starts again, that does not count as flapping. */
function isDeliberate(resolution: Resolution | undefined): boolean {
  return resolution !== undefined && (isFinal(resolution) || resolution === "accepted");
}

/** The update or reminder for an alert that the receiver knows to be firing. */
function findUpdate(
  compared: ComparedAlert,
  unsent: readonly IncidentGroup[],
  context: MessageContext,
): DueMessage | undefined {
  const { ages, waitMs, repeatMs } = context;
  const { subject, alert, messageVersions, groups } = compared;
  const message = compared.message!;
  const hasSettled = message.state === "flapping" && groups.some(isSteady);
  const record = hasSettled ? { ...message, state: "firing", starts: 1 } as const : message;
  // Each round runs this for each open alert, and few are due.
  const update = () => makeMessage(compared, "update", unsent, record);
  const mayRise = message.severity === "warning" && findWorst(groups) === "critical";
  if (mayRise && update().record.severity === "critical") return update();
  const ageMs = Math.min(...messageVersions.map((each) => ages.ageMs(each)));
  if (unsent.length > 0) {
    const holdsUpEnd = !groups.some(needsEnd) && message.state === "firing";
    // While a failure spreads, its members share one update. A member that is down will not join it.
    const isSpreading = alert?.held.some(({ rising, isStale }) => rising && !isStale);
    const distanceMs = Math.max(UPDATE_WAITS * waitMs, isSpreading ? alert?.spreadMs ?? 0 : 0);
    // The wait of the message itself is a part of that distance.
    const delayMs = hasOnlyNewLines(compared, unsent, context) ? waitMs : 0;
    if (holdsUpEnd || ageMs + delayMs >= distanceMs) return update();
  }
  // These wait like a new alert, because the first run after a pause or a silence may end the problem.
  if (hasSettled && ageMs >= UPDATE_WAITS * waitMs) return { ...update(), delayMs: waitMs };
  const isReminded = !isEvent(subject) && repeatMs > 0 && ageMs >= repeatMs - waitMs &&
    groups.some(({ state, incidents }) =>
      state === "shown" && incidents.some(({ isAcknowledged }) => !isAcknowledged)
    );
  return isReminded ? { ...update(), state: "reminder", delayMs: waitMs } : undefined;
}

/** An alert is over when every incident that the receiver may know of is closed. */
function findEnd(compared: ComparedAlert, context: MessageContext): DueMessage | undefined {
  const { subject, message, groups } = compared;
  const { endId, observation } = context;
  if (isEvent(subject) || isQuiet(message) || groups.some(needsEnd)) return undefined;
  const flaps = message!.state === "flapping";
  // While a flapping alert waits for its resolution, its check or its members may be removed.
  const resolutions = groups.flatMap((group) =>
    flaps && findFinal(subject, group, observation) || group.record.resolution || []
  );
  const mayReturn = flaps && (resolutions.length < groups.length || !resolutions.every(isFinal));
  const lastEnd = message!.state === "resolved" ? message!.lastEnd : endId;
  // If any member still fails, report that instead of the reasons why the other incidents ended.
  const resolution = resolutions.length === 0
    ? message!.resolution
    : resolutions.find((each) => each === "below_threshold") ??
      resolutions.find((each) => each !== "passed");
  const confirmationMs = hasUnconfirmed(compared, observation) ? CONFIRMATION_MS : 0;
  return {
    compared,
    state: "resolved",
    delayMs: mayReturn ? FLAP_WINDOW_MS : confirmationMs,
    record: { ...message!, state: "resolved", lastEnd, resolution },
    reported: [],
    lowered: [],
    ended: groups.filter(({ state }) => state === "closed"),
  };
}

/**
 * Whether an alert has an open incident that this sender cannot confirm yet, for example because it has just
 * started or reconnected. If the alert ended now, that incident would fire it again moments later.
 */
function hasUnconfirmed({ subject, groups }: ComparedAlert, { isReturning }: Observation): boolean {
  const isHeldByReturn = isReturning && findRules(subject).isAbsence;
  return groups.some(({ state }) => state === "unknown" || state === "held" && isHeldByReturn);
}

/** Why the closed incidents of a group cannot return; undefined if one of them can. */
function findFinal(
  subject: AlertSubject,
  { record }: IncidentGroup,
  observation: Observation,
): Resolution | undefined {
  let found: Resolution | undefined;
  for (const node of listNames(record, observation)) {
    found = observation.proofs.resolve(subject, { node, isSettled: true });
    if (found === undefined || !isFinal(found)) return undefined;
  }
  return found;
}

function needsEnd({ record, state }: IncidentGroup): boolean {
  return state !== "closed" && record.delivery !== "waiting";
}

/** The message for a receiver that gets each incident: all incidents that start, change severity, or end. */
function findChanges(
  compared: ComparedAlert,
  reported: readonly IncidentGroup[],
  { waitMs }: MessageContext,
): DueMessage | undefined {
  const { groups } = compared;
  const lowered = groups.filter((each) => isLowered(each) && !reported.includes(each));
  const ended = groups.filter(({ state, record, readAgeMs }) =>
    state === "closed" && !isOwed(record.delivery) &&
    (!record.isLate || readAgeMs() >= LATE_INCIDENT_MS)
  );
  if (reported.length + lowered.length + ended.length === 0) return undefined;
  const state = ended.length === groups.length ? "resolved" : "firing";
  return {
    compared,
    state: "update",
    delayMs: reported.length + ended.length > 0 ? 0 : waitMs,
    record: { state, severity: findWorst(groups), starts: 1, lastEnd: 0 },
    reported,
    lowered,
    ended,
  };
}
