/**
 * The versions that `deploy` stages for a planned change.
 * @module
 */
import type { Plan } from "../commands/schedules/schedule_plan.ts";
import type { Check } from "../../model/check.ts";

/** Whether a change has a definition that no member has passed yet. */
export function hasNewDefinition({ versions, next }: Plan): boolean {
  return next.present !== undefined && next.present !== versions.present;
}

/**
 * Turns the renewal of a release mark into a new version. A newer mark allows repairs that an upgrade has
 * blocked. A plain renewal would allow them on all members at once, whereas a new version has stages.
 */
export function withStagedMark(plan: Plan): Plan {
  const { change, versions: { present }, wantedMark, corrected } = plan;
  if (change.change !== "unchanged" || wantedMark === undefined) return plan;
  return {
    ...plan,
    change: { ...change, change: "replaced", version: change.version + 1 },
    next: {
      ...plan.next,
      present: corrected ?? { ...present!, mark: wantedMark.mark },
      isRollback: false,
    },
  };
}

/** The plan with the placeholder checks of `moved_files.ts`. */
export function withPlaceholders(
  plan: Plan,
  { placeholders }: { readonly placeholders: readonly Check[] },
): Plan {
  if (placeholders.length === 0) return plan;
  const wanted = plan.next.present!;
  const present = { ...wanted, checks: [...wanted.checks, ...placeholders] };
  return { ...plan, next: { ...plan.next, present } };
}
