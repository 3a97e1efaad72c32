/**
 * The counts of a batch, and the verdict and exit code that follow from them.
 * @module
 */
import type { MemberProgress, SkipReason } from "../progress.ts";
import { EXIT_CODE } from "../../base/errors.ts";
import type { BatchInfo, BatchState, VerdictCounts } from "./read_model.ts";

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
  /** Members with an outcome that is not a success. */
  readonly notPassing: number;
  readonly passed: number;
  readonly repaired: number;
  readonly warnings: number;
  readonly failed: number;
  readonly errors: number;
  readonly skipped: number;
  /** Of the skipped checks of a status, the accepted findings; absent if there is none. */
  readonly accepted?: number;
  /**
   * Of the skipped checks of a status, the checks that a job or a deployment is going to repair; absent if there
   * are none.
   */
  readonly due?: number;
  /** Of the due checks, those of a deployment; absent if there are none. */
  readonly pending?: number;
  /** Of the accepted findings, the failures that stay below `-fail-when`; absent if there is none. */
  readonly tolerated?: number;
  /** Skipped checks that do not count as a success, because the check file did not ask to skip them. */
  readonly undecided: number;
}

/** The counts that decide a verdict. */
type DecidingCounts = Omit<BatchCounts, "answered" | "passed" | "skipped">;

/** `skippedNodes` of a batch that no member has skipped. */
export const NO_SKIPS: BatchCounts["skippedNodes"] = {
  rollout_stopped: 0,
  cancelled: 0,
  expired: 0,
  not_targeted: 0,
  not_alive: 0,
};

/**
 * The verdict on a batch. `warning`: nothing is worse than a warning. `incomplete`: results are
 * missing, whatever the others are.
 */
export type Verdict = "pass" | "warning" | "fail" | "incomplete";

/** The exit code of `gcheck` for each verdict. */
export const EXIT_CODE_BY_VERDICT: Readonly<Record<Verdict, number>> = {
  pass: EXIT_CODE.ok,
  warning: EXIT_CODE.failed,
  fail: EXIT_CODE.failed,
  incomplete: EXIT_CODE.unanswered,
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
  counts: DecidingCounts,
  { state, strict = false }: { readonly state?: BatchState; readonly strict?: boolean },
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
 * The verdict on a batch in the list. The list does not count outcomes, so a warning counts as `fail`. If
 * members skipped the batch and an older origin does not say why, the verdict is `incomplete`.
 */
export function listedVerdict(batch: BatchInfo): Verdict {
  if (batch.counts === undefined) return "incomplete";
  const { targeted, answered, unreached, refused, skipped, notPassing } = batch.counts;
  const { provisional = 0, skippedFor = { expired: skipped } } = batch.counts;
  return verdictOf(
    {
      nodes: targeted,
      provisional,
      unreached,
      refused,
      unanswered: targeted - answered - unreached - refused - skipped,
      skippedNodes: { ...NO_SKIPS, ...skippedFor },
      notPassing,
      repaired: 0,
      warnings: 0,
      failed: notPassing,
      errors: 0,
      undecided: 0,
    },
    { state: batch },
  );
}

/** The counts that the origin adds to a batch in the list for `listedVerdict`. */
export function verdictCounts(
  members: readonly MemberProgress[],
): VerdictCounts {
  const provisional = members.filter((each) => each.state === "done" && each.provisional).length;
  const skippedFor: Partial<Record<SkipReason, number>> = {};
  for (const each of members) {
    if (each.state === "skipped") skippedFor[each.reason] = (skippedFor[each.reason] ?? 0) + 1;
  }
  return {
    ...(provisional > 0 && { provisional }),
    ...(Object.keys(skippedFor).length > 0 && { skippedFor }),
  };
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
export function skippedCount({ skippedNodes }: DecidingCounts): number {
  return Object.values(skippedNodes).reduce((sum, count) => sum + count, 0);
}
