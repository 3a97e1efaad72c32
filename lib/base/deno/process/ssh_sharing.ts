/**
 * The shell code that decides which shared connection (_master_) a run of `ssh` uses.
 *
 * Invariants:
 * - `gcheck` uses the user's master, but never becomes or stops it: the user's later logins would lose the forwarding
 *   of the agent and of X11.
 * - A master of its own stays in the background (`ControlPersist`). Otherwise its end would cut other commands.
 * - Such a master takes no command after `AGE_MAX_MINUTES`, so a login that was removed ends. To stop it cuts no
 *   command that runs.
 * @module
 */

const AGE_MAX_MINUTES = 10;
/** How long the default master stays without a command. */
const IDLE_SECONDS = 120;
/** The path of a socket has at most 104 bytes on macOS, with `.gcheck` and the 17 characters that `ssh` adds. */
const PATH_MAX_LENGTH = 80;

/** The first line on stderr if `ssh` is about to use a master that exists. */
export const MASTER_MARK = "gossipcheck-ssh-master\n";

/**
 * `ssh -G` prints `ControlMaster no` and `ControlPath none` like the defaults. But the first value of an option wins,
 * so values after the configuration files survive only if those have none. `final` puts them after the files' second
 * pass too. `ssh` reads the file in the account's home, while `~` in an `Include` may follow `HOME`.
 */
const IS_UNCONFIGURED = `is_unconfigured() {
  printf '%s\\n' "Include ~/.ssh/config \\"~$(id -un)/.ssh/config\\" /etc/ssh/ssh_config" \\
    'Match final all' 'ControlMaster auto' 'ControlPath /unset' 'ControlPersist 7' >"$folder/$$.conf"
  count=$(ssh -G -F "$folder/$$.conf" "$@" </dev/null 2>/dev/null | grep -cxE 'control(master auto|path /unset|persist 7)')
  rm -f "$folder/$$.conf"
  [ "$count" = 3 ]
}`;

/** A master would spare the touch that such a key demands. An agent of the configuration may ask for each use too. */
const MAY_USE_HARDWARE = `may_use_hardware() {
  [ -z "$(setting pkcs11provider)$(setting identityagent | grep -vxE 'none|SSH_AUTH_SOCK')" ] || return 0
  {
    ssh-add -l </dev/null
    setting identityfile | while read -r key; do
      case $key in [~]/* | %d/*) key=$HOME/\${key#*/} ;; esac
      case $key in *[%$]*) echo '(UNKNOWN-SK)' ;; esac
      [ ! -e "$key" ] || ssh-keygen -l -f "$key" </dev/null
    done
  } 2>/dev/null | grep -qE -- '-SK(-CERT)?[)]$|cardno:|PIV|pkcs11'
}`;

/**
 * Sets `own` to a socket in a private folder. Its name covers all settings, since `%C` leaves out the identity and, in
 * most releases, the jump host.
 */
const NAME_DEFAULT = `name_default() {
  folder=/tmp
  [ ! -O "\${XDG_RUNTIME_DIR:-}" ] || folder=$XDG_RUNTIME_DIR
  folder=$folder/gcheck-$(id -u)
  [ -d "$folder" ] || mkdir -m 700 "$folder" 2>/dev/null
  [ -O "$folder" ] && [ -w "$folder" ] && [ -n "$(find "$folder" -prune -type d -perm 700)" ] || return
  own=$folder/$(printf '%s\\n' "$settings" "$SSH_AUTH_SOCK" | cksum | tr ' ' -)
}`;

/**
 * Puts the options for sharing before the arguments of `ssh`. It needs the output of `ssh -G` in `$settings`. `$reuse`
 * is empty if no existing master may be used, and `$by_default` if only the user's configuration may ask for a new one.
 */
export const CHOOSE_MASTER = `setting() { printf '%s\\n' "$settings" | sed -n "s/^$1 //p"; }
control() { ssh -F /dev/null -S "$1" -O "$2" master </dev/null >/dev/null 2>&1; }
is_open() { [ -S "$1" ] && control "$1" check; }
is_usable() { case $1 in '' | [!/]* | *[%$]*) return 1 ;; esac; [ \${#1} -lt ${PATH_MAX_LENGTH} ]; }
${IS_UNCONFIGURED}
${MAY_USE_HARDWARE}
${NAME_DEFAULT}
socket=$(setting controlpath) own= persist= is_reused=
if [ -z "$socket" ]; then
  [ -n "$by_default" ] && [ -n "$settings" ] && name_default && is_usable "$own" &&
    is_unconfigured "$@" || own=
  persist=-oControlPersist=${IDLE_SECONDS}
elif [ -S "$socket" ]; then
  case $(setting controlmaster) in *ask) ;; *) [ -z "$reuse" ] || ! is_open "$socket" || is_reused=1 ;; esac
elif is_usable "$socket" && [ "$(setting controlpersist)" != no ]; then
  case $(setting controlmaster) in auto | true) own=$socket.gcheck ;; esac
fi
if [ -n "$own" ] && is_open "$own"; then
  if [ -n "$reuse" ] && [ -n "$(find "$own" -mmin -${AGE_MAX_MINUTES})" ]; then is_reused=1; else control "$own" stop; fi
fi
[ -z "$own" ] || [ -n "$socket$is_reused" ] || ! may_use_hardware || own=
if [ -n "$own" ]; then
  set -- -S "$own" -o ControlMaster=auto \${persist:+"$persist"} -o ServerAliveInterval=10 "$@"
elif [ -n "$reuse" ]; then
  set -- -o ControlMaster=no "$@"
else
  set -- -o ControlPath=none "$@"
fi
[ -z "$is_reused" ] || echo ${MASTER_MARK.trim()} >&2`;
