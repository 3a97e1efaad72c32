/**
 * Protects the files that another schedule of the same fleet file takes over. Until that schedule is deployed,
 * no check would name them, and a `purge` would remove them.
 * @module
 */
import type { Check } from "../../model/check.ts";
import { purges } from "../left_behind.ts";
import type { Plan } from "../commands/schedules/schedule_plan.ts";
import { findNamedPath, toPlaceholder } from "../../checks/rewrites.ts";
import { isPurging } from "../../checks/repairs/traits.ts";
import type { Target } from "../../model/target.ts";

/** Placeholder checks for the files of later schedules, to add to a new version that drops or purges them. */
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

/** Whether a stored check is such a placeholder. It stays if its schedule has passed and the later one has failed. */
export function isPlaceholder({ name, skip }: Check): boolean {
  return !!skip && /^file \d+ moves to /.test(name);
}

/** A file that an earlier schedule names by the time that a `purge` runs, but not yet in the dry run. */
export interface AdoptedFile {
  readonly placeholder: Check;
  /** The members that keep it. A schedule that purges the directory too counts only on its own members. */
  readonly target: Target;
}

/** The files that the new versions of `earlier` schedules keep from the `purge` of this one. */
export function listAdoptedFiles({ next }: Plan, earlier: readonly Plan[]): AdoptedFile[] {
  const purging = next.present?.checks.filter(isPurging) ?? [];
  if (purging.length === 0) return [];
  const adopted: AdoptedFile[] = [];
  for (const { name: schedule, versions, next: { present: wanted } } of earlier) {
    if (wanted === undefined || wanted === versions.present) continue;
    const theirPurging = wanted.checks.filter(isPurging);
    for (const check of wanted.checks) {
      const path = findNamedPath(check);
      const purge = path === undefined ? undefined : purging.find((it) => purges(it, path));
      if (purge === undefined) continue;
      const name = `file ${adopted.length + 1} belongs to ${schedule}`.slice(0, 60);
      const purgesToo = theirPurging.some((it) => findNamedPath(it) === findNamedPath(purge));
      adopted.push({
        placeholder: toPlaceholder(check, name),
        target: purgesToo ? wanted.target : {},
      });
    }
  }
  return adopted;
}
