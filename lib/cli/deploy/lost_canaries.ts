/**
 * Keeps a version from a second canary while a member that it may have taken down is still unavailable. Repeating
 * such a command would otherwise cost one member each time.
 * @module
 */
import { isUp, type MemberInfo } from "../../model/views/read_model.ts";
import type { CommandContext } from "../commands/context.ts";
import { listNames } from "./member_names.ts";
import type { SchedulePreview } from "./preview.ts";

/** Those of the `victims` that are down, or have not answered the plan. */
export function listLostVictims(
  victims: readonly string[],
  members: readonly MemberInfo[],
  previews: readonly SchedulePreview[],
): string[] {
  const isUnreached = (node: string) => previews.some(({ unreached }) => unreached.includes(node));
  return members
    .filter(({ name, state, ephemeral }) =>
      victims.includes(name) && !(ephemeral && state === "left")
    )
    .filter((member) => !isUp(member) || isUnreached(member.name))
    .map(({ name }) => name);
}

/** The reason to stop, if such a member is left out after the plan. */
export function describeLeftOutVictim(node: string, isSilenced: boolean): string {
  const advice = isSilenced ? "end its maintenance, or give -force" : advise([node]);
  return `it got this version from an earlier deploy, and cannot be the canary now: ${advice}`;
}

function advise(nodes: readonly string[]): string {
  const them = nodes.length === 1 ? "it" : "them";
  return `bring ${them} back, run "gcheck forget ${nodes[0]}", or give -force`;
}

/** The refusal for such members. */
export function describeLostVictims(nodes: readonly string[], context: CommandContext): string {
  const verb = nodes.length === 1 ? "is" : "are";
  return `${listNames(nodes, context)} got this version from an earlier deploy, and ${verb} ` +
    `down since, so nothing was sent: ${advise(nodes)}`;
}
