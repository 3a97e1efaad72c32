/**
 * The package managers dnf 4, dnf 5 and yum.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, runScript } from "../probes/programs.ts";
import { listFiles, repositoryOf } from "./lists.ts";
import {
  ask,
  captures,
  inScope,
  type PackageManager,
  readHolds,
  type Repository,
} from "./manager.ts";
import { listKernels, REMOVABLE, RPM_CHANGES, SYSTEM_PACKAGES } from "./rpm.ts";

/** Where dnf 4, dnf 5 and yum cache their package indexes. */
const DNF_CACHES = ["/var/cache/dnf", "/var/cache/libdnf5", "/var/cache/yum"];

/** The directory of a repository: dnf's has a hash after the id. */
const REPOSITORY_ID =
  /^\/var\/cache\/(?:\w+\/+([^/]+)-[0-9a-f]{16}\/repodata|yum\/+(?:[^/]+\/){2}([^/]+))\//;

/** Options that show the updates of excluded and locked packages too. */
const WITH_HELD = ["--setopt=disable_excludes=all,*", "--disableplugin=versionlock"];

const UNNEEDED = `
  unneeded() { dnf -q -C --disablerepo='*' repoquery --unneeded --qf '%{name}\\n' >"$work/names" && sed '/^$/d' "$work/names"; }
`;

/** dnf 4 prints `NAME-EPOCH:VERSION-RELEASE.*`, and has no locks without its plugin. dnf 5 prints paragraphs. */
const HELD = `
  held() {
    if ! locks=$(dnf -C --disablerepo='*' versionlock list 2>&1); then
      case $locks in *'No such command'*) return 0 ;; esac
      echo "$locks" >&2
      return 1
    fi
    echo "$locks" | sed -n -E 's/^([^! ]+)-([^ -]+-[^ -]+)[.][^. ]+$/\\1 \\2/p'
    echo "$locks" | awk '/^Package name: / { name = $3 } /^evr = / { print name, $3 }'
  }
`;

/**
 * Prints the newer releases of Amazon Linux 2023. Its repositories never change, so each update belongs to a
 * new release. This is the only query that uses the network.
 */
const NEWER_RELEASES_SCRIPT = `
  [ "$(. /etc/os-release 2>/dev/null; echo "$ID")" = amzn ] || exit 0
  ! grep -qsx latest /etc/dnf/vars/releasever || exit 0
  dnf check-release-update --version-only 2>&1
  status=$?
  [ $status = 100 ] || exit $status
`;

/** Reads the table of a transaction. dnf 4 breaks a long row, and joins a replaced name to its architecture. */
const TABLE = `
  function flush() {
    if (split(row, field, " ") >= 3) { sub(/^[0-9]+:/, "", field[3]); print verb, field[1], field[2], field[3] }
    row = ""
  }
  /^[^ ]|^$/ {
    flush()
    section = ""
    if (/^(Installing|Upgrading|Reinstalling).*:$/) section = "install"
    if (/^Removing.*:$/) section = "remove"
    if (/^Downgrading.*:$/) section = "downgrade"
  }
  section == "" || /^[^ ]/ { next }
  /^  +replacing / {
    flush()
    if (NF == 3) { sub(/[.][^.]*$/, " &", $2); sub(/ [.]/, " ", $2) }
    $1 = ""; row = $0; verb = "remove"
    next
  }
  /^ [^ ]/ { flush(); verb = section }
  { row = row " " $0 }
  END { flush() }
`;

/** With `best`, the default of Red Hat, one update that needs a held package would stop all others. */
const CHANGES = `
  ${RPM_CHANGES}
  ${UNNEEDED}
  ${HELD}
  unlocked= scope= proxy_setting='proxy in /etc/dnf/dnf.conf'
  for pattern in $exclude; do scope="$scope --exclude=$pattern"; done
  for name in $unavailable; do scope="$scope --disablerepo=$name"; done
  refresh() { step dnf -y --refresh --setopt='*.skip_if_unavailable=0' "$@" makecache; }
  find_unavailable() {
    for name in $(dnf -q -C repolist | awk 'found { print $1 } /^repo id/ { found = 1 }'); do
      refresh --repo="$name" || echo "$name"
    done
  }
  finish() {
    [ -z "$(dnf -q -C --disablerepo='*' repoquery --duplicates 2>/dev/null)" ] ||
      step dnf -y $scope remove --duplicates
  }
  upgrade() {
    [ -z "$keep" ] || exclude_successors "$@" || return
    step dnf -y $scope --setopt=best=0 upgrade "$@"
  }
  exclude_successors() {
    step dnf --assumeno $scope --setopt=best=0 upgrade "$@"
    read_plan
    for name in $(find_replaced); do
      step dnf -q -C $scope repoquery --whatobsoletes "$name" --qf 'by %{name}-%{version}-%{release}\\n' || return
      scope="$scope $(sed -n 's/^by /--exclude=/p' "$work/step")"
      note_replaced "$name"
    done
  }
  upgrade_security() { upgrade --security; }
  change() {
    if [ -z "$installs" ]; then
      step dnf "$@" --disablerepo='*' --setopt=clean_requirements_on_remove=0 remove $removals
      return
    fi
    for each in $omitted; do set -- "$@" "--exclude=$each"; done
    step dnf "$@" $unlocked \${dry:+-C} --setopt=allow_downgrade=$((\${#downgrades} > 0)) --setopt=clean_requirements_on_remove=0 \\
      \${recommends:+--setopt=install_weak_deps=$recommends} install \${removals:+--allowerasing} \\
      \${package_file:-$(echo "$installs" | tr = -)}
  }
  # As needs, for what the planned packages require and only the removed ones provide.
  new_needs() {
    rpm -q --provides $removals | cut -d ' ' -f 1 >"$work/provided"
    planned=$(awk '$1 == "install" { print $2 "-" $4 }' "$work/plan")
    [ -z "$planned" ] || dnf -q -C repoquery --available --requires $planned 2>/dev/null | cut -d ' ' -f 1 |
      grep -xFf "$work/provided" | while read -r needed; do
      ! rpm -q --whatprovides "$needed" | grep -qvxF "$(rpm -q $removals)" || continue
      dnf -q -C repoquery --available --whatrequires "$needed" --qf '%{name} \\n' $planned |
        sed -n "s, \\$, $needed,p"
    done
  }
  read_plan() { awk '${TABLE}' "$work/step" >"$work/plan"; }
  # A version lock does not keep dnf from removing its package.
  refuse_held() {
    [ -n "$removals" ] || return 0
    step held || return
    sed 's/ 0:/ /' "$work/step" >"$work/locks"
    for locked in $(rpm -q --qf '%{NAME} %{EVR}\\n' $removals | sed 's/ 0:/ /' | grep -xFf "$work/locks" | cut -d ' ' -f 1); do
      is_released "$locked" || refuse "$(advise_hold "$locked")" || return
    done
  }
  resolve() {
    refuse_held || return
    if ! change --assumeno && ! grep -q '^Operation aborted' "$work/step"; then
      sed -n -E 's/^ *(Problem[ 0-9]*:|- )//p; /^(No match for argument|All matches were filtered|Argument .* matches only)/p' "$work/step" |
        sed '/conflicting requests/d' | sed '$!s/$/;/' >"$work/problem"
      refuse_with
      return
    fi
    read_plan
    [ -n "$installs" ] && [ -n "$removals" ] || return 0
    # dnf removes only what is in the way. The rest can go if the new packages provide what it did.
    { needs; new_needs; } >"$work/needs"
    while read -r dependent needed; do
      dnf -q -C repoquery --available --whatprovides "$needed" --qf 'install %{name} \\n' 2>/dev/null |
        grep . | grep -qFf - "$work/plan" || echo "$dependent"
    done <"$work/needs" >"$work/dependents"
    rpm -q --qf 'remove %{NAME} %{ARCH} %{VERSION}-%{RELEASE}\\n' $removals | grep '^remove ' >>"$work/plan"
    refuse_needed
  }
  can_hold() {
    step dnf -C --disablerepo='*' versionlock list ||
      refuse "dnf cannot hold packages without its plugin; install python3-dnf-plugin-versionlock first"
  }
  hold() { step dnf -y --disablerepo='*' versionlock add "$@"; }
  # Each lock names a version, so this can only restore the locks that were lifted.
  hold_missing() {
    planned=$(awk -v names=" $* " 'index(names, " " $1 " ") { print $1 "-" $2 }' "$work/holds")
    [ -z "$planned" ] || step dnf -y -C versionlock add $planned
  }
  unhold() { step dnf -y --disablerepo='*' versionlock delete "$@"; }
  ignore_holds() { unlocked='${WITH_HELD.join(" ")}'; }
  # dnf 4 calls the mark "install".
  mark() { step dnf -y --disablerepo='*' mark user "$@" || step dnf -y --disablerepo='*' mark install "$@"; }
  transact() { purging apply; }
  apply() {
    change -y || return
    set --
    for each in $removals; do ! rpm -q "$each" >/dev/null 2>&1 || set -- "$@" "$each"; done
    [ $# = 0 ] || remove "$@"
  }
  remove() {
    step rpm -e --test --allmatches "$@" &&
      step dnf -y --disablerepo='*' --setopt=clean_requirements_on_remove=0 remove "$@"
  }
`;

function dnfOrYum(name: "dnf" | "yum"): PackageManager {
  const updates = async (args: readonly string[], context: ProbeContext) =>
    captures(await query(name, ["check-update", ...args], context), /^([^\s:]+)\.\w+(?: |$)/gm);
  return {
    name,
    async repositories(context) {
      const [list, files] = await Promise.all([
        query(name, ["repolist"], context),
        listFiles(DNF_CACHES, context),
      ]);
      const idOf = (path: string) => REPOSITORY_ID.exec(path)?.slice(1).join("");
      // Plugins print before the header. yum marks an id with ! or *, and appends the architecture.
      const [, table = ""] = list.split(/^repo id .*/m);
      return captures(table, /^(?!repolist:)[!*]?([^\s/]+)/gm)
        .map((id) => repositoryOf(id, files.filter(({ path }) => idOf(path) === id)));
    },
    pending: ({ repositories, exclude }, context) =>
      updates([...exclude.map((each) => `--exclude=${each}`), ...only(repositories)], context),
    async versions({ repositories }, context) {
      const list = await query(name, ["check-update", ...only(repositories)], context);
      // The version of a long name stands on the next line.
      const found = list.matchAll(/^([^\s:]+)\.\w+\s+(\S+)/gm);
      return new Map(found.map(([, each, next]) => [each!, `-> ${next}`]));
    },
    security: ({ repositories }, context) =>
      updates(["--security", ...WITH_HELD, ...only(repositories)], context),
  };
}

/** yum, the predecessor of dnf. It is only queried, and has no `repoquery`. */
export const YUM: PackageManager = dnfOrYum("yum");

/** dnf, of Red Hat and Fedora. */
export const DNF: PackageManager = {
  ...dnfOrYum("dnf"),
  changes: CHANGES,
  holds: async (context) => readHolds("dnf", await runScript(`${HELD} held`, [], context)),
  kernels: { list: listKernels, advice: "installonly_limit in /etc/dnf/dnf.conf limits them" },

  // rpm installs all new versions before it removes the old ones.
  async unfinished(context) {
    const list = await query("dnf", ["--disablerepo=*", "repoquery", "--duplicates"], context);
    return captures(list, /^(\S+)-\d+:/gm).map((each) => `${each} is installed twice`);
  },

  async unneeded(scope, context) {
    const script = `${UNNEEDED} ${REMOVABLE} unneeded >"$work/all" && removable <"$work/all"`;
    return nonBlankLines(await ask("dnf", ...inScope(script, scope), context));
  },

  async offersSystem(repositories, context) {
    const args = ["repoquery", "--available", `--whatprovides=${SYSTEM_PACKAGES.join()}`];
    return /-\d+:/.test(await query("dnf", [...only(repositories), ...args], context));
  },

  async hiddenUpdates(context) {
    const releases = captures(
      await ask("dnf", NEWER_RELEASES_SCRIPT, [], context),
      /\b(\d{4}\.\d+\.\d{8})\b/g,
    );
    const newest = releases.sort((a, b) => Number(a.slice(-8)) - Number(b.slice(-8))).at(-1);
    return newest && `dnf does not show the updates of the newer release ${newest} of Amazon ` +
        'Linux; write "latest" into /etc/dnf/vars/releasever';
  },
};

/** Asks dnf or yum without the network. check-update exits with 100 if there are updates. */
function query(name: string, args: readonly string[], context: ProbeContext): Promise<string> {
  return ask(
    name,
    `${name} -q -C "$@"; status=$?; [ $status = 100 ] || exit $status`,
    args,
    context,
  );
}

function only(repositories: readonly Repository[]): string[] {
  return [
    "--disablerepo=*",
    ...repositories.map(({ name }) => `--enablerepo=${name}`),
    // Otherwise a damaged list is skipped without a message.
    "--setopt=*.skip_if_unavailable=0",
  ];
}
