/**
 * The repairs of `user` and `group`, with the tools of shadow-utils. They change only the accounts of
 * /etc/passwd and /etc/group.
 * @module
 */
import { quote } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import { type Group, parseGroups, parseUsers, type User } from "../../runtime/accounts.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { FieldValues, ProbeContext } from "../check_type.ts";
import { isObject } from "../json_values.ts";
import { compareKeys, type KeyDifference, SSH_KEYS } from "../probes/authorized_keys.ts";
import { runScript } from "../probes/programs.ts";
import { smallFile } from "../probes/small_file.ts";
import { groupsOf } from "../probes/users.ts";
import { findPlace } from "./places.ts";
import {
  joinPlans,
  type Lack,
  type Operation,
  type Provision,
  RepairRefusal,
  type RepairType,
} from "./repair.ts";
import { planKeys } from "./ssh_keys.ts";
import { ownIds, wording } from "./steps.ts";
import {
  ACCOUNT_ID,
  ACCOUNT_NAME,
  ACCOUNT_NAMES,
  OWES_AFTER_CHANGE,
  textRule,
  valueProblems,
  wantedNames,
  wantedText,
} from "./wanted.ts";

const ACCOUNTS_MAX_MIB = 64;
/** The home of accounts that have none. It must never exist. */
const NO_HOME = "/nonexistent";
/** No password has this hash. The default, `!`, means a locked account, whose keys sshd refuses without PAM. */
const NO_PASSWORD = "*";
const ABSOLUTE_PATH = textRule('one absolute path without ":"', /^\/[^\p{Cc}:]*$/u);

/** The attributes that `useradd` and `usermod` set with the same option. */
const OPTIONS = { uid: "-u", gid: "-g", home: "-d", shell: "-s" } as const;

/** A user as its repair sees it. */
export interface SeenUser {
  readonly user: User | undefined;
  /** The user ids of the daemon. */
  readonly ownIds: readonly number[];
  /** The home directory that it will have. */
  readonly home: string;
  /** The groups that it would be in without `groups`. */
  readonly groups: readonly string[];
  /** Of its own name and the wanted ones, the groups that the host has. */
  readonly knownGroups: readonly string[];
  /** Absent without `ssh_keys`. */
  readonly keys?: KeyDifference | undefined;
}

/** A group as its repair sees it. */
export interface SeenGroup {
  readonly group: Group | undefined;
  /** The group ids of the daemon. */
  readonly ownIds: readonly number[];
  /** The wanted members that the host does not have. */
  readonly unknownUsers: readonly string[];
}

/** The repair of `user`. */
export const USER_REPAIR: RepairType<SeenUser> = {
  queue: "accounts",
  problems: (fields, given) => [
    ...valueProblems(fields, {
      name: ACCOUNT_NAME,
      uid: ACCOUNT_ID,
      gid: ACCOUNT_ID,
      groups: ACCOUNT_NAMES,
      home: ABSOLUTE_PATH,
      shell: ABSOLUTE_PATH,
    }),
    ...fields.only_these_keys === true && !given.has("ssh_keys")
      ? [{ field: "only_these_keys", message: 'needs "ssh_keys" with at least one key' }]
      : [],
    ...removalProblems(fields, given, ["uid", "gid", "groups", "home", "shell", "ssh_keys"]),
  ],
  subject: ({ name }) => `user ${quote(String(name))}`,
  owes: OWES_AFTER_CHANGE,
  look: lookAtUser,
  plan(fields, seen) {
    const { user, home, keys } = seen;
    if (fields.absent === true) return { operations: user ? planRemoval(user, seen) : [] };
    const account = { operations: planUser(fields, seen) };
    if (keys && home === NO_HOME) throw new RepairRefusal(`the home ${home} cannot hold keys`);
    if (keys?.badHome) throw new RepairRefusal(`${keys.badHome}; a repair does not change that`);
    return keys ? joinPlans(account, planKeys({ name: String(fields.name), home }, keys)) : account;
  },
};

/** The repair of `group`. */
export const GROUP_REPAIR: RepairType<SeenGroup> = {
  queue: "accounts",
  problems: (fields, given) => [
    ...valueProblems(fields, {
      name: ACCOUNT_NAME,
      gid: ACCOUNT_ID,
      members: {
        expected: 'a list of names, or "consist-of" with one',
        accepts: (value) => ACCOUNT_NAMES.accepts(exactMembers(value) ?? value),
      },
    }),
    ...removalProblems(fields, given, ["gid", "members"]),
  ],
  subject: ({ name }) => `group ${quote(String(name))}`,
  owes: OWES_AFTER_CHANGE,
  async look({ name, members }, context) {
    const { accounts } = context.host;
    const group = await accounts.group(String(name), context);
    if (group !== undefined) await requireLocal("group", String(name), context);
    const unknownUsers: string[] = [];
    for (const user of wantedNames(exactMembers(members) ?? members)) {
      if (await accounts.user(user, context) === undefined) unknownUsers.push(user);
    }
    return { group, ownIds: await ownIds("Gid", context), unknownUsers };
  },
  plan(fields, seen) {
    const { group } = seen;
    if (fields.absent !== true) return { operations: planGroup(fields, seen) };
    return { operations: group ? [removal("group", group, seen)] : [] };
  },
};

function planGroup(fields: FieldValues, seen: SeenGroup): Operation[] {
  const [name, gid, { group }] = [String(fields.name), wantedText(fields.gid), seen];
  const operations: Operation[] = [];
  if (group === undefined) {
    operations.push({
      kind: "run",
      ...wording("create", `group ${name}${gid ? ` (gid ${gid})` : ""}`),
      command: ["groupadd", ...gid ? ["-g", gid] : [], "--", name],
      provides: [{ kind: "group", name }],
    });
  } else if (gid !== undefined && gid !== String(group.id)) {
    requireOther("group", { id: group.id, verb: "renumbers" }, seen);
    const command = ["groupmod", "-g", gid, "--", name];
    operations.push({ kind: "run", ...wording("change", `group ${name} (gid ${gid})`), command });
  }
  const exact = exactMembers(fields.members);
  const [wanted, members] = [wantedNames(exact ?? fields.members), group?.members ?? []];
  for (const user of wanted.filter((each) => !members.includes(each))) {
    operations.push({
      kind: "run",
      ...wording("add", `${user} to group ${name}`),
      command: ["gpasswd", "-a", user, "--", name],
      lacks: lackAll("user", seen.unknownUsers.filter((each) => each === user)),
    });
  }
  for (const user of exact ? members.filter((each) => !wanted.includes(each)) : []) {
    const command = ["gpasswd", "-d", user, "--", name];
    operations.push({ kind: "run", ...wording("remove", `${user} from group ${name}`), command });
  }
  return operations;
}

function lackAll(kind: "user" | "group", names: readonly string[]): Lack[] {
  return names.map((name) => ({ kind, name, refusal: `no such ${kind}: ${name}` }));
}

function exactMembers(members: FieldValue | undefined): FieldValue | undefined {
  return members !== undefined && isObject(members) ? members["consist-of"] : undefined;
}

function removalProblems(fields: FieldValues, given: ReadonlySet<string>, attributes: string[]) {
  if (fields.absent !== true) return [];
  if (fields.name === "root") {
    return [{ field: "name", message: "is root, which no repair removes" }];
  }
  const message = 'does not limit what "absent" removes; leave it out';
  return attributes.filter((name) => given.has(name)).map((field) => ({ field, message }));
}

async function lookAtUser(fields: FieldValues, context: ProbeContext): Promise<SeenUser> {
  const [name, { accounts }] = [String(fields.name), context.host];
  const user = await accounts.user(name, context);
  if (user !== undefined) await requireLocal("user", name, context);
  const own = await ownIds("Uid", context);
  if (fields.absent === true) return { user, ownIds: own, home: "", groups: [], knownGroups: [] };
  const home = wantedText(fields.home) ?? user?.home ?? await defaultHome(name, context);
  const groupId = "gid" in fields ? Number(fields.gid) : user?.groupId;
  const groups = user !== undefined
    ? await groupsOf({ ...user, groupId: groupId! }, context)
    : [groupId === undefined ? name : (await accounts.group(groupId, context))?.name ?? ""];
  const knownGroups: string[] = [];
  const missing = wantedNames(fields.groups).filter((group) => !groups.includes(group));
  for (const group of new Set([name, ...missing])) {
    if (await accounts.group(group, context) === undefined) continue;
    if (missing.includes(group)) await requireLocal("group", group, context);
    knownGroups.push(group);
  }
  // useradd fills the home directory, and usermod gives its files the new ids.
  if (!user || listChanged(fields, user).some((field) => field === "uid" || field === "gid")) {
    await findPlace(home, context, { follow: true });
  }
  const wanted = fields.ssh_keys &&
    { keys: SSH_KEYS.read(fields.ssh_keys), only: fields.only_these_keys === true };
  const keys = wanted ? await compareKeys({ ...user, home }, wanted, context) : undefined;
  return { user, ownIds: own, home, groups, knownGroups, keys };
}

function listChanged(fields: FieldValues, user: User | undefined): (keyof typeof OPTIONS)[] {
  const found = user && { uid: user.id, gid: user.groupId, home: user.home, shell: user.shell };
  return (["uid", "gid", "home", "shell"] as const)
    .filter((field) => field in fields && String(fields[field]) !== wantedText(found?.[field]));
}

function planUser(fields: FieldValues, seen: SeenUser): Operation[] {
  const [name, { user, home, knownGroups }] = [String(fields.name), seen];
  const changed = listChanged(fields, user);
  const groups = wantedNames(fields.groups).filter((group) => !seen.groups.includes(group));
  const options = [
    ...changed.flatMap((field) => [OPTIONS[field], String(fields[field])]),
    ...groups.length === 0 ? [] : [...user ? ["-a"] : [], "-G", groups.join()],
  ];
  const attributes = [
    ...changed.map((field) => `${field} ${fields[field]}`),
    ...user && changed.includes("uid") ? [`files outside its home keep the id ${user.id}`] : [],
    ...groups.map((group) => `in group ${group}`),
  ];
  const object = `user ${name}${attributes.length > 0 ? ` (${attributes.join(", ")})` : ""}`;
  const lacks = lackAll("group", groups.filter((group) => !knownGroups.includes(group)));
  if (user === undefined) {
    const primary = "gid" in fields ? [] : knownGroups.includes(name) ? ["-g", name] : ["-U"];
    const command = [
      "useradd",
      home === NO_HOME ? "-M" : "-m",
      "-p",
      NO_PASSWORD,
      ...primary,
      ...options,
      "--",
      name,
    ];
    const provides: Provision[] = [{ kind: "user", name }, { kind: "tree", name: home }];
    if (primary.includes("-U")) provides.push({ kind: "group", name });
    return [{ kind: "run", ...wording("create", object), command, lacks, provides }];
  }
  if (changed.includes("uid")) requireOther("user", { id: user.id, verb: "renumbers" }, seen);
  const command = ["usermod", ...options, "--", name];
  return options.length === 0
    ? []
    : [{ kind: "run", ...wording("change", object), command, lacks }];
}

async function defaultHome(name: string, context: ProbeContext): Promise<string> {
  const { stdout } = await runScript(`${TOOL_ENVIRONMENT}; useradd -D`, [], context);
  return `${/^HOME=(.*)/m.exec(stdout)?.[1] ?? "/home"}/${name}`;
}

/** `userdel` refuses while a process of the user runs. An expired account has neither a login nor sudo. */
function planRemoval(user: User, seen: SeenUser): Operation[] {
  const command = ["usermod", "-e", "1", "--", user.name];
  return [
    { kind: "run", words: `shut the account ${user.name}`, command },
    removal("user", user, seen),
  ];
}

function removal(
  kind: "user" | "group",
  { name, id }: Pick<User, "name" | "id">,
  seen: Pick<SeenUser, "ownIds">,
): Operation {
  requireOther(kind, { id, verb: "removes" }, seen);
  return {
    kind: "run",
    ...wording("remove", `${kind} ${name}`),
    command: [`${kind}del`, "--", name],
  };
}

/** Raises `RepairRefusal` for an id of root or of the daemon. */
function requireOther(
  kind: "user" | "group",
  { id, verb }: { readonly id: number; readonly verb: string },
  { ownIds }: Pick<SeenUser, "ownIds">,
): void {
  if (id === 0) throw new RepairRefusal(`a repair never ${verb} a ${kind} with the id of root`);
  if (ownIds.includes(id)) {
    throw new RepairRefusal(`a repair never ${verb} the daemon's own ${kind}`);
  }
}

/** Rejects with `RepairRefusal` for an account of a directory service. */
async function requireLocal(
  kind: "user" | "group",
  name: string,
  context: ProbeContext,
): Promise<void> {
  const [path, parse] = kind === "user" ? ["/etc/passwd", parseUsers] : ["/etc/group", parseGroups];
  const text = new TextDecoder().decode(
    await smallFile(
      path,
      { ...context, host: context.wholeHost ?? context.host },
      ACCOUNTS_MAX_MIB,
    ),
  );
  if (parse(text).some((account) => account.name === name)) return;
  throw new RepairRefusal(
    `${kind} ${name} is not in ${path}, and a repair leaves accounts of a directory service alone`,
  );
}
