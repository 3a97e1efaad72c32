/**
 * Validates `reload_after` and `restart_after`, and marks the checks that a service subscribes to with them.
 * @module
 */
import { nearWord } from "../../../base/near_word.ts";
import { quote } from "../../../base/quote.ts";
import {
  findChangeGroups,
  findGroupCycle,
  isSubscriber,
  listPatterns,
  namesCheck,
  VERBS,
} from "../../../model/change_groups.ts";
import type { Check } from "../../../model/check.ts";
import { isPattern } from "../../../model/node_patterns.ts";
import { canMatch } from "../common.ts";
import type { FieldProblem } from "../../fields/fields.ts";
import { findType } from "../../registry.ts";
import { findRepair, managesPartOf } from "../../repairs/traits.ts";
import { listWriting, readManaged } from "./service_files.ts";

/** An error in a field of a check. */
export interface SubscriptionProblem extends FieldProblem {
  readonly check: string;
}

/**
 * Sets `isFollowed` on the checks that a service subscribes to. Patterns skip checks that allow no subscription.
 */
export function markSubscribed(written: readonly Check[]): readonly Check[] {
  const checks = written.map((check) => withOwnFiles(check, written));
  const patterns = checks.flatMap((check) => VERBS.flatMap((verb) => listPatterns(check, verb)));
  if (patterns.length === 0) return checks;
  const names = new Set(checks.map(({ name }) => name));
  return checks.map((check) =>
    !findObstacle(check) && patterns.some((pattern) => namesCheck(pattern, check.name, names))
      ? { ...check, isFollowed: true }
      : check
  );
}

/** Adds the checks that manage the files of a service, such as a Compose file, to its `reload_after`. */
function withOwnFiles(service: Check, checks: readonly Check[]): Check {
  const paths = findRepair(service)?.listOwnFiles?.(service.fields) ?? [];
  if (paths.length === 0) return service;
  const named = listPatterns(service, "reload");
  const added = checks.filter((check) =>
    !named.includes(check.name) && !findObstacle(check) &&
    paths.some((path) => managesPartOf(check, path))
  ).map(({ name }) => name);
  if (added.length === 0) return service;
  return { ...service, fields: { ...service.fields, reload_after: [...named, ...added] } };
}

/**
 * Adds the checks of the files that a service mounts alone to its `restart_after`. A write replaces such a file, and
 * the running container keeps the old one, so no action can reload it. A check that cannot be a part of the change is
 * left out. `whole` are the same checks with the contents of their files.
 */
export async function subscribeMounted(
  given: readonly Check[],
  whole: readonly Check[],
): Promise<Check[]> {
  let checks = [...given];
  const read = (path: string) => readManaged(whole, path);
  const names = new Set(given.map(({ name }) => name));
  for (const [index, service] of given.entries()) {
    if (service.action === undefined) continue;
    const paths = await findRepair(service)?.listMountedFiles?.(service.fields, read) ?? [];
    for (const file of paths.flatMap((path) => listWriting(whole, path))) {
      const named = listPatterns(checks[index]!, "restart");
      if (findObstacle(file) || file.serial || file.detach) continue;
      if (named.some((pattern) => namesCheck(pattern, file.name, names))) continue;
      const fields = { ...service.fields, restart_after: [...named, file.name] };
      const next = checks.with(index, { ...service, fields })
        .map((check) => check.name === file.name ? { ...check, isFollowed: true as const } : check);
      if (findGroupCycle(next) === undefined) checks = next;
    }
  }
  return checks;
}

/** Validates the checks that `markSubscribed` has returned. See `expandDependencies` for `unmade`. */
export function findSubscriptionProblems(
  checks: readonly Check[],
  unmade: readonly string[],
): SubscriptionProblem[] {
  const byName = new Map(checks.map((check) => [check.name, check]));
  const names = new Set(byName.keys());
  const explain = (pattern: string): string | undefined => {
    const named = byName.get(pattern);
    if (named) {
      return named.isFollowed ? undefined : `names ${quote(pattern)}, which ${findObstacle(named)}`;
    }
    if (!isPattern(pattern)) {
      const nearest = nearWord(pattern, [...names]);
      const hint = nearest
        ? `the nearest is ${quote(nearest)}`
        : "expected the name of another check";
      return `names ${quote(pattern)}, but no check has that name; ${hint}`;
    }
    const matches = checks.some((each) => each.isFollowed && namesCheck(pattern, each.name, names));
    if (matches || unmade.some((other) => canMatch(pattern, other))) return undefined;
    return `has the pattern ${quote(pattern)}, which matches no check with a repair or an action`;
  };
  const unknown = checks.filter(isSubscriber).flatMap((check) =>
    VERBS.flatMap((verb) =>
      listPatterns(check, verb).flatMap((pattern) => explain(pattern) ?? [])
        .map((message) => ({ check: check.name, field: `${verb}_after`, message }))
    )
  );
  const apart = findChangeGroups(checks).flatMap(({ members }) => [...members]).flatMap((name) =>
    (["serial", "detach"] as const).filter((field) => byName.get(name)![field]).map((field) => ({
      check: name,
      field,
      message:
        "is not allowed with reload_after or restart_after, whose repairs run as one action; remove it",
    }))
  );
  return [...unknown, ...apart, ...findCycleProblem(checks) ?? []];
}

/** Returns why a service cannot subscribe to a check, or undefined if it can. */
function findObstacle(check: Check): string | undefined {
  if (isSubscriber(check)) {
    return "itself has reload_after or restart_after; name the checks that it lists";
  }
  if (findType(check)?.reboots?.(check.fields)) return "reboots the host";
  return check.action === undefined ? 'changes nothing; give it "repair: true"' : undefined;
}

function findCycleProblem(checks: readonly Check[]): [SubscriptionProblem] | undefined {
  const cycle = findGroupCycle(checks);
  const service = checks.find((check) => cycle?.includes(check.name) && isSubscriber(check));
  if (cycle === undefined || service === undefined) return undefined;
  const between = [...new Set(cycle)].filter((name) => name !== service.name).map(quote).join(", ");
  return [{
    check: service.name,
    field: `${VERBS.find((verb) => `${verb}_after` in service.fields)}_after`,
    message:
      `names checks that are repaired as one change, but ${between} would have to run both before and ` +
      "after that change; name it here too, or remove a dependency",
  }];
}
