/**
 * Finds the _groups_ of checks that are repaired as one change: services with `reload_after` or
 * `restart_after`, and the checks that they subscribe to ("follow" in the code). Services that subscribe to
 * the same check are in one group.
 * @module
 */
import type { Check } from "./check.ts";
import { dependencyOrder, listAwaited } from "./dependencies.ts";
import { isPattern, matchesPattern } from "./node_patterns.ts";

/** What a service does after a change, the stronger one first. */
export const VERBS = ["restart", "reload"] as const;

/** One of `VERBS`. */
export type Verb = typeof VERBS[number];

/** One group. */
export interface ChangeGroup {
  /**
   * By the name of a service's check: whether it reloads or restarts after each check that it subscribes to.
   */
  readonly services: ReadonlyMap<string, ReadonlyMap<string, Verb>>;
  /** The names of the services and of the checks that they subscribe to, in the order of the file. */
  readonly members: ReadonlySet<string>;
}

/** The names and patterns in `reload_after` or `restart_after`. */
export function listPatterns({ fields }: Pick<Check, "fields">, verb: Verb): string[] {
  return [fields[`${verb}_after`] ?? []].flat().filter((each) => typeof each === "string");
}

/** Whether a check has `reload_after` or `restart_after`. */
export function isSubscriber(check: Pick<Check, "fields">): boolean {
  return VERBS.some((verb) => `${verb}_after` in check.fields);
}

/**
 * Whether a name or a pattern matches a check. A pattern that equals the name of a check is taken literally.
 */
export function namesCheck(pattern: string, name: string, names: ReadonlySet<string>): boolean {
  return pattern === name ||
    (isPattern(pattern) && !names.has(pattern) && matchesPattern(pattern, name));
}

const GROUPS = new WeakMap<readonly Check[], readonly ChangeGroup[]>();

/** The groups among the checks of a file. */
export function findChangeGroups(checks: readonly Check[]): readonly ChangeGroup[] {
  const groups = GROUPS.get(checks) ?? makeGroups(checks);
  GROUPS.set(checks, groups);
  return groups;
}

function makeGroups(checks: readonly Check[]): ChangeGroup[] {
  const candidates = checks.filter(({ isFollowed }) => isFollowed);
  if (candidates.length === 0) return [];
  const names = new Set(checks.map(({ name }) => name));
  let groups: ChangeGroup[] = [];
  for (const service of checks.filter(isSubscriber)) {
    const followed = new Map(candidates.flatMap(({ name }) => {
      const verb = VERBS.find((verb) =>
        listPatterns(service, verb).some((pattern) => namesCheck(pattern, name, names))
      );
      return verb ? [[name, verb] as const] : [];
    }));
    if (followed.size === 0) continue;
    const joined = groups.filter(({ members }) => !members.isDisjointFrom(followed));
    const isMember = (name: string) =>
      name === service.name || followed.has(name) ||
      joined.some(({ members }) => members.has(name));
    groups = [...groups.filter((each) => !joined.includes(each)), {
      services: new Map([...joined.flatMap((each) => [...each.services]), [
        service.name,
        followed,
      ]]),
      members: new Set(names.values().filter(isMember)),
    }];
  }
  return groups;
}

/**
 * Rewrites the dependencies for a run. Within a group, `depends_on` only sets the order, and the services
 * come last. So a service is checked even if one of its files fails.
 */
export function withChangeOrder(checks: readonly Check[]): readonly Check[] {
  const groups = findChangeGroups(checks);
  if (groups.length === 0) return checks;
  return checks.map((check) => {
    const group = groups.find(({ members }) => members.has(check.name));
    if (group === undefined) return check;
    const { members, services } = group;
    const before = services.has(check.name)
      ? [...listAwaited(check), ...[...members].filter((name) => !services.has(name))]
      : listAwaited(check).filter((name) => !services.has(name));
    const dependsOn = check.dependsOn?.filter((name) => !members.has(name)) ?? [];
    return { ...check, dependsOn, after: before.filter((name) => !dependsOn.includes(name)) };
  });
}

/** Finds a dependency cycle, in which a group counts as one check; undefined if there is none. */
export function findGroupCycle(checks: readonly Check[]): readonly string[] | undefined {
  const groups = findChangeGroups(checks);
  if (groups.length === 0) return undefined;
  const nodeOf = (name: string) =>
    groups.find(({ members }) => members.has(name))?.services.keys().next().value ?? name;
  const nodes = Array.from(Map.groupBy(checks, ({ name }) => nodeOf(name)), ([name, same]) => ({
    name,
    dependsOn: same.flatMap(listAwaited).map(nodeOf).filter((other) => other !== name),
  }));
  return dependencyOrder(nodes).cycle;
}

/**
 * Maps each check that must wait while the `open` checks are undecided to one check that it waits for. A
 * member of a group waits for all other members, unless `inGroups` is false.
 */
export function findWaiting(
  checks: readonly Check[],
  open: Iterable<string>,
  { inGroups = true } = {},
): Map<string, string> {
  const reached = new Set(open);
  const waiting = new Map<string, string>();
  if (reached.size === 0) return waiting;
  const edges = withChangeOrder(checks).flatMap((check) =>
    (inGroups ? listAwaited(check) : check.dependsOn ?? []).map((on) => ({ on, name: check.name }))
  );
  const dependents = Map.groupBy(edges, ({ on }) => on);
  const groups = inGroups ? findChangeGroups(checks) : [];
  // The loop also visits the names that it adds.
  for (const on of reached) {
    const others = groups.find(({ members }) => members.has(on))?.members ?? [];
    for (const name of [...others, ...dependents.get(on)?.map(({ name }) => name) ?? []]) {
      if (reached.has(name)) continue;
      reached.add(name);
      waiting.set(name, on);
    }
  }
  return waiting;
}
