/**
 * Check type `group`: a group of users.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  required,
  withDefault,
} from "../../check_type.ts";
import { BOOLEAN, LIST_MATCHER, MATCHER, NAME } from "../../fields/kinds.ts";
import { judge } from "../../matching/observed.ts";
import { GROUP_REPAIR } from "./plan.ts";

/** The definition of `group`. */
export const GROUP: CheckType = defineCheckType({
  name: "group",
  summary: "Passes if the group exists and has all the given attributes. The group may come " +
    "from /etc/group or from a directory service.",
  fields: {
    name: required(NAME, "Name of the group."),
    gid: optional(MATCHER, "Numeric id of the group."),
    members: optional(
      LIST_MATCHER,
      'Users that must be in the group. A plain list, such as ["anna"], allows other ' +
        "users too. A user is not listed as a member of their own primary group, so check a " +
        "primary group with the type `user`.",
    ),
    system: withDefault(BOOLEAN, {
      summary: "If true, `repair` creates the group as a system group.",
      default: false,
    }),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if there is no such group.",
      default: false,
    }),
    repair: withDefault(BOOLEAN, {
      default: false,
      summary:
        "If true, the repair creates, changes or removes the group. If `members` is a plain " +
        "list, the repair only adds users. If `members` uses `consist-of`, it also removes " +
        "all other users. The `action`, if any, runs afterwards.",
    }),
  },
  readsFiles: () => false,
  runs: { program: "own" },
  isLookup: () => true,
  addition: {
    fieldsOf: (name) => ({ name }),
    observed: ["gid"],
    missing: { absent: true },
  },
  comparedWith: {
    tools: ["getent of glibc 2.36 with libnss-extrausers"],
    notTried: ["SSSD, LDAP and NIS", "musl"],
  },
  repair: GROUP_REPAIR,
  example: { name: "sudo", members: { "consist-of": ["anna"] } },
  async probe({ name, gid, members, absent }, context) {
    const group = await context.host.accounts.group(name, context);
    context.keepSeen?.(group);
    return await judge({
      subject: `group ${quote(name)}`,
      exists: group !== undefined,
      absent,
      attributes: group && [
        { name: "gid", expected: gid, read: () => group.id },
        { name: "members", expected: members, read: () => [...group.members] },
      ],
    });
  },
});
