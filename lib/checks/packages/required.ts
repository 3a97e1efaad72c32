/**
 * The installed packages that the schedules of a member require. An upgrade removes none of them, and warns if
 * it takes one past its declared version.
 * @module
 */
import { HostError, ignoreHostError } from "../../base/errors.ts";
import { UnsyncedError } from "../../model/start_phase.ts";
import type { PackageRequirement, ProbeContext } from "../probe_context.ts";
import { type InstalledPackage, installedPackages } from "../probes/package_managers.ts";
import { hasWildcards, PACKAGE_NAMES } from "../probes/package_names.ts";
import { VERSION, withVersion } from "../probes/wanted_version.ts";
import { findAutomatic } from "./marks.ts";

/** One name of a requirement, with the installed packages that it matches. */
interface MatchedName extends PackageRequirement {
  readonly isPattern: boolean;
  readonly manager: string;
  readonly packages: readonly InstalledPackage[];
}

/**
 * The names of the packages that must stay. Rejects with `HostError`, also if unneeded packages are to be removed
 * while some schedules are unknown.
 */
export async function listKeptPackages(
  { autoremoves }: { readonly autoremoves: boolean },
  context: ProbeContext,
): Promise<string[]> {
  const { found = [], uncertainty, isUnsynced } = context.findRequiredPackages?.() ?? {};
  if (autoremoves && uncertainty !== undefined) {
    const reason = `cannot tell which packages are unneeded: ${uncertainty}`;
    throw isUnsynced ? new UnsyncedError(reason) : new HostError(reason);
  }
  const kept = new Set<string>();
  for (const { isPattern, packages } of await matchNames(found, context)) {
    // One match that stays anyway is enough: `linux-image-*` must not keep every old kernel.
    if (isPattern && (await findAutomatic(packages, context)).length < packages.length) continue;
    for (const { name } of packages) kept.add(name);
  }
  return [...kept].sort();
}

/**
 * Warns of the pending updates that go past a declared version. `listUpdates` gives the next version by package.
 * Rejects with `HostError`.
 */
export async function warnOfPendingVersions(
  listUpdates: () => Promise<ReadonlyMap<string, string>>,
  context: ProbeContext,
): Promise<string[]> {
  const pinned = await matchPinned(context);
  if (pinned.length === 0) return [];
  const updates = await listUpdates();
  const warnings = new Set<string>();
  for (const match of pinned) {
    for (const each of match.packages) {
      const version = updates.get(`${each.name}:${each.architecture}`) ?? updates.get(each.name);
      if (version === undefined || await violates(each, match, context)) continue;
      if (!await violates({ ...each, version }, match, context)) continue;
      const change = `${each.name} would be upgraded to ${version}`;
      warnings.add(
        `warning: ${change}, but ${
          describePin(match)
        }; to keep it, use "hold: true" with "repair: true"`,
      );
    }
  }
  return [...warnings];
}

/** Warns of the installed packages that do not have their declared version. Rejects with `HostError`. */
export async function warnOfInstalledVersions(context: ProbeContext): Promise<string[]> {
  const warnings = new Set<string>();
  for (const match of await matchPinned(context)) {
    if (match.isConditional) continue;
    // Of several versions of one package, such as kernels, one is enough.
    for (const [name, same] of Map.groupBy(match.packages, ({ name }) => name)) {
      const verdicts = await Promise.all(same.map((each) => violates(each, match, context)));
      if (verdicts.includes(false)) continue;
      warnings.add(`warning: ${name} is now ${same.at(-1)!.version}, but ${describePin(match)}`);
    }
  }
  return [...warnings];
}

function describePin({ schedule, version }: MatchedName): string {
  return `schedule ${schedule} expects ${VERSION.read(version!).expected}`;
}

/** A version that cannot be compared is the error of its own check, and must not stop an upgrade. */
async function violates(
  candidate: InstalledPackage,
  { version, manager }: MatchedName,
  context: ProbeContext,
): Promise<boolean> {
  const fitting = withVersion([candidate], VERSION.read(version!), manager, context);
  return (await ignoreHostError(fitting))?.length === 0;
}

function matchPinned(context: ProbeContext): Promise<MatchedName[]> {
  const { found = [] } = context.findRequiredPackages?.() ?? {};
  return matchNames(found.filter(({ version }) => version !== undefined), context);
}

async function matchNames(
  requirements: readonly PackageRequirement[],
  context: ProbeContext,
): Promise<MatchedName[]> {
  if (requirements.length === 0) return [];
  const { manager, packages } = await installedPackages(context);
  return requirements.flatMap((requirement) =>
    PACKAGE_NAMES.read(requirement.name).map((name) => ({
      ...requirement,
      manager,
      isPattern: hasWildcards(name.text),
      packages: packages.filter((each) => name.matches(each, manager)),
    }))
  );
}
