/**
 * Finds the packages that the schedules of this member require.
 * @module
 */
import type { PackageRequirement, RequiredPackages } from "../probe_context.ts";
import type { PurgeAccess } from "../purge_scope.ts";
import { findType } from "../registry.ts";
import { fillPlainFields } from "../variables/node.ts";
import type { Check } from "../../model/check.ts";
import { UNSYNCED_SCHEDULES } from "../../model/start_phase.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";

/** Reads the schedules, and runs no check. So a check counts even if its `only_if` has a check that fails. */
export function findRequiredPackages(
  { listSchedules, values }: PurgeAccess,
  self: TargetedMember,
): RequiredPackages {
  const schedules = listSchedules()?.filter(({ isTargeted }) => isTargeted);
  if (schedules === undefined) {
    return { found: [], uncertainty: UNSYNCED_SCHEDULES, isUnsynced: true };
  }
  const found: PackageRequirement[] = [];
  for (const { name: schedule, checks } of schedules) {
    for (const check of checks) {
      const requiresPackages = findType(check)?.requiresPackages;
      if (requiresPackages === undefined) continue;
      const chain = listWithDependencies(check, checks);
      if (chain.some((each) => isSkipped(each, self))) continue;
      const { fields } = fillPlainFields(check, values());
      if (!requiresPackages(fields)) continue;
      const isUnfilled = JSON.stringify(fields.version ?? "").includes("{{");
      const version = isUnfilled ? undefined : fields.version;
      const isConditional = chain.some(({ onlyIf }) => onlyIf?.type === "check");
      found.push({ schedule, name: fields.name!, version, isConditional });
    }
  }
  const unreadable = schedules.find(({ isUnreadable }) => isUnreadable);
  return {
    found,
    uncertainty: unreadable && `this member cannot read schedule ${unreadable.name}`,
  };
}

/** A check, and all checks whose skip would skip it too. */
function listWithDependencies(check: Check, all: readonly Check[]): Check[] {
  const chain = new Set([check]);
  for (const { dependsOn = [], ignoresSkips } of chain) {
    if (ignoresSkips) continue;
    for (const each of all) if (dependsOn.includes(each.name)) chain.add(each);
  }
  return [...chain];
}

function isSkipped({ skip, onlyIf }: Check, self: TargetedMember): boolean {
  return skip === true || (onlyIf?.type === "target" && !matchesTarget(onlyIf.target, self));
}
