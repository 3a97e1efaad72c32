/**
 * The order in which `gcheck rollback` restores schedules.
 *
 * A file puts a backend before its clients, so the reverse order passes only through states that have worked.
 * Schedules that had to change together, for a new password or a moved port, have no such state between them.
 * They keep the order of the file, in which each one finds what it needs.
 * @module
 */
import { type Deployment, findStepIndex, listTiedSteps } from "./record.ts";
import type { RollbackGoal } from "./rollback_choice.ts";

/** Sorts by the newest deployed file that has most of these schedules. `all` has the newest first. */
export function sortByFile<T extends { readonly schedule: string }>(
  all: readonly Deployment[],
  items: readonly T[],
): T[] {
  const countListed = (deployment: Deployment) =>
    items.filter(({ schedule }) => findStepIndex(deployment, schedule) >= 0).length;
  const [file] = all.filter(({ isRollback }) => !isRollback)
    .sort((a, b) => countListed(b) - countListed(a));
  if (file === undefined) return [...items];
  return items.toSorted((a, b) =>
    findStepIndex(file, a.schedule) - findStepIndex(file, b.schedule)
  );
}

/** Sorts the goals of a rollback. A return to versions that an earlier rollback has left is ordered like a deploy. */
export function orderGoals(
  all: readonly Deployment[],
  goals: readonly RollbackGoal[],
): RollbackGoal[] {
  const inFile = sortByFile(all, goals);
  if (goals.every(({ later, isForward }) => isForward || later.length === 0)) return inFile;
  const takenBack = new Set(
    goals.flatMap(({ later }) => later.flatMap((it) => it.deployment ?? [])),
  );
  const ordered = new Set<RollbackGoal>();
  for (const last of inFile.toReversed()) {
    const tied = listTied([...takenBack], last.schedule);
    for (const goal of inFile) if (tied.has(goal.schedule)) ordered.add(goal);
  }
  return [...ordered];
}

/** A schedule, and those that these deployments had to change together with it. */
function listTied(deployments: readonly Deployment[], schedule: string): Set<string> {
  const tied = new Set([schedule]);
  // The loop also visits the names that it adds.
  for (const name of tied) {
    for (const deployment of deployments) {
      for (const step of listTiedSteps(deployment, name)) tied.add(step.schedule);
    }
  }
  return tied;
}
