#!/bin/sh
# Installs or upgrades gossipcheckd and gcheck, from a web server or from a git repository:
#
#   curl -fsSL "$URL/install.sh" | sh
#   GOSSIPCHECK_GIT_URL="$URL" sh install.sh
#
#   GOSSIPCHECK_BASE_URL     URL of the files of a release; default: the URL that it was built for
#   GOSSIPCHECK_SUMS         the release's SHA256SUMS as a local file, in place of that of the server
#   GOSSIPCHECK_GIT_URL      repository to clone and build; needs git, and Deno or npx
#   GOSSIPCHECK_GIT_REF      its branch or tag; default: the default branch
#   GOSSIPCHECK_INSTALL_DIR  directory to install to; default /usr/local/bin for root, else ~/.local/bin
#
# If root runs it without GOSSIPCHECK_INSTALL_DIR on a host that has the .deb or the .rpm, it upgrades
# that package from the web server. `deno task install` calls it with GOSSIPCHECK_BUILD: the path of the
# executable, or of a folder with the bundle and its launcher.
#
# Nothing is installed before the file is downloaded, its checksum is verified and it has been started by
# both names: an older version stays in place otherwise. The script is one function that the last line
# calls, so that a partial download of the script does nothing.
set -eu

# The version of Deno that builds the executable: the one that the README names.
DENO_VERSION=2.9.11
# The tasks that build a release fill this in.
RELEASE_URL=

fail() {
  printf 'install.sh: %s\n' "$1" >&2
  exit 1
}

# Prints the target triple of this platform, as Rust and Deno name it.
platform() {
  system=$(uname -s)
  machine=$(uname -m)
  [ "$system" = Linux ] || [ "$system" = Darwin ] ||
    fail "$system is not supported: executables exist for Linux and macOS only; run from source with Deno"
  case $machine in
    x86_64 | amd64)
      machine=x86_64
      loader=/lib64/ld-linux-x86-64.so.2
      ;;
    aarch64 | arm64)
      machine=aarch64
      loader=/lib/ld-linux-aarch64.so.1
      ;;
    *) fail "the processor $machine is not supported: executables exist for x86_64 and aarch64" ;;
  esac
  if [ "$system" = Darwin ]; then
    printf '%s-apple-darwin\n' "$machine"
    return
  fi
  [ -e "$loader" ] ||
    fail "$loader does not exist: the executable needs glibc (musl, as on Alpine, is not supported)"
  printf '%s-unknown-linux-gnu\n' "$machine"
}

# fetch URL FILE: downloads a file
fetch() {
  if command -v curl >/dev/null 2>&1; then
    curl -fsSL --retry 2 --connect-timeout 20 -o "$2" "$1" || fail "cannot download $1"
  elif command -v wget >/dev/null 2>&1; then
    wget -q -T 20 -O "$2" "$1" || fail "cannot download $1"
  else
    fail "neither curl nor wget was found: install one of them"
  fi
}

sha256_of() {
  if command -v sha256sum >/dev/null 2>&1; then
    sha256sum "$1" | cut -d ' ' -f 1
  elif command -v openssl >/dev/null 2>&1; then
    openssl dgst -sha256 -r "$1" | cut -d ' ' -f 1
  else
    fail "neither sha256sum nor openssl was found: install one of them to verify the download"
  fi
}

# fetch_sums: gets the list of checksums, from the server unless it is given
fetch_sums() {
  if [ -z "${GOSSIPCHECK_SUMS:-}" ]; then
    fetch "$base/SHA256SUMS" "$work/SHA256SUMS"
  else
    cp "$GOSSIPCHECK_SUMS" "$work/SHA256SUMS" || fail "cannot read $GOSSIPCHECK_SUMS"
  fi
}

# fetch_verified NAME: downloads a file of the release, and checks its SHA-256
fetch_verified() {
  name=$1
  wanted=$(awk -v name="$name" \
    '{ sub(/^[*]/, "", $2) } $2 == name { print $1 }' "$work/SHA256SUMS")
  [ -n "$wanted" ] || fail "SHA256SUMS does not list $name: nothing was installed"
  fetch "$base/$name" "$work/$name"
  found=$(sha256_of "$work/$name")
  [ "$found" = "$wanted" ] ||
    fail "$name: its SHA-256 is $found, expected $wanted as in SHA256SUMS: nothing was installed"
}

# Whether the file is a script, or a program for this processor. A shell that cannot execute a file would
# run it as a script.
is_executable() {
  # "#!", or else the magic number and the low byte of cputype in Mach-O, or of e_machine in ELF.
  header=$(od -An -v -tx1 -N19 "$work/gossipcheck" | tr -d ' \n')
  case $target:$header in
    *:2321*) ;;
    x86_64-apple-*:cffaedfe07* | aarch64-apple-*:cffaedfe0c*) ;;
    x86_64-*-linux-*:7f454c46*3e | aarch64-*-linux-*:7f454c46*b7) ;;
    *) return 1 ;;
  esac
}

# start NAME: starts the verified file by a name, which it must print with its version
start() {
  status=0
  if command -v timeout >/dev/null 2>&1; then
    timeout 60 "$work/$1" -version >"$work/said" 2>&1 </dev/null || status=$?
  else
    "$work/$1" -version >"$work/said" 2>&1 </dev/null || status=$?
  fi
  said=$(head -c 4096 "$work/said" | LC_ALL=C tr -c ' -~\n' '?')
  case $status:$said in
    "0:$1 "*) ;;
    *) fail "$1 cannot be started: $(reason "$1"): nothing was installed" ;;
  esac
}

# Prints the command with which SELinux allows executable memory, and fails if it does so already.
execmem_remedy() {
  grep -qs 1 /sys/fs/selinux/enforce || return 1
  if grep -qs '^0' /sys/fs/selinux/booleans/allow_execmem; then
    echo 'setsebool -P allow_execmem 1'
  else
    grep -qs '^1' /sys/fs/selinux/booleans/deny_execmem && echo 'setsebool -P deny_execmem 0'
  fi
}

# reason NAME: prints why a file could not be started, by its exit status and by what it said
reason() {
  printf '#!/bin/sh\n' >"$work/probe"
  chmod 755 "$work/probe"
  case $said in
    *GLIBC_*"not found"*)
      needed=$(printf '%s\n' "$said" | sed -n 's/.*GLIBC_\([0-9.]*\).*/\1/p' | sort -t . -k 1,1n -k 2,2n | tail -n 1)
      found=$(getconf GNU_LIBC_VERSION 2>/dev/null || echo "an older one")
      printf 'it needs glibc %s, this system has %s' "$needed" "$found"
      return
      ;;
    *"Error relocating"* | *ld-musl*)
      printf 'it needs glibc; this system has musl, and gcompat is not enough'
      return
      ;;
  esac
  if [ "$status" -ge 128 ] && remedy=$(execmem_remedy); then
    printf 'SELinux denies it executable memory (execmem): run "%s"' "$remedy"
    return
  fi
  if ! "$work/probe" 2>/dev/null; then
    printf 'no file in %s can be executed: it is mounted with the option noexec, or a security module forbids it; set GOSSIPCHECK_INSTALL_DIR to another directory' "$directory"
    return
  fi
  # The runtime reserves much more address space than it uses, and traps if it gets none.
  # shellcheck disable=SC3045 # dash, bash and BusyBox know the option
  space=$(ulimit -v 2>/dev/null || echo unlimited)
  if [ "$space" != unlimited ] && [ "$status" -ge 128 ]; then
    printf 'the address space is limited to %s KiB (ulimit -v): run it without this limit' "$space"
    return
  fi
  first=$(printf '%s\n' "$said" | head -n 1)
  case $status in
    0) printf 'it printed "%s", expected "%s" and its version' "$first" "$1" ;;
    124) printf 'it did not end within 60 s' ;;
    132) printf 'this processor lacks an instruction that it needs (SIGILL)' ;;
    137) printf 'it was killed (SIGKILL); the system may be out of memory' ;;
    *) printf 'exit status %s%s' "$status" "${first:+ ($first)}" ;;
  esac
}

is_there() {
  [ -e "$1" ] || [ -L "$1" ]
}

# replace NAME...: installs the file and the links to it, each atomically by rename; if one fails, those
# before it are rolled back. The links stay the same, so that an update changes both programs at once.
replace() {
  for name in "$@"; do
    [ ! -d "$directory/$name" ] || fail "$directory/$name is a folder: nothing was installed"
    if is_there "$directory/$name"; then cp -pP "$directory/$name" "$work/$name.old"; fi
  done
  for name in "$@"; do
    if mv -f "$work/$name" "$directory/$name"; then continue; fi
    for earlier in "$@"; do
      [ "$earlier" != "$name" ] || fail "cannot write $directory/$name: nothing was installed"
      if is_there "$work/$earlier.old"; then
        mv -f "$work/$earlier.old" "$directory/$earlier"
      else
        rm -f "$directory/$earlier"
      fi
    done
  done
}

# use_work TEMPLATE: creates the folder $work, which is removed at the end, as is an unused $bundle
use_work() {
  work=$(mktemp -d "$1") || return
  bundle=
  trap 'rm -rf "$work" ${bundle:+"$bundle"}' EXIT
  trap 'exit 130' INT
  trap 'exit 143' TERM HUP
}

# Prints how the names of this host's package files end, if the package is installed.
package_suffix() {
  if [ "$(dpkg-query -W -f '${db:Status-Status}' gossipcheck 2>/dev/null)" = installed ]; then
    dpkg-query -W -f '_${Architecture}.deb' gossipcheck
  elif rpm -q gossipcheck >/dev/null 2>&1; then
    rpm -q --queryformat '.%{ARCH}.rpm' gossipcheck
  fi
}

# upgrade_package SUFFIX: upgrades the package, which restarts a running daemon
upgrade_package() {
  use_work "${TMPDIR:-/tmp}/gossipcheck-install.XXXXXX" || fail "cannot create a temporary folder"
  fetch_sums
  package=$(awk -v end="$1" \
    'substr($2, length($2) - length(end) + 1) == end { print $2; exit }' "$work/SHA256SUMS")
  [ -n "$package" ] || fail "SHA256SUMS lists no package *$1: nothing was installed"
  fetch_verified "$package"
  case $1 in
    *.deb) dpkg --refuse-downgrade --install "$work/${package##*/}" ;;
    *) rpm --upgrade --replacepkgs "$work/${package##*/}" ;;
  esac </dev/null || fail "$package was not installed"
}

# Clones the repository and runs its task, which builds the programs and calls its own install.sh.
build_from_git() {
  command -v git >/dev/null 2>&1 || fail "git was not found: install it"
  if deno --version 2>/dev/null </dev/null | grep -q "^deno $DENO_VERSION "; then
    set -- deno
  elif command -v npx >/dev/null 2>&1; then
    set -- npx -y "deno@$DENO_VERSION"
  elif command -v deno >/dev/null 2>&1; then
    echo "install.sh: building with this host's Deno, not with $DENO_VERSION" >&2
    set -- deno
  else
    fail "neither deno nor npx was found: install Deno, or Node with npm"
  fi
  use_work "${TMPDIR:-/tmp}/gossipcheck-install.XXXXXX" || fail "cannot create a temporary folder"
  ref=${GOSSIPCHECK_GIT_REF:-}
  git -c advice.detachedHead=false clone --quiet --depth=1 ${ref:+"--branch=$ref"} \
    -- "$GOSSIPCHECK_GIT_URL" "$work/source" </dev/null ||
    fail "cannot clone ${ref:+$ref of }the repository in GOSSIPCHECK_GIT_URL"
  # The task takes a relative directory from where it was typed.
  INIT_CWD=$PWD "$@" task --quiet --config "$work/source/deno.json" install </dev/null ||
    fail "the task install has failed: nothing was installed"
}

download_executable() {
  target=$(platform)
  fetch_sums
  fetch_verified "gossipcheck-$target"
  mv "$work/gossipcheck-$target" "$work/gossipcheck"
  is_executable ||
    fail "gossipcheck cannot be started: it is no program for $target: nothing was installed"
  chmod 755 "$work/gossipcheck"
}

# Each bundle gets a folder of its own: a running daemon loads further files from its folder.
copy_build() {
  if [ ! -d "$GOSSIPCHECK_BUILD" ]; then
    cp "$GOSSIPCHECK_BUILD" "$work/gossipcheck"
    chmod 755 "$work/gossipcheck"
    return
  fi
  mkdir -p "$bundles" || fail "cannot create $bundles: set GOSSIPCHECK_INSTALL_DIR to another directory"
  bundle=$(mktemp -d "$bundles/bundle.XXXXXX")
  cp -R "$GOSSIPCHECK_BUILD/." "$bundle"
  chmod -R a+rX,go-w "$bundle"
  ln -s "$bundle/launcher" "$work/gossipcheck"
}

# remove_bundles KEPT: removes the other bundles, unless a process runs from them
remove_bundles() {
  for old in "$bundles"/bundle.*; do
    [ "$old" = "$1" ] || grep -qsF "${old##*/}/" /proc/[0-9]*/cmdline || rm -rf "$old"
  done
}

# The secure_path of sudo lacks /usr/local/bin on Red Hat and SUSE. /usr may be read-only.
link_for_sudo() {
  for name in gossipcheckd gcheck; do
    [ -e "/usr/bin/$name" ] || ln -s "$directory/$name" "/usr/bin/$name" 2>/dev/null || true
  done
}

# Installs the download or the build in $directory.
install_programs() {
  mkdir -p "$directory" || fail "cannot create $directory: set GOSSIPCHECK_INSTALL_DIR to a writable directory"
  directory=$(CDPATH='' cd "$directory" && pwd)
  bundles=${directory%/bin}/lib/gossipcheck
  # In the destination directory, so that the rename stays within one file system.
  use_work "$directory/.gossipcheck-install.XXXXXX" ||
    fail "cannot write to $directory: set GOSSIPCHECK_INSTALL_DIR to a writable directory"
  if [ -n "${GOSSIPCHECK_BUILD:-}" ]; then copy_build; else download_executable; fi
  for name in gossipcheckd gcheck; do
    ln -s gossipcheck "$work/$name"
    start "$name"
  done
  replace gossipcheck gossipcheckd gcheck
  installed=$bundle bundle=
  if [ -d "$bundles" ]; then remove_bundles "$installed"; fi
  if [ "$directory" = /usr/local/bin ]; then link_for_sudo; fi

  if [ "$(uname -s)" = Darwin ]; then
    printf 'installed %s; the daemon runs only on Linux\n' "$directory/gcheck"
  else
    printf 'installed %s and %s\n' "$directory/gossipcheckd" "$directory/gcheck"
  fi
  case :${PATH:-}: in
    *":$directory:"*) ;;
    *)
      [ "$(readlink /usr/bin/gcheck 2>/dev/null)" = "$directory/gcheck" ] ||
        printf '%s is not on PATH: add it to your profile\n' "$directory"
      ;;
  esac
}

main() {
  umask 022
  base=${GOSSIPCHECK_BASE_URL:-}
  base=${base%/}
  if [ -n "${GOSSIPCHECK_BUILD:-}" ]; then
    source=build
  elif [ -z "${GOSSIPCHECK_GIT_URL:-}" ]; then
    base=${base:-$RELEASE_URL}
    [ -n "$base" ] ||
      fail "GOSSIPCHECK_BASE_URL is not set: set it to the URL of a release, or set GOSSIPCHECK_GIT_URL"
    source=web
  else
    [ -z "$base" ] || fail "both GOSSIPCHECK_BASE_URL and GOSSIPCHECK_GIT_URL are set: set one"
    source=git
  fi

  suffix=
  if [ -n "${GOSSIPCHECK_INSTALL_DIR:-}" ]; then
    directory=$GOSSIPCHECK_INSTALL_DIR
  elif [ "$(id -u)" = 0 ]; then
    directory=/usr/local/bin
    suffix=$(package_suffix)
  else
    directory=${HOME:?install.sh: HOME is not set: set GOSSIPCHECK_INSTALL_DIR}/.local/bin
  fi

  case $source:$suffix in
    git:) build_from_git ;;
    *:) install_programs ;;
    web:*) upgrade_package "$suffix" ;;
    *) fail "the package gossipcheck is installed: remove it first, or set GOSSIPCHECK_INSTALL_DIR" ;;
  esac
}

main "$@"
