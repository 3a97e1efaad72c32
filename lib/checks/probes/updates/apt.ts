/**
 * The pending updates of apt.
 * @module
 */
import { linesOf } from "../programs.ts";
import { ask, captures, listFiles, repositoryOf, type UpdateManager } from "./manager.ts";

/** Prints the lists that the sources ask for, whether or not they were downloaded. */
const TARGETS_SCRIPT = `
  apt-get indextargets --no-release-info --format '$(FILENAME) $(METAKEY) $(SITE) $(RELEASE)' \\
    'Created-By: Packages'
`;

/** Prints the sources, then the versions of each installed package, the newest first. */
const POLICY_SCRIPT = `
  apt-cache policy && packages=$(dpkg-query -W -f '\${binary:Package} ') && apt-cache policy $packages
`;

/** How the names of a repository's files go on after its prefix. */
const INDEX = /^_(?:InRelease|Release|Packages)/;
const SIGNATURE = /^_(?:InRelease|Release\.gpg)$/;

/** The priority of a source without a pin (apt_preferences(5)). */
const DEFAULT_PRIORITY = 500;

/** apt, of Debian and Ubuntu. */
export const APT: UpdateManager = {
  name: "apt",

  async repositories(context) {
    const names = new Map<string, string>();
    for (const line of linesOf(await ask("apt", TARGETS_SCRIPT, [], context))) {
      const [path = "", key = "", ...name] = line.split(" ");
      // The list main/binary-amd64/Packages is in PREFIX_main_binary-amd64_Packages.
      const prefix = path.split("_").slice(0, -key.split("/").length).join("_");
      if (!line.includes(" cdrom:")) names.set(prefix, name.join(" "));
    }
    const directories = new Set([...names.keys()].map((prefix) => prefix.replace(/\/[^/]*$/, "")));
    const files = await listFiles([...directories], context);
    const indexes = (prefix: string, kinds: RegExp) =>
      files.filter(({ path }) => path.startsWith(prefix) && kinds.test(path.slice(prefix.length)));
    const lastRefreshMs = Math.min(
      ...[...names.keys()].flatMap((prefix) => indexes(prefix, INDEX)).map(({ ageMs }) => ageMs),
    );
    return Array.from(names, ([prefix, name]) => {
      const found = repositoryOf(name, indexes(prefix, INDEX));
      if (found.ageMs === undefined) return { ...found, hasSecurity: /security/i.test(name) };
      // A refresh leaves no trace on an unsigned repository that has not changed. Unless it is for
      // security, it counts as refreshed with the others.
      const isSigned = indexes(prefix, SIGNATURE).length > 0;
      return isSigned || found.hasSecurity ? found : { ...found, ageMs: lastRefreshMs };
    });
  },

  async pending(_, context) {
    return captures(await ask("apt", "apt-get -s dist-upgrade", [], context), /^Inst (\S+) \[/gm);
  },

  async security(_, context) {
    return lackingSecurityFixes(await ask("apt", POLICY_SCRIPT, [], context));
  },
};

/**
 * The packages of which a security archive has a newer version than the installed one, by the output
 * of `apt-cache policy`. An upgrade need not take that version: a later one may have superseded it,
 * or the package may be held or pinned. An archive whose own priority is low, such as that of the
 * next release, counts only up to the version that an upgrade would take.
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
