/**
 * Decides which incidents a notification log must open, close or delete. A pure function.
 *
 * An incident is opened whenever the status shows it and the log has no open record of it, and closed
 * only on proof. So any other sender computes the same. Of earlier rounds, a sender remembers only the
 * incidents that wait to be opened.
 * @module
 */
import { truncateUtf8 } from "../../base/utf8.ts";
import { withUntoldLines } from "../../model/log_reason.ts";
import { checkOf } from "../../status/schedule_model.ts";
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
import type { ComparedAlert, IncidentGroup, VersionAges } from "./comparison.ts";
import { advance, type DeliveryState, isOwed } from "./deliveries.ts";
import { RECORD_LINES_BYTES, RECORD_REASON_BYTES } from "./log_codec.ts";
import { isFiring, isQuiet } from "./logged_alerts.ts";
import { type IncidentRecord, listIds, type LogEdit, narrowRecord } from "./notification_log.ts";
import { Shares } from "./shares.ts";
import { hasLines } from "../../model/reason_patterns.ts";

/** The records of single incidents that the alerts share, beside `GUARANTEED_RECORDS` for each. */
const SHARED_RECORDS_MAX = 1_250;
const GUARANTEED_RECORDS = 2;
/** The alerts whose end a log remembers, for a copy that was cut off and still has them as firing. */
export const ENDED_ALERTS_MAX = 500;

/** A change of a log. A sender makes one that `opens` or `closes` only when it has lasted for a while. */
export interface IncidentChange extends LogEdit {
  readonly key: string;
  readonly type: "opens" | "closes" | "immediate";
}

/** What the changes depend on, beside the alerts. */
export interface ChangeContext {
  readonly observation: Observation;
  readonly ages: VersionAges;
  /** Whether this node has caught up with the others since its start. If not, it closes nothing. */
  readonly isCurrent: boolean;
  /** Whether the receiver gets the beginning and the end of each incident. */
  readonly tellsEach: boolean;
  /** Whether the receiver gets warnings, such as the lines of a log from under a hold. */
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
  for (const { subject: { schedule }, groups } of compared) {
    const amount = Math.max(0, countSingles(groups) - GUARANTEED_RECORDS);
    shares.take({ schedule, severity: findWorst(groups) }, amount);
  }
  const changes = compared.flatMap((each): IncidentChange[] => {
    const { key, subject } = each;
    const change = (type: IncidentChange["type"], { put = [], drop = [] }: RecordEdits) =>
      put.length + drop.length > 0 ? [{ key, subject, type, put, drop }] : [];
    const named = change("immediate", nameCounted(each, context));
    if (named.length > 0) return named;
    const isJoining = joinsQuietly(each, context);
    // If two change one incident, the later one holds.
    return [
      ...change("immediate", tidyIncidents(each, context)),
      ...change("closes", context.isCurrent ? closeIncidents(each, context) : {}),
      ...change(
        // A line has been written however soon it expires, so its message waits in place of its record.
        isJoining || isAboutLines(subject, context.observation) ? "immediate" : "opens",
        openIncidents(each, { shares, isJoining }, context),
      ),
    ];
  });
  return [...keepOpening(compared, context), ...changes, ...tidyMessages(compared)];
}

/**
 * The incidents that go on waiting although the status can no longer open them. A repair has happened
 * even if its check is then removed, and a failure is not over because its member has crashed.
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

/** Whether further members that fail now are the same failure, which each finds in its next run. */
function joinsQuietly(
  { alert, message, messageVersions }: ComparedAlert,
  { ages, tellsEach }: ChangeContext,
): boolean {
  return !tellsEach && alert?.isInstant === true && alert.node === undefined && isFiring(message) &&
    messageVersions.every((each) => ages.isOwn(each) && ages.ageMs(each) < alert.spreadMs!);
}

function countSingles(groups: readonly IncidentGroup[]): number {
  return groups.filter(({ record }) => record.node !== "").length;
}

function openIncidents(
  { subject, alert, message, groups, unrecorded }: ComparedAlert,
  { shares, isJoining }: { readonly shares: Shares; readonly isJoining: boolean },
  { observation, tellsEach }: ChangeContext,
): RecordEdits {
  if (alert === undefined) return {};
  const isFresh = ({ isStale }: Incident) => !isStale;
  // The network may be back before the next round could mark them.
  const isTentative = observation.isIsolated && findRules(subject).isAbsence || undefined;
  const open = (incidents: readonly Incident[], isSet: boolean, before?: IncidentRecord) =>
    makeRecords(alert, incidents, isSet, observation).map(([record, incident]) => {
      // A receiver that has not been sent the end of an incident need not learn that it is back.
      const isKnown = before !== undefined && (isOwed(before.delivery) ||
        isFiring(message) && (!before.isLate || message.state === "flapping"));
      const joins = isJoining && !before?.isLate && record.news === undefined &&
        !incident.isSilenced;
      const delivery: DeliveryState = isKnown ? before.delivery : joins ? "joined" : "waiting";
      if (isOwed(delivery)) {
        return { ...record, reason: cutReason(incident, before), delivery, isTentative };
      }
      const { severity, news } = isKnown ? before : { ...record, severity: message!.severity };
      const told = { ...record, delivery, severity: findLeast(severity, record.severity), news };
      return findNews(told, incident, tellsEach) ?? told;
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

/** The next record, if an incident is worse than its record says, or has other words. */
function findNews(
  record: IncidentRecord,
  incident: Incident,
  tellsEach: boolean,
): IncidentRecord | undefined {
  // A member is news when its warning becomes critical, also in an alert that is critical already.
  const hasRisen = incident.severity === "critical" && record.severity === "warning";
  const news = record.node === "" ? undefined : incident.news ?? record.news;
  if (!hasRisen && news === record.news) return undefined;
  // The words are not in the reason of a check that flaps, and are no label in Alertmanager.
  const isTold = hasRisen || !incident.isFlapping && !tellsEach;
  return {
    ...record,
    severity: findWorst([record, incident]),
    reason: cutReason(incident, record),
    news,
    delivery: isTold ? advance(record.delivery, "grow") : record.delivery,
  };
}

/** The reason for a record. It keeps the lines of a log that the record before it still owes. */
function cutReason({ reason, news }: Incident, before?: IncidentRecord): string {
  if (news === undefined) return truncateUtf8(reason, RECORD_REASON_BYTES).text;
  const untold = before?.news !== undefined && isOwed(before.delivery) ? before.reason : "";
  return truncateUtf8(withUntoldLines(reason, untold), RECORD_LINES_BYTES).text;
}

/** A record for each incident, or else a set for each severity; each with one of its incidents. */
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
      sinceMs: findStartMs(some) ?? alert.seenAtMs,
    };
    if (!isSet) return [{ ...common, node, atMs, news, stamp: proofs.stamp(alert, node) }, first];
    const members = some.map(({ id }) => id);
    const stamp = proofs.stampAll(alert, some);
    return [{ ...common, node: "", members, count: members.length, stamp }, first];
  });
}

/**
 * Gives its members to a record in which an older sender has only counted them: all that have no other
 * record, and have the incident or may have it.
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
  { key, subject, groups }: ComparedAlert,
  context: ChangeContext,
): RecordEdits {
  // A sender that reaches the receiver may still be cut off from the members, and those do not restart.
  const isInDoubt = ({ isTentative, node, stamp }: IncidentRecord) => {
    // In a cluster of two, no other member can have seen what happened.
    if (isTentative === undefined || isTentative && context.observation.status.members.length > 2) {
      return isTentative;
    }
    const session = context.observation.proofs.stamp(subject, node)?.session;
    return session === undefined || session === stamp?.session;
  };
  // A member whose state is not known keeps a shared alert open, and may bring it up to its threshold.
  const hasUnknown = !context.tellsEach && groups.some(({ state }) => state === "unknown");
  const [put, drop] = [[] as IncidentRecord[], [] as IncidentRecord[]];
  for (const group of groups) {
    const { record, resolution, isHeld } = group;
    if (resolution === undefined || resolution === "below_threshold" && hasUnknown) continue;
    // The lines of a log are told when their hold ends.
    const owesLines = context.getsWarnings && isOwed(record.delivery) && hasLines(record.reason);
    if (isHeld && owesLines && resolution === "passed") continue;
    const isWithdrawn = isInDoubt(record) || isHeld;
    const delivery = isWithdrawn ? advance(record.delivery, "withdraw") : record.delivery;
    if (isWithdrawn && delivery === "waiting") drop.push(record);
    else {
      const [untilMs, isTentative] = [
        context.endingSinceMs(key, group),
        isWithdrawn && record.isTentative,
      ];
      put.push({ ...record, resolution, delivery, untilMs, isTentative: isTentative || undefined });
    }
  }
  return { put, drop };
}

/** Deletes the closed incidents that no message needs, and updates the open ones. */
function tidyIncidents(
  { subject, message, groups }: ComparedAlert,
  { observation: { isIsolated }, tellsEach }: ChangeContext,
): RecordEdits {
  const isKnownOpen = ({ state, record }: IncidentGroup) =>
    state !== "closed" && state !== "ending" && !isOwed(record.delivery);
  const needsNoEnd = !tellsEach && (isEvent(subject) || isQuiet(message) ||
    message!.state === "firing" && groups.some(isKnownOpen));
  const isDoubtful = isIsolated && findRules(subject).isAbsence;
  const [put, drop] = [[] as IncidentRecord[], [] as IncidentRecord[]];
  for (const { record, state, incidents: [first] } of groups) {
    if (state === "closed" && !isOwed(record.delivery) && needsNoEnd) drop.push(record);
    if (state === "closed" || first === undefined) continue;
    const next = findNews(record, first, tellsEach);
    if (next !== undefined) put.push(next);
    else if (isDoubtful && isOwed(record.delivery) && record.isTentative === undefined) {
      put.push({ ...record, isTentative: true });
    }
  }
  return { put, drop };
}

/** Ends the alerts of events, which get no message for that, and evicts the oldest ended alerts. */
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
