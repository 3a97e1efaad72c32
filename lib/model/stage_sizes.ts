/**
 * The stages of a roll-out: their sizes, once the number of members is known.
 * @module
 */
import { resolveAmount } from "./amount.ts";
import type { Rollout, RolloutOptions } from "./progress.ts";

/** Maximum number of sizes in `-batch-size`. */
export const STAGE_SIZES_MAX = 32;
/** The stages of `deploy`: one canary, and then 25 % at a time. */
export const DEPLOY_STAGES: RolloutOptions = {
  firstSizes: [{ type: "count", count: 1 }],
  size: { type: "percent", percent: 25 },
  maxFailures: 0,
};

/** Computes the stages for `total` members. A percentage of failures is rounded down. */
export function resolveRollout(options: RolloutOptions, total: number): Rollout {
  const { size, firstSizes, maxFailures, maxFailuresPercent: percent, delayMs } = options;
  return {
    stageSize: resolveAmount(size, total),
    maxFailures: percent === undefined
      ? maxFailures
      : Math.floor(Number((total * percent / 100).toFixed(6))),
    ...(firstSizes && { firstSizes: firstSizes.map((each) => resolveAmount(each, total)) }),
    ...(delayMs !== undefined && { delayMs }),
    ...(options.healthy !== undefined && { healthy: options.healthy }),
  };
}

/** The number of members in a stage; the first stage is 1. */
export function sizeOfStage({ firstSizes, stageSize }: Rollout, stage: number): number {
  return firstSizes?.[stage - 1] ?? stageSize;
}

/** The number of stages for `total` members; at least 1. */
export function stageCount(rollout: Rollout, total: number): number {
  let stages = 1;
  let covered = sizeOfStage(rollout, stages);
  while (covered < total) {
    stages++;
    covered += sizeOfStage(rollout, stages);
  }
  return stages;
}
