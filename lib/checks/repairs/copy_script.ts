/**
 * The scripts that identify the `copy` of a file and the repair of `file_equals`. No member runs
 * them: it recognizes them, and lets the writer do the same work (`copy.ts`).
 *
 * A node's `-allow-commands` identifies a script by its SHA-256, so these texts must not change.
 * @module
 */
import { NEW_FILE_MODE, NOT_VALID } from "../writer/operations.ts";
import { sha256Of } from "../probes/command_input.ts";

/** What the script prints if the file is as wanted. */
export const UNCHANGED = "unchanged";

/**
 * Installs its stdin as a file. Arguments: `[-dry-run] [-mode=M] [-new=M] [-owner=U] [-group=G] NAME
 * DESTINATION`; `-new` is the mode of a file that does not exist yet. It builds the file in a private
 * directory beside the destination, where no other user can replace it by a link, and renames it.
 */
export const COPY_SCRIPT: string = copyScript({ options: "", beforeRename: "" });

const VALIDATING = {
  options: `
    -validate=*) validate=\${1#*=} ;;
    -secret) secret=1 ;;`,
  beforeRename: `
if [ "\${validate-}" ]; then
  trial=$work-\${to##*/}
  trap 'rm -rf "$work" "$trial"' EXIT
  cp -p file trial
  mv -fT trial "$trial"
  words=$(cd / && GOSSIPCHECK_FILE=$trial /bin/sh -c "$validate" </dev/null 2>&1 6<&- 7<&- 8<&-) || {
    status=$?
    [ -z "\${secret-}" ] || words=
    words=$(printf %s "$words" | tr -s '\\n\\t ' ' ' | head -c 1000)
    fail "${NOT_VALID}$status\${words:+: $words}"
  }
  cmp -s file "$trial" || fail "${NOT_VALID}0, but it has changed the file, which it may only read"
  rm -f "$trial"
fi`,
};

/**
 * `COPY_SCRIPT` with two more arguments: `-validate=COMMAND` must accept the new file, and `-secret` hides
 * that command's output. The command gets a hidden copy in the destination's directory, so that relative
 * includes work. A rollback omits `-validate`, and then nothing is tested.
 *
 * This is a separate script, so that policies which allow `COPY_SCRIPT` by its digest stay valid.
 */
export const VALIDATING_COPY_SCRIPT: string = copyScript(VALIDATING);

/**
 * `VALIDATING_COPY_SCRIPT` for a large file. Its stdin is a NUL-terminated list of the files to concatenate.
 * With `-whole`, which a rollback uses, stdin is the content itself. It shows no diff.
 */
export const LARGE_COPY_SCRIPT: string = `content() {
  if [ "$whole" ]; then cat /dev/stdin; else xargs -0 cat </dev/stdin; fi
}
whole=
${
  copyScript({
    ...VALIDATING,
    options: `${VALIDATING.options}\n    -whole) whole=1 ;;`,
    compare: 'content 2>/dev/null | cmp -s "$to" -',
    diff: ":",
    print: "content",
  })
}`;

const COPY_SCRIPTS = [COPY_SCRIPT, VALIDATING_COPY_SCRIPT, LARGE_COPY_SCRIPT];
/** Precedes the digest of one of these scripts in its short form, which a client may send in its place. */
const SHORT_FORM = "# copy ";

/** The script that a value is, or whose short form it is; undefined if it is none of these. */
export function findCopyScript(value: unknown): string | undefined {
  const isShort = typeof value === "string" && value.startsWith(SHORT_FORM);
  return COPY_SCRIPTS.find((each) => value === (isShort ? SHORT_FORM + sha256Of(each) : each));
}

function copyScript(
  parts:
    & Record<"options" | "beforeRename", string>
    & Partial<Record<"compare" | "diff" | "print", string>>,
): string {
  const {
    options,
    beforeRename,
    compare = 'cmp -s "$to" /dev/stdin',
    diff = 'diff -u -L old -L new "$to" /dev/stdin',
    print = "cat /dev/stdin",
  } = parts;
  return `set -eu
export LC_ALL=C
fail() { printf '%s\\n' "$1" >&2; exit 1; }
dry= mode= new=${NEW_FILE_MODE.toString(8)} owner= group= changes= old= differs=
while [ $# -gt 2 ]; do
  case $1 in
    -dry-run) dry=1 ;;
    -mode=*) mode=\${1#*=} ;;
    -new=*) new=\${1#*=} ;;
    -owner=*) owner=\${1#*=} ;;
    -group=*) group=\${1#*=} ;;${options}
  esac
  shift
done
name=$1 to=$2
if [ -d "$to" ]; then
  [ "$name" != - ] || fail "$to is a directory"
  to=\${to%/}/$name
fi
directory=\${to%/*}/
[ -d "$directory" ] || fail "the directory $directory does not exist"
[ ! -L "$to" ] || fail "$to is a symbolic link to $(readlink "$to"): name that file"
[ ! -e "$to" ] || [ -f "$to" ] || fail "$to is not a regular file"
uid=$owner gid=$group
case $owner in *[!0-9]*) uid=$(id -u "$owner" 2>/dev/null) || fail "no such user: $owner" ;; esac
case $group in *[!0-9]*)
  gid=$(getent group "$group") || fail "no such group: $group"
  gid=\${gid#*:*:} gid=\${gid%%:*} ;;
esac
if [ -e "$to" ]; then
  old=$(stat -c '%a %u %g %U %G' "$to")
  set -- $old
  : "\${mode:=$1}" "\${uid:=$2}" "\${gid:=$3}"
  ${compare} || differs=1 changes=", content"
  [ $((0$mode)) = $((0$1)) ] || changes="$changes, mode $1 to $mode"
  [ "$uid" = "$2" ] || changes="$changes, owner $4 to $owner"
  [ "$gid" = "$3" ] || changes="$changes, group $5 to $group"
  [ "$changes" ] || { echo ${UNCHANGED}; exit; }
  verb=change
else
  verb=create mode=\${mode:-$new}
  changes=", mode $mode\${owner:+, owner $owner}\${group:+, group $group}"
fi
[ -w "$directory" ] || fail "the directory $directory is not writable"
if [ "$dry" ]; then
  echo "would $verb:\${changes#,}"
  [ "$old" ] || to=/dev/null differs=1
  [ -z "$differs" ] || ${diff} || :
  exit
fi
work=$(mktemp -d "$directory.gcheck-copy.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
cd "$work"
[ -O . ] || fail "$work was replaced"
# GNU cp keeps the ACL, the SELinux label and other extended attributes.
[ -z "$old" ] || cp --attributes-only --preserve=all "$to" file 2>/dev/null || :
${print} >file
[ -z "$uid$gid" ] || chown "$uid\${gid:+:$gid}" file
chmod "$mode" file${beforeRename}
sync file
mv -fT file "$to"
sync "$directory" 2>/dev/null || :
echo "\${verb}d:\${changes#,}"
`;
}
