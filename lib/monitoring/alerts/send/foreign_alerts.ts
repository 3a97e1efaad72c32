/**
 * Finds the alerts in Alertmanager that the other side of a partition has posted about absent members. Those
 * members answer on this side, so a sender that adopted these alerts would end them while the partition lasts.
 * @module
 */
import { findRules } from "../kinds.ts";
import type { Observation } from "../observe/observation.ts";
import { type LabelSet, readSubject } from "../receivers/alertmanager.ts";
import type { ChannelHost } from "./channel.ts";

/** The annotations with which a sender posts an alert. An alert about an absence names that sender. */
export function signAnnotations(set: LabelSet, sender: string): LabelSet["annotations"] {
  return isAboutAbsence(set) ? { ...set.annotations, sender } : set.annotations;
}

/** Those of some firing alerts that only their own sender may end, which is out of reach. Never rejects. */
export async function findForeignAlerts(
  firing: readonly LabelSet[],
  { proofs }: Observation,
  { self, isolation }: Pick<ChannelHost, "self" | "isolation">,
): Promise<Set<LabelSet>> {
  const isOutOfReach = async (sender: string | undefined) => {
    if (sender === undefined) return false;
    const state = proofs.findState(sender);
    if (sender === self || state === undefined || state === "left") return false;
    return state === "failed" || !await isolation.reaches(sender);
  };
  const unseen = firing.filter(isAboutAbsence).filter(({ labels, annotations }) =>
    !proofs.hasSeenReturn(labels.node, Date.parse(annotations.started_at ?? "") || 0)
  );
  const bySender = Map.groupBy(unseen, ({ annotations }) => annotations.sender);
  const foreign = await Promise.all(
    Array.from(bySender, async ([sender, sets]) => await isOutOfReach(sender) ? sets : []),
  );
  return new Set(foreign.flat());
}

function isAboutAbsence({ labels }: LabelSet): boolean {
  const subject = readSubject(labels);
  return subject !== undefined && findRules(subject).isAbsence === true;
}
