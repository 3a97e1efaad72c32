/**
 * The step of the repair of `user` that changes its `authorized_keys`.
 * @module
 */
import { Buffer } from "node:buffer";
import { quote } from "../../base/quote.ts";
import type { KeyDifference } from "../probes/authorized_keys.ts";
import type { RepairPlan } from "./repair.ts";
import { SAFE_PATHS } from "./safe_paths.ts";
import { type Wording, wording } from "./steps.ts";

/** The result names this many changes, and counts the others. A dry run names all. */
const NAMED_MAX = 50;

/**
 * Arguments: the user, its home directory, and the lines to add. Descriptor 6 has the lines to drop. All
 * other lines stay, and each file is replaced in one step.
 */
const EDIT_KEYS = {
  name: "edit-keys",
  text: `${SAFE_PATHS}
uid=$(id -u -- "$1") && gid=$(id -g -- "$1") || exit
home=$2
shift 2
# Whether sshd accepts the file $1, which others need the permission $2 to read.
is_usable() {
  set -- $(stat -L -c '%u %a' "$1") "$2"
  [ $((0$2 & 022)) = 0 ] && { [ "$1" = "$uid" ] || { [ "$1" = 0 ] && [ $((0$2 & $3)) != 0 ]; }; }
}
rewrite() (
  file=$1 old=/dev/null owner=$uid:$gid mode=600
  shift
  if [ -e "$file" ] || [ -L "$file" ]; then
    open_file "$file"
    old=/proc/self/fd/9
    if is_usable $old 4; then owner=$(stat -L -c %u:%g $old) mode=$(stat -L -c %a $old); fi
  fi
  enter_private
  grep -avxFf /proc/self/fd/6 $old >keys || [ $? = 1 ] || exit
  for line; do grep -qaxFe "$line" keys || printf '%s\\n' "$line" >>keys || exit; done
  chown "$owner" keys && chmod "$mode" keys && sync keys && mv -fT keys "/proc/self/fd/5/$file"
)
missing() { make_parent "$1"; }
reach "$home" follow
if [ -e "./$name" ]; then enter "$name"
else mkdir "./$name" && enter_one "$name" && chown "$uid:$gid" . || exit
fi
[ ! -L .ssh ] || refuse "$home/.ssh is a symbolic link"
[ -e .ssh ] || mkdir -m 700 .ssh || exit
enter_one .ssh
is_usable . 1 || { chown "$uid:$gid" . && chmod 700 .; } || exit
rewrite authorized_keys "$@" || exit
if [ -f authorized_keys2 ] && [ ! -L authorized_keys2 ] && grep -qaxFf /proc/self/fd/6 authorized_keys2; then
  rewrite authorized_keys2
fi`,
};

/** The plan that ends a difference of keys. */
export function planKeys(
  { name, home }: { readonly name: string; readonly home: string },
  { missing, unwanted, unusable }: KeyDifference,
): RepairPlan {
  const key = (id: string, comment: string) => `key ${id}${comment && ` ${quote(comment)}`}`;
  const changes: Wording[] = [
    ...unwanted.map((each) => wording("remove", `${key(each.name, each.comment)} of ${name}`)),
    ...missing.map((each) => wording("add", `${key(each.fingerprint, each.comment)} for ${name}`)),
    ...unusable.map((each) => wording("set", `owner and mode of ~${name}/${each}`)),
  ];
  if (changes.length === 0) return { steps: [] };
  const others = changes.length > NAMED_MAX ? [`and ${changes.length - NAMED_MAX} more`] : [];
  const step = {
    words: changes.map(({ words }) => words).join(", "),
    done: [...changes.slice(0, NAMED_MAX).map(({ done }) => done), ...others].join(", "),
    script: EDIT_KEYS,
    command: [name, home, ...missing.map(({ line }) => line)],
  };
  const dropped = Buffer.from(unwanted.map(({ line }) => `${line}\n`).join(""), "latin1");
  return { steps: [step], inputs: { 6: dropped } };
}
