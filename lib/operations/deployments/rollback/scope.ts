/**
 * What the rollback of a stage restores, what it leaves to the old version, and what stays. All functions are
 * pure. `old` are the checks that the member runs after the rollback, with its values filled in.
 * @module
 */
import { isWithin } from "../../../base/paths.ts";
import { formatDownCommand } from "../../../checks/probes/compose/spec.ts";
import { findServiceTraits, findUnit, hasRestartAction } from "../../../checks/repairs/restarts.ts";
import {
  findManagedPath,
  findRepair,
  followingAction,
  keepsAbsent,
  listSubjects,
} from "../../../checks/repairs/traits.ts";
import { findChangeGroups } from "../../../model/change_groups.ts";
import { hiddenCommand } from "../../../model/passwords.ts";
import type { Check } from "../../../model/check.ts";
import type { RecordedService } from "../../../checks/runner/change/states.ts";
import type { RollbackEntry } from "./log.ts";

/**
 * Whether the rollback restores the files of an entry. New files stay unless a service reads them, since they
 * may hold data by now. So do the files of a service that had not run before: it has no old state.
 */
export function mustRestore(entry: RollbackEntry, old: readonly Check[]): boolean {
  const { changed: { replaced = [], added = [] } = {}, services, path, isFolder } = entry;
  if (replaced.length + added.length === 0 || path === undefined) return false;
  if (services.length > 0) {
    return services.some(({ wasDown, unit }) => !wasDown || old.some((it) => isAbout(it, unit)));
  }
  return replaced.length > 0 || (isFolder && !added.some((each) => isWithin(path, each)));
}

/**
 * Whether the repair of a check outlasts a rollback: it changes something other than a file or a service, such as
 * a package, or it runs an action that the rollback does not run again, such as a migration.
 */
export function isIrreversible(check: Check, old: readonly Check[]): boolean {
  if (findServiceTraits(check) !== undefined) return false;
  const path = findManagedPath(check)?.path;
  if (path === undefined) return findRepair(check) !== undefined || !!followingAction(check);
  const isRepeated = hasRestartAction(check) || listOldActions({ path }, old).length > 0;
  return !!followingAction(check) && !isRepeated;
}

/** The old checks whose actions must follow the restore of an entry. A detached one may be a reboot. */
export function listOldActions(
  { path }: Pick<RollbackEntry, "path">,
  old: readonly Check[],
): Check[] {
  return listManagers(path, old).filter((check) => followingAction(check) && !check.detach);
}

/** The old checks of an entry's path that a service subscribes to. */
export function listOldSubscribed({ path }: RollbackEntry, old: readonly Check[]): Check[] {
  return listManagers(path, old).filter(({ isFollowed }) => isFollowed);
}

/** The services that must load the restored files. A restart also covers a reload. */
export function listServices(restored: readonly RollbackEntry[]): RecordedService[] {
  const byUnit = Map.groupBy(restored.flatMap(({ services }) => services), ({ unit }) => unit);
  return Array.from(
    byUnit.values(),
    (same) => same.find((it) => it.verb === "restart") ?? same[0]!,
  );
}

/**
 * An old check whose change would make a service load its files. The old version then restarts it, once, and
 * with its drain, its concurrency limit and its `validate`.
 */
export function findSubscribed(
  { unit, verb }: RecordedService,
  restored: readonly RollbackEntry[],
  old: readonly Check[],
): Check | undefined {
  const verbs = findChangeGroups(old).flatMap(({ services }) => [...services])
    .find(([name]) => old.some((check) => check.name === name && isAbout(check, unit)))?.[1];
  const fits = ({ name }: Check) => [verb, "restart"].includes(verbs?.get(name)!);
  const unconditional = old.filter(({ onlyIf, skip }) => !onlyIf && !skip);
  return restored.flatMap((entry) => listOldSubscribed(entry, old)).find(fits) ??
    unconditional.find(({ name }) => verbs?.get(name) === verb) ?? unconditional.find(fits);
}

/**
 * Describes what stays of an entry; undefined if nothing does. `repaired` are the old checks that have been
 * repaired since. `hasFiles` says whether files that were not restored still differ.
 */
export function describeLasting(
  entry: RollbackEntry,
  { old, repaired, hasFiles }: {
    old: readonly Check[];
    repaired: readonly Check[];
    hasFiles: boolean;
  },
): string | undefined {
  const { check, path, writes, lasting, action, restart } = entry;
  const oldActions = listOldActions(entry, old);
  const isRepeated = oldActions.length > 0
    ? mustRestore(entry, old) || oldActions.some((each) => repaired.includes(each))
    : restart !== undefined && (entry.hasActed || mustRestore(entry, old));
  const isRedone = isRepeated ||
    repaired.some((each) => each.name === check && followingAction(each));
  const stays = action !== undefined && !isRedone && mayHaveActed(entry);
  const run = stays ? `run: ${hiddenCommand(action)}` : "";
  if (isReinstated(entry, repaired)) return run || undefined;
  const words = [hasFiles && writes, lasting, run].filter(Boolean).join(", ");
  if (words === "") return undefined;
  if (path === undefined) return words + describeReversal(entry, repaired);
  return words === run ? `the file is restored, but not the effect of its action: ${run}` : words;
}

/** Whether the action of an entry may have run. Only the change of a service announces each start of an action. */
function mayHaveActed({ hasActed, isRefused, services, changed }: RollbackEntry): boolean {
  if (hasActed || changed === undefined) return true;
  const hasWritten = changed.replaced.length + changed.added.length > 0;
  return hasWritten || (!isRefused && services.length === 0);
}

/** The Compose projects that the stage may have started, and that the old version lacks. No rollback stops them. */
export function listNewProjects(
  entries: readonly RollbackEntry[],
  old: readonly Check[],
): RecordedService[] {
  return listServices(entries).filter(({ project, wasDown, unit }) =>
    project && wasDown && !old.some((check) => isAbout(check, unit))
  );
}

/** Says that such a project still runs, and how to remove it. */
export function describeNewProject({ unit, project }: RecordedService): string {
  return `the containers of ${unit} still run; to remove them, run: ${formatDownCommand(project!)}`;
}

/** Whether the old version has put back exactly what it had, as by the downgrade of a package. */
function isReinstated({ subjects, removes }: RollbackEntry, repaired: readonly Check[]): boolean {
  const exact = repaired.filter((it) => findRepair(it)?.isExact?.(it.fields)).flatMap(listSubjects);
  return !removes && subjects.length > 0 && subjects.every((each) => exact.includes(each));
}

/** The remark that the old version has changed the same user or package again, such as a removed user. */
function describeReversal(
  { subjects, removes }: RollbackEntry,
  repaired: readonly Check[],
): string {
  for (const check of repaired) {
    const subject = listSubjects(check).find((each) => subjects.includes(each));
    if (subject === undefined) continue;
    const verb = keepsAbsent(check) ? "removed" : removes ? "added back" : "changed";
    return `; but then check ${JSON.stringify(check.name)} of the old version ${verb} ${subject}`;
  }
  return "";
}

function listManagers(path: string | undefined, old: readonly Check[]): Check[] {
  return old.filter((check) =>
    path !== undefined && !check.skip && findManagedPath(check)?.path === path
  );
}

function isAbout(check: Check, unit: string): boolean {
  return findUnit(check) === unit;
}
