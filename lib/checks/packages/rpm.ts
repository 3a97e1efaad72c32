/**
 * What dnf and zypper share.
 * @module
 */

import type { ProbeContext } from "../check_type.ts";
import { ask, captures } from "./manager.ts";

/**
 * Lists the installed kernels. It ignores rpm's exit code, which is non-zero if only one name is provided.
 */
const KERNELS_SCRIPT = `
  rpm -q --qf 'kernel %{VERSION}-%{RELEASE}\\n' --whatprovides kernel-uname-r kernel; exit 0
`;

/** The versions of the installed kernels. Rejects with `HostError`. */
export async function listKernels(context: ProbeContext): Promise<string[]> {
  return captures(await ask("rpm", KERNELS_SCRIPT, [], context), /^kernel (\S+)$/gm);
}

/** Packages that only the distribution's own repositories provide. */
export const SYSTEM_PACKAGES: readonly string[] = ["system-release", "glibc"];

/**
 * A shell function that reads the names of unneeded packages, and prints those that may be removed. It keeps
 * excluded packages, kernels, and their dependencies. dnf and zypper limit the kernels themselves.
 */
export const REMOVABLE = `
  removable() {
    sort -u | while read -r name; do
      for pattern in 'kernel*' $exclude; do case $name in $pattern) continue 2 ;; esac; done
      echo "$name"
    done >"$work/removable"
    while [ -s "$work/removable" ] && ! rpm -e --test $(cat "$work/removable") 2>"$work/needs"; do
      sed -n 's/^[[:space:]]*\\(.*\\) is needed by .*/\\1/p' "$work/needs" | tr -s ' ' '\\n' |
        sed 's/^(*//; /(/!s/)*$//' | while read -r needed; do
        rpm -q --qf '%{NAME}\\n' --whatprovides "$needed"
      done >"$work/needed" 2>/dev/null
      grep -qxFf "$work/needed" "$work/removable" || { cat "$work/needs" >&2; return 1; }
      grep -vxFf "$work/needed" "$work/removable" >"$work/rest"
      mv "$work/rest" "$work/removable"
    done
    cat "$work/removable"
  }
`;

/** The `changes` that only need rpm. A manager adds `unneeded`, which prints what `removable` reads. */
export const RPM_CHANGES: string = `
  ${REMOVABLE}
  installed() { rpm -qa --qf '%{NAME} %{VERSION}-%{RELEASE}\\n'; }
  # Prints the package that needs something, and what that is.
  needs() {
    step rpm -e --test --allmatches $removals ||
      sed -n -E 's/^[[:space:]]*(.*) is needed by (\\(installed\\) )?(.*)-[^-]+-[^-]+$/\\3 \\1/p' "$work/step"
  }
  # Runs a transaction, and deletes the edited files of $purges, which rpm has only renamed.
  purging() {
    { [ -z "$purges" ] || rpm -qc $purges; } | grep ^/ >"$work/configuration"
    "$@" || return
    while read -r file; do
      [ -e "$file" ] || step rm -f "$file.rpmsave" || return
    done <"$work/configuration"
  }
  # Prints the packages of $keep that $work/plan removes, because other packages obsolete them.
  find_replaced() {
    awk -v keep="$keep " '$1 != "remove" { stays[$2]; next } index(keep, " " $2 " ") { goes[$2] }
      END { for (name in goes) if (!(name in stays)) print name }' "$work/plan"
  }
  note_replaced() { note "warning: kept $*, which a schedule requires, although another package replaces it"; }
  dependents() { needs | cut -d ' ' -f 1; }
  autoremove() {
    step unneeded_into "$work/unneeded" && step removable_from "$work/unneeded" || return
    [ ! -s "$work/removable" ] || remove $(cat "$work/removable")
  }
  unneeded_into() { unneeded >"$1"; }
  removable_from() { removable <"$1"; }
`;
