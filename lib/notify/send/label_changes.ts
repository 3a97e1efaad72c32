/**
 * Compares the alerts with the sets of labels that fire in an Alertmanager. A pure function.
 * @module
 */
import { tagLabels } from "../../status/tag_labels.ts";
import { type Alert, alertKey } from "../alert.ts";
import type { ClusterName } from "../text/notification.ts";
import type { Observation } from "../observe/observation.ts";
import type { Resolution } from "../observe/proofs.ts";
import {
  findSeverity,
  groupAlert,
  labelKey,
  type LabelSet,
  memberAlert,
  readSubject,
} from "../receivers/alertmanager.ts";
import { END_TEXTS } from "../text/wording.ts";

/** Maximum alerts of single members for one schedule and severity. Further members share an alert. */
export const MEMBER_ALERTS_MAX = 5_000;

/** Sets of labels by their `labelKey`. */
export type LabelSets = Map<string, LabelSet>;

/** What Alertmanager should have. A set that fires and is in neither of these is held. */
export interface LabelChanges {
  /** The sets of all incidents that a receiver should know of. */
  readonly wanted: LabelSets;
  /** The sets that fire and no longer hold, with the annotations of their end. */
  readonly over: LabelSets;
}

/** Compares what a receiver gets of the status with the sets that fire there. */
export function diffLabelSets(
  observed: Observation,
  firing: ReadonlyMap<string, LabelSet>,
  cluster: ClusterName,
): LabelChanges {
  const wanted = findWanted(observed, [...firing.values()], cluster);
  let wantedIncidents: ReadonlySet<string> | undefined;
  const resolve = resolverFor(observed);
  const over: LabelSets = new Map();
  for (const [key, set] of firing) {
    if (wanted.has(key)) continue;
    wantedIncidents ??= new Set(Array.from(wanted.values(), incidentKeyOfSet));
    const isReplaced = set.labels.at === undefined && wantedIncidents.has(incidentKeyOfSet(set));
    const resolution = isReplaced ? undefined : resolve(set);
    if (!isReplaced && resolution === undefined) continue;
    const ended = resolution ? END_TEXTS[resolution] : "it continues with other labels";
    const why = ended && { ended, description: `this is no recovery: ${ended}` };
    over.set(key, { ...set, annotations: { ...set.annotations, ...why } });
  }
  return { wanted, over };
}

function findWanted(
  { alerts, status, proofs }: Observation,
  firing: readonly LabelSet[],
  cluster: ClusterName,
): LabelSets {
  const wanted: LabelSets = new Map();
  const want = (set: LabelSet) => wanted.set(labelKey(set), set);
  const tags = new Map(status.members.map(({ name, tags }) => [name, tags]));
  const tagged = new Map<string, Record<string, string>>();
  const tagsOf = (node: string) => {
    if (!tagged.has(node)) {
      tagged.set(node, tagLabels(new Map(Object.entries(tags.get(node) ?? {}))));
    }
    return tagged.get(node)!;
  };
  const singles = firing.filter(({ labels }) => labels.node);
  const byAlert = Map.groupBy(singles, alertKeyOfSet);
  const bySchedule = Map.groupBy(singles, ({ labels }) => labels.schedule);
  const used = new Map(Array.from(bySchedule, ([schedule, sets]) => {
    const critical = sets.filter(({ labels }) => labels.severity === "critical").length;
    return [schedule, { critical, warning: sets.length - critical }];
  }));
  // A failure of few members gets its places before one of many.
  for (const alert of alerts.toSorted((a, b) => a.incidents.length - b.incidents.length)) {
    const placed = new Set(byAlert.get(alertKey(alert))?.map(({ labels }) => labels.node));
    const counts = used.get(alert.schedule) ?? { critical: 0, warning: 0 };
    used.set(alert.schedule, counts);
    const rest = alert.incidents.filter((each) => {
      const severity = findSeverity(alert, each);
      if (!placed.has(each.node) && each.isStale) return false;
      if (!placed.has(each.node) && counts[severity]++ >= MEMBER_ALERTS_MAX) return true;
      const set = memberAlert(alert, each, tagsOf(each.node), cluster);
      want(Object.assign(set, { stamp: proofs.stamp(alert, each.node) }));
      return false;
    });
    if (rest.length > 0) want(groupAlert(alert, rest, cluster));
  }
  return wanted;
}

/** Returns a function that says why a set that is not wanted is over; undefined if it is held or not known. */
function resolverFor({ alerts, proofs }: Observation): (set: LabelSet) => Resolution | undefined {
  const present = new Map(alerts.map((alert) => [alertKey(alert), alert]));
  const lasting = new Map<Alert, Set<string>>();
  const lasts = (alert: Alert, node: string) => {
    if (!lasting.has(alert)) {
      const incidents = [...alert.held ?? [], ...alert.incidents.filter(({ isStale }) => isStale)];
      lasting.set(alert, new Set(incidents.map((each) => each.node)));
    }
    return lasting.get(alert)!.has(node);
  };
  return ({ labels, stamp }) => {
    const subject = readSubject(labels)!;
    if (subject.kind === "repair") return "passed";
    const alert = present.get(alertKey(subject));
    const { node, severity } = labels;
    if (node === undefined) {
      return alert?.severity === severity ? undefined : proofs.resolveOthers(subject, () => false);
    }
    if (alert && lasts(alert, node)) return undefined;
    return proofs.resolve(subject, { node, stamp, isSettled: true });
  };
}

function alertKeyOfSet({ labels }: LabelSet): string {
  return alertKey(readSubject(labels)!);
}

function incidentKeyOfSet(set: LabelSet): string {
  return JSON.stringify([alertKeyOfSet(set), set.labels.node]);
}
