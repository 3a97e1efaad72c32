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
  type Incident,
} from "../alert.ts";
import { RECHECK_MS } from "../../silences/holds.ts";
import { findRules, isEvent } from "../kinds.ts";
import { isAboutLines, type Observation } from "../observe/observation.ts";
import { isDeliberate, isFinal, type Resolution } from "../observe/proofs.ts";
import {
  type ComparedAlert,
  countMembers,
  type IncidentGroup,
  knowsLastMessage,
  listNames,
  type VersionAges,
} from "./comparison.ts";
import { isOwed } from "./deliveries.ts";
import { addRecentMembers, hasReturningMember } from "./flapping.ts";
import { countReported, findEndSerial, isFiring, isQuiet, wasEnded } from "./logged_alerts.ts";
import type { MessageRecord } from "./notification_log.ts";

/**
 * An alert is flapping when it starts this many times, each within `FLAP_WINDOW_MS` of its previous end, and
 * with a member that has had it before.
 */
const FLAP_STARTS = 3;
/** Minimum time between notifications about one alert, as a multiple of `notify-wait`. */
const UPDATE_WAITS = 6;
/** How long an incident that was sent late stays open: twice the default of Alertmanager's `group_wait`. */
const LATE_INCIDENT_MS = 60_000;
/** The longest time for which an unconfirmed incident delays the end of its alert. */
const CONFIRMATION_MS = 60_000;

/** Why an alert that the receiver may not know is sent. */
type StartReason = "started" | "start_unconfirmed" | "check_flaps" | "keeps_returning";
/** Why a firing alert is sent again. */
type UpdateReason =
  | "became_critical"
  | "unsent_before_end"
  | "new_incidents"
  | "stopped_flapping"
  | "repeat_elapsed";
/** Why the end of an alert is sent. */
type EndReason = "ended" | "ended_unconfirmed" | "ended_while_flapping";
/** Why a receiver that gets each incident is notified. */
type ChangeReason = "incidents_started" | "incidents_ended" | "severity_lowered";

const END_DELAYS_MS: Readonly<Record<EndReason, number>> = {
  ended: 0,
  ended_unconfirmed: CONFIRMATION_MS,
  // This is the last part of `FLAP_WINDOW_MS`, which even a sender that has just started observes itself.
  ended_while_flapping: CONFIRMATION_MS,
};

/** One alert of a notification that is due. */
export interface DueMessage {
  readonly compared: ComparedAlert;
  readonly state: AlertNews["state"];
  /** The rule that has made it due. */
  readonly reason: StartReason | UpdateReason | EndReason | ChangeReason;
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
   * Whether this node has caught up with most members since its start. Until then, it sends only current
   * failures, and their ends. Other senders may already have sent and resolved the older incidents.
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
    const maySend = knowsLastMessage(each, context) || each.groups.some(isPresent);
    if (!maySend) return [];
    const unsent = each.groups.filter(isUnsent);
    const due = findMessage(each, unsent, context);
    if (due === undefined) return [];
    // An end has had its wait, so the new lines of another member do not delay it.
    if (due.ended.length > 0) return due;
    if (hasOnlyNewLines(each, unsent, context)) return { ...due, delayMs: context.waitMs };
    return due;
  });
}

/** Whether the last message about a firing alert is too recent for an update about new incidents. */
export function defersUpdates(
  { message, messageVersions }: ComparedAlert,
  { ages, waitMs, sendsEachIncident }: Pick<
    MessageContext,
    "ages" | "waitMs" | "sendsEachIncident"
  >,
): boolean {
  if (sendsEachIncident || !isFiring(message)) return false;
  return messageVersions.some((each) => ages.ageMs(each) < UPDATE_WAITS * waitMs);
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
  if (due !== undefined) return due;
  // The receiver must get each incident before the end of the alert.
  if (unsent.length > 0) return undefined;
  return findEnd(compared, context);
}

/** The incidents that a message names as open. */
export function listOpen(
  { compared, reported }: Pick<DueMessage, "compared" | "reported">,
): IncidentGroup[] {
  return compared.groups.filter((each) =>
    each.state === "shown" || (each.state === "unknown" && reported.includes(each))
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
  if (state === "closed") return !record.isTentative;
  return state === "shown";
}

/** Whether a problem has become constant. In a flapping alert, that causes an update. */
function isSteady({ state, incidents, readLastedMs }: IncidentGroup): boolean {
  return state === "shown" && readLastedMs() >= FLAP_WINDOW_MS &&
    incidents.some(({ isFlapping, isStale, isAcknowledged }) =>
      !isFlapping && !isStale && !isAcknowledged
    );
}

function isLowered({ state, severity, record }: IncidentGroup): boolean {
  return state === "shown" && severity === "warning" && record.severity === "critical";
}

/** The severity of a message: the worst of its open incidents, or of the reported ones if none is open. */
function findSeverity(
  compared: ComparedAlert,
  reported: readonly IncidentGroup[],
): MessageRecord["severity"] {
  const open = listOpen({ compared, reported });
  return findWorst(open.length > 0 ? open : reported);
}

function makeMessage(
  compared: ComparedAlert,
  { state, reason }: Pick<DueMessage, "state" | "reason">,
  reported: readonly IncidentGroup[],
  record: Omit<DueMessage["record"], "severity">,
): DueMessage {
  const severity = findSeverity(compared, reported);
  const lowered = compared.groups.filter(isLowered);
  const endSerial = findEndSerial(compared.messageVersions);
  const recentMembers = addRecentMembers(compared, record.recentMembers, reported);
  const totalCount = countWithEarlier(compared, reported);
  return {
    compared,
    state,
    reason,
    delayMs: 0,
    record: { ...record, severity, endSerial, recentMembers, totalCount },
    reported,
    lowered,
    ended: [],
  };
}

/** The `totalCount` of a message that reports some incidents. Only a shared alert has one. */
function countWithEarlier(
  { subject, message }: ComparedAlert,
  reported: readonly IncidentGroup[],
): number | undefined {
  if (subject.node !== undefined || findRules(subject).listsNews) return undefined;
  const hasBegun = message !== undefined && message.state !== "resolved";
  const isNew = ({ record }: IncidentGroup) => {
    if (!hasBegun) return true;
    // The attempt of a start is recorded with its members, but that of an update is not.
    if (!message.isAccepted) return record.delivery === "waiting";
    return record.serial === undefined && isOwed(record.delivery);
  };
  // Members in the past tense count too, since the end of the alert may name them.
  const added = reported.filter(isNew);
  const before = hasBegun ? countReported(message) : 0;
  return added.reduce((sum, { record }) => sum + countMembers(record), before);
}

/** The message for an alert that the receiver may not know to be firing. */
function findBeginning(
  compared: ComparedAlert,
  unsent: readonly IncidentGroup[],
  context: MessageContext,
): DueMessage | undefined {
  const { message, groups } = compared;
  // The other side of a partition may have sent a resolution although these incidents were still open.
  const reported = [...unsent, ...groups.filter(isSentAndOpen)];
  if (reported.length === 0) return undefined;
  const lastState = message?.state ?? "resolved";
  if (lastState !== "resolved") {
    return makeMessage(
      compared,
      { state: lastState, reason: "start_unconfirmed" },
      reported,
      message!,
    );
  }
  const earlier = isRecurrence(compared, context) ? message : undefined;
  const returns = earlier !== undefined && hasReturningMember(compared, reported);
  // The failure of another member neither counts nor interrupts the count.
  const starts = returns ? earlier.starts + 1 : Math.max(1, earlier?.starts ?? 1);
  const keepsReturning = returns && starts >= FLAP_STARTS;
  const reason = findStartReason(listOpen({ compared, reported }), keepsReturning);
  const state = reason === "started" ? "firing" : "flapping";
  const startedAtMs = findStartMs(reported.map(({ record }) => record));
  const lastEnd = message?.lastEnd ?? 0;
  return makeMessage(compared, { state, reason }, reported, {
    state,
    starts,
    recentMembers: earlier?.recentMembers,
    startedAtMs,
    lastEnd,
  });
}

function findStartReason(open: readonly IncidentGroup[], keepsReturning: boolean): StartReason {
  if (isFlapping(open)) return "check_flaps";
  if (keepsReturning) return "keeps_returning";
  return "started";
}

function isSentAndOpen({ record, state, isSettled }: IncidentGroup): boolean {
  if (isOwed(record.delivery)) return false;
  if (state === "unknown") return isSettled;
  return state === "shown";
}

/** Whether a start follows the last end so closely that it counts towards flapping. */
function isRecurrence(
  { subject, message, messageVersions }: ComparedAlert,
  { ages, observation }: MessageContext,
): boolean {
  if (isEvent(subject)) return false;
  if (isAboutLines(subject, observation)) return false;
  // If an operator has ended the alert, its next start is no flapping.
  if (isDeliberate(message?.resolution)) return false;
  return messageVersions.some((each) =>
    !ages.isInherited(each) && ages.ageMs(each) < FLAP_WINDOW_MS
  );
}

/** The update or reminder for an alert that the receiver knows to be firing. */
function findUpdate(
  compared: ComparedAlert,
  unsent: readonly IncidentGroup[],
  context: MessageContext,
): DueMessage | undefined {
  const reason = findUpdateReason(compared, unsent, context);
  if (reason === undefined) return undefined;
  const message = compared.message!;
  const record = hasStoppedFlapping(compared)
    ? { ...message, state: "firing", starts: 1 } as const
    : message;
  const state = reason === "repeat_elapsed" ? "reminder" : "update";
  const due = makeMessage(compared, { state, reason }, unsent, record);
  if (reason === "repeat_elapsed" && awaitsNewRuns(compared, context)) {
    return { ...due, delayMs: Math.max(RECHECK_MS, context.waitMs) };
  }
  // These wait like a new alert, because the first run after a pause or a silence may end the problem.
  const mustWait = reason === "stopped_flapping" || reason === "repeat_elapsed";
  return mustWait ? { ...due, delayMs: context.waitMs } : due;
}

function findUpdateReason(
  compared: ComparedAlert,
  unsent: readonly IncidentGroup[],
  context: MessageContext,
): UpdateReason | undefined {
  if (hasBecomeCritical(compared, unsent)) return "became_critical";
  const ageMs = Math.min(...compared.messageVersions.map((each) => context.ages.ageMs(each)));
  if (unsent.length > 0) {
    // Waiting for further incidents would delay the recovery.
    if (isReadyToEnd(compared)) return "unsent_before_end";
    if (ageMs >= findUpdateIntervalMs(compared, unsent, context)) return "new_incidents";
  }
  if (hasStoppedFlapping(compared)) {
    if (ageMs >= UPDATE_WAITS * context.waitMs) return "stopped_flapping";
  }
  if (needsReminder(compared, ageMs, context)) return "repeat_elapsed";
  return undefined;
}

function hasBecomeCritical(compared: ComparedAlert, unsent: readonly IncidentGroup[]): boolean {
  if (compared.message!.severity !== "warning") return false;
  // Each round runs this for each open alert, so the cheap test comes first.
  if (findWorst(compared.groups) !== "critical") return false;
  return findSeverity(compared, unsent) === "critical";
}

function isReadyToEnd({ message, groups }: ComparedAlert): boolean {
  return message!.state === "firing" && !groups.some(needsEnd);
}

function hasStoppedFlapping({ message, groups }: ComparedAlert): boolean {
  return message!.state === "flapping" && groups.some(isSteady);
}

/** How long after the last message an update about new incidents is due. */
function findUpdateIntervalMs(
  compared: ComparedAlert,
  unsent: readonly IncidentGroup[],
  context: MessageContext,
): number {
  const { alert } = compared;
  // While a failure spreads, its members share one update. A member that is down will not join it.
  const isSpreading = alert?.held.some(({ rising, isStale }) => rising && !isStale);
  const spreadMs = isSpreading ? alert?.spreadMs ?? 0 : 0;
  // The wait of the message itself is a part of the interval.
  const delayMs = hasOnlyNewLines(compared, unsent, context) ? context.waitMs : 0;
  return Math.max(UPDATE_WAITS * context.waitMs, spreadMs) - delayMs;
}

function needsReminder(
  { subject, groups }: ComparedAlert,
  ageMs: number,
  { repeatMs, waitMs }: MessageContext,
): boolean {
  if (isEvent(subject)) return false;
  if (repeatMs === 0) return false;
  if (ageMs < repeatMs - waitMs) return false;
  return hasUnacknowledged(groups);
}

/** Whether a reminder would rest only on old results, of members that are about to run the check again. */
function awaitsNewRuns({ groups }: ComparedAlert, { observation }: MessageContext): boolean {
  return !hasUnacknowledged(
    groups,
    ({ isStale, node }) => !isStale || observation.proofs.findState(node) === "failed",
  );
}

function hasUnacknowledged(
  groups: readonly IncidentGroup[],
  matches: (incident: Incident) => boolean = () => true,
): boolean {
  return groups.some(({ state, incidents }) =>
    state === "shown" && incidents.some((each) => !each.isAcknowledged && matches(each))
  );
}

/** An alert is over when every incident that the receiver may know of is closed. */
function findEnd(whole: ComparedAlert, context: MessageContext): DueMessage | undefined {
  const { subject, message } = whole;
  const { endId, observation } = context;
  if (isEvent(subject)) return undefined;
  if (isQuiet(message)) return undefined;
  if (whole.groups.some(needsEnd)) return undefined;
  const compared = withoutEarlierEnds(whole);
  const { groups } = compared;
  const resolutions = groups.flatMap((group) => {
    // While a flapping alert waits for its resolution, its check or its members may be removed.
    const final = message!.state === "flapping"
      ? findFinal(subject, group, observation)
      : undefined;
    return final ?? group.record.resolution ?? [];
  });
  const reason = findEndReason(compared, resolutions, observation);
  if (reason === "ended_while_flapping" && groups.some(hasEndedRecently)) return undefined;
  const lastEnd = message!.state === "resolved" ? message!.lastEnd : endId;
  const resolution = resolutions.length === 0 ? message!.resolution : chooseResolution(resolutions);
  const ended = groups.filter(({ state }) => state === "closed");
  const recentMembers = addRecentMembers(compared, message!.recentMembers, ended);
  const totalCount = countReported(message!);
  return {
    compared,
    state: "resolved",
    reason,
    delayMs: END_DELAYS_MS[reason],
    record: { ...message!, state: "resolved", lastEnd, resolution, recentMembers, totalCount },
    reported: [],
    lowered: [],
    ended,
  };
}

/**
 * An alert without the incidents whose end the receiver has already got. They stay if there is no other end to
 * report, because the message then repeats theirs.
 */
function withoutEarlierEnds(compared: ComparedAlert): ComparedAlert {
  const groups = compared.groups.filter(({ record }) =>
    !wasEnded(record, compared.messageVersions)
  );
  const hasNewEnd = groups.some(({ state }) => state === "closed");
  return hasNewEnd ? { ...compared, groups } : compared;
}

function hasEndedRecently({ state, readLastedMs }: IncidentGroup): boolean {
  return state === "closed" && readLastedMs() < FLAP_WINDOW_MS - END_DELAYS_MS.ended_while_flapping;
}

function findEndReason(
  compared: ComparedAlert,
  resolutions: readonly Resolution[],
  observation: Observation,
): EndReason {
  if (mayFlapAgain(compared, resolutions)) return "ended_while_flapping";
  if (hasUnconfirmed(compared, observation)) return "ended_unconfirmed";
  return "ended";
}

function mayFlapAgain(
  { message, groups }: ComparedAlert,
  resolutions: readonly Resolution[],
): boolean {
  if (message!.state !== "flapping") return false;
  return resolutions.filter(isFinal).length < groups.length;
}

/** The resolution that the end of an alert reports; undefined for a recovery. */
function chooseResolution(resolutions: readonly Resolution[]): Resolution | undefined {
  // If any member still fails, report that instead of the reasons why the other incidents ended.
  if (resolutions.includes("below_threshold")) return "below_threshold";
  return resolutions.find((each) => each !== "passed");
}

/**
 * Whether an alert has an open incident that this sender cannot confirm yet, for example because it has just
 * started or reconnected. If the alert ended now, that incident would fire it again moments later.
 */
function hasUnconfirmed({ subject, groups }: ComparedAlert, { isReturning }: Observation): boolean {
  const isHeldByReturn = isReturning && findRules(subject).isAbsence;
  return groups.some(({ state }) => state === "unknown" || (state === "held" && isHeldByReturn));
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
    if (found === undefined) return undefined;
    if (!isFinal(found)) return undefined;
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
  const ended = groups.filter(isEndDue);
  const reason = findChangeReason({ reported, ended, lowered });
  if (reason === undefined) return undefined;
  const state = ended.length === groups.length ? "resolved" : "firing";
  return {
    compared,
    state: "update",
    reason,
    delayMs: reason === "severity_lowered" ? waitMs : 0,
    record: { state, severity: findWorst(groups), starts: 1, lastEnd: 0 },
    reported,
    lowered,
    ended,
  };
}

function findChangeReason(
  { reported, ended, lowered }: Pick<DueMessage, "reported" | "ended" | "lowered">,
): ChangeReason | undefined {
  if (reported.length > 0) return "incidents_started";
  if (ended.length > 0) return "incidents_ended";
  if (lowered.length > 0) return "severity_lowered";
  return undefined;
}

function isEndDue({ state, record, readAgeMs }: IncidentGroup): boolean {
  if (state !== "closed") return false;
  if (isOwed(record.delivery)) return false;
  if (record.isLate) return readAgeMs() >= LATE_INCIDENT_MS;
  return true;
}
