/**
 * Selects among the members that a daemon has listed.
 * @module
 */
import { isPattern } from "../node_patterns.ts";
import { matchesTarget, type Target } from "../target.ts";
import type { MemberInfo } from "./read_model.ts";

/** Whether a target names a member, as far as the daemon knows its tags and facts. */
export function isTargeted({ name, tags, facts = {} }: MemberInfo, target: Target): boolean {
  return matchesTarget(target, {
    name,
    tags: new Map(Object.entries(tags)),
    facts: new Map(Object.entries(facts)),
  });
}

/** The first name without wildcards that no member has. */
export function unknownName(
  { nodes = [] }: Target,
  members: readonly MemberInfo[],
): string | undefined {
  const names = new Set(members.map(({ name }) => name));
  return nodes.find((name) => !isPattern(name) && !names.has(name));
}
