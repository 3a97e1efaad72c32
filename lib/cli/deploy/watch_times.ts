/**
 * Which stages are watched, and for how long. Any action counts as a restart, whatever its text.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { DEPLOY_STAGES, resolveRollout, stageCount } from "../../model/stage_sizes.ts";
import type { PlannedWatchRecord } from "../../model/views/records/plan_records.ts";
import type { ClientSettings, WatchSetting } from "../client_flags.ts";
import { CANARY_WATCH_MS, LAST_WATCH_MS } from "../definitions/deploy.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { SchedulePreview } from "./preview.ts";
import { StepMembers } from "./step_members.ts";
import { isChange, runsAction } from "./steps.ts";

/** How long a stage is watched. */
export function chooseWatchMs(
  { isFirst, isLast, hasRestarted }: Readonly<
    Record<"isFirst" | "isLast" | "hasRestarted", boolean>
  >,
  { watchMs: delayMs, canaryWatchMs = CANARY_WATCH_MS }: Pick<ClientSettings, WatchSetting>,
): number {
  if (isFirst) return delayMs ?? (hasRestarted ? canaryWatchMs : 0);
  if (!isLast) return delayMs ?? 0;
  if (!hasRestarted) return 0;
  return delayMs === undefined ? canaryWatchMs / 2 : Math.min(LAST_WATCH_MS, delayMs);
}

/** The watch that the restarts and actions of a plan would bring; undefined if there is none. */
export function planWatch(preview: SchedulePreview): PlannedWatchRecord | undefined {
  const { plan, draft, hasStages, steps } = preview;
  const { settings, settings: { rollout = DEPLOY_STAGES, watchMs, canaryWatchMs } } = plan.context;
  const repairs = hasStages && draft!.timing.type === "every";
  if (!repairs || (watchMs ?? canaryWatchMs) === 0) return undefined;
  const causes = steps.filter((step) =>
    step.restarts.length > 0 || runsAction(step, draft!.checks)
  );
  const { count } = new StepMembers({ preview, isNew: hasNewDefinition(plan) });
  if (causes.length === 0 || count === 0) return undefined;
  const choose = (isFirst: boolean) =>
    Math.ceil(chooseWatchMs({ isFirst, isLast: !isFirst, hasRestarted: true }, settings));
  const hasLast = stageCount(resolveRollout(rollout, count), count) > 1;
  return {
    first_stage_ms: choose(true),
    ...hasLast && { last_stage_ms: choose(false) },
    certain: watchMs !== undefined || causes.some(isChange),
  };
}

/** A planned watch for people. */
export function describeWatch(watch: PlannedWatchRecord): string {
  const { first_stage_ms: firstMs, last_stage_ms: lastMs, certain } = watch;
  const condition = certain ? "" : "if an action runs, ";
  const last = lastMs === undefined ? "" : `, and the last for ${formatDuration(lastMs)}`;
  return `${condition}the first stage is watched for ${formatDuration(firstMs)}${last}`;
}
