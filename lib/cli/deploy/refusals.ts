/**
 * What stops `deploy` before it sends anything, unless it has `-force`.
 * @module
 */
import type { Target } from "../../model/target.ts";
import { plural } from "../../model/views/text/counts.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import { findMistypedName, reviewTarget } from "../../model/views/target_review.ts";
import { targetText } from "../../model/views/text/batch_status.ts";
import type { SchedulePreview } from "./preview.ts";

/** The first reason to refuse a plan; undefined if there is none. */
export function findRefusal(
  previews: readonly SchedulePreview[],
  members: readonly MemberInfo[],
): string | undefined {
  for (const { plan: { name, versions: { present } }, draft, targetedBefore } of previews) {
    if (draft === undefined) continue;
    const { target } = draft;
    const changed = selectChanged(target, present?.target);
    const { typo, isEmpty } = reviewTarget(target, members, changed);
    if (typo !== undefined) {
      return `the target ${
        JSON.stringify(targetText(target))
      } of schedule ${name} seems to be mistyped`;
    }
    if (targetedBefore.size > 0 && isEmpty) {
      const count = plural(targetedBefore.size, "member");
      return `the new target would take schedule ${name} from ${count} to none`;
    }
    // These members lose the schedule only because `-nodes` lacks their names.
    const dropped = members.filter((member) =>
      targetedBefore.has(member.name) && !isTargeted(member, target) &&
      isTargeted(member, { where: target.where })
    );
    const mistyped = findMistypedName(changed.nodes ?? [], members, dropped.map((it) => it.name));
    if (mistyped !== undefined) {
      const { typed, nearest } = mistyped;
      return `the name ${
        JSON.stringify(typed)
      } seems to be mistyped, and ${nearest} would lose schedule ${name}`;
    }
  }
  const isDoomed = previews.some(({ steps }) =>
    steps.some(({ kind, introduced }) => kind === "impossible" && introduced)
  );
  return isDoomed ? "a new step cannot work" : undefined;
}

/** The parts of a target that are new. The others were accepted before, and their members may still join. */
function selectChanged({ where, nodes }: Target, before: Target = {}): Target {
  return {
    where: where === before.where ? undefined : where,
    nodes: nodes?.filter((name) => !before.nodes?.includes(name)),
  };
}
