/**
 * The loop over the stages of a schedule in a deployment.
 * @module
 */
import type { RolloutOptions } from "../../../model/progress.ts";
import { resolveRollout, sizeOfStage } from "../../../model/stage_sizes.ts";

/** One stage of a schedule's roll-out. */
export interface MemberStage {
  readonly number: number;
  /** The members that get the version now. */
  readonly added: readonly string[];
  /** Whether no member has passed the version yet. */
  readonly isFirst: boolean;
  readonly isLast: boolean;
  /** The members of the later stages. */
  readonly waiting: readonly string[];
}

/** The members of a roll-out, and what to do with each stage. */
export interface StageLoop {
  readonly order: readonly string[];
  readonly sizes: RolloutOptions;
  /** The number of members that a percentage in `sizes` refers to. */
  readonly count: number;
  /** The members that have the version from an interrupted roll-out. They are the first stage. */
  readonly resumed: readonly string[];
  /** The number of the last stage that has passed, if the loop has run before. */
  readonly passed: number;
  /** The members that can take part now. */
  select(queue: readonly string[]): Promise<readonly string[]>;
  /** Whether a member needs the version at once. A stage with such members has no others. */
  isUrgent(node: string): boolean;
  /** Whether an earlier step has broken a member until it gets the version. One such member joins `resumed`. */
  awaitsFix(node: string): boolean;
  /** Whether the stage that begins with this member has the size of the first one. */
  isCanary(node: string): boolean;
  /** `untried`: no member could try the version, so the next stage has the same size. */
  run(stage: MemberStage): Promise<"passed" | "untried" | "failed">;
}

/** Runs the stages, up to the first that fails. */
export async function runStages(
  { order, sizes, count, resumed, select, isUrgent, awaitsFix, isCanary, run, passed }: StageLoop,
): Promise<void> {
  const rollout = resolveRollout(sizes, count);
  let queue = order;
  while (queue.length > 0) {
    queue = await select(queue);
    if (queue.length === 0) break;
    const earlier = queue.filter((node) => resumed.includes(node));
    let number = passed + 1;
    let size = sizeOfStage(rollout, number);
    while (size < earlier.length) size += sizeOfStage(rollout, ++number);
    const urgent = queue.filter((node) => isUrgent(node));
    const next = urgent.length > 0 ? urgent : queue;
    if (isCanary(next[0]!)) size = sizeOfStage(rollout, 1);
    const broken = queue.find((node) => !resumed.includes(node) && awaitsFix(node)) ?? [];
    const added = earlier.length > 0 ? earlier.concat(broken) : next.slice(0, size);
    queue = [...new Set(queue).difference(new Set(added))];
    const isLast = queue.length === 0;
    const end = await run({ number, added, isFirst: passed === 0, isLast, waiting: queue });
    if (end === "failed") return;
    if (end === "passed") passed = number;
  }
}
