/**
 * Decides which incidents a notification log must open, close or delete. A pure function.
 *
 * An incident is opened whenever the status shows it and the log has no open record of it. It is closed only
 * when its end is proven. Every sender therefore computes the same changes. The only state that a sender
 * keeps between rounds is the list of incidents that wait to be opened.
 * @module
 */
import { truncateUtf8, utf8Length } from "../../../base/utf8.ts";
import { withUntoldLines } from "../../../model/log_reason.ts";
import { checkOf } from "../../../model/views/schedule_model.ts";
import {
  type Alert,
  ALERT_RECORDS_MAX,
  findStartMs,
  findWorst,
  hashIncident,
  type Incident,
} from "../alert.ts";
import { findRules, isEvent } from "../kinds.ts";
import { isAboutLines, type Observation } from "../observe/observation.ts";
import { isDeliberate } from "../observe/proofs.ts";
import {
  type ComparedAlert,
  type IncidentGroup,
  knowsLastMessage,
  type VersionAges,
} from "./comparison.ts";
import { advance, type DeliveryState, isOwed } from "./deliveries.ts";
import { type EscalationRules, isPending, openPending } from "./escalation.ts";
import { listSteadyAgain, markFlapping } from "./flapping.ts";
import { RECORD_LINES_BYTES, RECORD_REASON_BYTES } from "./log_codec.ts";
import { isFiring, isQuiet, wasEnded } from "./logged_alerts.ts";
import { type IncidentRecord, listIds, type LogEdit, narrowRecord } from "./notification_log.ts";
import { Shares } from "./shares.ts";

/**
 * The number of single-incident records that all alerts share, in addition to `GUARANTEED_RECORDS` for each
 * alert.
 */
const SHARED_RECORDS_MAX = 1_250;
const GUARANTEED_RECORDS = 2;
/**
 * Maximum number of ended alerts that a log remembers. They correct a copy that was partitioned off and still
 * has them as firing.
 */
export const ENDED_ALERTS_MAX = 500;

/**
 * A change of a log. A sender applies the types `opens` and `closes` only after they have persisted for
 * `notify-wait`.
 */
export interface IncidentChange extends LogEdit {
  readonly key: string;
  readonly type: "opens" | "closes" | "immediate";
}

/** What the changes depend on, beside the alerts. */
export interface ChangeContext extends EscalationRules {
  /** The present time, in Unix milliseconds. */
  readonly wallMs: number;
  readonly observation: Observation;
  readonly ages: VersionAges;
  /** Whether this node has caught up with most members since its start. If not, it closes only what it has sent. */
  readonly isCurrent: boolean;
  /** Whether a member that this node does not hear may send to the receiver too. */
  readonly mayHaveRival?: boolean;
  /** Whether the receiver gets warnings, such as the log lines that were found during a silence. */
  readonly getsWarnings: boolean;
  /** The changes of the last round that would open incidents, and still wait. */
  readonly opening: readonly IncidentChange[];
  /** Since when a group of an alert has been `ending`, in Unix milliseconds. */
  readonly endingSinceMs: (key: string, group: IncidentGroup) => number;
}

type RecordEdits = Pick<LogEdit, "put" | "drop">;

/** The changes that bring the incidents of a log up to date. */
export function findIncidentChanges(
  compared: readonly ComparedAlert[],
  context: ChangeContext,
): IncidentChange[] {
  const shares = new Shares(SHARED_RECORDS_MAX);
  const needsRoom = compared.some(({ unrecorded }) => unrecorded.length > 0);
  for (const { subject: { schedule }, groups } of needsRoom ? compared : []) {
    const amount = Math.max(0, countSingles(groups) - GUARANTEED_RECORDS);
    shares.take({ schedule, severity: findWorst(groups) }, amount);
  }
  const changes = compared.flatMap((each): IncidentChange[] => {
    const { key, subject } = each;
    const change = (type: IncidentChange["type"], { put = [], drop = [] }: RecordEdits) =>
      put.length + drop.length > 0 ? [{ key, subject, type, put, drop }] : [];
    if (each.isUnchanged) return change("immediate", tidyIncidents(each, context));
    const named = change("immediate", nameCounted(each, context));
    if (named.length > 0) return named;
    const isJoining = joinsQuietly(each, context);
    const mayClose = knowsLastMessage(each, context) || each.groups.every(isPending);
    const open = (alert: ComparedAlert) =>
      openIncidents(alert, { shares, isJoining }, context).put ?? [];
    // If two changes affect the same incident, the later one wins.
    return [
      ...change("immediate", tidyIncidents(each, context)),
      ...change("immediate", mayClose ? withdrawUnselected(each, context) : {}),
      ...change("closes", mayClose ? closeIncidents(each, context) : {}),
      ...change(
        // A log line must be reported even if it expires soon, so record it at once and delay its message
        // instead.
        isJoining || isAboutLines(subject, context.observation) ? "immediate" : "opens",
        { put: openPending(each, context, open) },
      ),
    ];
  });
  return [...keepOpening(compared, context), ...changes, ...tidyMessages(compared)];
}

/**
 * Keeps incidents waiting to be opened although the status no longer shows them as current. A repair has
 * happened even if its check is removed afterwards, and a failure does not end because its member crashes.
 */
function keepOpening(
  compared: readonly ComparedAlert[],
  { opening, observation: { status } }: ChangeContext,
): IncidentChange[] {
  if (opening.length === 0) return [];
  const byKey = new Map(compared.map((each) => [each.key, each]));
  const unheard = new Set(status.members.filter(({ stale }) => stale).map(({ name }) => name));
  return opening.flatMap((change) => {
    const { subject, put: records = [] } = change;
    const { groups = [], unrecorded = [] } = byKey.get(change.key) ?? {};
    const isRemoved = isEvent(subject) &&
      !checkOf(status.schedules, subject.schedule, subject.check);
    const lost = isRemoved
      ? new Set(records.flatMap(listIds)).difference(
        new Set(groups.flatMap(({ record }) => listIds(record))),
      )
      : new Set(unrecorded.filter((it) => it.isStale && unheard.has(it.node)).map(({ id }) => id));
    const put = lost.size === 0 ? [] : records.flatMap((record) => {
      const ids = listIds(record).filter((id) => lost.has(id));
      return ids.length > 0 ? narrowRecord(record, ids) : [];
    });
    return put.length > 0 ? { ...change, put } : [];
  });
}

/**
 * Whether members that start to fail now belong to the failure that was already sent. Each member detects a
 * shared failure only in its next run.
 */
function joinsQuietly(
  { alert, message, messageVersions }: ComparedAlert,
  { ages, sendsEachIncident }: ChangeContext,
): boolean {
  return !sendsEachIncident && alert?.isInstant === true && alert.node === undefined &&
    isFiring(message) &&
    messageVersions.every((each) => ages.isOwn(each) && ages.ageMs(each) < alert.spreadMs!);
}

/** Whether the receiver knows of a rolled-back change, so that the members which it blocks are no news. */
function knowsRollback(
  { alert, message }: ComparedAlert,
  { sendsEachIncident }: ChangeContext,
): boolean {
  if (sendsEachIncident || alert === undefined || !isFiring(message)) return false;
  return alert.incidents.every(({ isShared }) => isShared);
}

function countSingles(groups: readonly IncidentGroup[]): number {
  return groups.filter(({ record }) => record.node !== "").length;
}

function openIncidents(
  compared: ComparedAlert,
  { shares, isJoining }: { readonly shares: Shares; readonly isJoining: boolean },
  context: ChangeContext,
): RecordEdits {
  const { subject, alert, message, groups, unrecorded } = compared;
  const { observation, sendsEachIncident } = context;
  if (alert === undefined) return {};
  const isRollbackKnown = knowsRollback(compared, context);
  const isFresh = ({ isStale }: Incident) => !isStale;
  // Mark them now, because the network may be back before the next round.
  const isTentative = (observation.isIsolated && findRules(subject).isAbsence) || undefined;
  const open = (incidents: readonly Incident[], isSet: boolean, before?: IncidentRecord) =>
    makeRecords(alert, incidents, isSet, observation).map(([record, incident]) => {
      // If the receiver was never told that the incident ended, it need not be told that it is back.
      const isStillFiring = isFiring(message) && (!before?.isLate || message.state === "flapping");
      const isKnown = before !== undefined && (isOwed(before.delivery) || isStillFiring);
      const isBlockedByRollback = isRollbackKnown &&
        (isSet ? incidents : [incident]).every(({ isBlocked }) => isBlocked);
      const hasKnownCause = isJoining || isBlockedByRollback;
      const joins = hasKnownCause && !before?.isLate && record.news === undefined &&
        !incident.isSilenced && !record.isFlapping;
      const delivery: DeliveryState = isKnown ? before.delivery : joins ? "joined" : "waiting";
      if (isOwed(delivery)) {
        return { ...record, reason: cutReason(incident, before), delivery, isTentative };
      }
      const { severity, news } = isKnown ? before : { ...record, severity: message!.severity };
      const least = findLeast(severity, record.severity);
      // The receiver may not know yet that the check flaps.
      const { isFlapping } = isKnown && record.isFlapping ? before : record;
      const known = { severity: least, news, isFlapping, serial: message!.serial };
      const told = { ...record, ...known, delivery };
      return findNews(told, incident, sendsEachIncident) ?? told;
    });
  const again = groups.filter(({ state }) => state === "closed")
    .flatMap(({ record, incidents }) => open(incidents.filter(isFresh), !record.node, record));

  const fresh = unrecorded.filter(isFresh);
  if (fresh.length === 0) return { put: again };
  const holder = { schedule: subject.schedule, severity: findWorst(fresh) };
  const taken = countSingles(groups);
  const guaranteed = Math.max(0, GUARANTEED_RECORDS - taken);
  const isLarge = alert.incidents.length > ALERT_RECORDS_MAX ||
    alert.incidents.some(({ part }) => part);
  const room = isLarge
    ? 0
    : Math.max(0, Math.min(ALERT_RECORDS_MAX - taken, guaranteed + shares.roomFor(holder)));
  shares.take(holder, Math.max(0, Math.min(room, fresh.length) - guaranteed));
  return {
    put: [...again, ...open(fresh.slice(0, room), false), ...open(fresh.slice(room), true)],
  };
}

function findLeast(one: Incident["severity"], other: Incident["severity"]): Incident["severity"] {
  return one === "warning" ? one : other;
}

/** The updated record, if the incident is more severe than its record says or has a new wording. */
function findNews(
  record: IncidentRecord,
  incident: Incident,
  sendsEachIncident: boolean,
): IncidentRecord | undefined {
  // A member's warning that becomes critical is sent, even if the alert is already critical.
  const hasRisen = incident.severity === "critical" && record.severity === "warning";
  const news = record.node === "" ? undefined : incident.news ?? record.news;
  if (!hasRisen && news === record.news) return undefined;
  // A new wording is no news while a check flaps, and it is not a label in Alertmanager.
  const isTold = hasRisen || (!incident.isFlapping && !sendsEachIncident);
  return {
    ...record,
    severity: findWorst([record, incident]),
    reason: cutReason(incident, record),
    isFlapping: record.isFlapping ?? (isTold ? incident.isFlapping : undefined),
    hasLines: incident.hasLines,
    news,
    delivery: isTold ? advance(record.delivery, "grow") : record.delivery,
  };
}

/**
 * The reason for a record. It includes any log lines from the previous record that have not been sent yet.
 */
function cutReason({ reason, brief, news }: Incident, before?: IncidentRecord): string {
  if (news === undefined) {
    const fits = utf8Length(reason) <= RECORD_REASON_BYTES;
    return fits ? reason : truncateUtf8(brief ?? reason, RECORD_REASON_BYTES).text;
  }
  const untold = before?.news !== undefined && isOwed(before.delivery) ? before.reason : "";
  return truncateUtf8(withUntoldLines(reason, untold), RECORD_LINES_BYTES).text;
}

/**
 * Makes a record for each incident, or with `isSet` one record for each severity. Each record is paired with
 * one of its incidents.
 */
function makeRecords(
  alert: Alert,
  incidents: readonly Incident[],
  isSet: boolean,
  { proofs }: Observation,
): [Omit<IncidentRecord, "delivery">, Incident][] {
  const lists = isSet
    ? [...Map.groupBy(incidents, ({ severity }) => severity).values()]
    : incidents.map((each) => [each]);
  return lists.map((some) => {
    const first = some[0]!;
    const { node, atMs, severity, news } = first;
    const common = {
      severity,
      reason: cutReason(first),
      hasLines: first.hasLines,
      isFlapping: first.isFlapping,
      sinceMs: findStartMs(some) ?? alert.seenAtMs,
    };
    if (!isSet) return [{ ...common, node, atMs, news, stamp: proofs.stamp(alert, node) }, first];
    const members = some.map(({ id }) => id);
    const stamp = proofs.stampAll(alert, some);
    return [{ ...common, node: "", members, count: members.length, stamp }, first];
  });
}

/**
 * Fills in the members of a record that an older sender stored only as a count. These are all members that
 * have or may have the incident, and that have no other record.
 */
function nameCounted(
  { subject, alert, groups, unrecorded }: ComparedAlert,
  { observation: { proofs, status }, isCurrent }: ChangeContext,
): RecordEdits {
  const counted = groups.find(({ record }) =>
    !record.node && !record.members && !record.resolution
  );
  if (counted === undefined) return {};
  const stamp = { session: 0, sequence: 0, runAtMs: 0 };
  const resolve = (node: string) => proofs.resolve(subject, { node, stamp, isSettled: true });
  const recorded = new Set(
    groups.flatMap(({ record }) => record.members ?? hashIncident(record.node, record.atMs)),
  );
  const unproven = isEvent(subject) ? [] : status.members.filter(({ name }) => !resolve(name));
  const members = [
    ...new Set([
      ...[...unrecorded, ...alert?.held ?? []].map(({ id }) => id),
      ...unproven.map(({ name }) => hashIncident(name)),
    ]).difference(recorded),
  ];
  const { record } = counted;
  if (members.length === 0) {
    const resolution = status.members.map(({ name }) => resolve(name))
      .find((each) => each !== "not_targeted" && each !== undefined) ?? "passed";
    return isCurrent && counted.isSettled ? { put: [{ ...record, resolution }] } : {};
  }
  const hasGrown = record.parts === undefined && unrecorded.length > record.count!;
  const delivery = hasGrown ? advance(record.delivery, "grow") : record.delivery;
  const count = hasGrown ? unrecorded.length : record.count;
  return { drop: [record], put: [{ ...record, members, count, delivery, stamp }] };
}

function closeIncidents(
  compared: ComparedAlert,
  context: ChangeContext,
): RecordEdits {
  const { key, subject, groups } = compared;
  // A sender that reaches the receiver may still be partitioned from the members. Only a restart proves that
  // a member was really down.
  const isUncertain = ({ isTentative, node, stamp }: IncidentRecord) => {
    // In a cluster of two, no other member can have seen what happened.
    if (
      isTentative === undefined || (isTentative && context.observation.status.members.length > 2)
    ) {
      return isTentative;
    }
    const session = context.observation.proofs.stamp(subject, node)?.session;
    return session === undefined || session === stamp?.session;
  };
  // A member in an unknown state keeps a shared alert open, because it may bring the alert up to its
  // threshold.
  const hasUnknown = !context.sendsEachIncident && groups.some(({ state }) => state === "unknown");
  const isShared = isSharedWithOtherSide(compared, context);
  const put = [] as IncidentRecord[];
  const drop = [] as IncidentRecord[];
  for (const group of groups) {
    const { record, resolution, isHeld } = group;
    if (resolution === undefined || (resolution === "below_threshold" && hasUnknown)) continue;
    if (isPending(group)) {
      drop.push(record);
      continue;
    }
    if (isShared && !isDeliberate(resolution) && record.delivery !== "waiting") continue;
    // Log lines are sent when their suppression ends.
    const owesLines = context.getsWarnings && isOwed(record.delivery) && record.hasLines;
    if (isHeld && owesLines && resolution === "passed") continue;
    // A receiver that no longer selects a problem does not get it in the past tense either.
    const isWithdrawn = isUncertain(record) || isHeld || resolution === "not_matched";
    const delivery = isWithdrawn ? advance(record.delivery, "withdraw") : record.delivery;
    if (isWithdrawn && delivery === "waiting") drop.push(record);
    else {
      const untilMs = context.endingSinceMs(key, group);
      const isTentative = isWithdrawn && record.isTentative;
      put.push({ ...record, resolution, delivery, untilMs, isTentative: isTentative || undefined });
    }
  }
  return { put, drop };
}

/**
 * Whether a sender on the other side of a partition may have added members to a firing alert. The receiver has one
 * alert for both sides, so its end would be false.
 */
function isSharedWithOtherSide(
  { subject, message }: ComparedAlert,
  { observation: { proofs }, sendsEachIncident, mayHaveRival }: ChangeContext,
): boolean {
  const { schedule, node } = subject;
  if (!mayHaveRival || sendsEachIncident || isEvent(subject) || !isFiring(message)) return false;
  return schedule !== undefined && node === undefined &&
    proofs.mayLastElsewhere(schedule, message.startedAtMs ?? 0);
}

/** Withdraws the unsent incidents that had already ended when the receiver's match dropped them. */
function withdrawUnselected(
  { subject, groups }: ComparedAlert,
  { observation: { proofs } }: ChangeContext,
): RecordEdits {
  const put = [] as IncidentRecord[];
  const drop = [] as IncidentRecord[];
  for (const { record, state } of groups) {
    if (state !== "closed" || !isOwed(record.delivery)) continue;
    const ids = listIds(record).filter((id) => {
      const node = record.node || proofs.findName(id);
      return proofs.resolve(subject, { node, isSettled: true }) === "not_matched";
    });
    if (ids.length === 0) continue;
    const unselected = narrowRecord(record, ids);
    if (record.delivery === "waiting") drop.push(unselected);
    else put.push({ ...unselected, delivery: advance(record.delivery, "withdraw") });
  }
  return { put, drop };
}

/** Deletes the closed incidents that no message needs, and updates the open ones. */
function tidyIncidents(
  compared: ComparedAlert,
  { observation, sendsEachIncident }: ChangeContext,
): RecordEdits {
  const { subject, message, messageVersions, groups } = compared;
  const isKnownOpen = ({ state, record }: IncidentGroup) => {
    if (state === "closed" || state === "ending" || isOwed(record.delivery)) return false;
    return state === "shown" || !wasEnded(record, messageVersions);
  };
  const keepsFiring = message?.state === "firing" && groups.some(isKnownOpen);
  const needsNoEnd = !sendsEachIncident && (isEvent(subject) || isQuiet(message) || keepsFiring);
  const isUncertain = observation.isIsolated && findRules(subject).isAbsence;
  const put = [] as IncidentRecord[];
  const drop = [] as IncidentRecord[];
  for (const group of groups) {
    const { record, state, incidents: [first] } = group;
    if (state === "closed" && !isOwed(record.delivery) && needsNoEnd) drop.push(record);
    const lowered = lowerAcknowledged(compared, group, { observation, sendsEachIncident });
    if (lowered !== undefined) put.push(lowered);
    if (state === "closed" || first === undefined || lowered !== undefined) continue;
    const next = findNews(record, first, sendsEachIncident) ??
      (sendsEachIncident ? undefined : reviewFlapping(compared, group));
    if (next !== undefined) put.push(next);
    else if (isUncertain && isOwed(record.delivery) && record.isTentative === undefined) {
      put.push({ ...record, isTentative: true });
    }
  }
  return { put, drop };
}

/**
 * The record of the critical incidents in a group that are now acknowledged only as warnings. No reminder will
 * report their improvement, so this record makes a relapse news.
 */
function lowerAcknowledged(
  { subject }: ComparedAlert,
  { record, state, severity, incidents }: IncidentGroup,
  { observation, sendsEachIncident }: Pick<ChangeContext, "observation" | "sendsEachIncident">,
): IncidentRecord | undefined {
  if (sendsEachIncident || record.severity !== "critical" || isOwed(record.delivery)) {
    return undefined;
  }
  const { proofs, isAcknowledged } = observation;
  const findName = (id: number) => record.node || proofs.findName(id);
  const improved = state === "held"
    ? listIds(record).filter((id) => proofs.awaitsSecondPass(subject, findName(id)))
    : state === "shown" && severity === "warning"
    ? incidents.filter((each) => each.isAcknowledged).map(({ id }) => id)
    : [];
  const ids = improved.filter((id) => !isAcknowledged(subject, findName(id)!, "critical"));
  return ids.length > 0 ? { ...narrowRecord(record, ids), severity: "warning" } : undefined;
}

/** The next record of the incidents in a group that have begun or ceased to flap. */
function reviewFlapping(
  compared: ComparedAlert,
  group: IncidentGroup,
): IncidentRecord | undefined {
  const steady = listSteadyAgain(compared, group);
  if (steady.length === 0) {
    const marked = markFlapping(compared, group);
    const first = marked && group.incidents.find(({ isFlapping }) => isFlapping);
    return first && { ...marked, reason: cutReason(first) };
  }
  const record = narrowRecord(group.record, steady.map(({ id }) => id));
  return { ...record, reason: cutReason(steady[0]!), isFlapping: undefined };
}

/** Ends the alerts about events, which need no resolution message, and evicts the oldest ended alerts. */
function tidyMessages(compared: readonly ComparedAlert[]): IncidentChange[] {
  const { ended = [], open = [] } = Object.groupBy(
    compared.filter(({ message, groups }) => message && groups.length === 0),
    ({ message }) => isQuiet(message) ? "ended" : "open",
  );
  const change = (each: ComparedAlert, value: ComparedAlert["message"]): IncidentChange => {
    const { key, subject, messageVersions: replaces } = each;
    return { key, subject, type: "immediate", message: { value, replaces } };
  };
  return [
    ...open.filter(({ subject }) => isEvent(subject))
      .map((each) => change(each, { ...each.message!, state: "resolved", isAccepted: true })),
    ...ended.sort((a, b) => b.message!.serial - a.message!.serial).slice(ENDED_ALERTS_MAX)
      .map((each) => change(each, undefined)),
  ];
}
