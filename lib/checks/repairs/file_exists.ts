/**
 * The repair of `file_exists`: directories, links, permissions and owners.
 * @module
 */
import type { FileStatus } from "../../runtime/host.ts";
import type { FieldValues, ProbeContext } from "../check_type.ts";
import type { FieldProblem } from "../fields.ts";
import { PATH } from "../kinds.ts";
import { belowHome } from "../probes/users.ts";
import { RepairRefusal, type RepairStep, type RepairType } from "./repair.ts";
import { requireSafePath, SAFE_PATHS } from "./safe_paths.ts";
import { wording } from "./steps.ts";
import {
  ACCOUNT_ID,
  OWES_AFTER_CHANGE,
  textRule,
  unrepairable,
  valueProblems,
  wantedText,
} from "./wanted.ts";

const OWNER = textRule("one name; for an id, use uid or gid", /^(?!\d+$)[^\p{Cc}:-][^\p{Cc}:]*$/u);

const SET_ID_BITS = 0o6000;

const RULES = {
  path: textRule("a path without control characters", /^\P{Cc}+$/u),
  filetype: textRule(
    'one type, such as "directory"',
    /^(?:file|directory|symlink|pipe|socket|(?:character|block)-device)$/,
  ),
  mode: textRule('one mode, such as "0755"', /^[0-7]{3,4}$/),
  owner: OWNER,
  group: OWNER,
  uid: ACCOUNT_ID,
  gid: ACCOUNT_ID,
  linked_to: textRule("one path", /^\P{Cc}+$/u),
};

/** Arguments: the path, and the mode that it has until its own is set. */
const MAKE_DIRECTORY = {
  name: "make-directory",
  text: `${SAFE_PATHS}
missing() { make_parent "$1"; }
reach "$1"
mkdir \${2:+-m "$2"} "./$name" || { [ -d "./$name" ] && [ ! -L "./$name" ]; }`,
};

/** Arguments: the path and the target. An earlier link is replaced in one step. */
const MAKE_LINK = {
  name: "make-link",
  text: `${SAFE_PATHS}
missing() { make_parent "$1"; }
reach "$1"
[ -L "./$name" ] || [ ! -e "./$name" ] || refuse "$1 is not a link"
enter_private
ln -s -- "$2" link && mv -fT link "/proc/self/fd/5/$name"`,
};

/** Arguments: the path, `follow`, the owner, the group and the mode; all but the first may be empty. */
const SET_ATTRIBUTES = {
  name: "set-attributes",
  text: `${SAFE_PATHS}
uid=$3 gid=$4 option=
case $3 in *[!0-9]*) uid=$(id -u -- "$3" 2>/dev/null) || refuse "no such user: $3" ;; esac
case $4 in *[!0-9]*)
  gid=$(getent group -- "$4") || refuse "no such group: $4"
  gid=\${gid#*:*:} gid=\${gid%%:*} ;;
esac
reach "$1" "$2"
if [ -L "./$name" ]; then
  [ -z "$5" ] || refuse "$1 is a link, which has no mode"
  file=./$name option=-h
elif [ "$name" = . ] || is_protected "$name"; then file=./$name
elif [ -d "./$name" ]; then enter_one "$name"; file=.
else open_file "$name"; file=/proc/self/fd/9
fi
[ -z "$uid$gid" ] || chown $option "$uid\${gid:+:$gid}" "$file" || exit
# Only with five digits does chmod clear the set-group-ID bit of a directory.
[ -z "$5" ] || chmod "0$5" "$file"`,
};

const REMOVE = {
  name: "remove",
  text: `${SAFE_PATHS}
reach "$1"
if [ -d "./$name" ] && [ ! -L "./$name" ]; then rmdir "./$name"; else rm -f "./$name"; fi`,
};

/** The repair of `file_exists`. */
export const FILE_EXISTS_REPAIR: RepairType = {
  type: "file_exists",
  detach: "allowed",
  problems: (fields, given) => [
    ...valueProblems(fields, RULES),
    ...unrepairable(given, ["newest", "age", "size", "content", "md5", "sha256", "sha512"]),
    ...contradictions(fields, given),
  ],
  subject: ({ home = "", path }) => `${home}${path}`,
  owes: OWES_AFTER_CHANGE,
  async plan(fields, context) {
    const named = PATH.read(fields.path!);
    const home = wantedText(fields.home)?.slice(1);
    const whole = home === undefined ? named : await belowHome(named, home, context);
    const path = whole.replace(/(?<=.)\/+$/, "");
    const own = await context.host.fileStatus(path, { ...context, follow: false });
    const isAbsent = fields.absent === true;
    const follow = !isAbsent && !isLink(fields) && fields.follow !== false;
    await requireSafePath(path, { follow, context });
    if (isAbsent) return { steps: own ? [await removal(path, own, context)] : [] };

    const made = creation(path, fields, own);
    const isFollowed = follow && own?.type === "symlink";
    const file = isFollowed ? await context.host.fileStatus(path, context) : own;
    if (isFollowed && file === undefined) {
      throw new RepairRefusal(`${path} is a link that leads nowhere`);
    }
    const changes = await attributeChanges(fields, made ? undefined : file, context);
    const steps = made ? [made] : [];
    if (changes.length === 0) return { steps };
    if (file?.type === "file" && file.mode & SET_ID_BITS && !("mode" in fields)) {
      throw new RepairRefusal(
        `${path} has the mode ${file.mode.toString(8)}, and a new owner or group would clear ` +
          'its set-ID bits; add the "mode" that it must have',
      );
    }
    const { owner = fields.uid ?? "", group = fields.gid ?? "" } = fields;
    const values = [owner, group, wantedMode(fields) ?? ""].map(String);
    const set = {
      ...wording("set", `${changes.join(" and ")} of ${path}`),
      script: SET_ATTRIBUTES,
      command: [path, follow ? "follow" : "", ...values],
    };
    return { steps: [...steps, set] };
  },
};

function isLink({ filetype, linked_to }: FieldValues): boolean {
  return filetype === "symlink" || linked_to !== undefined;
}

function wantedMode({ mode }: FieldValues): string | undefined {
  return wantedText(mode)?.padStart(4, "0");
}

function contradictions(fields: FieldValues, given: ReadonlySet<string>): FieldProblem[] {
  const problems: FieldProblem[] = [];
  const refuse = (field: string, message: string) => {
    if (given.has(field)) problems.push({ field, message });
  };
  if (fields.absent === true) {
    // The user may take them for conditions of the removal.
    for (const field of Object.keys(RULES).filter((name) => name !== "path")) {
      refuse(field, 'does not limit what "absent" removes; leave it out');
    }
    return problems;
  }
  if (given.has("owner")) refuse("uid", 'cannot be given with "owner" and "repair"');
  if (given.has("group")) refuse("gid", 'cannot be given with "group" and "repair"');
  if (!isLink(fields)) return problems;
  if ((fields.filetype ?? "symlink") !== "symlink") {
    refuse("filetype", 'must be "symlink" with "linked_to"');
  }
  refuse("mode", "cannot be set for a link; give its target a check of its own");
  if (fields.follow ?? !given.has("follow")) {
    for (const field of ["owner", "group", "uid", "gid"]) {
      refuse(field, 'is that of the link\'s target; add "follow: false" to set that of the link');
    }
  }
  return problems;
}

/** The step that makes the directory or the link; `undefined` if it is there. */
function creation(
  path: string,
  fields: FieldValues,
  own: FileStatus | undefined,
): RepairStep | undefined {
  const target = wantedText(fields.linked_to);
  const type = isLink(fields) ? "symlink" : fields.filetype;
  if (own !== undefined && own.type !== (type ?? own.type)) {
    throw new RepairRefusal(`${path} is a ${own.type}, which a repair does not replace; remove it`);
  }
  if (target !== undefined && target !== own?.linkTarget) {
    const words = wording("link", `${path} to ${target}`);
    return { ...words, script: MAKE_LINK, command: [path, target] };
  }
  if (own !== undefined) return undefined;
  if (type !== "directory") {
    throw new RepairRefusal(
      'a repair creates only with "filetype: directory" or "linked_to"; file_equals writes a file',
    );
  }
  const command = "mode" in fields ? [path, "0700"] : [path];
  return { ...wording("create", `the directory ${path}`), script: MAKE_DIRECTORY, command };
}

/** The attributes that differ, such as `mode 0750`; all wanted ones for a new file. */
async function attributeChanges(
  fields: FieldValues,
  file: FileStatus | undefined,
  context: ProbeContext,
): Promise<string[]> {
  const { accounts } = context.host;
  const found: Readonly<Record<string, string | undefined>> = file === undefined ? {} : {
    mode: file.mode.toString(8).padStart(4, "0"),
    owner: (await accounts.user(file.userId, context))?.name,
    uid: String(file.userId),
    group: (await accounts.group(file.groupId, context))?.name,
    gid: String(file.groupId),
  };
  return ["mode", "owner", "uid", "group", "gid"].flatMap((name) => {
    const wanted = name === "mode" ? wantedMode(fields) : wantedText(fields[name]);
    return wanted === undefined || wanted === found[name] ? [] : [`${name} ${wanted}`];
  });
}

async function removal(path: string, own: FileStatus, context: ProbeContext): Promise<RepairStep> {
  const { host } = context;
  if (own.type === "directory") {
    if ((await host.list(path, context))?.length) {
      throw new RepairRefusal(`${path} is not empty, and a repair removes no folder with files`);
    }
  } else if (await isOwnProgram(path, context)) {
    throw new RepairRefusal("a repair never removes gossipcheck");
  }
  return { ...wording("remove", `the ${own.type} ${path}`), script: REMOVE, command: [path] };
}

/** Whether a path is a name of this program's executable. */
async function isOwnProgram(path: string, context: ProbeContext): Promise<boolean> {
  const { host } = context;
  const { processes, ownPid } = await host.processes(context);
  const executable = processes.find(({ pid }) => pid === ownPid)?.executable;
  if (executable === undefined) return false;
  const identity = (each: string) =>
    host.fileStatus(each, context).then((file) => file?.identity, () => undefined);
  const own = await identity(executable.replace(/ \(deleted\)$/, ""));
  return own !== undefined && own === await identity(path);
}
