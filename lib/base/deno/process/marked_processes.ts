/**
 * Marks all processes that an action starts, so that they can be ended.
 *
 * The mark is the soft limit on file locks (`RLIMIT_LOCKS`), which Linux stores for each process but has not
 * enforced since 2.4. Every child inherits it, even in another session, under another user or with another
 * environment, and every process can read it in /proc. Setting it costs two system calls, whereas joining a
 * control group takes milliseconds and needs privileges.
 *
 * PAM resets the limits in `su`, `runuser` and `sudo`. Their processes are found as descendants of a marked
 * process, or by the mark in their environment.
 * @module
 */
import { createHash } from "node:crypto";
import { errorText } from "../../errors.ts";
import { END_GROUP, runHelper, runHelperSync } from "../host/helper.ts";
import { NAMED_MAX } from "../../limits.ts";

/** Hexadecimal digits of a mark: every shell can calculate with 52 bits. */
const MARK_DIGITS = 13;
/** Maximum length of the list of processes that still run. */
const LIST_MAX_BYTES = 64 * 1024;
/** Reported if no helper could list the processes. */
const UNKNOWN = "perhaps some of its processes";

/**
 * A script that marks its shell with the value of a variable, such as `$1`. The option is `-w` in
 * dash and BusyBox, `-x` in bash.
 */
export function markScript(variable: string): string {
  return `{ ulimit -S -w "${variable}" || ulimit -S -x "${variable}"; } 2>/dev/null; ` +
    `export GOSSIPCHECK_MARK="${variable}"`;
}

/**
 * Ends all processes that have the mark `$1`, or one of several marks (`1|2`). It also ends the process group
 * `$2`, whose shell may not have set its mark yet. It sends SIGTERM, and SIGKILL up to 2 s later, and repeats
 * that for up to 5 s until no process is left. It prints the processes that still run.
 *
 * A process group is signaled as a whole, so that no fork escapes. The group contains nothing else, since the
 * shell of an action leads a session. If an action has started this daemon itself, the processes with that
 * action's mark are not ended.
 *
 * `adopt` adds the processes that have lost the mark to `limits`, in the same line format. They are
 * remembered in `adopted`, since their parents may end first. Reading the environment of a process blocks if
 * that process waits for a file system. A line of `stat` with few fields is part of a process name that
 * contains a line feed.
 */
const END_SCRIPT = `
${END_GROUP}
pattern="^Max file locks +($1) " variable="GOSSIPCHECK_MARK=($1)" group=$2 own= seen= adopted= lf='
'
if line=$(grep -Es "$pattern" /proc/self/limits); then
  set -- $line
  own=$4
elif line=$(grep -aEos "$variable" /proc/$PPID/environ); then
  own=\${line#*=}
fi
if [ "$own" ]; then
  read -r stat </proc/$PPID/stat
  set -- \${stat##*) }
  [ "$3" != "$group" ] || group=
  echo "$PPID $own gossipcheckd"
fi
take() {
  eval "[ -z \\"\\$mark_$1\\" ] && mark_$1=$2" && [ "$1" != "$PPID" ] || return 0
  adopted="$adopted/proc/$1/limits:Max file locks $2$lf" more=1
}
adopt() {
  IFS=$lf
  for line in $limits; do
    IFS=' '
    set -- $line
    pid=\${1#/proc/}
    eval "mark_\${pid%%/*}=$4"
  done
  IFS=$lf
  for line in $(timeout -s KILL 1 grep -aEHos "$variable" /proc/[0-9]*/environ); do
    pid=\${line#/proc/}
    take "\${pid%%/*}" "\${line##*=}"
  done
  stats=$(grep -aHos ') [A-Za-z] [0-9][-0-9 ]\\{40,\\}$' /proc/[0-9]*/stat) more=1
  while [ "$more" ]; do
    more= IFS=$lf
    for line in $stats; do
      IFS=' '
      set -- $line
      eval "mark=\\$mark_$3"
      pid=\${1#/proc/}
      [ -z "$mark" ] || take "\${pid%%/*}" "$mark"
    done
  done
}
send() {
  signal=$1 groups= left=
  limits=$(grep -Es "$pattern" /proc/[0-9]*/limits)
  [ $? -lt 126 ] || exit 1
  [ "$signal" = 0 ] || adopt
  IFS=$lf
  for line in $limits $adopted; do
    IFS=' '
    set -- $line
    mark=$4 process=\${1%/limits:Max} stat=
    [ "$mark" != "$own" ] || continue
    seen=1 pid=\${process#/proc/}
    { read -r stat <"$process/stat"; } 2>/dev/null
    set -- \${stat##*) }
    # A line feed in the name of the process hides the rest.
    [ -n "$3" ] || kill -s "$signal" "$pid" 2>/dev/null || continue
    case "$groups " in *" $3 "*) ;; *) groups="$groups $3" ;; esac
    name=\${stat#*(}
    [ "$1" = Z ] || left="$left$pid $mark \${name%)*}
"
  done
  IFS=' '
  for each in $groups; do kill -s "$signal" -- "-$each"; done 2>/dev/null
  [ -n "$seen$own" ] || [ -z "$group" ] || ! end_group "$signal" "$group" ||
    left="$group 0 sh
"
}
send TERM
for pause in 0.01 0.02 0.05 0.1 0.2 0.3 0.3 0.5 0.5; do
  [ -n "$left" ] || break
  sleep $pause || sleep 1
  send 0
done
send KILL
for pause in 0.01 0.02 0.05 0.1 0.3 0.5 1 1 2; do
  [ -n "$left" ] || exit 0
  sleep $pause || sleep 1
  send KILL
done
printf %s "$left"
`;

/** Prints the files in /proc that show the mark `$1`. */
const FIND_SCRIPT = `
grep -lEs "^Max file locks +$1 " /proc/[0-9]*/limits
timeout -s KILL 1 grep -alFs "GOSSIPCHECK_MARK=$1" /proc/[0-9]*/environ
`;

/** The mark of an action: a hash of its id, so that the session after a crash can compute it. */
export function markOf(id: string): string {
  return String(parseInt(createHash("sha256").update(id).digest("hex").slice(0, MARK_DIGITS), 16));
}

/**
 * Ends all processes with a mark, and the process group of the action's shell. Resolves with the processes
 * that still run, such as `rsync (pid 4711)`, or with `undefined` if there are none. A process survives if it
 * belongs to another user, or waits for a disk in the kernel. Never rejects.
 */
export async function endMarked(
  { mark, group }: { readonly mark: string; readonly group: string },
): Promise<string | undefined> {
  try {
    const options = { args: [mark, group], outputLimitBytes: LIST_MAX_BYTES };
    const { code, stdout } = await runHelper(END_SCRIPT, options);
    return code === 0 ? survivorsOf(new TextDecoder().decode(stdout)) : UNKNOWN;
  } catch (error) {
    return `${UNKNOWN}: ${errorText(error)}`;
  }
}

/** Whether a process that an action has started still runs; true if that cannot be found out. Never rejects. */
export async function isActionAlive(id: string): Promise<boolean> {
  const options = { args: [markOf(id)], outputLimitBytes: LIST_MAX_BYTES };
  return await runHelper(FIND_SCRIPT, options).then(({ stdout }) => stdout.length > 0, () => true);
}

/**
 * Ends the remaining processes of actions that an earlier session of the daemon has started. Returns the
 * processes that still run, by action id. It blocks, so use it only during startup.
 */
export function endActionsSync(ids: readonly string[]): ReadonlyMap<string, string> {
  const marks = ids.map(markOf);
  const list = runHelperSync(END_SCRIPT, [marks.join("|"), ""]);
  return new Map(ids.flatMap((id, index) => {
    const survivors = list === undefined ? UNKNOWN : survivorsOf(list, marks[index]);
    return survivors === undefined ? [] : [[id, survivors]];
  }));
}

/** Describes the surviving processes in the output of `END_SCRIPT`: all of them, or those with one mark. */
function survivorsOf(list: string, mark?: string): string | undefined {
  const names = list.split("\n").flatMap((line) => {
    const [, pid, its, name] = /^(\d+) (\d+) (.*)$/.exec(line) ?? [];
    return pid === undefined || (mark ?? its) !== its ? [] : [`${name} (pid ${pid})`];
  });
  if (names.length === 0) return undefined;
  const more = names.length > NAMED_MAX ? [`${names.length - NAMED_MAX} more`] : [];
  return [...names.slice(0, NAMED_MAX), ...more].join(", ");
}
