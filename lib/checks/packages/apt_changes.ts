/**
 * The shell functions that change packages with apt.
 * @module
 */
import { APT_SIBLINGS } from "./apt_siblings.ts";
import { APT_START_POLICY } from "./apt_start_policy.ts";

/** Follows the name of a repository in a second line of `find_unavailable`, if its release information has changed. */
export const CHANGED_RELEASE = " (changed)";

/** What to do about such a repository. */
export const ACCEPT_RELEASE = "to accept the change, run apt-get update --allow-releaseinfo-change";

/**
 * Sets `$scope` to apt options that hide the excluded packages and the unavailable repositories. Unlike
 * `apt-mark hold`, these options leave nothing behind if the host goes down.
 */
export const APT_SCOPE = `
  scope="-c $work/apt.conf"
  : >"$work/apt.conf"
  if [ -n "$exclude" ]; then
    eval "$(apt-config shell preferences Dir::Etc::Preferences/f)"
    for pattern in $exclude; do
      printf 'Package: %s %s:any\\nPin: version *\\nPin-Priority: -1\\n\\n' "$pattern" "$pattern"
    done >"$work/preferences"
    [ ! -f "$preferences" ] || cat "$preferences" >>"$work/preferences"
    echo "Dir::Etc::Preferences \\"$work/preferences\\";" >>"$work/apt.conf"
  fi
  if [ -n "$unavailable" ]; then
    eval "$(apt-config shell lists Dir::State::Lists/d)"
    mkdir -p "$work/lists/partial"
    find "$lists" -maxdepth 1 ! -type d ! -name lock -exec ln -s -t "$work/lists" {} +
    apt-get indextargets --format '$(FILENAME) $(SITE) $(RELEASE)' | while read -r file name; do
      ! printf '%s\\n' "$unavailable" | grep -qxF "$name" || rm -f "$work/lists/\${file##*/}"
    done
    echo "Dir::State::Lists \\"$work/lists\\"; Dir::Cache { pkgcache \\"\\"; srcpkgcache \\"\\"; };" \\
      >>"$work/apt.conf"
  fi
`;

/** A shell function that prints the releases of the installed kernels, the newest last. */
export const KERNELS = `
  kernels() {
    dpkg-query -W -f '\${db:Status-Status} \${Package}\\n' | sed '/-dbg\\(sym\\)\\{0,1\\}$/d; s/-unsigned//' |
      sed -n 's/^installed linux-image-\\([0-9]\\)/\\1/p' | sort -uV
  }
`;

/**
 * A shell function that protects packages from `autoremove`, regardless of the host's settings: the excluded
 * packages, the running kernel and the newest kernel.
 */
export const KEEP_NEEDED = `
  ${KERNELS}
  keep_needed() {
    newest=$(kernels | tail -n 1)
    for pattern in $exclude "*-$(uname -r)*" \${newest:+"*-$newest" "*-$newest-unsigned"}; do
      printf '%s\\n' "$pattern" | sed 's/[.+]/[&]/g; s/?/./g; s/[*]/.*/g; s/.*/APT::NeverAutoRemove:: "^&$";/'
    done >>"$work/apt.conf"
  }
`;

/** The `changes` of apt. */
export const APT_CHANGES: string = `
  ${APT_SCOPE}
  ${KEEP_NEEDED}
  ${APT_SIBLINGS}
  ${APT_START_POLICY}
  apt_get() {
    step apt-get $scope -q -y -o Dpkg::Use-Pty=0 -o APT::Cmd::Pattern-Only=true \\
      -o APT::Get::AutomaticRemove=false -o Dpkg::Options::=--force-confdef \\
      -o Dpkg::Options::=--force-confold "$@"
  }
  # Without Error-Mode, a repository that does not answer is only a warning.
  refresh() { step apt-get -q -o APT::Update::Error-Mode=any update; }
  proxy_setting='Acquire::http::Proxy in /etc/apt/apt.conf'
  find_unavailable() {
    # apt also prints Err for the translations that a local repository lacks.
    sed -n '/ Translation-/d; s/^Err:[0-9]* //p' "$work/step" >"$work/errors"
    # It prints none if the codename or the origin has changed.
    sed -n "s/^E: Repository '\\(.*\\)' changed its .*/\\1${CHANGED_RELEASE}/p" "$work/step" >>"$work/errors"
    apt-get indextargets --no-release-info --format '$(SITE) $(RELEASE)' | while read -r name; do
      while read -r error; do
        case $error in "$name" | "$name"[\\ /]*) echo "$name" ;; *) continue ;; esac
        case $error in *'${CHANGED_RELEASE}') echo "$name${CHANGED_RELEASE}" ;; esac
      done <"$work/errors"
    done
  }
  finish() {
    step dpkg --force-confdef --force-confold --configure -a
    # Only its archive completes a package that was interrupted while it was unpacked.
    cut=$(dpkg-query -W -f '\${db:Status-Want} \${db:Status-Eflag} \${binary:Package}\\n' |
      awk -v removals="$removals " '/^install reinstreq/ && !index(removals, " " $3 " ") { print $3 }')
    [ -z "$cut" ] || apt_get --no-remove --reinstall install $cut
    apt_get --no-remove --fix-broken install
  }
  upgrade() {
    apt_get --no-remove --with-new-pkgs upgrade || return
    removed=$(apt-get $scope -o APT::Solver=internal -s dist-upgrade | awk '/^Remv/ { printf " %s", $2 }')
    [ -z "$removed" ] || note "the other updates are left out, since they would remove$removed"
  }
  upgrade_security() {
    # One fix that is held, or needs a held package, would make apt refuse all of them.
    step apt-get $scope -s --with-new-pkgs upgrade || return
    native=$(dpkg --print-architecture)
    awk -v native=$native '/^Inst/ { print $2; print $2 ":" native }' "$work/step" >"$work/possible"
    packages=$(printf '%s\\n' "$@" | grep -xFf "$work/possible") || return 0
    # install marks its packages as wanted by the user, which would keep them from autoremove.
    automatic=$(apt-mark showauto $packages)
    apt_get --no-remove --only-upgrade install $packages
    [ -z "$automatic" ] || apt-mark auto $automatic >/dev/null
    return $status
  }
  change() {
    for each in $removals; do set -- "$@" "$each-"; done
    [ -n "$removals" ] || [ "\${1-}" = -s ] || set -- --no-remove
    for each in $omitted; do set -- "$@" "$each-"; done
    [ -z "$downgrades" ] || set -- "$@" --allow-downgrades
    apt_get -o APT::Get::Purge=false \${recommends:+-o APT::Install-Recommends=$recommends} install \${package_file:-$installs} "$@"
  }
  simulate() {
    # A sibling that is installed in another version makes apt remove a package.
    change -s && ! grep -q '^Remv' "$work/step" && return
    pin_siblings || return $status
    change -s
  }
  resolve() {
    if ! simulate; then
      # A real run finishes an interrupted installation first.
      awk '/--fix-broken/ { exit }
        /^[^ ]/ { shows = /unmet dep|held packages will|DOWNGRADED|essential packages will|^This should NOT/ }
        shows && !/^This should NOT|unmet dep/ { sub(/^(WARNING: )?The/, "the"); print }' "$work/step" >"$work/problem"
      refuse_with
      return
    fi
    sed -n -E 's/^Inst ([^ ]+) (\\[[^ ]+\\] )?\\(([^ )]+).*/install \\1 - \\3/p
      s/^Remv ([^ ]+) \\[([^]]+)\\].*/remove \\1 - \\2/p' "$work/step" >"$work/plan"
    # That option of apt holds for all packages.
    [ -z "$downgrades" ] || sed -n -E 's/^Inst ([^ ]+) \\[([^ ]+)\\] \\(([^ )]+).*/\\1 \\2 \\3/p' "$work/step" |
      while read -r name old new; do
        dpkg --compare-versions "$new" ge "$old" || grep -qsxF "\${name%:*}" "$work/lowered" ||
          echo "downgrade $name - $new"
      done >>"$work/plan"
  }
  dependents() {
    step dpkg --no-act --remove $removals || sed -n -E 's/^ ([^ ]+) (pre-)?depends on .*/\\1/p' "$work/step"
  }
  held() { apt-mark showhold; }
  can_hold() { :; }
  hold() { step apt-mark hold "$@"; }
  hold_missing() { hold "$@"; }
  unhold() { step apt-mark unhold "$@"; }
  ignore_holds() {
    awk -v names=" $* " '$1 == "Package:" { isNamed = index(names, " " $2 " ") || index(names, " " $2 ":") }
      isNamed { sub(/^Status: hold/, "Status: install") } 1' /var/lib/dpkg/status >"$work/status"
    scope="$scope -o Dir::State::status=$work/status -o Dir::Cache::pkgcache="
  }
  mark() { step apt-mark manual "$@"; }
  # apt also fails for a package that was half configured before, which is no fault of this transaction.
  is_done_anyway() {
    grep -q '(half-configured)$' "$work/before" || return
    dpkg --force-confdef --force-confold --configure -a </dev/null >>"$work/log" 2>&1
    installed | sort -u >"$work/now"
    others=$(awk -v installs="$installs" '
      function bare(text) { sub(/[=:].*/, "", text); return text }
      BEGIN { for (n = split(installs, words, " "); n > 0; n--) own[bare(words[n])] }
      FILENAME ~ /before$/ { old[$0]; next }
      FILENAME ~ /now$/ {
        has[bare($1), $2]
        if (!/[)]$/) next
        if (bare($1) in own || !($0 in old)) exit 1
        printf " %s", $1
        next
      }
      ($1 == "remove") == ((bare($2), $4) in has) { exit 1 }
    ' "$work/before" "$work/now" "$work/plan") && [ -n "$others" ] || return
    note "the installation of$others is still unfinished"
  }
  transact() { { change || is_done_anyway || (exit "$status"); } && { [ -z "$purges" ] || step dpkg --purge $purges; }; }
  autoremove() { keep_needed && apt_get -o APT::Get::AutomaticRemove=true autoremove; }
  installed() {
    dpkg-query -W -f '\${binary:Package} \${Version}(\${db:Status-Status})\\n' |
      sed '/(config-files)$/d; /(not-installed)$/d; s/(installed)$//'
  }
`;
