/**
 * What stops `deploy` before it sends anything, unless it has `-force`.
 * @module
 */
import { isTargeted } from "../../model/views/member_selection.ts";
import { plural } from "../../model/views/text/counts.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import { mistypedCondition } from "../safety_checks.ts";
import type { SchedulePreview } from "./preview.ts";

/** The first reason to refuse a plan; undefined if there is none. */
export function findRefusal(
  previews: readonly SchedulePreview[],
  members: readonly MemberInfo[],
): string | undefined {
  for (const { plan: { name, versions: { present } }, draft, targetedBefore } of previews) {
    if (draft === undefined) continue;
    const { where } = draft.target;
    if (where && where !== present?.target.where && mistypedCondition(where, members)) {
      return `the target ${JSON.stringify(where)} of schedule ${name} seems to be mistyped`;
    }
    if (targetedBefore.size > 0 && !members.some((member) => isTargeted(member, draft.target))) {
      const count = plural(targetedBefore.size, "member");
      return `the new target would take schedule ${name} from ${count} to none`;
    }
  }
  const isDoomed = previews.some(({ steps }) =>
    steps.some(({ kind, introduced }) => kind === "impossible" && introduced)
  );
  return isDoomed ? "a new step cannot work" : undefined;
}
