/**
 * The counts of a batch, and the verdict and exit status that follow from them.
 * @module
 */
import type { SkipReason } from "../model/progress.ts";
import { EXIT_STATUS } from "../base/errors.ts";
import type { BatchState } from "./read_model.ts";

/** Numbers of members by state, and of outcomes over all members. */
export interface BatchCounts {
  /** Members that the batch is for. */
  readonly nodes: number;
  /** Members that reported. */
  readonly answered: number;
  /** Members that reported but could not store their report, which may therefore still change. */
  readonly provisional: number;
  /** Members that failed or left before they reported. */
  readonly unreached: number;
  /** Members that refuse the batch. */
  readonly refused: number;
  /** Members that have not reported yet. */
  readonly unanswered: number;
  /** Members that skipped the batch, by reason. */
  readonly skippedNodes: Readonly<Record<SkipReason, number>>;
  /** Members with an outcome that is no success. */
  readonly notPassing: number;
  readonly passed: number;
  readonly repaired: number;
  readonly warnings: number;
  readonly failed: number;
  readonly errors: number;
  readonly skipped: number;
  /** Skipped checks that are no success, because the check file did not ask to skip them. */
  readonly undecided: number;
}

/**
 * The verdict on a batch. `warning`: nothing is worse than a warning. `incomplete`: results are
 * missing, whatever the others are.
 */
export type Verdict = "pass" | "warning" | "fail" | "incomplete";

/** The exit status of `gcheck` for each verdict. */
export const EXIT_STATUS_OF: Readonly<Record<Verdict, number>> = {
  pass: EXIT_STATUS.ok,
  warning: EXIT_STATUS.failed,
  fail: EXIT_STATUS.failed,
  incomplete: EXIT_STATUS.unanswered,
};

/**
 * The verdict on a batch. With `strict`, a repair counts as a failure.
 *
 * - A batch without members is incomplete, because nothing passed.
 * - A member counts as not answered if the batch expired before it got it, or if its results are
 *   provisional.
 * - A member counts as failed if it refuses the batch, or if a stopped roll-out or a cancellation
 *   kept it from running the batch.
 * - A member does not count if it is no longer in the target, or was left out as not alive.
 */
export function verdictOf(
  counts: BatchCounts,
  { state, strict = false }: { readonly state?: BatchState | undefined; readonly strict?: boolean },
): Verdict {
  const { unreached, refused, unanswered, provisional, skippedNodes } = counts;
  const asked = counts.nodes - skippedNodes.not_targeted - skippedNodes.not_alive;
  const missing = unreached + unanswered + provisional + skippedNodes.expired;
  if (asked === 0 || missing > 0 || (state !== undefined && lacksNodes(state))) return "incomplete";
  const stopped = skippedNodes.rollout_stopped + skippedNodes.cancelled;
  if (counts.notPassing + refused + stopped + (strict ? counts.repaired : 0) === 0) return "pass";
  const worse = counts.failed + counts.errors + counts.undecided + refused + skippedCount(counts);
  return counts.warnings > 0 && worse === 0 ? "warning" : "fail";
}

/**
 * Whether targeted nodes are missing from the daemon's view of a batch: the daemon is not the origin,
 * it has not joined its cluster, or two nodes share a name and only one of them takes part.
 */
export function lacksNodes(
  { conflicts = [], partial = false, unjoinedPeers }: BatchState,
): boolean {
  return partial || conflicts.length > 0 || unjoinedPeers !== undefined;
}

/** The number of members that skipped the batch, for any reason. */
export function skippedCount({ skippedNodes }: BatchCounts): number {
  return Object.values(skippedNodes).reduce((sum, count) => sum + count, 0);
}
