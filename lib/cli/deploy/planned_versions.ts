/**
 * Adjusts the plan of a schedule, so that `plan.next.present` is the version that `deploy` sends in stages.
 * `plan.versions.present` is the version that the cluster has now.
 * @module
 */
import type { Plan } from "../commands/schedules/schedule_plan.ts";
import type { Check } from "../../model/check.ts";

/** Whether a plan adds or replaces a schedule, as opposed to removing it or leaving it unchanged. */
export function hasNewDefinition({ versions, next }: Plan): boolean {
  return next.present !== undefined && next.present !== versions.present;
}

/**
 * Plans a new version of an unchanged schedule that was last sent before an upgrade of gossipcheck. Any other
 * plan is returned as it is.
 *
 * A schedule records the release that sent it, in its `mark`. Repairs that only a later release finds necessary
 * wait until the schedule is sent again with a newer mark (`wantedMark`). `apply` only updates the mark, and all
 * members then repair at once. As a new version, the same repairs get a canary, stages and a rollback.
 */
export function withStagedMark(plan: Plan): Plan {
  const { change, versions: { present }, wantedMark, corrected } = plan;
  if (change.change !== "unchanged" || wantedMark === undefined) return plan;
  return {
    ...plan,
    change: { ...change, change: "replaced", version: change.version + 1 },
    next: {
      ...plan.next,
      // `corrected` is the same definition, plus a setting that the earlier release did not store.
      present: corrected ?? { ...present!, mark: wantedMark.mark },
      isRollback: false,
    },
  };
}

/**
 * Adds placeholder checks to the new version. They name the files that move to a later schedule of the same
 * deployment, so that no `purge` removes those files meanwhile.
 */
export function withPlaceholders(
  plan: Plan,
  { placeholders }: { readonly placeholders: readonly Check[] },
): Plan {
  if (placeholders.length === 0) return plan;
  const wanted = plan.next.present!;
  const present = { ...wanted, checks: [...wanted.checks, ...placeholders] };
  return { ...plan, next: { ...plan.next, present } };
}
