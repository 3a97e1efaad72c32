/**
 * Which member tries a change first, and which of a member's failures are not caused by the change.
 * @module
 */
import { rendezvous } from "../../base/rendezvous.ts";
import { findWaiting } from "../../model/change_groups.ts";
import type { SchedulePreview } from "./preview.ts";
import { isChange, runsAction } from "./steps.ts";

/** The names of some checks, by member. */
export type ChecksByMember = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * The targeted members in the order of their stages. The canary is a member that would change, if possible a
 * healthy one that would restart a service or run an action. Of equal members, it is the one with the fewest
 * `oldFailureCounts`, because those hide what the change breaks. The members of an interrupted roll-out come first.
 */
export function orderMembers(
  { plan, draft, targeted, steps }: SchedulePreview,
  oldFailures: ChecksByMember,
  oldFailureCounts: ReadonlyMap<string, number>,
): string[] {
  const changes = Map.groupBy(steps.filter(isChange), ({ node }) => node);
  const earlier = new Set(plan.versions.stage?.nodes);
  const rank = (node: string) => {
    const own = changes.get(node) ?? [];
    return [
      !earlier.has(node),
      own.length === 0,
      own.every(({ kind }) => kind === "drift"),
      !!oldFailures.get(node)?.size,
      own.every((step) => step.restarts.length === 0 && !runsAction(step, draft?.checks ?? [])),
    ].reduce((sum, isWorse) => 2 * sum + Number(isWorse), 0);
  };
  const ranks = new Map(targeted.map((node) => [node, rank(node)]));
  const countOld = (node: string) => oldFailureCounts.get(node) ?? 0;
  return rendezvous(plan.name, targeted)
    .sort((a, b) => ranks.get(a)! - ranks.get(b)! || countOld(a) - countOld(b));
}

/** The unchanged checks that would fail even without the change, according to the dry run. */
export function findOldFailures(
  { plan: { versions: { stage }, change }, draft, steps, results }: SchedulePreview,
): ChecksByMember {
  const introduced = [...change.differences ?? [], ...steps.filter((step) => step.introduced)];
  const changed = new Set(introduced.map(({ check }) => check));
  const byMember = Map.groupBy(steps, ({ node }) => node);
  const found = new Map<string, Set<string>>();
  for (const node of results.keys()) {
    if (stage?.nodes.includes(node)) continue;
    const failing = (byMember.get(node) ?? [])
      .filter(({ kind, introduced }) => !introduced && ["failing", "impossible"].includes(kind))
      .map(({ check }) => check);
    const waiting = findWaiting(draft!.checks, failing, { inGroups: false }).keys();
    const unchanged = waiting.filter((check) => !changed.has(check));
    found.set(node, new Set([...failing, ...unchanged]));
  }
  // The members of an interrupted stage have no result of the old version, so use the others' failures.
  const anywhere = new Set(found.values().flatMap((checks) => checks));
  for (const node of stage?.nodes ?? []) found.set(node, anywhere);
  return found;
}
