/**
 * The shell functions that change packages with zypper. `PackageManager.changes` specifies those that
 * `PACKAGE_SCRIPT` calls. They use these parts of that script:
 *
 * - `step COMMAND…` runs a program once the package lock is free. It leaves the output in `$work/step`, and the
 *   exit code in `$status`.
 * - `$installs` and `$removals` are the packages of a repair. `$package_file`, `$recommends`, `$downgrades`,
 *   `$keep`, `$exclude` and `$unavailable` come from the script's options, and are empty by default.
 * - `refuse_with` (`resolver.ts`) refuses the transaction with the text in `$work/problem`.
 * - `purging`, `find_replaced` and `note_replaced` (`rpm.ts`) are shared with dnf.
 * - `lock` and `copy_locks` (`zypper_locks.ts`) change the locks only for this run of the script.
 * @module
 */
import { RPM_CHANGES } from "./rpm.ts";
import { HELD, TEMPORARY_LOCKS } from "./zypper_locks.ts";

/** Defines `unneeded`, which prints the packages that nothing needs. A locked package has an `l` in the first column. */
export const UNNEEDED = `
  unneeded() {
    zypper --quiet --non-interactive --disable-repositories packages --unneeded >"$work/table" &&
      awk -F ' *[|] *' '$1 == "i" { print $3 }' "$work/table"
  }
`;

/**
 * Defines `refresh` and `find_unavailable`. `enabled` prints the aliases of the enabled repositories. `finish` does
 * nothing, because rpm leaves no installation that could be continued.
 */
const REFRESHING = `
  proxy_setting='HTTP_PROXY in /etc/sysconfig/proxy'
  enabled() {
    zypper --xmlout --non-interactive repos | sed -n 's/^<repo alias="\\([^"]*\\)".* enabled="1".*/\\1/p'
  }
  refresh() { step zypper --non-interactive refresh "$@"; }
  find_unavailable() { enabled | while read -r name; do refresh "$name" || echo "$name"; done; }
  finish() { :; }`;

/** Defines `transaction ARGUMENT…`, which runs zypper, and turns its informational exit codes into success. */
const TRANSACTION = `
  # zypper(8): 102 asks for a reboot, and 103 for a further run, since zypper has updated itself.
  transaction() {
    for _ in 1 2 3; do
      step zypper --non-interactive --no-refresh "$@"
      [ $status = 103 ] || break
    done
    # 106 says that it has skipped a repository, which need not be that of a named package.
    [ $status = 102 ] || { [ $status = 106 ] && [ -n "$installs$removals" ]; } || return $status
  }`;

/**
 * Defines `upgrade` and `upgrade_security PATCH…`. Both call `update COMMAND ARGUMENT…`, which leaves out the
 * repositories of `$unavailable`. It also locks each package of `$keep` that a dry run shows to be replaced.
 * Exit code 4 is zypper's for a problem with dependencies.
 */
const UPGRADING = `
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
  }`;

/**
 * Defines `resolve`, a dry run that writes `$work/plan`, or refuses with zypper's explanation. `change COMMAND…`
 * adds the arguments for `$installs` and `$removals`, so that the dry run and `transact` ask for the same.
 */
const RESOLVING = `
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
  }`;

/**
 * Defines the readers of the XML that a dry run has left in `$work/step`: `strip_xml` turns it into plain text,
 * `list_problems` prints the conflicts in that text, and `read_plan` writes the packages to `$work/plan`.
 */
const READING_OUTPUT = `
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
  }`;

/** Defines the functions for holds, which zypper calls locks. */
const HOLDING = `
  can_hold() { :; }
  hold() { step zypper --non-interactive addlock "$@"; }
  hold_missing() { hold "$@"; }
  unhold() { step zypper --non-interactive removelock "$@"; }
  ignore_holds() { copy_locks && unhold "$@"; }`;

/** Defines `mark NAME…`, which deletes names from libzypp's list of automatically installed packages. */
const MARKING = `
  # zypper has no command for this; libzypp reads the file at each start.
  mark() { step unlist "$@"; }
  unlist() {
    printf '%s\\n' "$@" | awk 'FILENAME == "-" { gone[$0]; next } !($0 in gone)' - $marked >$marked.new &&
      mv $marked.new $marked
  }
  marked=/var/lib/zypp/AutoInstalled`;

/** Defines `transact` and `remove NAME…`. zypper would also remove the dependents, so rpm first tests for those. */
const APPLYING = `
  transact() { purging apply; }
  apply() { if [ -n "$installs" ]; then change install; else remove $removals; fi; }
  remove() { step rpm -e --test --allmatches "$@" && transaction remove --no-clean-deps --name "$@"; }`;

const FUNCTIONS = [
  REFRESHING,
  TRANSACTION,
  UPGRADING,
  RESOLVING,
  READING_OUTPUT,
  HOLDING,
  MARKING,
  APPLYING,
].join("");

/** The `changes` of zypper. The packages of `$exclude` are locked for the whole script. */
export const ZYPPER_CHANGES: string = `
  ${RPM_CHANGES}
  ${UNNEEDED}
  ${HELD}
  ${TEMPORARY_LOCKS}
  [ -z "$exclude" ] || lock $exclude${FUNCTIONS}
`;
