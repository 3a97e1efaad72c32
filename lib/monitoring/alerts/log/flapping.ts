/**
 * The rules for the two kinds of flapping: a check that keeps changing its outcome, and an alert that keeps
 * returning on the same member. Pure functions.
 * @module
 */
import { memoize } from "../../../base/memoize.ts";
import type { Alert, Incident } from "../alert.ts";
import { findRules, isEvent } from "../kinds.ts";
import type { ComparedAlert, IncidentGroup } from "./comparison.ts";
import { advance, isOwed } from "./deliveries.ts";
import { isFiring } from "./logged_alerts.ts";
import { type IncidentRecord, listIds, narrowRecord } from "./notification_log.ts";

/** How many members a message record remembers. Their hashes are short, because a log has 500 such records. */
export const RECENT_MEMBERS = { max: 10, hashes: 2 ** 16 } as const;

/** The ids of the members on which the check of an alert flaps. An alert is the same object in most rounds. */
const listFlapping = memoize(({ incidents }: Alert): ReadonlySet<number> => {
  const isCurrent = ({ isStale, isAcknowledged }: Incident) => !isStale && !isAcknowledged;
  return new Set(
    incidents.filter((each) => each.isFlapping && isCurrent(each)).map(({ id }) => id),
  );
});

/**
 * The new record of the incidents in a group whose check has begun to flap. Such a check keeps its alert open
 * although it passes, so the receiver gets one update that says why. The update is owed like a new incident,
 * so a sender of any release delivers it.
 */
export function markFlapping(
  { alert, message, groups }: ComparedAlert,
  { record, state, incidents, isSettled }: IncidentGroup,
): IncidentRecord | undefined {
  if (state !== "shown" || record.isFlapping) return undefined;
  const flapping = listFlapping(alert!);
  if (flapping.size === 0) return undefined;
  // An incident that is still to be sent needs no message of its own.
  if (!isOwed(record.delivery)) {
    // The sender that has just written the record may have a newer status.
    if (!isSettled) return undefined;
    // The label FLAPPING explains a late end too. Further members that flap are no news.
    if (!isFiring(message) || message.state === "flapping") return undefined;
    if (groups.some((each) => each.state === "shown" && each.record.isFlapping)) return undefined;
  }
  const ids = incidents.map(({ id }) => id).filter((id) => flapping.has(id));
  if (ids.length === 0) return undefined;
  const delivery = advance(record.delivery, "grow");
  return { ...narrowRecord(record, ids), delivery, isFlapping: true };
}

/**
 * Whether the check of any incident in a group flaps. The status decides while it shows them. Afterwards, as
 * after a member's shutdown, the mark of `markFlapping` may still be owed to the receiver.
 */
export function hasFlappingCheck({ state, incidents, record }: IncidentGroup): boolean {
  if (state !== "shown" && record.isFlapping) return true;
  return incidents.some(({ isFlapping }) => isFlapping);
}

/** The incidents of a group that were marked as flapping, and have failed steadily since. */
export function listSteadyAgain(
  { message }: ComparedAlert,
  { record, state, incidents, isSettled }: IncidentGroup,
): readonly Incident[] {
  if (!record.isFlapping || state !== "shown" || !isSettled) return [];
  // The update of a flapping alert waits for the age of this record, which an edit would reset.
  if (message?.state !== "firing") return [];
  return incidents.filter((each) => !each.isFlapping && !each.hasFlappingWarning && !each.isStale);
}

/** Whether an alert starts with a member that has had it recently. Other members are a new failure. */
export function hasReturningMember(
  { subject, message }: ComparedAlert,
  reported: readonly IncidentGroup[],
): boolean {
  // An older stored log has no members.
  if (message?.recentMembers === undefined || findRules(subject).affectsAll) return true;
  const recent = new Set(message.recentMembers);
  return reported.some(({ record }) => listIds(record).some((id) => recent.has(shorten(id))));
}

/** Adds the members of some groups to the `recentMembers` of a message, and evicts the oldest. */
export function addRecentMembers(
  { subject }: ComparedAlert,
  before: readonly number[] | undefined,
  groups: readonly IncidentGroup[],
): readonly number[] | undefined {
  if (isEvent(subject)) return undefined;
  const added = groups.values().flatMap(({ record }) => listIds(record)).take(RECENT_MEMBERS.max);
  return [...new Set([...added.map(shorten), ...before ?? []])].slice(0, RECENT_MEMBERS.max);
}

function shorten(id: number): number {
  return id % RECENT_MEMBERS.hashes;
}
