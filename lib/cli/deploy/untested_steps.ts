/**
 * When a deployment sends a change that no member tests: a job, a cron schedule, a version whose members are all
 * absent, or a removal.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { findManagedPath, isPurging } from "../../checks/repairs/traits.ts";
import { healthSchedules } from "../../model/guard.ts";
import { encodeVersions, type StagedVersion } from "../../operations/schedules/versions.ts";
import type { Plan } from "../commands/schedules/schedule_plan.ts";
import { withStage } from "../commands/schedules/schedule_rollout.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { SchedulePreview } from "./preview.ts";

/** As long as the id of a deployment may be. */
const LONGEST_ID = "0".repeat(64);

/** Whether a version can wait for the commit as a stage without members. If it is rolled back, it has never run. */
export function canAwaitCommit(
  preview: SchedulePreview,
  later: readonly SchedulePreview[],
): boolean {
  const { plan } = preview;
  if (!hasNewDefinition(plan) || later.some((step) => dependsOn(step, preview))) return false;
  return fitsStage(plan);
}

/**
 * The index of the first step that takes over a file from a schedule that the deployment removes; `Infinity` if
 * there is none. An abort keeps that schedule, so it must roll this step back: both would write the file.
 */
export function findFirstSuccessor(previews: readonly SchedulePreview[]): number {
  const removed = previews.filter(({ draft }) => draft === undefined);
  const index = previews.findIndex((step) => removed.some((old) => takesOver(step, old)));
  return index < 0 ? Infinity : index;
}

/** Whether a step works only after the members have got an earlier one. */
function dependsOn(step: SchedulePreview, earlier: SchedulePreview): boolean {
  if (!step.hasStages || !hasNewDefinition(step.plan)) return false;
  const { guard, checks } = step.draft!;
  if (guard && healthSchedules(guard.schedule).includes(earlier.plan.name)) return true;
  const needsItsFiles = checks.some(isPurging) && step.adopted.length > 0;
  return needsItsFiles || takesOver(step, earlier);
}

/** Whether a new version manages a file that the old version of another schedule manages on the same member. */
function takesOver({ plan, draft, targeted }: SchedulePreview, other: SchedulePreview): boolean {
  if (!hasNewDefinition(plan) || !targeted.some((node) => other.targetedBefore.has(node))) {
    return false;
  }
  const { checks = [] } = other.plan.versions.present ?? {};
  const paths = new Set(checks.flatMap((check) => findManagedPath(check)?.path ?? []));
  return draft!.checks.some((check) => paths.has(findManagedPath(check)?.path ?? ""));
}

/** Whether a stage fits into the entry of its schedule; by default one without members. */
export function fitsStage(
  plan: Plan,
  stage: StagedVersion = { definition: plan.next.present!, nodes: [] },
): boolean {
  try {
    encodeVersions(withStage(plan, { ...stage, deployment: LONGEST_ID }));
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}
