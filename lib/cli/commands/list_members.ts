/**
 * The commands `list-members` and `facts`: show the members of the cluster as the daemon sees them.
 * @module
 */
import { isPattern } from "../../batch/node_patterns.ts";
import { matchesTarget, type Target } from "../../batch/target.ts";
import type { MemberLine } from "../../status/read_model.ts";
import { EXIT_STATUS, UsageError } from "../../errors.ts";
import { compareNames } from "../../status/name_list.ts";
import type { OutputEvent } from "../../status/report_format.ts";
import { outputNamed } from "../../status/formats/registry.ts";
import type { CommandContext } from "./context.ts";
import { follow, silent } from "./daemon_replies.ts";

/**
 * Shows the members that `-target` and `-nodes` select, sorted by name. Returns the exit status;
 * raises `UsageError` if a name without wildcards is not that of a member.
 */
export function listMembers(context: CommandContext): Promise<number> {
  return showMembers(context, (members) => ({ type: "members", members }));
}

/** The same for their facts, without members that left or have published none. */
export function facts(context: CommandContext): Promise<number> {
  return showMembers(context, (members) => ({
    type: "facts",
    members: members.filter(({ state, facts }) => state !== "left" && facts !== undefined),
  }));
}

async function showMembers(
  context: CommandContext,
  eventOf: (members: readonly MemberLine[]) => OutputEvent,
): Promise<number> {
  const all: MemberLine[] = [];
  const end = await follow(context, {
    request: { type: "members" },
    take: (reply) => reply.type === "members" && all.push(...reply.members),
  });
  if (end === "interrupted") return EXIT_STATUS.interrupted;
  if (end === "timed_out") throw silent(context);
  const { target, output } = context.settings;
  mustName(target, all);
  const members = all
    .filter((member) => isTargeted(member, target))
    .toSorted((a, b) => compareNames(a.name, b.name));
  context.print(outputNamed(output).write(eventOf(members), context));
  return EXIT_STATUS.ok;
}

/** Whether a target names a member, as far as the daemon knows its tags and facts. */
export function isTargeted({ name, tags, facts = {} }: MemberLine, target: Target): boolean {
  return matchesTarget(target, {
    name,
    tags: new Map(Object.entries(tags)),
    facts: new Map(Object.entries(facts)),
  });
}

/** A mistyped name must not look like an empty cluster. */
function mustName({ nodes = [] }: Target, members: readonly MemberLine[]): void {
  const names = new Set(members.map(({ name }) => name));
  const unknown = nodes.find((name) => !isPattern(name) && !names.has(name));
  if (unknown === undefined) return;
  const shown = JSON.stringify(unknown);
  throw new UsageError(
    `no member is named ${shown}; list-members without -nodes shows all names`,
  );
}
