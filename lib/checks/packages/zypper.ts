/**
 * The package manager zypper.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, type ProgramOutput, runScript } from "../probes/programs.ts";
import { listFiles, repositoryOf } from "./lists.ts";
import { captures, inScope, type PackageManager, readHolds, type Repository } from "./manager.ts";
import { listKernels, REMOVABLE, RPM_CHANGES, SYSTEM_PACKAGES } from "./rpm.ts";
import { isExcluded } from "./exclusion.ts";
import { HELD, TEMPORARY_LOCKS } from "./zypper_locks.ts";

const ZYPPER_SCRIPT = 'zypper --xmlout --non-interactive --no-refresh "$@"';
/** A patch conflicts with the old versions of its packages: `openssl.x86_64 < 3.1-2`. */
const PATCHES_SCRIPT = 'zypper --non-interactive --no-refresh info --conflicts --type patch "$@"';
const ZYPPER_CACHE = "/var/cache/zypp/raw";
/** Exit codes of zypper(8) that are no errors: done, no repository is defined, and nothing found. */
const ZYPPER_SUCCESS = [0, 6, 104];
/** The exit code if another process has zypper's lock, and how long one attempt waits for it. */
const ZYPPER_LOCKED = 7;
const LOCK_ATTEMPT_MS = 3_000;
/** States of a patch that is not applied; a locked one is unwanted. */
const MISSING_PATCH = ["needed", "unwanted"];

/** A locked package has an `l` in the first column. */
const UNNEEDED = `
  unneeded() {
    zypper --quiet --non-interactive --disable-repositories packages --unneeded >"$work/table" &&
      awk -F ' *[|] *' '$1 == "i" { print $3 }' "$work/table"
  }
`;

const CHANGES = `
  ${RPM_CHANGES}
  ${UNNEEDED}
  ${HELD}
  ${TEMPORARY_LOCKS}
  [ -z "$exclude" ] || lock $exclude
  proxy_setting='HTTP_PROXY in /etc/sysconfig/proxy'
  enabled() {
    zypper --xmlout --non-interactive repos | sed -n 's/^<repo alias="\\([^"]*\\)".* enabled="1".*/\\1/p'
  }
  refresh() { step zypper --non-interactive refresh "$@"; }
  find_unavailable() { enabled | while read -r name; do refresh "$name" || echo "$name"; done; }
  finish() { :; }
  # zypper(8): 102 asks for a reboot, and 103 for a further run, since zypper has updated itself.
  transaction() {
    for _ in 1 2 3; do
      step zypper --non-interactive --no-refresh "$@"
      [ $status = 103 ] || break
    done
    # 106 says that it has skipped a repository, which need not be that of a named package.
    [ $status = 102 ] || { [ $status = 106 ] && [ -n "$installs$removals" ]; } || return $status
  }
  update() {
    command=$1 && shift
    [ -z "$unavailable" ] || while read -r name; do set -- "--repo=$name" "$@"; done <<END
$(enabled | grep -vxF "$unavailable")
END
    if [ -n "$keep" ]; then
      transaction --xmlout $command --dry-run --auto-agree-with-licenses "$@"
      read_plan
      for name in $(find_replaced); do lock "$name"; note_replaced "$name"; done
    fi
    transaction $command --auto-agree-with-licenses "$@"
  }
  upgrade() { update update --with-interactive; }
  upgrade_security() {
    update patch --with-interactive --category security
    # One patch that needs a locked package makes zypper cancel all of them.
    [ $status = 4 ] || return $((status == 102 ? 0 : status))
    for patch; do
      update install --no-force-resolution --type patch "$patch" || [ $status = 4 ] || return $status
    done
  }
  change() {
    case $recommends in 0) set -- "$@" --no-recommends ;; 1) set -- "$@" --recommends ;; esac
    set -- "$@" \${downgrades:+--oldpackage} --no-force-resolution --auto-agree-with-licenses
    if [ -z "$package_file" ]; then set -- "$@" --name -- $installs
    else set -- "$@" --allow-unsigned-rpm -- "$package_file"
    fi
    for each in $removals; do set -- "$@" "-$each"; done
    transaction "$@"
  }
  resolve() {
    if [ -n "$installs" ]; then change --xmlout install --dry-run
    else transaction --xmlout remove --dry-run --no-clean-deps --name $removals
    fi
    if [ $? != 0 ]; then
      strip_xml
      list_problems | uniq | sed '$!s/$/;/' >"$work/problem"
      refuse_with
      return
    fi
    read_plan
  }
  # The report of a failure quotes the last step.
  strip_xml() {
    sed -E 's/^<message type="error">/Error: /; s/<[^>]*>//g; s/&apos;|&quot;//g; s/&lt;/</g; s/&gt;/>/g' \\
      "$work/step" >"$work/text"
    mv "$work/text" "$work/step"
  }
  # A current zypper has no summary, only a list of details. It names a lock only in its solutions.
  list_problems() {
    sed -n -E 's/^(Error: )?Problem: ([0-9]+: )?//p' "$work/step" | grep -v '^Detailed information' ||
      sed -n '/conflicting requests/d; s/^- //p; s/.*remove lock to allow [a-z]* of \\([^[]*\\).*/\\1 is locked/p' "$work/step" | grep . ||
      sed -n 's/^- //p' "$work/step"
  }
  read_plan() {
    awk 'function value(key) { return match($0, " " key "=.[^ ]*") ? substr($0, RSTART + length(key) + 3, RLENGTH - length(key) - 4) : "-" }
      /^<to-/ { verb = /remove/ ? "remove" : /downgrade/ ? "downgrade" : "install" }
      /^<solvable (type|kind)="package"/ {
        version = value("edition"); sub(/^[0-9]+:/, "", version)
        print verb, value("name"), value("arch"), version
      }' "$work/step" >"$work/plan"
  }
  can_hold() { :; }
  hold() { step zypper --non-interactive addlock "$@"; }
  hold_missing() { hold "$@"; }
  unhold() { step zypper --non-interactive removelock "$@"; }
  ignore_holds() { copy_locks && unhold "$@"; }
  # zypper has no command for this; libzypp reads the file at each start.
  mark() { step unlist "$@"; }
  unlist() {
    printf '%s\\n' "$@" | awk 'FILENAME == "-" { gone[$0]; next } !($0 in gone)' - $marked >$marked.new &&
      mv $marked.new $marked
  }
  marked=/var/lib/zypp/AutoInstalled
  transact() { purging apply; }
  apply() { if [ -n "$installs" ]; then change install; else remove $removals; fi; }
  remove() { step rpm -e --test --allmatches "$@" && transaction remove --no-clean-deps --name "$@"; }
`;

/** zypper, of SUSE. Its security updates are patches, not packages. */
export const ZYPPER: PackageManager = {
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

  async pending({ repositories }, context) {
    return listUpdateNames(
      await zypperElements("update", ["list-updates", ...zypperOnly(repositories)], context),
    );
  },

  async versions({ repositories }, context) {
    const args = ["list-updates", ...zypperOnly(repositories)];
    return new Map(
      (await zypperElements("update", args, context)).map((
        { name = "", edition, "edition-old": old = "" },
      ) => [name, `${old} -> ${edition}`.trim()]),
    );
  },

  async security(scope, context) {
    // With XML output, zypper ignores --category.
    const args = ["list-patches", "--all", ...zypperOnly(scope.repositories)];
    const missing = listUpdateNames((await zypperElements("update", args, context))
      .filter(({ category, status = "" }) =>
        category === "security" && MISSING_PATCH.includes(status)
      ));
    if (scope.exclude.length === 0 || missing.length === 0) return missing;
    const updates = ["list-updates", "--all", ...zypperOnly(scope.repositories)];
    const excluded = listUpdateNames(await zypperElements("update", updates, context))
      .filter((name) => isExcluded(name, scope.exclude));
    const infos = await askZypper(PATCHES_SCRIPT, [
      ...zypperOnly(scope.repositories),
      ...missing,
    ], context);
    const blocked = infos.split(/^(?=Name *:)/m).filter((info) =>
      captures(info, /\s(\S+?)(?:\.\w+)? < \S+$/gm).some((name) => excluded.includes(name))
    ).flatMap((info) => captures(info, /^Name *: (\S+)/g));
    return missing.filter((name) => !blocked.includes(name));
  },

  async unneeded(scope, context) {
    const script = `${UNNEEDED} ${REMOVABLE} unneeded >"$work/all" && removable <"$work/all"`;
    return nonBlankLines(await askZypper(...inScope(script, scope), context));
  },

  async offersSystem(repositories, context) {
    const args = [
      "search",
      "--details",
      "--provides",
      "--match-exact",
      ...zypperOnly(repositories),
    ];
    return (await zypperElements("solvable", [...args, ...SYSTEM_PACKAGES], context))
      .some(({ repository = "" }) => !repository.startsWith("(System"));
  },

  kernels: { list: listKernels, advice: '"zypper purge-kernels" removes the old ones' },
  changes: CHANGES,
  holds: async (context) => readHolds("zypper", await queryZypper(`${HELD} held`, [], context)),
};

type Attributes = Readonly<Record<string, string>>;

/**
 * Runs a script that queries zypper. Even a query takes zypper's lock, so checks that run side by side must wait
 * for each other. This waits for about half of the check's timeout, in short attempts, because zypper's own
 * pauses grow. Rejects with `HostError` if the lock stays taken.
 */
export async function queryZypper(
  script: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<ProgramOutput> {
  const waiting = `export ZYPP_LOCK_TIMEOUT=${LOCK_ATTEMPT_MS / 1_000}; ${script}`;
  let leftMs = (context.timeoutMs ?? CHECK_TIMEOUT_MS) / 2;
  while (true) {
    const output = await runScript(waiting, args, context);
    if (output.code !== ZYPPER_LOCKED) return output;
    leftMs -= LOCK_ATTEMPT_MS;
    if (leftMs <= 0) throw makeQueryError(output);
  }
}

/** The stdout of a query. Rejects with `HostError` unless it exits with 0. */
async function askZypper(...query: Parameters<typeof queryZypper>): Promise<string> {
  const output = await queryZypper(...query);
  if (output.code !== 0) throw makeQueryError(output);
  return output.stdout;
}

function makeQueryError(output: ProgramOutput): Error {
  const stderr = /<message type="error">(.*?)(?:<|$)/m.exec(output.stdout)?.[1] ?? output.stderr;
  return programError("zypper cannot list the pending updates", { ...output, stderr });
}

/** Runs zypper and returns the attributes of the elements with this tag. */
async function zypperElements(
  tag: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<Attributes[]> {
  const output = await queryZypper(ZYPPER_SCRIPT, args, context);
  if (!ZYPPER_SUCCESS.includes(output.code)) throw makeQueryError(output);
  return Array.from(
    output.stdout.matchAll(new RegExp(`<${tag} [^>]*>`, "g")),
    ([element]) =>
      Object.fromEntries(
        Array.from(element.matchAll(/([\w-]+)="([^"]*)"/g), (found) => found.slice(1)),
      ),
  );
}

/** Limits zypper to the repositories that have an index, since it would download a missing one. */
function zypperOnly(repositories: readonly Repository[]): string[] {
  return repositories.map(({ name }) => `--repo=${name}`);
}

function listUpdateNames(updates: readonly Attributes[]): string[] {
  return [...new Set(updates.map(({ name = "" }) => name))];
}
