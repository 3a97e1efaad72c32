/**
 * The script that members run for `gcheck patch`, and to repair `updates`.
 * @module
 */
import { LOCK_HOLDER } from "./probes/package_lock.ts";
import { FIND_UPDATE_MANAGER } from "./probes/pending_updates.ts";

/** The variable with the packages that lack a security fix: apt cannot select them by itself. */
export const PACKAGES_VARIABLE = "GOSSIPCHECK_PACKAGES";

/**
 * Its argument is `refresh`, which renews the lists of packages, or `all` or `security`, which finish
 * an interrupted installation and install these updates. It asks no question and removes no package.
 * It prints the packages that have changed. After a failure it also prints the end of the package
 * manager's output, and the cause in its last line.
 */
export const PATCH_SCRIPT: string = `
${FIND_UPDATE_MANAGER}
${LOCK_HOLDER}
export LC_ALL=C PATH="$PATH:/usr/sbin:/usr/bin:/sbin:/bin" ZYPP_LOCK_TIMEOUT=-1
export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none UCF_FORCE_CONFFOLD=1
umask 022
manager=$(update_manager)
case $manager in
  apt | dnf | zypper) ;;
  *) echo "expected apt, dnf or zypper, but this host has \${manager:-no package manager}"; exit 1 ;;
esac
work=$(mktemp -d) || exit
trap 'rm -rf "$work"' EXIT
trap 'exit 143' HUP INT TERM

# Another program may take the lock between the wait and the command, which then runs again.
step() {
  while :; do
    while lock_holder >/dev/null; do sleep 1; done
    "$@" </dev/null >"$work/step" 2>&1
    status=$?
    cat "$work/step" >>"$work/log"
    [ $status != 0 ] && grep -qE '^(E: Could not get lock|dpkg: error: .* locked by)' "$work/step" ||
      return $status
    sleep 1
  done
}

fail() {
  tr -d '\\r' <"$work/step" | grep . >"$work/lines"
  tail -n 20 "$work/lines"
  # An error that ends with a colon has its cause in the next line.
  awk '/^(dpkg: error|E:|[Ee]rror|Problem)/ { last = $0; if (/:$/ && getline) last = last $0; exit }
    { last = $0 }
    END { gsub(/ +/, " ", last); print last }' "$work/lines"
  exit "$1"
}

apt_get() {
  step apt-get -q -y --no-remove -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef \\
    -o Dpkg::Options::=--force-confold "$@"
}
# Without Error-Mode, a repository that does not answer is only a warning.
refresh_apt() { step apt-get -q -o APT::Update::Error-Mode=any update; }
install_apt() {
  # If these two fail, a later version of the package may still help.
  step dpkg --force-confdef --force-confold --configure -a
  apt_get --fix-broken install
  [ "$1" = security ] || { apt_get --with-new-pkgs upgrade; return; }
  apt-mark showhold >"$work/held"
  packages=$(printf '%s\\n' $${PACKAGES_VARIABLE} | grep -vxFf "$work/held") || return $status
  # install marks its packages as wanted by the user, which would keep them from autoremove.
  automatic=$(apt-mark showauto $packages)
  apt_get --only-upgrade install $packages
  [ -z "$automatic" ] || apt-mark auto $automatic >/dev/null
  return $status
}

refresh_dnf() { step dnf -y --refresh --setopt='*.skip_if_unavailable=0' makecache; }
install_dnf() {
  [ -z "$(dnf -q -C --disablerepo='*' repoquery --duplicates 2>/dev/null)" ] ||
    step dnf -y remove --duplicates
  if [ "$1" = security ]; then step dnf -y upgrade --security; else step dnf -y upgrade; fi
}

refresh_zypper() { step zypper --non-interactive refresh; }
install_zypper() {
  if [ "$1" = security ]; then set -- patch --category security; else set -- update; fi
  # zypper(8): 102 asks for a reboot, and 103 for a further run, since zypper has updated itself.
  for _ in 1 2 3; do
    step zypper --non-interactive --no-refresh "$@" --with-interactive --auto-agree-with-licenses
    [ $status = 103 ] || break
  done
  [ $status = 102 ] || return $status
}

installed() {
  if [ $manager = apt ]; then
    dpkg-query -W -f '\${binary:Package} \${Version}(\${db:Status-Status})\\n' |
      sed '/(config-files)$/d; /(not-installed)$/d; s/(installed)$//'
  else
    rpm -qa --qf '%{NAME} %{VERSION}-%{RELEASE}\\n'
  fi | sort -u
}

# rpm replaces an edited file unless its package says noreplace.
keep_edited_files() {
  sed -n 's/^warning: \\(.*\\) saved as .*\\.rpmsave$/\\1/p' "$work/log" | while read -r file; do
    [ -f "$file" ] && mv "$file" "$file.rpmnew" && mv "$file.rpmsave" "$file" && echo "$file"
  done
  sed -n -e 's/^warning: \\(.*\\) created as .*\\.rpmnew$/\\1/p' \\
    -e "s/^Configuration file '\\(.*\\)'\\$/\\1/p" "$work/log"
}

if [ "$1" = refresh ]; then
  refresh_$manager || fail $?
  exit 0
fi
installed >"$work/before"
install_$manager "$1"
result=$?
installed >"$work/after"
comm -3 "$work/before" "$work/after" | awk '
  /^\\t/ { new[$1] = $2; next }
  { old[$1] = $2 }
  END {
    for (name in new) print name, (name in old ? old[name] " -> " new[name] : new[name] " (new)")
    for (name in old) if (!(name in new)) print name, old[name], "(removed)"
  }' | sort | tee "$work/changed"
keep_edited_files | sort -u | sed 's/^/kept the edited file /'
[ $result = 0 ] || fail $result
count=$(grep -c . "$work/changed")
if [ "$count" = 1 ]; then echo "1 package changed"; else echo "$count packages changed"; fi
if [ "$manager $1" = "apt all" ]; then
  removed=$(apt-get -s dist-upgrade | awk '/^Remv/ { printf " %s", $2 }')
  [ -z "$removed" ] || echo "the other updates are left out, since they would remove$removed"
fi
`;
