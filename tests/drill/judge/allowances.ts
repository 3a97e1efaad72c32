/**
 * What the judge accepts although it is untrue or untold. It accepts nothing else, and counts each use.
 * @module
 */

/** The allowances, each with its reason. */
export const ALLOWANCES = {
  duplicate: "amid faults, a sender cannot know whether an attempt has arrived, and sends it again",
  unmatched_end: "amid faults, an attempt that may have arrived gets its end, also if it has not",
  partition: "a sender tells what its side of a partition sees",
  false_recovery:
    "the larger side of a partition ends an alert in which the other side has a member",
  joined: "with -alert-after 1, a member that fails just after a message joins the alert unnamed",
  held_overdue: "a member is not told as overdue, since holds may cover all of its schedules",
  catching_up: "a sender that has been cut off since its start ends no alert for ten minutes",
} as const;

/** The name of an allowance. */
export type Allowance = keyof typeof ALLOWANCES;

/** How often each allowance was used, in the order of the list. */
export function countUses(uses: readonly Allowance[]): Record<Allowance, number> {
  const counts = Object.keys(ALLOWANCES).map((name) => [
    name,
    uses.filter((use) => use === name).length,
  ]);
  return Object.fromEntries(counts);
}
