/**
 * Shell code that stores the script of a command in a file, and removes it again. Interpreters such as Node.js
 * resolve the path of their script, and worker processes open it again, so the file must have a name.
 *
 * Invariants:
 * - Each script has a directory of its own, which only the daemon's user can list or change. Only the user of the
 *   command can read the script.
 * - The processes of the command inherit a lock, as descriptor 7. A background subshell waits for that lock, and
 *   then removes the directory. It needs no daemon, and also removes the directory if the command is terminated.
 * - If that subshell is killed, or the machine crashes, the next start of the daemon removes the directory.
 * @module
 */
import { quoteWord } from "./quote.ts";

/**
 * The parents of the directory; the first that has room is used. /var/lib comes first since it is seldom mounted
 * `noexec`, so that a script can execute itself. /tmp comes last, since Node.js loads modules from all directories
 * above its script, and any user can write to that one.
 */
const [DISK, MEMORY, TEMPORARY] = ["/var/lib", "/run", '"${TMPDIR:-/tmp}"'];
const PREFIX = "gossipcheck-script-";

/** The names of a script's file, and its reader. */
export interface ScriptFile {
  /**
   * Letters and digits for the name of the directory. The path is then the same on each member and in each run, as
   * are the error messages that contain it, unless that directory exists.
   */
  readonly key: string;
  /** Empty, or a dot with letters and digits. */
  readonly extension: string;
  /** Absent for the daemon's user. */
  readonly user?: string | undefined;
}

/**
 * Shell code that stores the script from descriptor 7, and exports its path as `GOSSIPCHECK_SCRIPT`. It exits the
 * shell if that fails. The shell must outlive the script, which may close its descriptor 7.
 */
export function storeScript({ key, extension, user }: ScriptFile): string {
  const share = user === undefined ? "true" : `chown -- ${quoteWord(user)} "$2" && chmod 711 "$1"`;
  return `
store_script() {
  [ -w "$1" ] || return
  set -- "$1/${PREFIX}${key}"
  mkdir -m 700 "$1" 2>/dev/null || set -- "$(mktemp -d "$1.XXXXXXXXXX")"
  set -- "$1" "$1/script${extension}"
  [ "$1" ] || return
  { command exec 5>"$1/lock" && flock 5; } || { rm -rf "$1"; return 1; }
  ( (
    exec </dev/null >/dev/null 2>&1 5>&- 6<&- 7<&-
    trap : HUP INT TERM
    flock "$1/lock" true
    trap "" HUP INT TERM
    exec rm -rf "$1"
  ) & )
  cat /proc/self/fd/7 >"$2" && chmod 700 "$1/lock" "$2" && ${share} && export GOSSIPCHECK_SCRIPT="$2"
}
store_script ${DISK} 2>/dev/null || store_script ${MEMORY} 2>/dev/null || store_script ${TEMPORARY} || {
  echo "cannot store the script in ${DISK}, ${MEMORY} or" ${TEMPORARY} >&2
  exit 126
}
exec 7>&5 5>&-
`;
}

/** Shell code that removes this user's scripts that no process uses. A new directory may not be locked yet. */
export const REMOVE_UNUSED_SCRIPTS = `
for parent in ${DISK} ${MEMORY} ${TEMPORARY}; do
  for directory in "$parent/${PREFIX}"*; do
    if [ -L "$directory" ] || [ ! -O "$directory" ]; then continue; fi
    set -- "$directory"/script*
    if [ -e "$1" ] || [ "$(find "$directory" -prune -mmin +1)" ]; then
      flock -n "$directory/lock" rm -rf "$directory"
    fi
  done
done
`;
