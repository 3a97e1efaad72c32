/**
 * Reads which packages are on hold: apt's holds, dnf's version locks, and zypper's locks.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import type { InstalledPackage } from "../probes/package_managers.ts";
import { isExcluded } from "./exclusion.ts";
import { PACKAGE_PATTERN_SYNTAX } from "./pattern.ts";
import { packageManager } from "./registry.ts";

/** Selects the packages that are held at their installed version. Rejects with `HostError`. */
export async function findHeld(
  packages: readonly InstalledPackage[],
  context: ProbeContext,
): Promise<InstalledPackage[]> {
  const { name, holds } = await packageManager(context);
  if (holds === undefined) {
    throw new HostError(`"hold" needs apt, dnf or zypper, but this host has ${name}`);
  }
  const lines = await holds(context);
  return packages.filter((each) => lines.some((line) => isHeldBy(line, each)));
}

function isHeldBy(line: string, { name, architecture, version }: InstalledPackage): boolean {
  const [held = "", heldVersion] = line.split(" ");
  if (heldVersion !== undefined && heldVersion.replace(/^0:/, "") !== version) return false;
  if (held === name || held === `${name}:${architecture}`) return true;
  return held.includes("*") && PACKAGE_PATTERN_SYNTAX.test(held) && isExcluded(name, [held]);
}
