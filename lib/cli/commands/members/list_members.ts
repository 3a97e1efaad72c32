/**
 * The commands `list-members` and `facts`: show the members of the cluster as the daemon sees them.
 * @module
 */
import { isTargeted, unknownName } from "../../../model/views/member_selection.ts";
import type { Target } from "../../../model/target.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { memberRows } from "../../../model/views/inventory.ts";
import { memberRecord } from "../../../model/views/records/json_records.ts";
import { compareNames } from "../../../model/views/name_list.ts";
import { factsText } from "../../../model/views/text/facts.ts";
import { membersText } from "../../../model/views/text/members.ts";
import { type Output, printOutput } from "../../output.ts";
import { describeUnknownName, reviewTarget } from "../../../model/views/target_review.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { warnOfLongDown } from "./long_down.ts";

/**
 * Shows the members that `-target` and `-nodes` select, sorted by name. Returns the exit code;
 * raises `UsageError` if a name without wildcards is not that of a member.
 */
export async function listMembers(context: ContextOf<"list-members">): Promise<number> {
  const members = await selectMembers(context);
  printOutput(context, membersOutput(members));
  warnOfLongDown(context, members.map(({ name }) => name), members);
  return EXIT_CODE.ok;
}

/** Shows the facts of the members that `listMembers` selects. */
export async function facts(context: ContextOf<"facts">): Promise<number> {
  const members = await selectMembers(context);
  const { inventoryColumns, output } = context.settings;
  if (inventoryColumns !== undefined || output === "csv") {
    return await (await import("./inventory.ts")).showInventory(context, members);
  }
  printOutput(context, factsOutput(members));
  return EXIT_CODE.ok;
}

/** The output of `list-members`. */
export function membersOutput(members: readonly MemberInfo[]): Output {
  const lines = members.map(memberRecord);
  return {
    text: (options) => membersText(members, options),
    document: { members: lines },
    lines,
    rows: () => memberRows(members),
  };
}

/** The output of `facts`, without members that left or have published no facts. */
export function factsOutput(all: readonly MemberInfo[]): Output {
  const members = all.filter(({ state, facts }) => state !== "left" && facts !== undefined);
  return { ...membersOutput(members), text: (options) => factsText(members, options) };
}

async function selectMembers(context: CommandContext): Promise<MemberInfo[]> {
  const all = await apiOf(context).members();
  const { target } = context.settings;
  requireKnownNames(target, all);
  for (const warning of reviewTarget(target, all).warnings) warn(context, warning);
  return all
    .filter((member) => isTargeted(member, target))
    .toSorted((a, b) => compareNames(a.name, b.name));
}

/** Raises `UsageError` for a name that no member has, so that a typo does not look like an empty list. */
export function requireKnownNames(target: Target, members: readonly MemberInfo[]): void {
  const unknown = unknownName(target, members);
  if (unknown === undefined) return;
  throw new UsageError(
    `${describeUnknownName(unknown, members)}; list-members without -nodes shows all names`,
    { kind: "unknown_member" },
  );
}
