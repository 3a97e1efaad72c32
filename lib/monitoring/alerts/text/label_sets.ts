/**
 * The alerts that a notification log stands for in Alertmanager. Pure functions.
 * @module
 */
import { NAME_MAX_BYTES } from "../../../base/limits.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { REPAIR_NEWS_MS } from "../../../model/views/fleet_model.ts";
import { tagLabels } from "../../../model/views/tag_labels.ts";
import { hashIncident, type Incident } from "../alert.ts";
import { isEvent } from "../kinds.ts";
import type { ComparedAlert, IncidentGroup } from "../log/comparison.ts";
import { type DeliveryState, isOwed } from "../log/deliveries.ts";
import type { DueMessage } from "../log/due_messages.ts";
import { type IncidentRecord, listIds } from "../log/notification_log.ts";
import type { Observation } from "../observe/observation.ts";
import type { Resolution } from "../observe/proofs.ts";
import { groupAlert, type LabelSet, memberAlert } from "../receivers/alertmanager.ts";
import type { ClusterName } from "./notification.ts";
import { END_TEXTS } from "./wording.ts";

/** Maximum alerts of single members for one schedule and severity. Further members share an alert. */
export const MEMBER_ALERTS_MAX = 5_000;

/** By this time, a live member has removed a repair from its summary. */
const EVENT_MAX_MS = REPAIR_NEWS_MS + 10 * 60_000;

/** One alert that fires in Alertmanager. */
export interface FiringSet {
  /** The key of its alert in the log. */
  readonly key: string;
  readonly set: LabelSet;
  /** Absent if several members share it. */
  readonly group?: IncidentGroup;
  /** Whether a message that is due has it. */
  readonly isNews?: boolean;
  /** Set if another sender may know that it is over. */
  readonly isInDoubt?: boolean;
}

/** By an id that stays the same when labels change. */
export type FiringSets = Map<string, FiringSet>;

/** What the sets depend on, beside the log. */
export interface SetContext {
  readonly observation: Observation;
  readonly cluster: ClusterName;
  /** The last result. It has the labels of members that the status no longer shows. */
  readonly before: ReadonlyMap<string, FiringSet>;
  /** By the key of their alert: the messages that count as accepted. */
  readonly due?: ReadonlyMap<string, DueMessage>;
}

/** The alerts that fire in Alertmanager according to a log. */
export function listFiringSets(
  compared: readonly ComparedAlert[],
  { observation, cluster, before, due }: SetContext,
): FiringSets {
  const sets: FiringSets = new Map();
  const open = compared.filter(({ groups }) => groups.length > 0);
  if (open.length === 0) return sets;
  const members = new Map(observation.status.members.map((member) => [member.name, member]));
  const tagged = new Map<string, Record<string, string>>();
  const tagsOf = (node: string) => {
    if (!tagged.has(node)) {
      tagged.set(node, tagLabels(new Map(Object.entries(members.get(node)?.tags ?? {}))));
    }
    return tagged.get(node)!;
  };
  const used = new Map<string, number>();
  const take = (schedule = "", severity = "") => {
    const count = used.get(`${schedule} ${severity}`) ?? 0;
    used.set(`${schedule} ${severity}`, count + 1);
    return count < MEMBER_ALERTS_MAX;
  };
  for (const { set: { labels } } of before.values()) {
    if (labels.node) take(labels.schedule, labels.severity);
  }
  const sizeOf = ({ alert }: ComparedAlert) => alert?.incidents.length ?? 0;
  // Alerts with few members get their slots first.
  for (const { key, subject, alert, groups } of open.sort((a, b) => sizeOf(a) - sizeOf(b))) {
    const message = due?.get(key);
    const about = { ...alert, ...subject };
    const lasting = groups.filter((group) => !message?.ended.includes(group));
    const rest: Incident[] = [];
    for (const group of lasting) {
      const isLowered = message?.lowered.includes(group);
      const isNews = isLowered || message?.reported.includes(group);
      const severity = isLowered ? group.severity : group.record.severity;
      const isPending = isOwed(group.record.delivery) && !isNews;
      const isWaning = group.state === "ending" || group.state === "closed";
      for (const incident of listIncidents(group, observation)) {
        const { node } = incident;
        const id = `${key} ${incident.id}`;
        const known = before.get(id)?.set;
        if (known === undefined && (isPending || node === "")) continue;
        // The log keeps an event until its member drops it. A member that is down never does, so stop posting
        // it.
        if (isEvent(subject) && !isNews && !isWaning && group.readAgeMs() > EVENT_MAX_MS) continue;
        if (known === undefined && !take(subject.schedule, severity)) {
          rest.push({ ...incident, severity });
          continue;
        }
        const isKept = isPending ||
          (group.state !== "shown" && known?.labels.severity === severity);
        const set = isKept
          ? known!
          : memberAlert(about, { ...incident, severity }, tagsOf(node), cluster);
        const isUnheard = subject.schedule !== undefined && members.get(node)?.stale !== false;
        sets.set(id, { key, set, group, isNews, isInDoubt: isWaning || isUnheard });
      }
    }
    for (const [severity, some] of Map.groupBy(rest, (each) => each.severity)) {
      const set = groupAlert(about, some, cluster);
      sets.set(`${key} ${severity}`, { key, set, isNews: message !== undefined });
    }
    const old = before.get(`${key} old`);
    if (old !== undefined && lasting.length > 0) sets.set(`${key} old`, old);
  }
  return sets;
}

/** The incidents of a group; `node` is empty if this node does not know the member. */
function listIncidents(group: IncidentGroup, { proofs }: Observation): readonly Incident[] {
  const { node, reason, severity, atMs, sinceMs, hasLines: hasStoredLines } = group.record;
  if (group.state === "shown") {
    // If the status has no start, the record's is the same for all senders and after a restart.
    const lacksStart = (each: Incident) => each.isSinceSeen || each.sinceMs === undefined;
    return group.incidents.map((each) => sinceMs && lacksStart(each) ? { ...each, sinceMs } : each);
  }
  return listIds(group.record).map((id) => (
    {
      id,
      node: node || (proofs.findName(id) ?? ""),
      reason,
      severity,
      atMs,
      sinceMs,
      hasStoredLines,
    }
  ));
}

/** The id of an alert that was read from Alertmanager. */
export function findSetId(
  key: string,
  { labels: { node, at, severity, cluster_id } }: LabelSet,
): string {
  if (node === undefined) return `${key} ${cluster_id ? severity : "old"}`;
  return `${key} ${hashIncident(node, readTime(at))}`;
}

/** The record for an alert that was read from Alertmanager. */
export function readRecordOfSet(
  { labels, annotations }: LabelSet,
  delivery: DeliveryState,
): IncidentRecord {
  const { node = "", at, severity } = labels;
  return {
    node: utf8Length(node) <= NAME_MAX_BYTES ? node : "",
    atMs: readTime(at),
    delivery,
    severity: severity === "warning" ? "warning" : "critical",
    reason: "it failed before",
    sinceMs: readTime(annotations.started_at),
    count: node === "" ? 1 : undefined,
  };
}

function readTime(text: string | undefined): number | undefined {
  return Date.parse(text ?? "") > 0 ? Date.parse(text!) : undefined;
}

/** An alert with the annotations of its end. Without a resolution, another alert replaces it. */
export function withEnd(set: LabelSet, resolution: Resolution | undefined): LabelSet {
  const ended = resolution ? END_TEXTS[resolution] : "it continues with other labels";
  const why = ended && { ended, description: `this is no recovery: ${ended}` };
  return { ...set, annotations: { ...set.annotations, ...why } };
}
