/**
 * Predicts the remaining stages of a deployment's step, for people.
 * @module
 */
import { DEPLOY_STAGES, resolveRollout, sizeOfStage } from "../../model/stage_sizes.ts";
import type { DeploymentStep } from "./record.ts";

/** A record has at most this many stages of a step. */
export const STAGES_NOTED = 50;

/** The sizes of the stages to come, if all targeted members take part. A repair of drift has no known members. */
export function listNextStages(
  { isChanged, stages = [], targeted = 0, batchSizes = [] }: DeploymentStep,
): number[] {
  const size = batchSizes.at(-1);
  const options = size ? { size, firstSizes: batchSizes, maxFailures: 0 } : DEPLOY_STAGES;
  const rollout = resolveRollout(options, targeted);
  const sizes: number[] = [];
  let waiting = isChanged ? stages.reduce((rest, { count }) => rest - count, targeted) : 0;
  for (let stage = stages.length + 1; waiting > 0 && stage <= STAGES_NOTED; stage++) {
    sizes.push(Math.min(waiting, sizeOfStage(rollout, stage)));
    waiting -= sizes.at(-1)!;
  }
  return sizes;
}
