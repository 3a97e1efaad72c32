/**
 * The repair of `group`, with the tools of shadow-utils.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import type { FieldValue } from "../../../model/check.ts";
import type { Group } from "../../../base/platform/accounts.ts";
import type { FieldValues } from "../../check_type.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import {
  leaving,
  listAccountPrerequisites,
  removal,
  removalProblems,
  requireLocal,
  requireOther,
  revokeFirst,
} from "../../repairs/accounts.ts";
import type { Operation, RepairType } from "../../repairs/repair.ts";
import { ownIds, wording } from "../../repairs/steps.ts";
import {
  ACCOUNT_ID,
  ACCOUNT_NAME,
  ACCOUNT_NAMES,
  valueProblems,
  wantedNames,
  wantedText,
} from "../../repairs/wanted.ts";

/** A group as its repair sees it. */
export interface SeenGroup {
  readonly group: Group | undefined;
  /** The group ids of the daemon. */
  readonly ownIds: readonly number[];
  /** The wanted members that do not exist as users on the host. */
  readonly unknownUsers: readonly string[];
}

/** The repair of `group`. */
export const GROUP_REPAIR: RepairType<SeenGroup> = {
  queue: "accounts",
  accountIds: ({ gid, members }) => ({
    gid: gid === undefined ? "free" : "fixed",
    members: wantedNames(exactMembers(members) ?? members),
  }),
  ownFields: ["system"],
  problems: (fields, given) => [
    ...valueProblems(fields, {
      name: ACCOUNT_NAME,
      gid: ACCOUNT_ID,
      members: {
        expected: 'a list of names, or "consist-of" with one',
        accepts: (value) => ACCOUNT_NAMES.accepts(exactMembers(value) ?? value),
      },
    }),
    ...removalProblems(fields, given, ["gid", "members", "system"]),
  ],
  subject: ({ name }) => `group ${quote(String(name))}`,
  manages: () => undefined,
  async probe({ name, members }, context) {
    const { accounts } = context.host;
    const group = context.seen as Group | undefined;
    if (group !== undefined) await requireLocal("group", String(name), context);
    const unknownUsers: string[] = [];
    for (const user of wantedNames(exactMembers(members) ?? members)) {
      if (await accounts.user(user, context) === undefined) unknownUsers.push(user);
    }
    return { group, ownIds: await ownIds("Gid", context), unknownUsers };
  },
  plan(fields, seen) {
    const { group } = seen;
    if (fields.absent === true) return { operations: group ? [removal("group", group, seen)] : [] };
    return revokeFirst(planLeaving(fields, seen), () => planGroup(fields, seen));
  },
};

function planGroup(fields: FieldValues, seen: SeenGroup): Operation[] {
  const name = String(fields.name);
  const gid = wantedText(fields.gid);
  const { group } = seen;
  const operations: Operation[] = [];
  if (group === undefined) {
    operations.push({
      kind: "run",
      ...wording(
        "create",
        `${fields.system === true ? "system " : ""}group ${name}${gid ? ` (gid ${gid})` : ""}`,
      ),
      command: [
        "groupadd",
        ...fields.system === true ? ["-r"] : [],
        ...gid ? ["-g", gid] : [],
        "--",
        name,
      ],
      provides: [{ kind: "group", name }],
    });
  } else if (gid !== undefined && gid !== String(group.id)) {
    requireOther("group", { id: group.id, verb: "renumbers" }, seen);
    const command = ["groupmod", "-g", gid, "--", name];
    const words = wording("change", `group ${name} (gid ${gid}, files keep the id ${group.id})`);
    operations.push({ kind: "run", ...words, command });
  }
  const exact = exactMembers(fields.members);
  const wanted = wantedNames(exact ?? fields.members);
  const members = group?.members ?? [];
  for (const user of wanted.filter((each) => !members.includes(each))) {
    operations.push({
      kind: "run",
      ...wording("add", `${user} to group ${name}`),
      command: ["gpasswd", "-a", user, "--", name],
      lacks: listAccountPrerequisites("user", seen.unknownUsers.filter((each) => each === user)),
    });
  }
  return operations;
}

function planLeaving({ name, members }: FieldValues, { group }: SeenGroup): Operation[] {
  const exact = exactMembers(members);
  if (exact === undefined || group === undefined) return [];
  return group.members.filter((user) => !wantedNames(exact).includes(user))
    .map((user) => leaving(user, String(name)));
}

function exactMembers(members: FieldValue | undefined): FieldValue | undefined {
  return members !== undefined && isObject(members) ? members["consist-of"] : undefined;
}
