/**
 * Distinguishes a command that a user has typed from a command in a script. An interactive shell gives each
 * command its own process group, whereas the commands of a script stay in the script's group.
 * @module
 */
import { runHelperSync } from "./helper.ts";

/**
 * In `/proc/PID/stat`, the fields after the name are the state, the parent, the group, the session, the
 * terminal and its foreground group. If the parent is sudo, the script examines sudo instead, because sudo
 * may run its command in the foreground of a separate terminal.
 */
const SCRIPT = `
  pid=$1
  [ -e "/proc/$pid/stat" ] || exit 0
  while read -r stat <"/proc/$pid/stat" || exit 1; do
    set -- \${stat##*) }
    read -r parent <"/proc/$2/comm" || break
    case $parent in sudo | doas) pid=$2 ;; *) break ;; esac
  done
  [ "$6" = "$pid" ]
`;

/**
 * Whether this program leads the foreground process group of its terminal. True without `/proc`, as on macOS: a
 * refused script does less harm than a typed mistake. Starts a shell.
 */
export function leadsForeground(): boolean {
  return runHelperSync(SCRIPT, [String(Deno.pid)]) !== undefined;
}
