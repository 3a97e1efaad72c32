/**
 * The alerts that a notification log stands for in Alertmanager. Pure functions.
 * @module
 */
import { NAME_MAX_BYTES } from "../../../base/limits.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { EVENT_MAX_MS } from "../../../model/views/fleet_model.ts";
import { tagLabels } from "../../../model/views/tag_labels.ts";
import { hashIncident, type Incident } from "../alert.ts";
import { isEvent } from "../kinds.ts";
import type { ComparedAlert, IncidentGroup } from "../log/comparison.ts";
import { type DeliveryState, isOwed } from "../log/deliveries.ts";
import type { DueMessage } from "../log/due_messages.ts";
import { type IncidentRecord, listIds } from "../log/notification_log.ts";
import type { Observation } from "../observe/observation.ts";
import type { Resolution } from "../observe/proofs.ts";
import {
  groupAlert,
  type LabelSet,
  memberAlert,
  type PostedIncident,
} from "../receivers/alertmanager.ts";
import type { ClusterName } from "./notification.ts";
import { END_TEXTS } from "./wording.ts";
import { listLastKnown } from "./failed_members.ts";

/** Maximum alerts of single members for one schedule and severity. Further members share an alert. */
export const MEMBER_ALERTS_MAX = 5_000;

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
  readonly isUncertain?: boolean;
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
  context: SetContext,
): FiringSets {
  const open = compared.filter(({ groups }) => groups.length > 0);
  if (open.length === 0) return new Map();
  const builder = new FiringSetBuilder(context);
  const countIncidents = ({ alert }: ComparedAlert) => alert?.incidents.length ?? 0;
  // Alerts with few members get their slots first.
  open.sort((a, b) => countIncidents(a) - countIncidents(b));
  for (const alert of open) builder.addAlert(alert);
  return builder.sets;
}

/** The state of a group of incidents once the message that is due has been accepted. */
interface PostedGroup {
  readonly group: IncidentGroup;
  readonly severity: IncidentGroup["severity"];
  /** As in `FiringSet`. */
  readonly isNews: boolean | undefined;
  /** Whether its record waits for a later message. Until then, Alertmanager keeps what it has. */
  readonly awaitsMessage: boolean;
  /** Whether its incidents have ended, although no message has said so yet. */
  readonly hasEnded: boolean;
}

function applyMessage(group: IncidentGroup, message: DueMessage | undefined): PostedGroup {
  const isLowered = message?.lowered.includes(group);
  const isNews = isLowered || message?.reported.includes(group);
  return {
    group,
    severity: isLowered ? group.severity : group.record.severity,
    isNews,
    awaitsMessage: isOwed(group.record.delivery) && !isNews,
    hasEnded: group.state === "ending" || group.state === "closed",
  };
}

/** The log keeps an event until its member drops it. A member that is down never does, so stop posting it. */
function isExpiredEvent({ subject }: ComparedAlert, posted: PostedGroup): boolean {
  if (!isEvent(subject) || posted.isNews || posted.hasEnded) return false;
  return posted.group.readAgeMs() > EVENT_MAX_MS;
}

/** When a problem ended, if that was before Alertmanager got it. It is then described in the past tense. */
function findEarlyEndMs(
  { subject }: ComparedAlert,
  { state, record }: IncidentGroup,
): number | undefined {
  if (isEvent(subject) || state !== "closed") return undefined;
  return record.isLate || isOwed(record.delivery) ? record.untilMs : undefined;
}

/** Whether the alert of a member is posted again as it was, instead of being built anew. */
function keepsLabels(previous: LabelSet, posted: PostedGroup): boolean {
  if (posted.awaitsMessage) return true;
  // The status no longer shows the incident, so the previous alert has the better details.
  return posted.group.state !== "shown" && previous.labels.severity === posted.severity;
}

/** Collects the firing sets, one alert of the log at a time. */
class FiringSetBuilder {
  readonly sets: FiringSets = new Map();
  readonly #context: SetContext;
  readonly #members: ReadonlyMap<string, Observation["status"]["members"][number]>;
  /** A cache, by member. */
  readonly #tagLabels = new Map<string, Record<string, string>>();
  /** The number of alerts of single members, by schedule and severity. */
  readonly #usedSlots = new Map<string, number>();

  constructor(context: SetContext) {
    this.#context = context;
    const { members } = context.observation.status;
    this.#members = new Map(members.map((member) => [member.name, member]));
    // A member that has its own alert keeps its slot.
    for (const { set: { labels } } of context.before.values()) {
      if (labels.node) this.#reserveSlot(labels.schedule, labels.severity);
    }
  }

  /** Adds a set for each member of an alert, and one for each severity of the members without a slot. */
  addAlert(compared: ComparedAlert): void {
    const { key, subject, alert, groups } = compared;
    const { cluster, due } = this.#context;
    const message = due?.get(key);
    const lasting = groups.filter((group) => !message?.ended.includes(group));
    const withoutSlot = lasting.flatMap((group) =>
      this.#addMembers(compared, applyMessage(group, message))
    );
    for (const [severity, incidents] of Map.groupBy(withoutSlot, (each) => each.severity)) {
      const set = groupAlert({ ...alert, ...subject }, incidents, cluster);
      this.sets.set(`${key} ${severity}`, { key, set, isNews: message !== undefined });
    }
  }

  /** Adds a set for each member of a group. Returns the incidents for which no slot is left. */
  #addMembers(compared: ComparedAlert, posted: PostedGroup): PostedIncident[] {
    if (isExpiredEvent(compared, posted)) return [];
    const { before, cluster, observation } = this.#context;
    const { key, subject, alert } = compared;
    const { group, severity, isNews } = posted;
    const about = { ...alert, ...subject };
    const untilMs = findEarlyEndMs(compared, group);
    const withoutSlot: PostedIncident[] = [];
    for (const incident of listIncidents(group, observation)) {
      const { node } = incident;
      const id = `${key} ${incident.id}`;
      const previous = before.get(id)?.set;
      if (previous === undefined) {
        // A new alert needs a message, the name of its member, and a slot.
        if (posted.awaitsMessage || node === "") continue;
        if (!this.#reserveSlot(subject.schedule, severity)) {
          withoutSlot.push({ ...incident, severity, untilMs });
          continue;
        }
      }
      const failed = subject.kind === "member_failed" && this.#members.get(node);
      const set = previous && keepsLabels(previous, posted) ? previous : memberAlert(
        failed ? { ...about, ...listLastKnown([failed]) } : about,
        { ...incident, severity, untilMs },
        this.#readTagLabels(node),
        cluster,
      );
      const lacksSummary = this.#members.get(node)?.stale !== false;
      const isUnheard = subject.schedule !== undefined && lacksSummary;
      this.sets.set(id, { key, set, group, isNews, isUncertain: posted.hasEnded || isUnheard });
    }
    return withoutSlot;
  }

  /** Counts one more alert of a single member. Returns false if that exceeds `MEMBER_ALERTS_MAX`. */
  #reserveSlot(schedule = "", severity = ""): boolean {
    const pool = `${schedule} ${severity}`;
    const used = this.#usedSlots.get(pool) ?? 0;
    this.#usedSlots.set(pool, used + 1);
    return used < MEMBER_ALERTS_MAX;
  }

  #readTagLabels(node: string): Record<string, string> {
    const cached = this.#tagLabels.get(node);
    if (cached !== undefined) return cached;
    const labels = tagLabels(new Map(Object.entries(this.#members.get(node)?.tags ?? {})));
    this.#tagLabels.set(node, labels);
    return labels;
  }
}

/** The incidents of a group; `node` is empty if this node does not know the member. */
function listIncidents(group: IncidentGroup, { proofs }: Observation): readonly Incident[] {
  const { node, reason, severity, atMs, sinceMs, hasLines: hasStoredLines } = group.record;
  if (group.state === "shown") {
    // If the status has no start, the record's is the same for all senders and after a restart. An
    // acknowledged incident may be older than its present failure.
    const lacksStart = (each: Incident) =>
      each.isSinceSeen || each.isAcknowledged || each.sinceMs === undefined;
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
  { labels: { node, at, severity } }: LabelSet,
): string {
  if (node === undefined) return `${key} ${severity}`;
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
