#!/bin/sh
# Installs gossipcheck on a server over SSH, and makes the server a member of a cluster:
#
#   scripts/install-ssh.sh SERVER init [FLAG...]          starts a new cluster
#   scripts/install-ssh.sh SERVER join MEMBER [FLAG...]   joins the cluster of MEMBER
#   scripts/install-ssh.sh SERVER                         only installs
#
# SERVER and MEMBER are destinations of ssh, such as web-1 or admin@192.0.2.1. The account is root, or
# may use sudo or sudo-rs. The flags are those of "gcheck init" and "gcheck join", but -trusted-keys names
# a file of this machine, such as ~/.ssh/id_ed25519.pub. Run "deno task build" first. A server that has
# the .deb or the .rpm gets the package of "deno task release" instead, which restarts its daemon.
#
# After a join, it runs "gcheck secret send" for the new server alone, or prints that command.
#
# The join token and a password for sudo travel on stdin, so no process list and no file shows them.
set -eu

usage() {
  echo 'usage: install-ssh.sh SERVER [init [FLAG...] | join MEMBER [FLAG...]]' >&2
  exit 2
}

fail() {
  printf 'install-ssh.sh: %s\n' "$1" >&2
  exit 1
}

# quote WORD: prints it as one word of sh, tcsh and fish. In quotes, tcsh would expand "!", and fish "\".
# tcsh allows no line break in a word, so each script for a server is one line.
quote() {
  printf "'%s'" "$(printf '%s\n' "$1" | sed "s/['!\\\\]/'\\\\&'/g")"
}

# connect FLAG HOST SCRIPT: runs it with sh, whatever the login shell is. All commands for a host share
# one connection, so ssh asks for a password once. The agent is not forwarded: it may have the signing key.
# The other options are those of "gcheck -server ssh://". OpenSSH before 8.7 does not know the last three.
connect() {
  set -- "$1" -a -x -k -o ClearAllForwardings=yes -o RemoteCommand=none -o PermitLocalCommand=no \
    -o ControlMaster=auto -o ControlPath="$work/%C" -o ControlPersist=60 -o ServerAliveInterval=10 \
    -- "$2" "sh -c $(quote "$3")"
  if ssh -G "$@" </dev/null 2>/dev/null | grep -q '^sessiontype '; then
    set -- -o ForkAfterAuthentication=no -o StdinNull=no -o SessionType=default "$@"
  fi
  ssh "$@"
}

# Ends what the start-up files of the login shell print.
MARK=start-of-gossipcheck-output

# Copies what follows the mark. If there is none, the login has failed, and the greeting may say why.
skip_greeting() (
  greeting=''
  while IFS= read -r line; do
    [ "$line" != "$MARK" ] || exec cat
    greeting="$greeting$line\n"
  done
  printf '%b' "$greeting" >&2
  exit 1
)

# remote SCRIPT: runs it on $host, and has only its output and its exit status
remote() {
  {
    status=0
    connect -T "$host" "echo; echo $MARK; $1" || status=$?
    echo "$status" >"$work/status"
  } | skip_greeting || return 1
  return "$(cat "$work/status")"
}

# remote_with_tty SCRIPT: as remote, but with a controlling terminal. That would echo the password and
# change the bytes of the archive, so a second session carries input and output through named pipes.
remote_with_tty() {
  pipes=$(remote 'mktemp -d' </dev/null) || return 1
  pipes=$(quote "$pipes")
  remote "mkfifo $pipes/in $pipes/out $pipes/err" </dev/null || return 1
  connect -tt "$host" "{ $1; } <$pipes/in >$pipes/out 2>$pipes/err" </dev/null >/dev/null 2>&1 &
  remote "cat $pipes/out & cat $pipes/err >&2 & cat >$pipes/in; wait; rm -r $pipes" || return 1
  wait $!
}

clean_up() {
  [ -z "$terminal" ] || stty "$terminal" </dev/tty
  for socket in "$work"/*; do
    [ ! -S "$socket" ] || ssh -o ControlPath="$socket" -O exit any 2>/dev/null || :
  done
  rm -rf "$work"
}

# log_in HOST: sets $host, and the $run, $sudo and $password that as_root needs there
log_in() {
  host=$1 run=remote sudo='' password=''
  user=$(remote 'id -u' </dev/null) || fail "cannot log in to $host with ssh"
  [ "$user" != 0 ] || return 0
  remote 'command -v sudo' </dev/null >/dev/null || fail "$host has no sudo: log in as root"
  sudo='sudo -n'
  if refusal=$(remote 'LC_ALL=C sudo -k -n true 2>&1' </dev/null); then return; fi
  case $refusal in
    *'must have a tty'*)
      connect -tt "$host" 'test -t 0' </dev/null >/dev/null 2>&1 ||
        fail "sudo on $host needs a terminal (requiretty), which its sshd refuses: log in as root"
      run=remote_with_tty
      if $run 'sudo -k -n true' </dev/null 2>/dev/null; then return; fi
      ;;
  esac
  terminal=$(stty -g 2>/dev/null </dev/tty) ||
    fail "sudo on $host needs a password, and there is no terminal to ask for it: log in as root"
  stty -echo </dev/tty
  printf 'password for sudo on %s: ' "$host" >/dev/tty
  IFS= read -r password </dev/tty || :
  stty "$terminal" </dev/tty
  echo >/dev/tty
  sudo="sudo -k -S -p ''"
  if [ -z "$password" ] || ! as_root true </dev/null; then
    fail "sudo on $host has refused the password, or this account: nothing was installed"
  fi
}

# as_root SCRIPT: runs it on $host. The PATH of sudo may lack /usr/local/bin.
as_root() {
  {
    [ -z "$password" ] || printf '%s\n' "$password"
    cat
  } | $run "$sudo sh -ec $(quote "PATH=/usr/local/bin:\$PATH; $1")"
}

# Unpacks the archive on stdin, and runs its install.sh.
# shellcheck disable=SC2016 # the server expands it
INSTALL='work=$(mktemp -d); trap "rm -rf $work" EXIT; tar -xzo -C "$work" -f -; GOSSIPCHECK_BUILD=$work/build sh "$work/install.sh"'
# Prints how the names of a server's package files end, if the package is installed.
# shellcheck disable=SC2016
PACKAGE_SUFFIX=$(printf '%s ' \
  'if dpkg-query -s gossipcheck 2>/dev/null | grep -q "^Status: .* installed$";' \
  'then echo "_$(dpkg --print-architecture).deb";' \
  'elif rpm -q gossipcheck >/dev/null 2>&1; then rpm -q --queryformat ".%{ARCH}.rpm" gossipcheck; fi')
# Whether a daemon runs another build. That of a launcher is the folder that has its copy of Deno.
# shellcheck disable=SC2016
IS_OUTDATED=$(printf '%s ' \
  'pid=$(systemctl show --value -p MainPID gossipcheck 2>/dev/null);' \
  '[ "${pid:-0}" != 0 ];' \
  'running=$(readlink "/proc/$pid/exe") installed=$(readlink -f /usr/local/bin/gossipcheck);' \
  'case $installed in' \
  '*/launcher) ! diff -rq "${running%/*}" "${installed%/*}" >/dev/null 2>&1 ;;' \
  '*) ! cmp -s "/proc/$pid/exe" "$installed" ;;' \
  'esac')

# A line of trusted keys: empty, a comment, or an Ed25519 key with or without a name and a limit before it.
KEY_LINE='^[[:space:]]*(#|$|([^[:space:]]+[[:space:]]+(target=".+"[[:space:]]+)?)?ssh-ed25519[[:space:]]+'\
'AAAAC3NzaC1lZDI1NTE5AAAAI[A-P][A-Za-z0-9+/]{42}([[:space:]]|$))'
# A line with an option of authorized_keys or known_hosts in place of the name.
OPTION_LINE='^[[:space:]]*([^#[:space:]]*="|([^#[:space:]]*,)?(@?cert-authority|@revoked|restrict|'\
'verify-required|no-(pty|user-rc|touch-required|[a-z0-9]+-forwarding))[,[:space:]])'

# read_keys FILE: sets $keys. No other file, such as a private key, ever leaves this machine.
read_keys() {
  make_key='"ssh-keygen -t ed25519" makes a key; nothing was installed'
  [ -z "$keys" ] || fail 'flag -trusted-keys is given twice: put all keys into one file'
  case $1 in
    '' | -*) [ -e "$1" ] || fail "-trusted-keys is followed by \"$1\": expected a file of public keys; is a shell variable not set?" ;;
  esac
  keys=$(tr '\r' '\n' 2>/dev/null <"$1") || fail "-trusted-keys $1 cannot be read: $make_key"
  case $keys in
    *'PRIVATE KEY-----'*) fail "-trusted-keys $1 is a private key: give its .pub file; nothing was installed" ;;
  esac
  if printf '%s\n' "$keys" | LC_ALL=C grep -Eqi "$OPTION_LINE"; then
    fail "-trusted-keys $1 has an ssh option, which does not restrict what a key may sign: remove it or its line; nothing was installed"
  fi
  if printf '%s\n' "$keys" | LC_ALL=C grep -Eqv "$KEY_LINE" ||
    ! printf '%s\n' "$keys" | LC_ALL=C grep -q '^[^#]*ssh-ed25519'; then
    fail "-trusted-keys $1 must have only public Ed25519 keys, one on each line: $make_key"
  fi
}

# Saves the keys that follow the join token on stdin, and leaves the token for the next command.
# shellcheck disable=SC2016
SAVE_KEYS='read -r token; keys=$(mktemp); trap "rm -f $keys" EXIT; cat >"$keys"; echo "$token" |'

# upgrade_package SUFFIX: installs the package of this clone's version on $host
upgrade_package() {
  version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' "$clone/deno.json")
  case $1 in
    *.deb) command='dpkg --refuse-downgrade --install' name=package.deb ;;
    *) command='rpm --upgrade --replacepkgs' name=package.rpm ;;
  esac
  set -- "$clone"/dist/release/gossipcheck[_-]"$version"-*"$1"
  [ -f "$1" ] || fail "$host has the package gossipcheck: run \"deno task release\" to build that of $version; nothing was installed"
  as_root "PATH=\$PATH:/usr/sbin:/sbin; work=\$(mktemp -d); trap \"rm -rf \$work\" EXIT; cat >\"\$work/$name\"; $command \"\$work/$name\"" <"$1"
}

# install_build: installs the archive for the platform of $host
install_build() {
  builds=$clone/dist/servers
  [ -d "$builds" ] || fail 'nothing is built: run "deno task build" first'
  platform=$(remote 'uname -sm' </dev/null)
  case $platform in
    'Linux x86_64' | 'Linux aarch64') archive=$builds/${platform#Linux }-unknown-linux-gnu.tar.gz ;;
    *) fail "$host is $platform: expected Linux on x86_64 or aarch64" ;;
  esac
  [ -f "$archive" ] || fail "$host is $platform, which \"deno task build\" has left out: see its output"
  for tool in tar gzip; do
    remote "command -v $tool" </dev/null >/dev/null ||
      fail "$host has no $tool: install it with the package manager, as in \"dnf install $tool\", and repeat this command"
  done
  as_root "$INSTALL" <"$archive"
  if as_root "$IS_OUTDATED" </dev/null; then
    echo "the daemon on $host keeps its earlier build until \"systemctl restart gossipcheck\"" >&2
  fi
}

# send_secrets: gives the new member on $host the secrets and receivers of its tags
send_secrets() {
  # If root has run "gcheck connect" there, its default cluster would lead to another member.
  own='XDG_CONFIG_HOME=/nonexistent gcheck'
  name=$(as_root "$own list-members -output jsonl" </dev/null 2>/dev/null |
    sed -n '/"self":true/s/^{"name":"\([A-Za-z0-9][A-Za-z0-9._-]*\)".*/\1/p' | head -n 1)
  [ -n "$name" ] || return 0
  # This succeeds if the member lacks nothing, or the cluster needs no signature.
  if as_root "$own secret send -nodes $name" </dev/null >/dev/null 2>&1; then return; fi
  # The cluster of "gcheck connect" has the signing key. It may be another cluster, so MEMBER is the server.
  saved=${XDG_CONFIG_HOME:-${HOME:-}/.config}/gossipcheck/default-cluster
  cluster=${GOSSIPCHECK_CLUSTER:-$(cat "$saved" 2>/dev/null || :)}
  if [ -n "$cluster" ] && command -v gcheck >/dev/null &&
    gcheck secret send -cluster "$cluster" -server "ssh://$member" -nodes "$name" </dev/null; then
    return
  fi
  echo "As the last step, give $name its secrets and receivers with: gcheck secret send -nodes $name"
}

server=${1:-} step=${2:-} member=''
case $server in
  -h | -help | --help) exec sed -n '2,/^set /s/^# \{0,1\}//p' "$0" ;;
  '' | -*) usage ;;
esac
case $step in
  '') shift ;;
  init) shift 2 ;;
  join)
    member=${3:-}
    case $member in '' | -*) usage ;; esac
    shift 3
    ;;
  *) usage ;;
esac
flags='' keys=''
while [ $# -gt 0 ]; do
  case $1 in
    -trusted-keys | --trusted-keys)
      [ $# -gt 1 ] || usage
      shift
      read_keys "$1"
      ;;
    -trusted-keys=* | --trusted-keys=*) read_keys "${1#*=}" ;;
    *) flags="$flags $(quote "$1")" ;;
  esac
  shift
done

clone=$(dirname "$0")/..
[ -d "$clone/dist/servers" ] || [ -d "$clone/dist/release" ] || fail 'nothing is built: run "deno task build" first'

# The path of a socket is limited to about 100 bytes, which $TMPDIR may exceed.
work=$(mktemp -d /tmp/gossipcheck-ssh.XXXXXX)
terminal=''
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

token=''
if [ -n "$member" ]; then
  log_in "$member"
  token=$(as_root 'gcheck join-token' </dev/null) ||
    fail "$member gives no join token: name a server that is in the cluster; nothing was installed"
fi

log_in "$server"
suffix=$(remote "$PACKAGE_SUFFIX" </dev/null)
if [ -z "$suffix" ]; then
  install_build
elif [ -z "$step" ]; then
  upgrade_package "$suffix"
else
  echo "$server has the package gossipcheck, and keeps it" >&2
fi

[ -n "$step" ] || exit 0
if [ -z "$keys" ]; then
  printf '%s\n' "$token" | as_root "gcheck $step$flags"
else
  printf '%s\n' "$token" "$keys" | as_root "$SAVE_KEYS gcheck $step -trusted-keys \"\$keys\"$flags"
fi
if [ "$step" = join ]; then
  send_secrets
else
  echo "From this machine, add another server with: $0 HOST join $server [FLAG]..."
fi
