/**
 * What no design can avoid. The judge accepts nothing else that is untrue, and counts each use.
 * @module
 */

/** The allowances, each with its reason. */
export const ALLOWANCES = {
  duplicate: "amid faults, a sender cannot know whether an attempt has arrived, and sends it again",
  unmatched_end: "amid faults, an attempt that may have arrived gets its end, also if it has not",
  partition: "a sender tells what its side of a partition sees",
  rumour: "when a partition heals, one side's verdict on a member spreads until it is refuted",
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
