/**
 * The marks by which a package manager knows that a package was installed only as a dependency.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import type { InstalledPackage } from "../probes/package_managers.ts";
import { nonBlankLines, programError } from "../probes/programs.ts";
import { runQuery } from "./manager.ts";
import { packageManager } from "./registry.ts";

/** For each manager, a script that prints the packages that are marked as automatically installed. */
const SCRIPTS: Readonly<Record<string, string>> = {
  apt: "apt-mark showauto",
  dnf: `all=$(dnf -q -C --disablerepo='*' repoquery --installed --qf '%{name} %{reason}\\n') || exit
    echo "$all" | sed -n -E 's/ ([Ww]eak.)?[Dd]ependency$//p'`,
  zypper: "[ ! -e /var/lib/zypp/AutoInstalled ] || cat /var/lib/zypp/AutoInstalled",
};

/** Selects the packages that are marked as automatically installed. Rejects with `HostError`. */
export async function findAutomatic(
  packages: readonly InstalledPackage[],
  context: ProbeContext,
): Promise<InstalledPackage[]> {
  if (packages.length === 0) return [];
  const { name: manager } = await packageManager(context);
  const script = SCRIPTS[manager];
  if (script === undefined) {
    throw new HostError(`"manual" needs apt, dnf or zypper, but this host has ${manager}`);
  }
  const output = await runQuery(script, [], context);
  if (output.code !== 0) throw programError(`${manager} cannot list its marks`, output);
  const marked = new Set(nonBlankLines(output.stdout));
  return packages.filter((each) =>
    marked.has(each.name) || marked.has(`${each.name}:${each.architecture}`)
  );
}
