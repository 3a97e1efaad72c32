/**
 * Reads which packages are on hold: apt's holds, dnf's version locks, and zypper's locks. A hold is independent of
 * an installation: it can outlast its package, or keep a package off the host.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import type { InstalledPackage, InstalledPackages } from "../probes/package_managers.ts";
import type { PackageName } from "../probes/package_names.ts";
import { isExcluded } from "./exclusion.ts";
import { PACKAGE_PATTERN_SYNTAX } from "./pattern.ts";
import { packageManager } from "./registry.ts";

/** The holds of a host. */
export interface PackageHolds {
  /** The name of the package manager. */
  readonly tool: string;
  /** The installed packages that are held at their installed version. */
  readonly held: readonly InstalledPackage[];
  /** The holds of a name that bind no installed version, by the names that the package manager gives them. */
  listUninstalled(name: PackageName): string[];
}

/** Reads the holds. Rejects with `HostError`. */
export async function readPackageHolds(
  { manager, packages }: Pick<InstalledPackages, "manager" | "packages">,
  context: ProbeContext,
): Promise<PackageHolds> {
  const { name: tool, holds } = await packageManager(context);
  if (holds === undefined) {
    throw new HostError(`"hold" needs apt, dnf or zypper, but this host has ${tool}`);
  }
  const lines = await holds(context);
  const held = packages.filter((each) => lines.some((line) => isHeldBy(line, each)));
  // apt names only the foreign architectures.
  const native = packages.find(({ name }) => name === "dpkg")?.architecture ?? "";
  const others = lines.filter((line) => !held.some((each) => isHeldBy(line, each))).map((line) => {
    const [label = "", version = ""] = line.split(" ");
    const [name = "", architecture = native] = label.split(":");
    return { label, name, architecture, version };
  });
  const listUninstalled = (name: PackageName) => [
    ...new Set(others.filter((each) => name.matches(each, manager)).map(({ label }) => label)),
  ];
  return { tool, held, listUninstalled };
}

function isHeldBy(line: string, { name, architecture, version }: InstalledPackage): boolean {
  const [held = "", heldVersion] = line.split(" ");
  if (heldVersion !== undefined && heldVersion.replace(/^0:/, "") !== version) return false;
  if (held === name || held === `${name}:${architecture}`) return true;
  return held.includes("*") && PACKAGE_PATTERN_SYNTAX.test(held) && isExcluded(name, [held]);
}
