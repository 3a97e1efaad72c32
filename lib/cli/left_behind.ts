/**
 * Finds what stays on the hosts when no check manages it any more. Nothing rolls back the repairs of a
 * removed check, or the repairs on a member that leaves a target.
 * @module
 */
import { listSome } from "../base/lists.ts";
import { basename, dirname, join } from "@std/path";
import { findRepair, isPurging, keepsAbsent, listSubjects } from "../checks/repairs/traits.ts";
import type { Check } from "../model/check.ts";
import { withoutMemberValues } from "../model/member_values.ts";
import { matchesPattern } from "../model/node_patterns.ts";
import type { Target } from "../model/target.ts";
import { isTargeted } from "../model/views/member_selection.ts";
import { foldNames, sortNames } from "../model/views/name_list.ts";
import type { MemberInfo } from "../model/views/read_model.ts";
import type { LeftBehindRecord } from "../model/views/records/plan_records.ts";

/** Without `-v`, a warning lists at most this many items. */
const NAMED_LEFTOVERS_MAX = 10;

/** A schedule, as far as it decides what is managed on a member. */
export interface TargetedChecks {
  readonly target: Target;
  readonly checks: readonly Check[];
}

/** The items, such as files, that the checks `before` create, and that no check of `after` manages. */
export function listLeftBehind(
  before: readonly Check[],
  after: readonly Check[],
): LeftBehindRecord[] {
  if (before.length === 0) return [];
  const kept = new Set(after.flatMap(listSubjects));
  const purging = after.filter(isPurging);
  const left = new Map(
    // A check that ensures that something is absent has created nothing.
    before.filter((check) => !keepsAbsent(check)).flatMap((check) =>
      listSubjects(check).filter((subject) =>
        !kept.has(subject) && !purging.some((other) => purges(other, subject))
      )
        .map((subject) => [subject, check.name] as const)
    ),
  );
  return Array.from(left, ([subject, check]) => ({ check, subject: withoutMemberValues(subject) }));
}

/** Whether the `purge` of a check removes a path that no check manages. */
export function purges(check: Check, path: string): boolean {
  const { purge = [], path: directory } = check.fields;
  return [purge].flat().some((pattern) => matchesPattern(String(pattern), basename(path))) &&
    !check.skip && findRepair(check) !== undefined &&
    join(String(directory), ".") === dirname(path);
}

/** What `checks` leave behind on the `leaving` members, except what a `remaining` schedule manages there. */
export function listLeftOnMembers(
  checks: readonly Check[],
  leaving: readonly MemberInfo[],
  remaining: readonly TargetedChecks[],
): LeftBehindRecord[] {
  const all = leaving.flatMap((member) => {
    const after = remaining.filter(({ target }) => isTargeted(member, target));
    return listLeftBehind(checks, after.flatMap((each) => each.checks))
      .map((left) => ({ left, node: member.name }));
  });
  return Array.from(
    Map.groupBy(all, ({ left }) => left.subject).values(),
    (same) => ({ ...same[0]!.left, nodes: sortNames(same.map(({ node }) => node)) }),
  );
}

/** The warnings about what a schedule leaves behind: one for each set of members. */
export function describeLeftBehind(
  schedule: string,
  left: readonly LeftBehindRecord[],
  { verbose = false }: { readonly verbose?: boolean | undefined },
): string[] {
  const byMembers = Map.groupBy(left, ({ nodes = [] }) => foldNames(nodes).join(", "));
  return Array.from(byMembers, ([members, all]) => {
    const subjects = all.map(({ subject, check }) => `${subject} (check ${check})`);
    const named = listSome(subjects, verbose ? Infinity : NAMED_LEFTOVERS_MAX, { hint: " (-v)" });
    const head = members && `no longer runs on ${members}, and so `;
    return `schedule ${schedule} ${head}no longer manages ${named}; what its repairs ` +
      "have created stays on the members: remove it with a check, or by hand";
  });
}
