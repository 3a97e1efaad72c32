/**
 * The repair of `user`, with the tools of shadow-utils.
 *
 * Invariants:
 * - Steps that revoke access run first, even if the rest of the repair is refused. But if one of these steps
 *   is itself refused, such as locking root, nothing runs.
 * - Root and the daemon's own user are never removed, locked, renumbered or left without a key.
 * - Only accounts in /etc/passwd are changed, never those of a directory service.
 * - A password hash is passed on stdin, so it appears in no command line and not in the audit log.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { isSamePath, trimDirectorySuffix } from "../../../base/paths.ts";
import { quote } from "../../../base/quote.ts";
import { parseUsers, type User } from "../../../base/platform/accounts.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { FieldProblem, FieldValues, ProbeContext } from "../../check_type.ts";
import { withShortReason } from "../../outcomes.ts";
import { compareKeys, type KeyDifference, SSH_KEYS } from "./authorized_keys.ts";
import {
  findLockInTheWay,
  type Login,
  NO_PASSWORD,
  readAccountFile,
  type WantedLogin,
} from "./logins.ts";
import { runScript } from "../../probes/programs.ts";
import { lacksHome, NO_HOME } from "../../probes/users.ts";
import {
  leaving,
  listAccountPrerequisites,
  refuseRemote,
  removalProblems,
  requireLocal,
  requireOther,
  revokeFirst,
} from "../../repairs/accounts.ts";
import { resolveDestination } from "../../repairs/places.ts";
import {
  type Operation,
  type Provision,
  RepairRefusal,
  type RepairType,
} from "../../repairs/repair.ts";
import { makeHome, planKeys } from "./plan_keys.ts";
import { ownIds, wording } from "../../repairs/steps.ts";
import {
  planAgeing,
  planLock,
  planPassword,
  planRemoval,
  planUnlock,
  type SeenRemoval,
} from "./plan_login.ts";
import {
  ACCOUNT_ID,
  ACCOUNT_NAME,
  ACCOUNT_NAMES,
  textRule,
  valueProblems,
  wantedNames,
  wantedText,
} from "../../repairs/wanted.ts";

const ABSOLUTE_PATH = textRule('one absolute path without ":"', /^\/[^\p{Cc}:]*$/u);
const NO_LOGIN_SHELL = /\/(?:nologin|false)$/;
/** `UID_MIN` of the common distributions. */
const FIRST_PERSON_ID = 1000;

/** The attributes that `useradd` and `usermod` set with the same option. */
const OPTIONS = { uid: "-u", gid: "-g", group: "-g", home: "-d", shell: "-s" } as const;
const ATTRIBUTES = Object.keys(OPTIONS) as (keyof typeof OPTIONS)[];

const NEW_LOGIN: Login = {
  hash: NO_PASSWORD,
  isPasswordLocked: false,
  hasExpired: false,
  refusesKeys: false,
};

/** How the notes of `NOTE_OWNERS` begin. This distinguishes them from the output of other programs. */
const NOTE_HEADS = { id: "its new id", home: "its home" };
const OWNER_NOTE = new RegExp(`(?<=^note: )(?:${NOTE_HEADS.id}|${NOTE_HEADS.home}) .*`, "gm");

/**
 * Prints notes about other home directories that the new user's id owns, and about a home that it does not
 * own. It runs after `useradd`, which chooses the id. Arguments: the user's name and home directory.
 */
const NOTE_OWNERS = {
  name: "note-owners",
  text: `${TOOL_ENVIRONMENT}
id=$(id -u -- "$1") || exit
find /home/ "\${2%/*}/" -mindepth 1 -maxdepth 1 -type d -user "$id" 2>/dev/null | sort -u | head -n 5 |
  while IFS= read -r each; do
    [ "$each" -ef "$2" ] || printf 'note: ${NOTE_HEADS.id} %s also owns %s\\n' "$id" "$each"
  done
owner=$(stat -L -c '%u %U' -- "$2" 2>/dev/null) || exit 0
case \${owner% *} in 0 | "$id") ;; *) printf 'note: ${NOTE_HEADS.home} %s belongs to %s (%s)\\n' "$2" "\${owner#* }" "\${owner% *}" ;; esac`,
};

/** What the check of a user has read. */
export interface UserState {
  readonly user: User | undefined;
  /** The names of its groups, the primary one first. */
  readonly memberships?: readonly string[];
  /** Absent without `ssh_keys`. */
  readonly keys?: KeyDifference | undefined;
  readonly login?: Login | undefined;
}

/** The state of a user, with the additional facts that only the repair needs. */
export interface SeenUser extends UserState, SeenRemoval {
  /** The mode that `useradd` would give a new home. */
  readonly homeMode?: number | undefined;
  /** The home directory that it will have. */
  readonly home: string;
  /** Whether the home directory is missing, and the check asks for it with `home` or `create_home`. */
  readonly lacksHome?: boolean;
  /** Whether the shell is to be changed to a path that is not an existing file. */
  readonly lacksShell?: boolean;
  /** For a new user: the id that owns its home, if no account has it. */
  readonly formerId?: number | undefined;
  /** The name of its present primary group. */
  readonly primary?: string | undefined;
  /** The groups that it would be in without `groups`, the primary one first. */
  readonly groups: readonly string[];
  /** The groups that exist on the host, out of the wanted groups and the group named after the user. */
  readonly knownGroups: readonly string[];
  /** The local groups that it must leave. */
  readonly otherGroups?: readonly string[];
  /** Set if the repair can only revoke access: why the other steps are refused. */
  readonly obstacle?: string | undefined;
}

/** The repair of `user`. */
export const USER_REPAIR: RepairType<SeenUser> = {
  queue: "accounts",
  accountIds: ({ uid, gid, group }) => ({
    uid: uid === undefined ? "free" : "fixed",
    // Without a primary group, the user gets one of its own.
    ...(gid ?? group) === undefined && { gid: "free" },
  }),
  ownFields: ["system", "create_home", "end_processes"],
  problems: (fields, given) => [
    ...valueProblems(fields, {
      name: ACCOUNT_NAME,
      uid: ACCOUNT_ID,
      gid: ACCOUNT_ID,
      group: ACCOUNT_NAME,
      groups: ACCOUNT_NAMES,
      home: ABSOLUTE_PATH,
      shell: ABSOLUTE_PATH,
    }),
    ...listContradictions(fields, given),
    ...removalProblems(fields, given, [
      ...ATTRIBUTES,
      "groups",
      "ssh_keys",
      "locked",
      "password_hash",
      "system",
    ]),
  ],
  subject: ({ name }) => `user ${quote(String(name))}`,
  manages: () => undefined,
  probe: probeUser,
  plan(fields, seen) {
    const { user } = seen;
    if (fields.absent === true) {
      return { operations: user ? planRemoval(user, seen, fields.end_processes === true) : [] };
    }
    return revokeFirst(user ? planRevoking(fields, user, seen) : [], () => planRest(fields, seen));
  },
  explain(result, written) {
    const { outcome } = result;
    const notes = written.match(OWNER_NOTE);
    if (notes === null || outcome.status === "pass") return result;
    const reason = [outcome.reason, ...notes].join("; ");
    return { ...result, outcome: withShortReason({ ...outcome, reason }) };
  },
};

function listContradictions(fields: FieldValues, given: ReadonlySet<string>): FieldProblem[] {
  const rows = [
    [
      "only_these_keys",
      fields.only_these_keys === true && !given.has("ssh_keys"),
      'needs "ssh_keys"; [] removes all keys',
    ],
    [
      "ssh_keys",
      fields.name === "root" && wantsNoKeys(fields),
      "is empty, but no repair removes the last key of root; give a key",
    ],
    ["gid", given.has("gid") && given.has("group"), 'cannot be given with "group" and "repair"'],
    [
      "end_processes",
      fields.end_processes === true && !given.has("absent"),
      'has no effect without "absent"',
    ],
  ] as const;
  return rows.flatMap(([field, isWrong, message]) => isWrong ? { field, message } : []);
}

/** Whether `ssh_keys` is the empty list. */
export function wantsNoKeys({ ssh_keys: keys }: FieldValues): boolean {
  return Array.isArray(keys) && keys.length === 0;
}

function readLogin(fields: FieldValues): WantedLogin {
  return { ...fields, name: String(fields.name) };
}

async function probeUser(fields: FieldValues, context: ProbeContext): Promise<SeenUser> {
  const name = String(fields.name);
  const state = context.seen as UserState;
  const { user } = state;
  if (user !== undefined) await requireLocal("user", name, context);
  const common = { ...state, ownIds: await ownIds("Uid", context) };
  if (fields.absent === true) {
    const busy = user && await probeProcesses(user, context);
    return { ...common, ...busy, home: "", groups: [], knownGroups: [] };
  }
  const home = wantedText(fields.home) ?? user?.home ?? await defaultHome(name, context);
  const groups = await probeGroups(fields, state.memberships ?? [], context);
  let { obstacle } = groups;
  const isMissing = ("home" in fields || "create_home" in fields) && fields.create_home !== false &&
    await lacksHome(home, context);
  // Verify that the path of the home is safe: useradd writes into it, and usermod changes the owners in it.
  const changed = listChanged(fields, { user, ...groups });
  if (!user || isMissing || changed.some((field) => ["uid", "gid", "group"].includes(field))) {
    await resolveDestination(home, context, { follow: true }).catch((error) => {
      if (!(error instanceof RepairRefusal)) throw error;
      obstacle ??= error.message;
    });
  }
  const wanted = fields.ssh_keys &&
    { keys: SSH_KEYS.read(fields.ssh_keys), only: fields.only_these_keys === true };
  const needsHome = wanted && !wantsNoKeys(fields);
  if (needsHome && fields.create_home === false && await lacksHome(home, context)) {
    obstacle ??= `the keys need the home ${home}, which "create_home: false" does not make`;
  }
  const id = user?.id ?? ("uid" in fields ? Number(fields.uid) : undefined);
  return {
    ...common,
    ...groups,
    home,
    obstacle,
    lacksHome: isMissing,
    lacksShell: changed.includes("shell") && await lacksShell(String(fields.shell), context),
    formerId: user || "uid" in fields ? undefined : await findFormerId(home, fields, context),
    homeMode: user && !context.isConfined ? await readHomeMode(context) : undefined,
    ...wanted && home !== user?.home &&
      { keys: await compareKeys({ id, home }, wanted, context) },
  };
}

/** Reads login.defs(5). SUSE has its defaults in /usr/etc. */
async function readHomeMode(context: ProbeContext): Promise<number> {
  const text = await readAccountFile("/etc/login.defs", context) ||
    await readAccountFile("/usr/etc/login.defs", context);
  const read = (key: string) => {
    const found = [...text.matchAll(new RegExp(`^[ \\t]*${key}[ \\t]+"?([0-7]+)`, "gm"))].at(-1);
    return found && parseInt(found[1]!, 8);
  };
  return read("HOME_MODE") ?? 0o777 & ~(read("UMASK") ?? 0o022);
}

/**
 * Whether a shell is missing. `nologin` and `false` block logins even if they are missing, so they never
 * count. Neither does a path that a confined check may not read.
 */
async function lacksShell(shell: string, context: ProbeContext): Promise<boolean> {
  if (NO_LOGIN_SHELL.test(shell)) return false;
  try {
    return (await context.host.fileStatus(shell, context))?.type !== "file";
  } catch (error) {
    if (error instanceof HostError && context.isConfined) return false;
    throw error;
  }
}

async function probeProcesses({ name, id }: User, context: ProbeContext) {
  const { processes } = await context.host.processes(context);
  const passwd = await readAccountFile("/etc/passwd", {
    ...context,
    host: context.wholeHost ?? context.host,
  });
  return {
    processes: processes.filter(({ userId, inContainer }) => userId === id && !inContainer)
      .map(({ name, pid }) => `${name} ${pid}`),
    namesake: parseUsers(passwd).find((other) => other.id === id && other.name !== name)?.name,
  };
}

async function probeGroups(
  fields: FieldValues,
  memberships: readonly string[],
  context: ProbeContext,
) {
  const name = String(fields.name);
  const { accounts } = context.host;
  const [primary, ...listed] = memberships;
  const first = wantedText(fields.group) ??
    ("gid" in fields
      ? (await accounts.group(Number(fields.gid), context))?.name ?? ""
      : primary ?? name);
  // If the primary group also lists the user as a member, the user stays in it when the primary group
  // changes.
  if (primary && (await accounts.group(primary, context))?.members.includes(name)) {
    listed.push(primary);
  }
  const groups = [...new Set([first, ...listed])];
  const wanted = wantedNames(fields.groups);
  const missing = wanted.filter((group) => !groups.includes(group));
  const others = fields.only_these_groups === true
    ? groups.slice(1).filter((group) => !wanted.includes(group))
    : [];
  const [knownGroups, otherGroups]: [string[], string[]] = [[], []];
  let obstacle: string | undefined;
  for (const group of new Set([name, first, ...missing, ...others].filter(Boolean))) {
    if (await accounts.group(group, context) === undefined) continue;
    knownGroups.push(group);
    if (!missing.includes(group) && !others.includes(group)) continue;
    const refusal = await refuseRemote("group", group, context);
    obstacle ??= refusal;
    if (refusal === undefined && others.includes(group)) otherGroups.push(group);
  }
  return { primary, groups, knownGroups, otherGroups, obstacle };
}

/** The unused id that owns the old home directory of a removed user. A recreated user gets that id back. */
async function findFormerId(
  home: string,
  fields: FieldValues,
  context: ProbeContext,
): Promise<number | undefined> {
  const id = (await context.host.fileStatus(home, context))?.userId;
  const isOwn = trimDirectorySuffix(home).endsWith(`/${fields.name}`);
  if (id === undefined || !isOwn || id < FIRST_PERSON_ID !== (fields.system === true)) {
    return undefined;
  }
  return await context.host.accounts.user(id, context) ? undefined : id;
}

async function defaultHome(name: string, context: ProbeContext): Promise<string> {
  const { stdout } = await runScript(`${TOOL_ENVIRONMENT}; useradd -D`, [], context);
  return `${/^HOME=(.*)/m.exec(stdout)?.[1] ?? "/home"}/${name}`;
}

function listChanged(
  fields: FieldValues,
  { user, primary }: Pick<SeenUser, "user" | "primary">,
): (keyof typeof OPTIONS)[] {
  const found = user &&
    { uid: user.id, gid: user.groupId, group: primary, home: user.home, shell: user.shell };
  return ATTRIBUTES
    .filter((field) => field in fields && String(fields[field]) !== wantedText(found?.[field]));
}

function takesShell(fields: FieldValues, user: User | undefined): boolean {
  return user !== undefined && fields.shell !== user.shell &&
    NO_LOGIN_SHELL.test(`${fields.shell}`);
}

/** Plans the steps that revoke access. All of them work while the user has running processes. */
function planRevoking(fields: FieldValues, user: User, seen: SeenUser): Operation[] {
  const { name } = user;
  const { login, keys, home, otherGroups = [] } = seen;
  if (wantsNoKeys(fields) && keys?.unwanted.length) {
    requireOther("user", { id: user.id, verb: "removes the last key of" }, seen);
  }
  const shell: Operation = {
    kind: "run",
    ...wording("change", `user ${name} (shell ${fields.shell})`),
    command: ["usermod", "-s", String(fields.shell), "--", name],
  };
  return [
    ...login && fields.locked === true ? planLock(user, login, seen) : [],
    ...login ? planPassword(readLogin(fields), login) : [],
    ...takesShell(fields, user) ? [shell] : [],
    ...otherGroups.map((group) => leaving(name, group)),
    // One write replaces the keys, so the user is not without any in between.
    ...keys?.unwanted.length ? planKeys({ name, home }, keys) : [],
  ];
}

function planRest(fields: FieldValues, seen: SeenUser): Operation[] {
  const wanted = readLogin(fields);
  const { user, home, keys, login, obstacle } = seen;
  if (obstacle !== undefined) throw new RepairRefusal(obstacle);
  if (keys && !wantsNoKeys(fields) && isSamePath(home, NO_HOME)) {
    throw new RepairRefusal(`the home ${home} cannot contain keys`);
  }
  if (keys?.badHome) throw new RepairRefusal(`${keys.badHome}; a repair does not change that`);
  const lock = login && findLockInTheWay(wanted, login);
  if (lock) throw new RepairRefusal(lock);
  const owner = { name: wanted.name, home, homeMode: seen.homeMode };
  return [
    ...planAccount(fields, seen),
    ...user ? [] : planPassword(wanted, NEW_LOGIN),
    ...user && seen.lacksHome
      ? [{ ...makeHome(owner), ...wording("create", `the home ${home}`) }]
      : [],
    ...keys && !(user && keys.unwanted.length) ? planKeys(owner, keys) : [],
    ...login && wanted.locked === false ? planUnlock(wanted, login) : [],
    ...login ? planAgeing(wanted, login) : [],
  ];
}

function planAccount(fields: FieldValues, seen: SeenUser): Operation[] {
  const name = String(fields.name);
  const { user, knownGroups } = seen;
  const changed = listChanged(fields, seen)
    .filter((field) => field !== "shell" || !takesShell(fields, user));
  const groups = wantedNames(fields.groups).filter((group) => !seen.groups.includes(group));
  // useradd makes the group of the user's own name.
  const makesGroup = !user && !("gid" in fields) && (fields.group ?? name) === name &&
    !knownGroups.includes(name);
  const set = changed.filter((field) => field !== "group" || !makesGroup);
  const options = [
    ...set.flatMap((field) => [OPTIONS[field], String(fields[field])]),
    ...groups.length === 0 ? [] : [...user ? ["-a"] : [], "-G", groups.join()],
  ];
  const attributes = [
    ...changed.map((field) => `${field} ${fields[field]}`),
    ...user && changed.includes("uid") ? [`files outside its home keep the id ${user.id}`] : [],
    ...groups.map((group) => `in group ${group}`),
  ];
  const needed = [...set.includes("group") ? [String(fields.group)] : [], ...groups];
  const lacks = listAccountPrerequisites(
    "group",
    needed.filter((group) => !knownGroups.includes(group)),
  );
  if (seen.lacksShell) {
    const refusal =
      `the shell ${fields.shell} does not exist; correct it, or depend on its package`;
    lacks.push({ kind: "path", name: String(fields.shell), refusal });
  }
  if (user === undefined) {
    return planCreation(fields, seen, { options, attributes, lacks, makesGroup });
  }
  if (changed.includes("uid")) requireOther("user", { id: user.id, verb: "renumbers" }, seen);
  if (options.length === 0) return [];
  const words = wording("change", `user ${name} (${attributes.join(", ")})`);
  return [{ kind: "run", ...words, command: ["usermod", ...options, "--", name], lacks }];
}

function planCreation(
  fields: FieldValues,
  { home, formerId }: SeenUser,
  account: {
    readonly options: readonly string[];
    readonly attributes: readonly string[];
    readonly lacks: NonNullable<Operation["lacks"]>;
    readonly makesGroup: boolean;
  },
): Operation[] {
  const name = String(fields.name);
  const { options, lacks, makesGroup } = account;
  const isSystem = fields.system === true;
  const isLocked = fields.locked === true;
  const hasPassword = (fields.password_hash ?? NO_PASSWORD) !== NO_PASSWORD;
  const hasHome = !isSamePath(home, NO_HOME) && fields.create_home !== false;
  const command = [
    "useradd",
    hasHome ? "-m" : "-M",
    ...isSystem ? ["-r"] : [],
    ...isLocked ? ["-p", `!${NO_PASSWORD}`, "-e", "1"] : ["-p", NO_PASSWORD],
    // Turn off password ageing. Even without a password it would expire, and then block every login.
    ...isSystem || hasPassword ? [] : ["-K", "PASS_MAX_DAYS=-1"],
    ...makesGroup ? ["-U"] : options.includes("-g") ? [] : ["-g", name],
    ...formerId === undefined ? [] : ["-u", String(formerId)],
    ...options,
    "--",
    name,
  ];
  const attributes = [
    ...formerId === undefined ? [] : [`uid ${formerId}, which owns its home`],
    ...account.attributes,
    ...isLocked ? ["locked"] : [],
  ];
  const object = `${isSystem ? "system " : ""}user ${name}` +
    (attributes.length > 0 ? ` (${attributes.join(", ")})` : "");
  const provides: Provision[] = [{ kind: "user", name }];
  if (hasHome) provides.push({ kind: "tree", name: home });
  if (makesGroup) provides.push({ kind: "group", name });
  return [
    { kind: "run", words: wording("create", object).words, command, lacks, provides },
    // useradd ignores the expiry date of a system user.
    ...isSystem && isLocked
      ? [{ kind: "run", command: ["usermod", "-e", "1", "--", name] } as const]
      : [],
    {
      kind: "run",
      done: wording("create", object).done,
      script: NOTE_OWNERS,
      command: [name, home],
    },
  ];
}
