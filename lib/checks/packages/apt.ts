/**
 * The package manager apt.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines } from "../probes/programs.ts";
import { APT_CHANGES, APT_SCOPE, KEEP_NEEDED, KERNELS } from "./apt_changes.ts";
import { describePins } from "./apt_pins.ts";
import { listFiles, repositoryOf } from "./lists.ts";
import {
  ask,
  captures,
  inScope,
  type PackageManager,
  readHolds,
  runQuery,
  type UpdateScope,
} from "./manager.ts";

/** Marks an index file that its repository offers, but that was not downloaded. */
const ABSENT = " (absent)";

/**
 * Prints the lists that the sources ask for, whether or not they were downloaded. apt downloads no empty
 * list, and often not that of the architecture `all`.
 */
const TARGETS_SCRIPT = `
  targets=$(apt-get indextargets --no-release-info --format '$(FILENAME) $(METAKEY) $(SITE) $(RELEASE)' \\
    'Created-By: Packages') || exit
  echo "$targets" | while read -r file key name; do
    set -- "$file"*
    mark=
    if [ ! -e "$1" ] && [ "\${key##*binary-all/}" = "$key" ]; then
      prefix=\${file%_"$(echo "$key" | tr / _)"}
      grep -qsE " [1-9][0-9]* $key\\$" "$prefix"_InRelease "$prefix"_Release && mark='${ABSENT}'
    fi
    echo "$file $key $name$mark"
  done
`;

/** Prints the sources, then the versions of each installed package, the newest first. */
const POLICY_SCRIPT = `
  apt-cache $scope policy && packages=$(dpkg-query -W -f '\${binary:Package} ') && apt-cache $scope policy $packages
`;

/** Prints the packages whose installation is incomplete. dpkg empties its journal when it exits normally. */
const UNFINISHED_SCRIPT = `
  states=$(dpkg-query -W -f '\${binary:Package} is \${db:Status-Status}\\n') || exit
  echo "$states" | grep -vE ' is (installed|not-installed|config-files)$' && exit
  set -- /var/lib/dpkg/updates/[0-9]*
  [ ! -e "$1" ] || echo "dpkg has not finished its journal"
`;

/** The new solver, the default from apt 3.1, would keep back an update that removes a package. */
const PENDING_SCRIPT = "apt-get $scope -o APT::Solver=internal -s dist-upgrade";

/** The suffixes of a repository's index files. */
const INDEX = /^_(?:InRelease|Release|Packages)/;
const SIGNATURE = /^_(?:InRelease|Release\.gpg)$/;

/** The priority of a source without a pin (apt_preferences(5)). */
const DEFAULT_PRIORITY = 500;

/** apt, of Debian and Ubuntu. */
export const APT: PackageManager = {
  name: "apt",

  async repositories(context) {
    const names = new Map<string, string>();
    const incomplete = new Set<string>();
    for (const line of nonBlankLines(await ask("apt", TARGETS_SCRIPT, [], context))) {
      const [path = "", key = "", ...name] = line.replace(ABSENT, "").split(" ");
      // The list main/binary-amd64/Packages is in PREFIX_main_binary-amd64_Packages.
      const prefix = path.split("_").slice(0, -key.split("/").length).join("_");
      if (!line.includes(" cdrom:")) names.set(prefix, name.join(" "));
      if (line.endsWith(ABSENT)) incomplete.add(prefix);
    }
    const directories = new Set([...names.keys()].map((prefix) => prefix.replace(/\/[^/]*$/, "")));
    const files = await listFiles([...directories], context);
    const indexes = (prefix: string, kinds: RegExp) =>
      files.filter(({ path }) => path.startsWith(prefix) && kinds.test(path.slice(prefix.length)));
    const lastRefreshMs = Math.min(
      ...[...names.keys()].flatMap((prefix) => indexes(prefix, INDEX)).map(({ ageMs }) => ageMs),
    );
    return Array.from(names, ([prefix, name]) => {
      const found = repositoryOf(name, incomplete.has(prefix) ? [] : indexes(prefix, INDEX));
      if (found.ageMs === undefined) return { ...found, hasSecurity: /security/i.test(name) };
      // A refresh does not touch the files of an unsigned repository that has not changed. Assume that it was
      // refreshed with the others, except if it is a security repository.
      const isSigned = indexes(prefix, SIGNATURE).length > 0;
      return isSigned || found.hasSecurity ? found : { ...found, ageMs: lastRefreshMs };
    });
  },

  async pending(scope, context) {
    return captures(await askInScope(PENDING_SCRIPT, scope, context), /^Inst (\S+) \[/gm);
  },

  async versions(scope, context) {
    const plan = await askInScope(PENDING_SCRIPT, scope, context);
    const found = plan.matchAll(/^Inst (\S+) \[(\S+)\] \(([^\s)]+)/gm);
    return new Map(found.map(([, name, old, next]) => [name!, `${old} -> ${next}`]));
  },

  async security(scope, context) {
    return lackingSecurityFixes(
      await askInScope(POLICY_SCRIPT, { ...scope, exclude: [] }, context),
    );
  },

  describePins,

  async unneeded(scope, context) {
    const script = `${APT_SCOPE} ${KEEP_NEEDED} keep_needed && apt-get $scope -s autoremove`;
    return captures(await ask("apt", ...inScope(script, scope), context), /^Remv (\S+)/gm);
  },

  holds: async (context) => readHolds("apt", await runQuery("apt-mark showhold", [], context)),

  kernels: {
    list: async (context) =>
      captures(await ask("apt", `${KERNELS} kernels`, [], context), /^(.+)/gm),
    advice: "-autoremove removes those that were not installed by name",
  },

  changes: APT_CHANGES,

  unfinished: async (context) => nonBlankLines(await ask("apt", UNFINISHED_SCRIPT, [], context)),
};

/** Runs a script in which `$scope` has the options of apt for a scope. */
function askInScope(script: string, scope: UpdateScope, context: ProbeContext): Promise<string> {
  return scope.exclude.length + scope.unavailable.length === 0
    ? ask("apt", `scope=; ${script}`, [], context)
    : ask("apt", ...inScope(`${APT_SCOPE} ${script}`, scope), context);
}

/**
 * Finds the packages that have a newer version in a security archive, from the output of `apt-cache policy`.
 *
 * An upgrade need not install that version: a later version may have superseded it, or the package may be on
 * hold or pinned. An archive with a low priority, such as the next release, counts only up to the version
 * that an upgrade would install.
 */
function lackingSecurityFixes(policy: string): string[] {
  const archives = new Set(
    captures(policy, /^ *-?\d+ (.+)\n +release (?:.*,)?[anl]=[^,\n]*security/gim),
  );
  return policy.split(/^(?=\S)/m).flatMap((entry) => {
    const [, name, candidate, newer] =
      /^(\S+):\n.*\n {2}Candidate: (\S+)\n([^]*?)^ \*\*\* /m.exec(entry) ?? [];
    if (name === undefined || newer === undefined) return [];
    let isReached = false;
    for (const line of newer.split("\n")) {
      if (line.startsWith(`     ${candidate} `)) isReached = true;
      const [, priority, source = ""] = /^ {6,}(-?\d+) (.+)/.exec(line) ?? [];
      if (archives.has(source) && (isReached || Number(priority) >= DEFAULT_PRIORITY)) {
        return [name];
      }
    }
    return [];
  });
}
