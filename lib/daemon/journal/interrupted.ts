/**
 * Builds the report on a batch that was running when the node went down.
 * @module
 */
import { readBody } from "../../model/body.ts";
import type { Batch } from "../../model/batch.ts";
import { type Check, type CheckResult, type Outcome, resultOf } from "../../model/check.ts";
import { isRecordedCommand, runsCommand } from "../../checks/effects.ts";
import { withShortReason } from "../../checks/outcomes.ts";
import { findRepair, followsUpgrade, isDetached } from "../../checks/repairs/traits.ts";
import { isFolderCopy } from "../../model/description.ts";
import type { Report } from "../../model/report.ts";
import { tagsReport } from "../../model/tag_change.ts";

/** An interrupted run that has checks whose outcomes this session of the daemon must determine. */
export interface ResumableRun {
  readonly batch: Batch;
  /** The results of all checks, as if the detached actions were interrupted. */
  readonly results: readonly CheckResult[];
  /** The checks whose outcomes must be determined. */
  readonly detached: readonly DetachedStarted[];
  /** The names of the checks to run after those. */
  readonly following?: readonly string[];
}

/**
 * A check whose outcome this session must determine. Its action is detached, is part of a service's change,
 * ended without a recheck, or ran in an earlier boot.
 */
export interface DetachedStarted {
  readonly check: Check;
  /** Its number in the batch. */
  readonly index: number;
  /** Its result so far. */
  readonly found: CheckResult;
  readonly hasRebooted?: boolean;
}

/** The records of a run that was interrupted. */
export interface InterruptedRun {
  /** Encoded body of the batch. */
  readonly body: Uint8Array;
  /** Names of the checks whose actions had started, and of the commands and copies that had. */
  readonly started: ReadonlySet<string>;
  /** Results of the checks that had ended. */
  readonly ended: readonly CheckResult[];
  /** Results so far of the checks whose actions had started, if they are detached or rechecked. */
  readonly detached: readonly CheckResult[];
  /** Whether the actions were started in an earlier boot. */
  readonly hasRebooted?: boolean;
  /** For each check, the processes of its action that still run and could not be ended. */
  readonly survivors: ReadonlyMap<string, string>;
}

/** Lists the checks whose outcomes this session must determine. */
export function detachedOf(
  { body, ended, detached, hasRebooted }: Omit<InterruptedRun, "survivors">,
): readonly DetachedStarted[] {
  const read = readBody(body);
  if (read.type !== "checks") return [];
  return read.checks.flatMap((check, index) => {
    const found = detached.find((result) => result.check === check.name);
    const isOpen = found !== undefined && !ended.some((result) => result.check === check.name);
    const outlasts = isDetached(check) || check.isFollowed || found?.action || hasRebooted;
    if (!isOpen || !outlasts) return [];
    return [{ check, index, found, ...(hasRebooted && { hasRebooted }) }];
  });
}

/**
 * Lists the checks that this session must still run, because they were waiting for an upgrade that has
 * started.
 */
export function followingChecks({ body, started, ended }: InterruptedRun): readonly string[] {
  const read = readBody(body);
  if (read.type !== "checks") return [];
  const acted = read.checks.filter(({ name }) => started.has(name));
  return read.checks.filter((check) => followsUpgrade(check, acted)).map(({ name }) => name)
    .filter((name) => !started.has(name) && !ended.some(({ check }) => check === name));
}

/**
 * Whether a run is a `copy` that has not begun to write, so that it can start again. Later batches may need its
 * file. A guard may have drained the member, and ends that only for a run that it resumes.
 */
export function isUnwrittenCopy(
  { body, started, ended }: InterruptedRun,
  { sender }: Batch,
): boolean {
  const read = readBody(body);
  if (read.type !== "checks" || read.guard || started.size + ended.length > 0) return false;
  return isFolderCopy(read.checks, sender) ||
    read.checks.every((check) => findRepair(check)?.endCommand);
}

const UNDECIDED: Outcome = {
  status: "skipped",
  reason: "the node went down before this check was decided; it is not run again",
};

/** A command may have run without a record: that of a check that only observes, or any in an older journal. */
const COMMAND_UNDECIDED = {
  status: "error",
  reason: "interrupted: the node went down, and the command may have run; it is not run again",
} as const satisfies Outcome;

/**
 * Builds a report with one result for each check: the recorded one if the check had ended,
 * `interrupted` if its action had started, `error` for a command, `skipped` for all others. No check of the batch is run
 * again.
 */
export function reportOfInterrupted(run: InterruptedRun): Report {
  const read = readBody(run.body);
  switch (read.type) {
    case "unreadable":
    case "stored_dry_run":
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
  if (!run.started.has(check.name)) {
    const outcome = runsCommand(check) && !check.skip ? COMMAND_UNDECIDED : UNDECIDED;
    return resultOf(check, { outcome, durationMs: 0 });
  }
  const survivors = run.survivors.get(check.name);
  if (isRecordedCommand(check) || findRepair(check)?.endCommand) {
    const remains = survivors === undefined ? "" : `; still running: ${survivors}`;
    const outcome = { ...COMMAND_UNDECIDED, reason: COMMAND_UNDECIDED.reason + remains };
    return resultOf(check, { outcome: withShortReason(outcome), durationMs: 0 });
  }
  const end = { type: "interrupted", ...(survivors !== undefined && { survivors }) } as const;
  return resultOf(check, {
    outcome: { status: "fail", reason: "the node went down while the action of this check ran" },
    durationMs: 0,
    action: { end, output: "", droppedBytes: 0, durationMs: 0 },
  });
}
