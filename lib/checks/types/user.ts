/**
 * Check type `user`: a user account.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { type CheckType, defineCheckType, optional, required, withDefault } from "../check_type.ts";
import { BOOLEAN, LIST_MATCHER, MATCHER, NAME } from "../kinds.ts";
import { judge } from "../observed.ts";
import { compareKeys, describeKeys, SSH_KEYS } from "../probes/authorized_keys.ts";
import { groupsOf } from "../probes/users.ts";
import { USER_REPAIR } from "../repairs/accounts.ts";

/** The definition of `user`. */
export const USER: CheckType = defineCheckType({
  name: "user",
  summary: "Passes if the node knows the user, from /etc/passwd or a directory service, and the " +
    "account has all given attributes. A directory service that is down looks like one without " +
    "the user, to this check as to `getent`.",
  fields: {
    name: required(NAME, "Login name."),
    uid: optional(MATCHER, "Its id."),
    gid: optional(MATCHER, "Id of its primary group."),
    groups: optional(
      LIST_MATCHER,
      'Names of its groups, as a list: ["adm", "docker"] asks for these among others. ' +
        "Spell them as `id` prints them.",
    ),
    home: optional(MATCHER, "Home directory."),
    shell: optional(MATCHER, "Login shell."),
    ssh_keys: optional(
      SSH_KEYS,
      "Public keys that must be in ~/.ssh/authorized_keys, each a line of that file. Their options " +
        "must be equal, their comments need not. A link in place of the folder or the file is an error.",
    ),
    only_these_keys: withDefault(BOOLEAN, {
      summary: "If true, no key but the `ssh_keys` may be there, or in authorized_keys2.",
      default: false,
    }),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if there is no such user.",
      default: false,
    }),
    repair: withDefault(BOOLEAN, {
      default: false,
      summary:
        "If true, a failure creates, changes or removes the user. `groups` only adds, and a " +
        "home directory is never moved or removed. Then the `action` runs.",
    }),
  },
  needsProcesses: true,
  readsFiles: (fields) => "ssh_keys" in fields,
  addition: {
    fieldsOf: (name) => ({ name }),
    observed: ["uid", "gid", "groups", "home", "shell"],
    missing: { absent: true },
  },
  comparedWith: {
    tools: ["getent of glibc 2.36 with libnss-extrausers", "id"],
    notTried: ["SSSD, LDAP and NIS", "musl"],
  },
  repair: USER_REPAIR,
  example: { name: "deploy", groups: ["docker"], shell: "/bin/bash" },
  async probe({ name, uid, gid, groups, home, shell, absent, ...fields }, context) {
    const { ssh_keys: keys, only_these_keys: only } = fields;
    if (only && keys === undefined) throw new HostError("only_these_keys needs ssh_keys");
    const user = await context.host.accounts.user(name, context);
    const subject = `user ${quote(name)}`;
    const outcome = await judge({
      subject,
      exists: user !== undefined,
      absent,
      attributes: user && [
        { name: "uid", expected: uid, read: () => user.id },
        { name: "gid", expected: gid, read: () => user.groupId },
        { name: "groups", expected: groups, read: () => groupsOf(user, context) },
        { name: "home", expected: home, read: () => user.home },
        { name: "shell", expected: shell, read: () => user.shell },
      ],
    });
    if (user === undefined || keys === undefined || absent) return outcome;
    const difference = describeKeys(await compareKeys(user, { keys, only }, context));
    if (difference === undefined) return outcome;
    const start = outcome.status === "pass" ? `${subject}:` : `${outcome.reason};`;
    return { status: "fail", reason: `${start} ${difference}` };
  },
});
