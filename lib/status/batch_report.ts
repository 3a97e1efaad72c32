/**
 * Collects the results of a batch by member, counts them, and computes the exit status.
 * @module
 */
import { allPassed, type CheckResult, isSuccess } from "../batch/check.ts";
import { owedMembers, type SkipReason } from "../batch/progress.ts";
import type { BatchState } from "./read_model.ts";
import { EXIT_STATUS } from "../errors.ts";
import { compareNames } from "./name_list.ts";
import type { AnsweredNode, NodeResults } from "./node_results.ts";

/** Numbers of members by state, and of outcomes over all members. */
export interface BatchCounts {
  /** Members that the batch is for. */
  readonly nodes: number;
  /** Members that reported. */
  readonly answered: number;
  /** Those of them that could not store their report, which may therefore still change. */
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
  /** Of those that were skipped, the ones that are no success: the check file did not say so. */
  readonly undecided: number;
}

/** The results of a batch when it is complete, or when the wait for it ended. */
export interface BatchReport {
  /** Absent for `local-check`. */
  readonly batchId?: string;
  /** Target, expiry and roll-out of the batch; absent if the daemon did not send them. */
  readonly state?: BatchState;
  /** The results of each member, sorted by name. */
  readonly nodes: readonly NodeResults[];
  /** The members that have not started the batch and are still to run it. */
  readonly owed: ReadonlySet<string>;
  readonly counts: BatchCounts;
  /** 0, 1 or 3 (see `EXIT_STATUS`), the highest that applies; 3 if only a part is known. */
  readonly exitStatus: number;
  /** Time from sending to the end of the wait, in milliseconds; absent for `results`. */
  readonly elapsedMs?: number;
}

/** Collects the replies about one batch and keeps the counts current. */
export class BatchView {
  readonly #checks: readonly string[];
  readonly #nodes = new Map<string, NodeResults>();
  readonly #strict: boolean;
  readonly #sums = {
    passed: 0,
    repaired: 0,
    warnings: 0,
    failed: 0,
    errors: 0,
    skipped: 0,
    undecided: 0,
  };
  readonly #states = { pending: 0, running: 0, done: 0, unreached: 0, skipped: 0, refused: 0 };
  readonly #skips: Record<SkipReason, number> = {
    rollout_stopped: 0,
    cancelled: 0,
    expired: 0,
    not_targeted: 0,
    not_alive: 0,
  };
  #notPassing = 0;
  #provisional = 0;
  #state: BatchState | undefined;

  /**
   * `checks`: the names of the checks that were sent, so that an outcome missing from a report does
   * not count as a pass; empty if they are not known. `strict`: whether an outcome `repaired`
   * makes the exit status 1.
   */
  constructor(options: { checks: readonly string[]; strict?: boolean }) {
    this.#checks = options.checks;
    this.#strict = options.strict ?? false;
  }

  /** Adds members as pending; keeps the state of a member that is known already. */
  expect(nodes: readonly string[]): void {
    for (const node of nodes) {
      if (this.#nodes.has(node)) continue;
      this.#nodes.set(node, { node, state: "pending" });
      this.#states.pending++;
    }
  }

  /** The last state of the batch that the daemon sent; undefined before the first. */
  get state(): BatchState | undefined {
    return this.#state;
  }

  /** Replaces the state of the batch. */
  setState(state: BatchState): void {
    this.#state = state;
  }

  /**
   * Updates the state of one member. Returns its results if these are its first ones; later ones
   * replace only provisional results.
   */
  update(progress: NodeResults): readonly CheckResult[] | undefined {
    const before = this.#nodes.get(progress.node);
    if (before?.state === "done") {
      if (!before.provisional) return undefined;
      this.#count(before.results, -1);
    }
    if (before !== undefined) this.#tally(before, -1);
    this.#tally(progress, 1);
    if (progress.state !== "done") {
      this.#nodes.set(progress.node, progress);
      return undefined;
    }
    const results = this.#complete(progress);
    this.#nodes.set(progress.node, { ...progress, results });
    this.#count(results, 1);
    return results;
  }

  /** The current counts. */
  counts(): BatchCounts {
    return {
      nodes: this.#nodes.size,
      answered: this.#states.done,
      provisional: this.#provisional,
      unreached: this.#states.unreached,
      refused: this.#states.refused,
      unanswered: this.#states.pending + this.#states.running,
      skippedNodes: { ...this.#skips },
      notPassing: this.#notPassing,
      ...this.#sums,
    };
  }

  /** The report on the batch as it is now. */
  report(options: { batchId?: string; elapsedMs?: number }): BatchReport {
    const counts = this.counts();
    const nodes = [...this.#nodes.values()].sort((a, b) => compareNames(a.node, b.node));
    const state = this.#state === undefined ? {} : { state: this.#state };
    const exitStatus = this.#exitStatus(counts);
    return { ...options, ...state, nodes, owed: owedNodes(nodes, this.#state), counts, exitStatus };
  }

  /**
   * Of two nodes with one name, one has no part in the batch: it counts as not answered. So do the
   * other members if only a part of the results is known, or if the daemon has not joined them.
   */
  #exitStatus(counts: BatchCounts): number {
    if (this.#state !== undefined && lacksNodes(this.#state)) return EXIT_STATUS.unanswered;
    return statusOf(counts, { strict: this.#strict });
  }

  #count(results: readonly CheckResult[], by: 1 | -1): void {
    for (const { outcome } of results) {
      this.#sums[SUM_OF[outcome.status]] += by;
      if (outcome.status === "skipped" && !isSuccess(outcome)) this.#sums.undecided += by;
    }
    if (!allPassed(results)) this.#notPassing += by;
  }

  #tally(progress: NodeResults, by: 1 | -1): void {
    this.#states[progress.state] += by;
    if (progress.state === "skipped") this.#skips[progress.reason] += by;
    if (progress.state === "done" && progress.provisional) this.#provisional += by;
  }

  #complete({ about, results }: AnsweredNode): readonly CheckResult[] {
    // An error of the whole batch covers every check; a pass of the whole batch covers none.
    if (about !== "checks" && !allPassed(results)) return results;
    const reported = new Set(results.map(({ check }) => check));
    const missing = this.#checks.filter((name) => !reported.has(name)).map((
      check,
    ): CheckResult => ({
      check,
      outcome: { status: "error", reason: "the node reported no outcome for this check" },
      durationMs: 0,
    }));
    return [...results, ...missing];
  }
}

const SUM_OF = {
  pass: "passed",
  repaired: "repaired",
  warning: "warnings",
  fail: "failed",
  error: "errors",
  skipped: "skipped",
} as const;

/** The names of the members that are still to run a batch; none if its state is not known. */
export function owedNodes(
  nodes: readonly NodeResults[],
  state: BatchState | undefined,
): ReadonlySet<string> {
  if (state === undefined) return new Set();
  const { held = false, cancelled, expiresAtMs, rollout } = state;
  const expired = expiresAtMs === undefined;
  const members = nodes.map((progress) => [progress.node, progress] as const);
  const stopped = rollout?.stopped ?? false;
  return new Set(owedMembers(members, { held, cancelled, expired, stopped }));
}

/** Whether there are nodes that the batch is for, and that have no part in what is known of it. */
export function lacksNodes(
  { conflicts = [], partial = false, unjoinedPeers }: BatchState,
): boolean {
  return partial || conflicts.length > 0 || unjoinedPeers !== undefined;
}

/** The number of members that skipped the batch, for any reason. */
export function skippedCount({ skippedNodes }: BatchCounts): number {
  return Object.values(skippedNodes).reduce((sum, count) => sum + count, 0);
}

/**
 * The exit status. A batch without members is not a success, because nothing passed. A member that
 * did not receive the batch before it expired counts as not answered, and so does one whose results
 * are provisional. A member that refuses the batch, or that a stopped roll-out or a cancellation kept from running it, counts as failed. A
 * member that is no longer in the target, or that was left out because it was not alive, does not
 * count.
 */
function statusOf(counts: BatchCounts, { strict }: { readonly strict: boolean }): number {
  const { nodes, unreached, refused, unanswered, provisional, notPassing, skippedNodes } = counts;
  const asked = nodes - skippedNodes.not_targeted - skippedNodes.not_alive;
  if (asked === 0 || unreached + unanswered + provisional + skippedNodes.expired > 0) {
    return EXIT_STATUS.unanswered;
  }
  const stopped = skippedNodes.rollout_stopped + skippedNodes.cancelled;
  const failed = notPassing + refused + stopped + (strict ? counts.repaired : 0);
  return failed > 0 ? EXIT_STATUS.failed : EXIT_STATUS.ok;
}
