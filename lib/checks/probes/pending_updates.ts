/**
 * Asks the package manager of the host which updates are pending. It answers from the lists of
 * packages that it has: none is refreshed, so the answer is as old as they are.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { FIND_MANAGER } from "./package_managers.ts";
import { nonBlankLines, programError, runScript } from "./programs.ts";

/** An enabled repository of packages. */
interface Repository {
  readonly name: string;
  /** Time since its list of packages was refreshed; `undefined` if the host has no list of it. */
  readonly ageMs: number | undefined;
  /** Whether it marks updates as security updates, or might if the host had its list. */
  readonly hasSecurity: boolean;
}

/** A program that installs updates. All methods reject with `HostError`. */
export interface UpdateManager {
  readonly name: string;
  /** The repositories that the manager uses. */
  repositories(context: ProbeContext): Promise<readonly Repository[]>;
  /** The packages that an upgrade from these repositories, which have lists, would replace. */
  pending(repositories: readonly Repository[], context: ProbeContext): Promise<readonly string[]>;
  /** The packages that lack a security fix, even if they are held; absent if it cannot know. */
  security?(repositories: readonly Repository[], context: ProbeContext): Promise<readonly string[]>;
  /** What an installation has left unfinished, each in a few words; absent if it cannot know. */
  unfinished?(context: ProbeContext): Promise<readonly string[]>;
}

/** Runs a script and returns its stdout. Rejects with `HostError` unless it exits with 0. */
async function ask(
  manager: string,
  script: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<string> {
  const output = await runScript(script, args, context);
  if (output.code === 0) return output.stdout;
  throw programError(`${manager} cannot list the pending updates`, output);
}

/** The first group of each match of a global expression, without repetitions. */
function captures(text: string, expression: RegExp): string[] {
  return [...new Set(Array.from(text.matchAll(expression), ([, first = ""]) => first))];
}

/** A file in which a manager keeps a list of packages. */
interface ListFile {
  readonly path: string;
  readonly ageMs: number;
  /** Whether it is the index of a repository that marks security updates. */
  readonly hasSecurity: boolean;
}

/**
 * Prints the time, then a line for each file below the arguments. Some managers give a list the
 * server's mtime, but all renew its ctime. apt names security archives in their Release files; rpm's
 * repositories list advisories in repomd.xml.
 */
const FILES_SCRIPT = `
  date +%s
  files() { find "$directory/" '(' -name packages -o -name partial ')' -prune -o ! -type d "$@"; }
  for directory; do
    [ -d "$directory" ] || continue
    files -exec stat -c '%Z %n' {} + || exit
    files '(' -name '*Release' -o -name repomd.xml ')' \\
      -exec grep -liE '^(Suite|Codename|Label):.*security|type="updateinfo"' {} +
  done
  exit 0
`;

/** The files below some directories, other than downloads. Rejects with `HostError`. */
async function listFiles(
  directories: readonly string[],
  context: ProbeContext,
): Promise<ListFile[]> {
  const output = await runScript(FILES_SCRIPT, directories, context);
  if (output.code !== 0) throw programError("the lists of packages cannot be read", output);
  const [now, ...lines] = nonBlankLines(output.stdout);
  const withSecurity = new Set(lines.filter((line) => line.startsWith("/")));
  return lines.flatMap((line) => {
    const [, changed, path] = /^(\d+) (.*)/.exec(line) ?? [];
    if (path === undefined) return [];
    const ageMs = 1_000 * Math.max(0, Number(now) - Number(changed));
    return [{ path, ageMs, hasSecurity: withSecurity.has(path) }];
  });
}

/** The repository whose lists are these files. It is as old as the newest of them. */
function repositoryOf(name: string, files: readonly ListFile[]): Repository {
  if (files.length === 0) return { name, ageMs: undefined, hasSecurity: true };
  const ageMs = Math.min(...files.map((file) => file.ageMs));
  return { name, ageMs, hasSecurity: files.some((file) => file.hasSecurity) };
}

/** apk, of Alpine Linux. */
const APK: UpdateManager = {
  name: "apk",

  async repositories(context) {
    // The name of a list has only a hash of its repository, so all of them count as one.
    const files = await listFiles(["/var/cache/apk", "/etc/apk/cache"], context);
    const lists = files.filter(({ path }) => path.includes("/APKINDEX."));
    return [repositoryOf("/etc/apk/repositories", lists)];
  },

  async pending(_, context) {
    const output = await runScript("apk --no-network version -l '<'", [], context);
    // apk only warns of a repository without a list.
    if (output.code !== 0 || output.stderr.includes("WARNING:")) {
      throw programError("apk cannot list the pending updates", output);
    }
    return captures(output.stdout, /^(\S+)-\d\S* *< /gm);
  },
};

/** Prints the lists that the sources ask for, whether or not they were downloaded. */
const TARGETS_SCRIPT = `
  apt-get indextargets --no-release-info --format '$(FILENAME) $(METAKEY) $(SITE) $(RELEASE)' \\
    'Created-By: Packages'
`;

/** Prints the sources, then the versions of each installed package, the newest first. */
const POLICY_SCRIPT = `
  apt-cache policy && packages=$(dpkg-query -W -f '\${binary:Package} ') && apt-cache policy $packages
`;

/** Prints the packages in the middle of a change. dpkg empties its journal when it ends in order. */
const UNFINISHED_SCRIPT = `
  states=$(dpkg-query -W -f '\${binary:Package} is \${db:Status-Status}\\n') || exit
  echo "$states" | grep -vE ' is (installed|not-installed|config-files)$' && exit
  set -- /var/lib/dpkg/updates/[0-9]*
  [ ! -e "$1" ] || echo "dpkg has not finished its journal"
`;

/** How the names of a repository's files go on after its prefix. */
const INDEX = /^_(?:InRelease|Release|Packages)/;
const SIGNATURE = /^_(?:InRelease|Release\.gpg)$/;

/** The priority of a source without a pin (apt_preferences(5)). */
const DEFAULT_PRIORITY = 500;

/** apt, of Debian and Ubuntu. */
const APT: UpdateManager = {
  name: "apt",

  async repositories(context) {
    const names = new Map<string, string>();
    for (const line of nonBlankLines(await ask("apt", TARGETS_SCRIPT, [], context))) {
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

  unfinished: async (context) => nonBlankLines(await ask("apt", UNFINISHED_SCRIPT, [], context)),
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

/** Where dnf 4, dnf 5 and yum keep their lists. */
const DNF_CACHES = ["/var/cache/dnf", "/var/cache/libdnf5", "/var/cache/yum"];

/** The directory of a repository: dnf's has a hash after the id. */
const REPOSITORY_ID =
  /^\/var\/cache\/(?:\w+\/+([^/]+)-[0-9a-f]{16}\/repodata|yum\/+(?:[^/]+\/){2}([^/]+))\//;

/** Options that show the updates of excluded and locked packages too. */
const WITH_HELD = ["--setopt=disable_excludes=all,*", "--disableplugin=versionlock"];

/** dnf or its predecessor yum, of Red Hat and Fedora. */
function dnf(name: "dnf" | "yum"): UpdateManager {
  const run = async (args: readonly string[], context: ProbeContext) => {
    // check-update exits with 100 if there are updates.
    const script = `${name} -q -C "$@"; status=$?; [ $status = 100 ] || exit $status`;
    return await ask(name, script, args, context);
  };
  const updates = async (args: readonly string[], context: ProbeContext) =>
    captures(await run(["check-update", ...args], context), /^([^\s:]+)\.\w+(?: |$)/gm);
  const only = (repositories: readonly { readonly name: string }[]) => [
    "--disablerepo=*",
    ...repositories.map((each) => `--enablerepo=${each.name}`),
    // Otherwise a damaged list is skipped without a message.
    "--setopt=*.skip_if_unavailable=0",
  ];
  return {
    name,
    async repositories(context) {
      const [list, files] = await Promise.all([
        run(["repolist"], context),
        listFiles(DNF_CACHES, context),
      ]);
      const idOf = (path: string) => REPOSITORY_ID.exec(path)?.slice(1).join("");
      // Plugins print before the header. yum marks an id with ! or *, and appends the architecture.
      const [, table = ""] = list.split(/^repo id .*/m);
      return captures(table, /^(?!repolist:)[!*]?([^\s/]+)/gm)
        .map((id) => repositoryOf(id, files.filter(({ path }) => idOf(path) === id)));
    },
    pending: (repositories, context) => updates(only(repositories), context),
    security: (repositories, context) =>
      updates(["--security", ...WITH_HELD, ...only(repositories)], context),
    // rpm installs all new versions before it removes the old ones. yum has no `repoquery`.
    async unfinished(context) {
      if (name === "yum") return [];
      const list = await run(["--disablerepo=*", "repoquery", "--duplicates"], context);
      return captures(list, /^(\S+)-\d+:/gm).map((each) => `${each} is installed twice`);
    },
  };
}

/** pacman, of Arch Linux. */
const PACMAN: UpdateManager = {
  name: "pacman",

  async repositories(context) {
    const names = nonBlankLines(await ask("pacman", "pacman-conf --repo-list", [], context));
    const files = await listFiles(["/var/lib/pacman/sync"], context);
    // pacman does not touch a list that has not changed, so only the newest shows the last refresh.
    return names.map((name) =>
      repositoryOf(name, files.some(({ path }) => path.endsWith(`/${name}.db`)) ? files : [])
    );
  },

  async pending(_, context) {
    const output = await runScript("pacman -Qu", [], context);
    // Its exit status is 1 also if there are no updates.
    if (output.code > 1 || output.stderr.includes("error:")) {
      throw programError("pacman cannot list the pending updates", output);
    }
    return captures(output.stdout, /^(\S+) \S+ -> \S+$/gm);
  },
};

const ZYPPER_SCRIPT = 'zypper --xmlout --non-interactive --no-refresh "$@"';
const ZYPPER_CACHE = "/var/cache/zypp/raw";
/** Exit statuses of zypper(8) that are no errors: done, and no repository is defined. */
const ZYPPER_SUCCESS = [0, 6];
/** States of a patch that is not applied; a locked one is unwanted. */
const MISSING_PATCH = ["needed", "unwanted"];

/** zypper, of SUSE. Its security updates are patches, not packages. */
const ZYPPER: UpdateManager = {
  name: "zypper",

  async repositories(context) {
    const [all, files] = await Promise.all([
      zypperElements("repo", ["repos"], context),
      listFiles([ZYPPER_CACHE], context),
    ]);
    return all.filter(({ enabled }) => enabled === "1").map(({ alias = "" }) => {
      const directory = `${ZYPPER_CACHE}/${alias.replaceAll("/", "_")}/`;
      return repositoryOf(alias, files.filter(({ path }) => path.startsWith(directory)));
    });
  },

  async pending(repositories, context) {
    return namesOf(
      await zypperElements("update", ["list-updates", ...zypperOnly(repositories)], context),
    );
  },

  async security(repositories, context) {
    // With XML output, zypper ignores --category.
    const args = ["list-patches", "--all", ...zypperOnly(repositories)];
    const patches = await zypperElements("update", args, context);
    return namesOf(
      patches.filter(({ category, status = "" }) =>
        category === "security" && MISSING_PATCH.includes(status)
      ),
    );
  },
};

type Attributes = Readonly<Record<string, string>>;

/** Runs zypper and returns the attributes of the elements with this tag. */
async function zypperElements(
  tag: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<Attributes[]> {
  const output = await runScript(ZYPPER_SCRIPT, args, context);
  if (!ZYPPER_SUCCESS.includes(output.code)) {
    const stderr = /<message type="error">(.*?)(?:<|$)/m.exec(output.stdout)?.[1] ?? output.stderr;
    throw programError("zypper cannot list the pending updates", { ...output, stderr });
  }
  return Array.from(
    output.stdout.matchAll(new RegExp(`<${tag} [^>]*>`, "g")),
    ([element]) =>
      Object.fromEntries(
        Array.from(element.matchAll(/([\w-]+)="([^"]*)"/g), (found) => found.slice(1)),
      ),
  );
}

/** Limits zypper to repositories with lists: it would download a missing list. */
function zypperOnly(repositories: readonly Repository[]): string[] {
  return repositories.map(({ name }) => `--repo=${name}`);
}

function namesOf(updates: readonly Attributes[]): string[] {
  return [...new Set(updates.map(({ name = "" }) => name))];
}

const MANAGERS: readonly UpdateManager[] = [APT, APK, PACMAN, ZYPPER, dnf("dnf"), dnf("yum")];

/** A shell function that prints the name of one of the `MANAGERS`, or nothing. */
export const FIND_UPDATE_MANAGER: string = `
  ${FIND_MANAGER}
  update_manager() {
    case $(manager) in
    dpkg) echo apt ;;
    apk) echo apk ;;
    pacman) echo pacman ;;
    *) for each in zypper dnf yum; do ! command -v $each >/dev/null || { echo $each; break; }; done ;;
    esac
  }
`;

/** The program that installs updates on this host. Rejects with `HostError`. */
export async function updateManager(context: ProbeContext): Promise<UpdateManager> {
  const { stdout } = await runScript(`${FIND_UPDATE_MANAGER} update_manager`, [], context);
  const found = MANAGERS.find(({ name }) => name === stdout.trim());
  if (found !== undefined) return found;
  throw new HostError(
    "this host has no package manager; expected apt, dnf, yum, zypper, apk or pacman",
  );
}
