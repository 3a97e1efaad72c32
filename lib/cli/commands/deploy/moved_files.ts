/**
 * Protects the files that a later schedule of the same fleet file takes over. Until that schedule is deployed,
 * no check would name them, and a `purge` would remove them.
 * @module
 */
import type { Check } from "../../../model/check.ts";
import { purges } from "../../left_behind.ts";
import type { Plan } from "../schedules/schedule_plan.ts";
import { findNamedPath, toPlaceholder } from "../../../checks/rewrites.ts";
import { isPurging } from "../../../checks/repairs/traits.ts";

/** Placeholder checks for such files, to add to a new version that drops or purges them. */
export function listPlaceholders(plan: Plan, later: readonly Plan[]): Check[] {
  const { versions: { present, stage }, next, remaining = [] } = plan;
  if (next.present === undefined || next.present === present) return [];
  const own = next.present.checks;
  const before = [...present?.checks ?? [], ...stage?.definition.checks ?? []];
  const purging = remaining.flatMap(({ checks }) => checks).filter(isPurging);
  const ownPurging = own.filter(isPurging);
  if (purging.length + ownPurging.length === 0) return [];
  const names = (checks: readonly Check[], path: string) =>
    checks.some((check) => findNamedPath(check) === path);
  const placeholders: Check[] = [];
  for (const { name: schedule, versions, next: { present: wanted } } of later) {
    for (const check of wanted?.checks ?? []) {
      const path = findNamedPath(check);
      if (path === undefined) continue;
      const isAtRisk = (names(before, path) ? purging : ownPurging).some((it) => purges(it, path));
      if (!isAtRisk) continue;
      const isNamed = [own, versions.present?.checks ?? [], placeholders]
        .some((checks) => names(checks, path));
      if (isNamed) continue;
      const name = `file ${placeholders.length + 1} moves to ${schedule}`.slice(0, 60);
      placeholders.push(toPlaceholder(check, name));
    }
  }
  return placeholders;
}
