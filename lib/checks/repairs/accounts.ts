/**
 * The repairs of `user` and `group`, with the tools of shadow-utils. They change only the accounts of
 * /etc/passwd and /etc/group.
 * @module
 */
import { quote } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import { parseGroups, parseUsers, type User } from "../../runtime/accounts.ts";
import type { FieldValues, ProbeContext } from "../check_type.ts";
import { isObject } from "../json_values.ts";
import { compareKeys, SSH_KEYS } from "../probes/authorized_keys.ts";
import { runScript } from "../probes/programs.ts";
import { smallFile } from "../probes/small_file.ts";
import { groupsOf } from "../probes/users.ts";
import { TOOL_ENVIRONMENT } from "./plan_text.ts";
import { type RepairPlan, RepairRefusal, type RepairStep, type RepairType } from "./repair.ts";
import { requireSafePath } from "./safe_paths.ts";
import { planKeys } from "./ssh_keys.ts";
import { ownIds, requirePrograms, wording } from "./steps.ts";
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
const ABSOLUTE_PATH = textRule('one absolute path without ":"', /^\/[^\p{Cc}:]*$/u);

/** The attributes that `useradd` and `usermod` set with the same option. */
const OPTIONS = { uid: "-u", gid: "-g", home: "-d", shell: "-s" } as const;

/** The repair of `user`. */
export const USER_REPAIR: RepairType = {
  type: "user",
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
  async plan(fields, context) {
    const name = String(fields.name);
    const user = await context.host.accounts.user(name, context);
    if (user !== undefined) await requireLocal("user", name, context);
    const plan = fields.absent === true
      ? { steps: user ? [await removal("user", user, context)] : [] }
      : await planUser(fields, user, context);
    await requirePrograms(plan.steps, context);
    return plan;
  },
};

/** The repair of `group`. */
export const GROUP_REPAIR: RepairType = {
  type: "group",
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
  async plan(fields, context) {
    const [name, gid] = [String(fields.name), wantedText(fields.gid)];
    const group = await context.host.accounts.group(name, context);
    if (group !== undefined) await requireLocal("group", name, context);
    const steps: RepairStep[] = [];
    if (fields.absent === true) {
      if (group !== undefined) steps.push(await removal("group", group, context));
    } else {
      if (group === undefined) {
        const command = ["groupadd", ...gid ? ["-g", gid] : [], "--", name];
        steps.push({ ...wording("create", `group ${name}${gid ? ` (gid ${gid})` : ""}`), command });
      } else if (gid !== undefined && gid !== String(group.id)) {
        await requireOther("group", { id: group.id, verb: "renumbers" }, context);
        const command = ["groupmod", "-g", gid, "--", name];
        steps.push({ ...wording("change", `group ${name} (gid ${gid})`), command });
      }
      const exact = exactMembers(fields.members);
      const [wanted, members] = [wantedNames(exact ?? fields.members), group?.members ?? []];
      for (const user of wanted.filter((each) => !members.includes(each))) {
        const command = ["gpasswd", "-a", user, "--", name];
        steps.push({ ...wording("add", `${user} to group ${name}`), command });
      }
      for (const user of exact ? members.filter((each) => !wanted.includes(each)) : []) {
        const command = ["gpasswd", "-d", user, "--", name];
        steps.push({ ...wording("remove", `${user} from group ${name}`), command });
      }
    }
    await requirePrograms(steps, context);
    return { steps };
  },
};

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

async function planUser(
  fields: FieldValues,
  user: User | undefined,
  context: ProbeContext,
): Promise<RepairPlan> {
  const name = String(fields.name);
  const home = wantedText(fields.home) ?? user?.home ?? await defaultHome(name, context);
  const found = user && { uid: user.id, gid: user.groupId, home: user.home, shell: user.shell };
  const changed = (["uid", "gid", "home", "shell"] as const)
    .filter((field) => field in fields && String(fields[field]) !== wantedText(found?.[field]));
  const groups = await missingGroups(fields, user, context);
  const options = [
    ...changed.flatMap((field) => [OPTIONS[field], String(fields[field])]),
    ...groups.length === 0 ? [] : [...user ? ["-a"] : [], "-G", groups.join()],
  ];
  const attributes = [
    ...changed.map((field) => `${field} ${fields[field]}`),
    ...groups.map((group) => `in group ${group}`),
  ];
  const object = `user ${name}${attributes.length > 0 ? ` (${attributes.join(", ")})` : ""}`;
  if (user && changed.includes("uid")) {
    await requireOther("user", { id: user.id, verb: "renumbers" }, context);
  }
  // useradd fills the home directory, and usermod gives its files the new ids.
  if (!user || changed.includes("uid") || changed.includes("gid") || "ssh_keys" in fields) {
    await requireSafePath(home, { follow: true, context });
  }

  const steps: RepairStep[] = [];
  if (user === undefined) {
    const hasGroup = await context.host.accounts.group(name, context) !== undefined;
    const primary = "gid" in fields ? [] : hasGroup ? ["-g", name] : ["-U"];
    const command = ["useradd", "-m", ...primary, ...options, "--", name];
    steps.push({ ...wording("create", object), command });
  } else if (options.length > 0) {
    steps.push({ ...wording("change", object), command: ["usermod", ...options, "--", name] });
  }
  if (fields.ssh_keys === undefined) return { steps };
  const wanted = { keys: SSH_KEYS.read(fields.ssh_keys), only: fields.only_these_keys === true };
  const keys = planKeys({ name, home }, await compareKeys({ ...user, home }, wanted, context));
  return { ...keys, steps: [...steps, ...keys.steps] };
}

/** The wanted groups that the user would not be in after the other changes. */
async function missingGroups(
  fields: FieldValues,
  user: User | undefined,
  context: ProbeContext,
): Promise<string[]> {
  const { accounts } = context.host;
  const groupId = "gid" in fields ? Number(fields.gid) : user?.groupId;
  const present = user !== undefined
    ? await groupsOf({ ...user, groupId: groupId! }, context)
    : [groupId === undefined ? fields.name : (await accounts.group(groupId, context))?.name];
  const missing = wantedNames(fields.groups).filter((group) => !present.includes(group));
  for (const group of missing) {
    if (await accounts.group(group, context)) await requireLocal("group", group, context);
  }
  return missing;
}

async function defaultHome(name: string, context: ProbeContext): Promise<string> {
  const { stdout } = await runScript(`${TOOL_ENVIRONMENT}; useradd -D`, [], context);
  return `${/^HOME=(.*)/m.exec(stdout)?.[1] ?? "/home"}/${name}`;
}

async function removal(
  kind: "user" | "group",
  { name, id }: Pick<User, "name" | "id">,
  context: ProbeContext,
): Promise<RepairStep> {
  await requireOther(kind, { id, verb: "removes" }, context);
  return { ...wording("remove", `${kind} ${name}`), command: [`${kind}del`, "--", name] };
}

/** Rejects with `RepairRefusal` for an id of root or of the daemon. */
async function requireOther(
  kind: "user" | "group",
  { id, verb }: { readonly id: number; readonly verb: string },
  context: ProbeContext,
): Promise<void> {
  if (id === 0) throw new RepairRefusal(`a repair never ${verb} a ${kind} with the id of root`);
  if ((await ownIds(kind === "user" ? "Uid" : "Gid", context)).includes(id)) {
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
  const text = new TextDecoder().decode(await smallFile(path, context, ACCOUNTS_MAX_MIB));
  if (parse(text).some((account) => account.name === name)) return;
  throw new RepairRefusal(
    `${kind} ${name} is not in ${path}, and a repair leaves accounts of a directory service alone`,
  );
}
