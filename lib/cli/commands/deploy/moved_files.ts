/**
 * Protects the files that a later schedule of the same fleet file takes over. Until that schedule is deployed,
 * no check would name them, and a `purge` would remove them.
 * @module
 */
import type { Check } from "../../../model/check.ts";
import { purges } from "../../left_behind.ts";
import type { Plan } from "../schedules/schedule_plan.ts";

/**
 * Placeholder checks for such files, to add to a new version that drops or purges them. A role with no
 * file that matches its `purge` pattern purges nothing. The placeholders have `absent`, so that they do
 * not count as matching files for that rule.
 */
export function listPlaceholders(plan: Plan, later: readonly Plan[]): Check[] {
  const { versions: { present, stage }, next, remaining = [] } = plan;
  if (next.present === undefined || next.present === present) return [];
  const own = next.present.checks;
  const before = [...present?.checks ?? [], ...stage?.definition.checks ?? []];
  const purging = remaining.flatMap(({ checks }) => checks).filter((it) => "purge" in it.fields);
  const names = (checks: readonly Check[], path: string) =>
    checks.some(({ fields }) => fields.path === path);
  const placeholders: Check[] = [];
  for (const { name: schedule, versions, next: { present: wanted } } of later) {
    for (const { fields: { path }, templates, actionTimeoutMs } of wanted?.checks ?? []) {
      if (typeof path !== "string") continue;
      const isAtRisk = (names(before, path) ? purging : own).some((it) => purges(it, path));
      const isNamed = [own, versions.present?.checks ?? [], placeholders]
        .some((checks) => names(checks, path));
      if (!isAtRisk || isNamed) continue;
      placeholders.push({
        name: `file ${placeholders.length + 1} moves to ${schedule}`.slice(0, 60),
        type: "file_exists",
        fields: { path, absent: true },
        actionTimeoutMs,
        skip: true,
        ...templates?.includes("path") && { templates: ["path"] },
      });
    }
  }
  return placeholders;
}
