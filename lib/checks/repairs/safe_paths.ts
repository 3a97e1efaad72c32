/**
 * Shell functions that reach a path without following a link that another user could have planted.
 *
 * They enter one directory after another, and compare where they have arrived with where they meant to
 * go. All changes then use names in the working directory, or an open file. So a name that is replaced
 * by a link in between leads nowhere else.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, runScript } from "../probes/programs.ts";
import { TOOL_ENVIRONMENT } from "./plan_text.ts";
import { RepairRefusal } from "./repair.ts";

/** The exit status of `refuse`. */
const REFUSED = 3;

/**
 * - `enter DIRECTORY` changes into it. If one on the way is missing, it calls `missing NAME`.
 * - `make_parent NAME` makes a directory that belongs to the owner of the working directory.
 * - `reach PATH [follow]` enters the directory of a path, and sets `$name` to its last part.
 * - `open_file NAME` opens a regular file as descriptor 9.
 * - `enter_private` enters a new directory `$work` that only this user can change, until the exit.
 */
export const SAFE_PATHS: string = `
${TOOL_ENVIRONMENT}
self=$(id -u) links=0
refuse() { printf '%s\\n' "$1" >&2; exit ${REFUSED}; }
missing() { refuse "the directory \${PWD%/}/$1 does not exist"; }
is_ours() { [ "$1" = 0 ] || [ "$1" = "$self" ]; }
# Whether no other user can replace the entry $1 of the working directory.
is_protected() {
  set -- "$1" $(stat -c '%u %a' .)
  is_ours "$2" || return
  [ $((0$3 & 022)) = 0 ] || { [ $((0$3 & 01000)) != 0 ] && is_ours "$(stat -c %u "./$1")"; }
}
read_link() {
  is_protected "$1" && is_ours "$(stat -c %u "./$1")" ||
    refuse "\${PWD%/}/$1 is a link that another user could have planted; name its target instead"
  [ $((links += 1)) -le 40 ] || refuse "\${PWD%/}/$1 has too many levels of links"
  target=$(readlink "./$1") || exit
}
enter_one() {
  [ -d "./$1" ] || refuse "\${PWD%/}/$1 is not a directory"
  meant=\${PWD%/}/$1
  cd -P "./$1" || exit
  [ "$(pwd -P)" = "$meant" ] || refuse "$meant was replaced during the repair"
}
enter() {
  rest=$1/
  case $1 in /*) cd / ;; esac
  while [ -n "$rest" ]; do
    part=\${rest%%/*} rest=\${rest#*/}
    case $part in '' | .) continue ;; ..) cd -P .. || exit; continue ;; esac
    if [ -L "./$part" ]; then
      read_link "$part"
      rest=$target/$rest
      case $target in /*) cd / ;; esac
    else
      [ -e "./$part" ] || missing "$part"
      enter_one "$part"
    fi
  done
}
make_parent() {
  above=$(stat -c %u:%g .)
  mkdir "./$1" || { [ -d "./$1" ] && return; } || exit
  is_ours "\${above%:*}" || (enter_one "$1"; chown "$above" .) || exit
}
reach() {
  while :; do
    while case $1 in ?*/) true ;; *) false ;; esac; do set -- "\${1%/}" "\${2-}"; done
    name=\${1##*/}
    case $name in '' | . | ..) enter "$1"; name=.; return ;; esac
    case $1 in */*) enter "\${1%/*}/" ;; esac
    [ -n "\${2-}" ] && [ -L "./$name" ] || return 0
    read_link "$name"
    set -- "$target" follow
  done
}
open_file() {
  [ -f "./$1" ] && [ ! -L "./$1" ] || refuse "\${PWD%/}/$1 is not a regular file"
  exec 9<"./$1"
  [ "$(readlink /proc/self/fd/9)" = "\${PWD%/}/$1" ] || refuse "\${PWD%/}/$1 was replaced during the repair"
  is_protected "$1" || [ "$(stat -L -c %h /proc/self/fd/9)" = 1 ] ||
    refuse "\${PWD%/}/$1 is a hard link that another user could have planted"
}
enter_private() {
  work=$(mktemp -d .gcheck-repair.XXXXXX) || exit
  exec 5<.
  trap 'cd -P /proc/self/fd/5 && rm -rf "./$work"' EXIT
  trap 'exit 143' HUP INT TERM
  enter_one "$work"
  [ -O . ] && [ $((0$(stat -c %a .) & 077)) = 0 ] || refuse "$PWD was replaced during the repair"
}
`;

const LOOK = `${SAFE_PATHS} missing() { exit 0; }; reach "$@"`;

/** Rejects with `RepairRefusal` if a repair would not reach a path, as far as that exists. */
export async function requireSafePath(
  path: string,
  { follow, context }: { readonly follow: boolean; readonly context: ProbeContext },
): Promise<void> {
  if (path.includes("\n")) throw new RepairRefusal("a repair takes no path with a line break");
  // A confined host refuses a path that its check may not look at; a script would not.
  await context.host.fileStatus(path, { ...context, follow });
  const output = await runScript(LOOK, follow ? [path, "follow"] : [path], context);
  if (output.code === REFUSED) throw new RepairRefusal(nonBlankLines(output.stderr).join(" "));
  if (output.code !== 0) throw programError(`${path} cannot be reached`, output);
}
