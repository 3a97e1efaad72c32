/**
 * The report on a batch: the results of each member, their counts, and the verdict.
 * @module
 */
import { allPassed, type CheckResult, isSuccess } from "../check.ts";
import { owedMembers } from "../progress.ts";
import type { ClusterPart } from "./clusters/cluster_part.ts";
import { compareOutputs } from "./compared_outputs.ts";
import type { BatchState } from "./read_model.ts";
import { compareNames } from "./name_list.ts";
import type { AnsweredNode, NodeResults } from "./node_results.ts";
import {
  type BatchCounts,
  EXIT_CODE_BY_VERDICT,
  NO_SKIPS,
  type Verdict,
  verdictOf,
} from "./verdict.ts";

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
  readonly verdict: Verdict;
  /** True if a repair counts as a failure. */
  readonly strict?: boolean;
  /** The exit code of the verdict: 0, 1 or 3. */
  readonly exitCode: number;
  /** Time from sending to the end of the wait, in milliseconds; absent for `results`. */
  readonly elapsedMs?: number;
  /**
   * True if the outputs were compared (`run -same`). The text format then shows only the outputs that differ.
   */
  readonly isCompared?: boolean;
  /** True for a dry run, which starts no action. */
  readonly dryRun?: boolean;
  /** Present if it is the report of `gcheck status`, which has no batch. */
  readonly fleet?: FleetDetails;
  /** Present in a report on several clusters: the report of each cluster, and the notes under the table. */
  readonly clusters?: {
    readonly parts: readonly ClusterPart<BatchReport>[];
    readonly notes: readonly string[];
  };
}

/** The additional data of the report of `gcheck status`, which a batch does not have. */
export interface FleetDetails {
  /** The results to show, including the last known results of unreachable members. */
  readonly shown: readonly AnsweredNode[];
  /** For each result: since when the check has been succeeding or failing, in Unix milliseconds. */
  readonly since: ReadonlyMap<CheckResult, number>;
  /** The members whose results are missing or old. */
  readonly gaps: ReadonlyMap<string, { readonly standing: string; readonly why: string }>;
  /** Why the report as a whole is incomplete. */
  readonly problems: readonly string[];
  /** The lines under the table. */
  readonly notes: readonly string[];
}

/**
 * Builds the report on one batch from the progress of its members, and keeps the counts current.
 *
 *     const builder = new ReportBuilder();
 *     builder.expect(["web-1", "web-2"]);
 *     builder.update({ node: "web-1", state: "done", about: "checks", results });
 *     builder.report().verdict; // "incomplete"
 */
export class ReportBuilder {
  /** The id of the batch; undefined until it is known, and for `local-check`. */
  batchId: string | undefined;
  /** The latest state of the batch; undefined until it is known, and for `local-check`. */
  state: BatchState | undefined;
  readonly #checks: readonly string[];
  readonly #nodes = new Map<string, NodeResults>();
  /** Members that the report omits, but whose outputs count toward the majority in a comparison. */
  readonly #comparedOnly = new Map<string, NodeResults>();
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
  readonly #skips = { ...NO_SKIPS };
  #notPassing = 0;
  #provisional = 0;

  /**
   * - `checks`: the names of the checks that were sent, if known. A check that is missing from a member's
   *   report then counts as an error instead of a pass.
   * - `strict`: whether the outcome `repaired` counts as a failure.
   */
  constructor(options: { checks?: readonly string[]; strict?: boolean } = {}) {
    this.#checks = options.checks ?? [];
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

  /**
   * Updates the state of one member. Returns the member's results if its report is new or replaces a
   * provisional report. Any other repeated report is ignored.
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

  /** Adds a member that the report leaves out, but whose output the others are compared with. */
  addForComparison(progress: NodeResults): void {
    this.#comparedOnly.set(progress.node, progress);
  }

  /** Whether the outputs are compared. If so, no outcome is final until all members have reported. */
  get isCompared(): boolean {
    return this.state?.isCompared === true;
  }

  /** Whether some member has started the batch and has not reported yet. */
  get isRunning(): boolean {
    return this.#states.running > 0;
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
  report(options: Pick<BatchReport, "elapsedMs" | "dryRun"> = {}): BatchReport {
    const report = this.#report(options);
    if (!this.isCompared) return report;
    const compared = withResults(
      report,
      compareOutputs([...report.nodes, ...this.#comparedOnly.values()]),
    );
    return { ...compared, owed: report.owed, isCompared: true };
  }

  #report(options: Pick<BatchReport, "elapsedMs" | "dryRun">): BatchReport {
    const { batchId, state } = this;
    const counts = this.counts();
    const nodes = [...this.#nodes.values()].sort((a, b) => compareNames(a.node, b.node));
    const verdict = verdictOf(counts, { state, strict: this.#strict });
    return {
      ...options,
      ...(batchId !== undefined && { batchId }),
      ...(state && { state }),
      nodes,
      owed: owedNodes(nodes, state),
      counts,
      verdict,
      ...(this.#strict && { strict: true }),
      exitCode: EXIT_CODE_BY_VERDICT[verdict],
    };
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
    // An error of the whole batch applies to every check. A pass of the whole batch proves nothing about a
    // check.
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

/**
 * Returns the report with each member's results replaced by `resultsOf`, and with new counts. `owed` is empty
 * in the result.
 */
export function withResults(
  report: BatchReport,
  resultsOf: (node: AnsweredNode) => readonly CheckResult[],
): BatchReport {
  const builder = new ReportBuilder();
  builder.state = report.state && { ...report.state, isCompared: false };
  for (const node of report.nodes) {
    builder.update(node.state === "done" ? { ...node, results: resultsOf(node) } : node);
  }
  return {
    ...report,
    ...builder.report(),
    ...(report.state && { state: report.state }),
    owed: new Set(),
  };
}

/** Whether the daemon may have more results later. That is possible only if it is the origin of the batch. */
export function mayChange({ counts, state }: BatchReport): boolean {
  const { nodes, unreached, unanswered, provisional } = counts;
  return state?.partial !== true && (nodes === 0 || unreached + unanswered + provisional > 0);
}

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
  return new Set(owedMembers(members, { held, cancelled, expired, stopped }, state.left));
}
