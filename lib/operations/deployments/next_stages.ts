/**
 * The stages of a deployment's step: those that its record has, and those to come.
 * @module
 */
import { utf8Length } from "../../base/utf8.ts";
import { VALUE_MAX_BYTES } from "../../gossip/replication/entry.ts";
import { DEPLOY_STAGES, resolveRollout, sizeOfStage } from "../../model/stage_sizes.ts";
import type { DeploymentStep } from "./record.ts";

/** A record has at most this many stages of a step. The last one also has the members of the later ones. */
const STAGES_NOTED = 50;
/** The names in all stages of a record may take a quarter of an entry. */
const NAMES_BYTES = VALUE_MAX_BYTES / 4;
/** People see this many members of a stage. */
export const STAGE_NODES_SHOWN = 10;

/** The steps with a further stage of one of them. Retries and keepers are decided from its members. */
export function withNextStage(
  steps: readonly DeploymentStep[],
  index: number,
  members: readonly string[],
): DeploymentStep[] {
  const noted = steps.flatMap(({ stages = [] }) => stages.flatMap(({ nodes }) => nodes));
  const fits = utf8Length([...noted, ...members].join()) <= NAMES_BYTES;
  const { stages = [], ...step } = steps[index]!;
  const { count = 0, nodes = [] } = stages[STAGES_NOTED - 1] ?? {};
  if (!fits && count > 0) return [...steps];
  const stage = {
    count: count + members.length,
    nodes: [...nodes, ...fits ? members : members.slice(0, STAGE_NODES_SHOWN)],
  };
  return steps.with(index, { ...step, stages: [...stages.slice(0, STAGES_NOTED - 1), stage] });
}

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
