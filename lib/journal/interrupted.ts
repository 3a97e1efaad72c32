/**
 * Builds the report on a batch that was running when the node went down.
 * @module
 */
import { readBody } from "../model/body.ts";
import type { Batch } from "../model/batch.ts";
import { type Check, type CheckResult, type Outcome, resultOf } from "../model/check.ts";
import type { Report } from "../model/report.ts";
import { tagsReport } from "../model/tag_change.ts";

/** A run whose detached actions may still run: this session of the daemon waits for them. */
export interface ResumableRun {
  readonly batch: Batch;
  /** The results of all checks, as if the detached actions were interrupted. */
  readonly results: readonly CheckResult[];
  /** The checks whose detached actions had started. */
  readonly detached: readonly DetachedStarted[];
}

/** A check whose detached action had started. */
export interface DetachedStarted {
  readonly check: Check;
  /** Its number in the batch. */
  readonly index: number;
  /** Its result without the action. */
  readonly found: CheckResult;
}

/** The records of a run that was interrupted. */
export interface InterruptedRun {
  /** Encoded body of the batch. */
  readonly body: Uint8Array;
  /** Names of the checks whose actions had started. */
  readonly started: ReadonlySet<string>;
  /** Results of the checks that had ended. */
  readonly ended: readonly CheckResult[];
  /** Results, without their actions, of the checks whose detached actions had started. */
  readonly detached: readonly CheckResult[];
  /** By the name of its check, what still runs of a started action and could not be ended. */
  readonly survivors: ReadonlyMap<string, string>;
}

/** The detached actions that had started and not ended. */
export function detachedOf({ body, ended, detached }: InterruptedRun): readonly DetachedStarted[] {
  const read = readBody(body);
  if (read.type !== "checks") return [];
  return read.checks.flatMap((check, index) => {
    const found = detached.find((result) => result.check === check.name);
    const isOpen = found !== undefined && !ended.some((result) => result.check === check.name);
    return isOpen ? [{ check, index, found }] : [];
  });
}

const UNDECIDED: Outcome = {
  status: "skipped",
  reason: "the node went down before this check was decided; it is not run again",
};

/**
 * Builds a report with one result for each check: the recorded one if the check had ended,
 * `interrupted` if its action had started, `skipped` for all others. No check of the batch is run
 * again.
 */
export function reportOfInterrupted(run: InterruptedRun): Report {
  const read = readBody(run.body);
  switch (read.type) {
    case "unreadable":
      return { type: "batch", outcome: UNDECIDED };
    case "keys":
      return { type: "keys", outcome: UNDECIDED };
    case "tags":
      return tagsReport(read.changes, UNDECIDED);
    case "checks":
    case "dry_run": {
      const results = new Map(run.ended.map((result) => [result.check, result]));
      return {
        type: "checks",
        results: read.checks.map((check) =>
          results.get(check.name) ?? interruptedResult(check, run)
        ),
      };
    }
    default:
      return read satisfies never;
  }
}

function interruptedResult(check: Check, run: InterruptedRun): CheckResult {
  if (!run.started.has(check.name)) return resultOf(check, { outcome: UNDECIDED, durationMs: 0 });
  const survivors = run.survivors.get(check.name);
  const end = { type: "interrupted", ...(survivors !== undefined && { survivors }) } as const;
  return resultOf(check, {
    outcome: { status: "fail", reason: "the node went down while the action of this check ran" },
    durationMs: 0,
    action: { end, output: "", droppedBytes: 0, durationMs: 0 },
  });
}
