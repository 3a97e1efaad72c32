/**
 * Decides which incidents a notification log must open, close or delete. A pure function.
 *
 * An incident is opened whenever the status shows it and the log has no open record of it, and closed
 * only on proof. So a sender needs no memory of earlier rounds, and any other one computes the same.
 * @module
 */
import { truncateUtf8 } from "../../base/utf8.ts";
import { type Alert, type Incident, incidentKey, isAboutAbsence } from "../alert.ts";
import {
  type ComparedAlert,
  type ComparedIncident,
  hashPart,
  type VersionAges,
} from "./comparison.ts";
import { RECORD_REASON_BYTES } from "./log_codec.ts";
import { isFiring, isQuiet } from "./logged_alerts.ts";
import { type IncidentRecord, type LogEdit, OTHERS } from "./notification_log.ts";
import type { Observation } from "../observe/observation.ts";
import { Shares } from "./shares.ts";
import { listOverflowIncidents } from "../text/wording.ts";

/** Maximum records of one alert's incidents; the record of `OTHERS` counts the further ones. */
export const ALERT_RECORDS_MAX = 100;
/** An alert with more incidents than that gets only this many records, as examples. */
const SAMPLE_RECORDS = 8;
/** The records of incidents that the alerts share, beside `GUARANTEED_RECORDS` and `OTHERS` for each. */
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
}

type RecordEdits = Map<string, IncidentRecord | undefined>;

/** The changes that bring the incidents of a log up to date. */
export function findIncidentChanges(
  compared: readonly ComparedAlert[],
  context: ChangeContext,
): IncidentChange[] {
  const shares = new Shares(SHARED_RECORDS_MAX);
  for (const { subject: { schedule }, alert, incidents } of compared) {
    const { severity } = alert ?? incidents[0]?.record ?? {};
    if (severity) shares.take({ schedule, severity }, countShared(incidents.map(({ key }) => key)));
  }
  const changes = compared.flatMap((each): IncidentChange[] => {
    const { key, subject, alert } = each;
    const isJoining = joinsQuietly(each, context.ages);
    const opened = alert?.parts
      ? openOverflow(each, alert)
      : alert && openIncidents(each, { alert, shares, isJoining }, context.observation);
    const closed = context.isCurrent ? closeIncidents(each, context.observation) : undefined;
    const change = (type: IncidentChange["type"], incidents: RecordEdits | undefined) =>
      incidents?.size ? [{ key, subject, type, incidents }] : [];
    // If two change one record, the later one holds.
    return [
      ...change("immediate", tidyIncidents(each, context.observation)),
      ...change("closes", closed),
      ...change(isJoining ? "immediate" : "opens", opened),
    ];
  });
  return [...changes, ...tidyMessages(compared)];
}

/** Whether further members that fail now are the same failure, which each finds in its next run. */
function joinsQuietly(
  { alert, message, messageVersions }: ComparedAlert,
  ages: VersionAges,
): boolean {
  return isFiring(message) &&
    messageVersions.every((each) => ages.isOwn(each) && ages.ageMs(each) < (alert?.spreadMs ?? 0));
}

/** How many of the records of one alert, given by their keys, are not guaranteed. */
function countShared(keys: readonly string[]): number {
  return Math.max(0, keys.filter((key) => key !== OTHERS).length - GUARANTEED_RECORDS);
}

/** The alert in the status, the shared records of the log, and the result of `joinsQuietly`. */
interface Opening {
  readonly alert: Alert;
  readonly shares: Shares;
  readonly isJoining: boolean;
}

function openIncidents(
  compared: ComparedAlert,
  { alert, shares, isJoining }: Opening,
  { proofs, isIsolated }: Observation,
): RecordEdits {
  const { subject, message, incidents, unrecorded } = compared;
  const edits: RecordEdits = new Map();
  if (unrecorded.shown === unrecorded.stale) return edits;
  const known = new Map(incidents.map(({ key, record }) => [key, record]));
  const others = known.get(OTHERS)?.resolution === undefined ? known.get(OTHERS) : undefined;
  const isCounted = others !== undefined && unrecorded.shown <= others.count!;
  const deliveryAfter = (before: IncidentRecord | undefined): IncidentRecord["delivery"] => {
    if (isCounted) return others.delivery;
    if (isJoining) return "accepted";
    // A receiver that has not been sent the end of an incident need not learn that it is back.
    const isKnown = before !== undefined && (before.delivery !== "accepted" || isFiring(message));
    return isKnown ? before.delivery : "waiting";
  };

  // The network may be back before the next round could mark them.
  const doubt = isIsolated && isAboutAbsence(subject) && { isTentative: true };
  const most = alert.incidents.length > ALERT_RECORDS_MAX ? SAMPLE_RECORDS : ALERT_RECORDS_MAX;
  const taken = known.size - Number(known.has(OTHERS));
  let room = Math.min(
    most - taken,
    Math.max(0, GUARANTEED_RECORDS - taken) + shares.roomFor(alert),
  );
  let example: Incident | undefined;
  for (const incident of alert.incidents) {
    const key = incidentKey(incident);
    const before = known.get(key);
    if (incident.isStale || before !== undefined && before.resolution === undefined) continue;
    if (before === undefined && room-- <= 0) {
      example = incident;
      break;
    }
    const stamp = proofs.stamp(subject, incident.node);
    const delivery = deliveryAfter(before);
    const record = { ...makeRecord(alert, incident), delivery, stamp };
    edits.set(key, delivery === "accepted" ? record : { ...record, ...doubt });
  }
  const keys = [...new Set([...known.keys(), ...edits.keys()])];
  shares.take(alert, countShared(keys) - countShared([...known.keys()]));

  const count = unrecorded.shown - edits.size;
  if (isCounted) return edits.size === 0 ? edits : edits.set(OTHERS, { ...others, count });
  if (example === undefined) return others ? edits.set(OTHERS, { ...others, count }) : edits;
  const record = { ...makeRecord(alert, example), ...doubt, node: OTHERS, atMs: undefined, count };
  return edits.set(OTHERS, { ...record, delivery: isJoining ? "accepted" : afterGrowth(others) });
}

/** An `overflow` alert has one record, which knows the parts that the receiver has got. */
function openOverflow({ incidents }: ComparedAlert, alert: Alert): RecordEdits {
  const others = incidents.find(({ state }) => state !== "closed")?.record;
  const known = new Set(others?.parts);
  const added = alert.parts!.filter((part) => !known.has(hashPart(part)));
  if (added.length === 0 || others !== undefined && others.delivery !== "accepted") {
    return new Map();
  }
  const members = listOverflowIncidents(added);
  const record = { ...makeRecord(alert, members[0]!), node: OTHERS, count: members.length };
  return new Map([[OTHERS, { ...record, delivery: afterGrowth(others), parts: others?.parts }]]);
}

/** A record that has grown must be sent again. If it was sent before, it still needs its end. */
function afterGrowth(before: IncidentRecord | undefined): IncidentRecord["delivery"] {
  return before === undefined || before.delivery === "waiting" ? "waiting" : "attempted";
}

function makeRecord(alert: Alert, incident: Incident): Omit<IncidentRecord, "delivery"> {
  const { node, atMs, reason, sinceMs = atMs ?? alert.seenAtMs, isWarning } = incident;
  return {
    node,
    atMs,
    severity: isWarning ? "warning" : alert.severity,
    reason: truncateUtf8(reason, RECORD_REASON_BYTES).text,
    sinceMs,
  };
}

function closeIncidents(compared: ComparedAlert, { isHeld }: Observation): RecordEdits {
  const { subject, incidents } = compared;
  const edits: RecordEdits = new Map();
  // A member whose state is not known may still bring the alert up to its threshold.
  const hasUnknown = incidents.some(({ state }) => state === "unknown");
  for (const each of incidents) {
    const { key, record, resolution } = each;
    if (resolution === undefined || resolution === "below_threshold" && hasUnknown) {
      const smaller = key === OTHERS ? shrinkOthers(compared, each) : undefined;
      if (smaller !== undefined) edits.set(key, smaller);
    } else if (record.isTentative || isHeld(subject, record.node)) {
      // It is not sent any more. Only if it may have arrived, the receiver needs its end.
      const end = { ...record, resolution, delivery: "accepted" } as const;
      edits.set(key, record.delivery === "waiting" ? undefined : end);
    } else edits.set(key, { ...record, resolution });
  }
  return edits;
}

/** The record of `OTHERS` without what has recovered, so that it is news if that fails again. */
function shrinkOthers(
  { alert, unrecorded }: ComparedAlert,
  { record, state }: ComparedIncident,
): IncidentRecord | undefined {
  if (state === "closed" || record.delivery !== "accepted") return undefined;
  if (record.parts === undefined) {
    return unrecorded.shown < record.count! ? { ...record, count: unrecorded.shown } : undefined;
  }
  const present = new Set(alert?.parts?.map(hashPart));
  const parts = record.parts.filter((hash) => present.has(hash));
  return parts.length < record.parts.length ? { ...record, parts } : undefined;
}

/** Deletes the closed incidents that no message needs, and updates the open ones. */
function tidyIncidents(compared: ComparedAlert, { isIsolated }: Observation): RecordEdits {
  const { subject, alert, message, incidents } = compared;
  const isSteady = message?.state === "firing" && !alert?.flapping;
  const needsNoEnd = subject.kind === "repair" || isQuiet(message) ||
    isSteady &&
      incidents.some(({ state, record }) =>
        (state === "shown" || state === "held" || state === "unknown") &&
        record.delivery === "accepted"
      );
  const isDoubtful = isIsolated && isAboutAbsence(subject);
  const edits: RecordEdits = new Map();
  for (const { key, record, state, incident } of incidents) {
    const isSent = record.delivery === "accepted";
    if (state === "closed" && isSent && needsNoEnd) edits.set(key, undefined);
    if (state === "shown" && !isSent && isDoubtful && !record.isTentative) {
      edits.set(key, { ...record, isTentative: true });
    }
    // A member is news when its warning becomes critical, also in an alert that is critical already.
    const isCritical = incident !== undefined && !incident.isWarning &&
      alert!.severity === "critical";
    if (isCritical && record.severity === "warning") {
      edits.set(key, { ...record, severity: "critical", delivery: afterGrowth(record) });
    }
  }
  return edits;
}

/** Ends the alerts of repairs, which get no message for that, and evicts the oldest ended alerts. */
function tidyMessages(compared: readonly ComparedAlert[]): IncidentChange[] {
  const { ended = [], open = [] } = Object.groupBy(
    compared.filter(({ message, incidents }) => message && incidents.length === 0),
    ({ message }) => isQuiet(message) ? "ended" : "open",
  );
  const change = (each: ComparedAlert, value: ComparedAlert["message"]): IncidentChange => {
    const { key, subject, messageVersions: replaces } = each;
    return { key, subject, type: "immediate", message: { value, replaces } };
  };
  return [
    ...open.filter(({ subject }) => subject.kind === "repair")
      .map((each) => change(each, { ...each.message!, state: "resolved", isAccepted: true })),
    ...ended.sort((a, b) => b.message!.serial - a.message!.serial).slice(ENDED_ALERTS_MAX)
      .map((each) => change(each, undefined)),
  ];
}
