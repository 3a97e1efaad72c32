/**
 * The checks of a batch that other checks depend on: whether they exist, and an order in which each
 * check comes after those that it depends on.
 * @module
 */
import type { Check } from "./check.ts";

/** The fields of a check that define its dependencies. */
export type Dependent = Pick<Check, "name" | "dependsOn" | "after">;

/** Checks in the order in which they can run. */
export interface DependencyOrder {
  /** The numbers of the checks, from 0; the order of the batch is kept where it can be. */
  readonly order: readonly number[];
  /** The checks of a dependency cycle. The first is repeated at the end. */
  readonly cycle?: readonly string[];
}

/** The names of the checks that run before a check. */
export function listAwaited({ dependsOn = [], after = [] }: Dependent): readonly string[] {
  return after.length === 0 ? dependsOn : [...dependsOn, ...after];
}

/** The names that a check waits for and that no check of the batch has. */
export function unknownDependencies(
  check: Dependent,
  names: ReadonlySet<string>,
): readonly string[] {
  return listAwaited(check).filter((name) => !names.has(name));
}

/** Sorts checks so that each comes after those that it depends on; unknown names are passed over. */
export function dependencyOrder(checks: readonly Dependent[]): DependencyOrder {
  if (checks.every((check) => listAwaited(check).length === 0)) {
    return { order: [...checks.keys()] };
  }
  const indexes = new Map(checks.map(({ name }, index) => [name, index]));
  const order = new Set<number>();
  /**
   * The current path of the depth-first search. Each check has an iterator over its remaining dependencies.
   */
  const path = new Map<number, Iterator<string>>();
  const steps: number[] = [];
  const enter = (index: number) => {
    path.set(index, listAwaited(checks[index]!)[Symbol.iterator]());
    steps.push(index);
  };
  for (const start of checks.keys()) {
    if (!order.has(start)) enter(start);
    while (steps.length > 0) {
      const index = steps.at(-1)!;
      const { done, value: name } = path.get(index)!.next();
      if (done) {
        path.delete(index);
        order.add(index);
        steps.pop();
        continue;
      }
      const next = indexes.get(name);
      if (next === undefined || order.has(next)) continue;
      if (path.has(next)) {
        const cycle = [...steps.slice(steps.indexOf(next)), next];
        return { order: [...order], cycle: cycle.map((each) => checks[each]?.name ?? "") };
      }
      enter(next);
    }
  }
  return { order: [...order] };
}

/** The reason of a check that is skipped for a dependency: `it depends on "a", which failed`. */
export function dependencyReason(name: string, how: string): string {
  return `it depends on ${JSON.stringify(name)}, which ${how}`;
}
