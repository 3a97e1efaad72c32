/**
 * Reads how far a member is with one schedule: collects the facts for `judgeProgress`, and words its state for a
 * report. It changes nothing.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import { countsLines, type ScheduleRan } from "../../../model/views/schedule_model.ts";
import { describeStageFailure } from "../../../model/views/stage_failure.ts";
import { isUnderWay, type StoredDrain } from "../../drains/states.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { explainRepair } from "../cause.ts";
import type { NewFailure, ScheduleProgress } from "../report.ts";
import type { Inspector } from "./inspector.ts";
import { judgeProgress, type ProgressFacts, type ProgressState } from "./progress_state.ts";
import type { RunMemory, RunPhase } from "./recent_runs.ts";

const DRAINING = "it is drained, and lets the load balancer notice that (-drain)";
const STAYS_DRAINED = "the member stays drained";

/** The part of a `ScheduleProgress` that follows from the state. */
export type RunOutcome = Pick<ScheduleProgress, "phase" | "activity" | "isLastServer" | "failures">;

/** What a member has seen of one schedule. */
export interface RunEvidence {
  readonly schedule: Schedule;
  readonly run: RunPhase;
  readonly repairs: RunMemory["repairs"];
  readonly drain: StoredDrain | undefined;
  /** By check: why its service has failed again since the version passed. Absent until it has passed. */
  readonly relapses: ReadonlyMap<string, string> | undefined;
  /** Leaves out the failures that do not count, such as old and ignored ones. */
  readonly baseline: Pick<Inspector, "judge" | "hasFailedBefore" | "listFixed">;
}

/** The failures that count in a finished run. */
interface RunFailures {
  /** Empty unless a failure is final: no further run can end it. Then the other failures are listed too. */
  readonly reported: readonly NewFailure[];
  /** Those that an inspection must confirm. */
  readonly unconfirmed: readonly NewFailure[];
  /** Whether a silence has blocked the repair of a final failure. */
  readonly isSilenced: boolean;
}

const NO_FAILURES: RunFailures = { reported: [], unconfirmed: [], isSilenced: false };

/** The state of a member's work on a schedule, and what its report says of that. */
export function readOutcome(evidence: RunEvidence): { state: ProgressState; outcome: RunOutcome } {
  const { run } = evidence;
  const failures = run.phase === "finished" ? divideFailures(evidence, run.ran) : NO_FAILURES;
  const relapses = listRelapses(evidence);
  const state = judgeProgress(readFacts(evidence, failures, relapses));
  return { state, outcome: describeState(state, evidence, failures, relapses) };
}

function readFacts(
  evidence: RunEvidence,
  { reported, unconfirmed, isSilenced }: RunFailures,
  relapses: readonly NewFailure[],
): ProgressFacts {
  const { schedule, run, repairs, drain } = evidence;
  return {
    run: classifyRun(run),
    isRolledBack: !!schedule.isWithdrawn,
    isPaused: !!schedule.control.paused,
    isDraining: drain?.state === "draining",
    awaitsHealth: schedule.definition.guard !== undefined && isUnderWay(drain),
    hasFailedDrain: drain?.state === "failed" && repairs.size > 0,
    hasPassed: evidence.relapses !== undefined,
    hasRelapse: relapses.length > 0,
    hasFinalFailure: reported.length > 0,
    isSilenced,
    hasUnconfirmedFailure: unconfirmed.length > 0,
    hasBrokenService: unconfirmed.some((it) => it.isOfOwnService && !it.isNew && !it.isFlaky),
  };
}

function classifyRun(run: RunPhase): ProgressFacts["run"] {
  if (run.phase === "finished") return "finished";
  if (run.phase === "waiting") return run.isLastServer ? "busy" : "queued";
  return run.activity === undefined ? "idle" : "busy";
}

function describeState(
  state: ProgressState,
  evidence: RunEvidence,
  { reported, unconfirmed }: RunFailures,
  relapses: readonly NewFailure[],
): RunOutcome {
  switch (state) {
    case "paused":
      return { phase: "blocked", failures: relapses };
    case "draining":
      return { phase: evidence.run.phase, activity: DRAINING, failures: relapses };
    case "unfinished":
      return { ...evidence.run, failures: relapses };
    case "silenced":
      return { phase: "blocked", failures: reported };
    case "failed":
      return { phase: "finished", failures: reported };
    case "relapsed":
      return { phase: "finished", failures: relapses };
    case "recovering":
      return { phase: "running", activity: describeRecovery(evidence, unconfirmed), failures: [] };
    case "stays drained":
      return { phase: "finished", failures: [describeFailedDrain(evidence)] };
    case "passed":
      return { phase: "finished", failures: [] };
  }
}

/** The relapses that count, as failures. */
function listRelapses({ schedule, relapses, baseline }: RunEvidence): NewFailure[] {
  const results = Array.from(
    relapses ?? [],
    ([check, reason]) => ({ check, outcome: { status: "fail", reason } as const }),
  );
  return baseline.judge(schedule, results, { hasRepaired: true });
}

/** Divides the failures of a run into those to report at once, and those that an inspection must confirm. */
function divideFailures(
  { schedule, repairs, baseline }: RunEvidence,
  { results, held }: ScheduleRan,
): RunFailures {
  const blocks = new Map(held.map(({ check, why }) => [check, why]));
  const checks = new Map(schedule.definition.checks.map((check) => [check.name, check]));
  const isSilenced = ({ check }: { check: string }) => blocks.get(check) === "silence";
  // A check that failed before the deployment, and whose repair is silenced, says nothing about the version.
  const tried = results.filter((it) =>
    !isSilenced(it) || !baseline.hasFailedBefore(schedule, it.check)
  );
  const described = tried.map((result) => {
    const { check, outcome } = result;
    return {
      check,
      outcome,
      details: describeStageFailure(result, blocks.has(check), repairs.get(check)),
      evidence: explainRepair(result, repairs.get(check)),
      isRejected: result.isUndone || (checks.get(check)?.isFollowed && !blocks.has(check)),
    };
  });
  const listCounting = (some: typeof described) =>
    baseline.judge(schedule, some, { hasRepaired: !schedule.isWithdrawn });
  // A repair that was skipped will not come, and a log check has consumed its lines.
  const isFinal = ({ check }: { check: string }) =>
    checks.get(check)?.action !== undefined || countsLines(checks.get(check));
  const final = listCounting(described.filter(isFinal));
  return {
    reported: final.length > 0 ? listCounting(described) : [],
    unconfirmed: listCounting(described.filter((it) => !isFinal(it))),
    isSilenced: final.some(isSilenced),
  };
}

function describeRecovery({ schedule }: RunEvidence, [failure]: readonly NewFailure[]): string {
  const guard = schedule.definition.guard!;
  const timeout = formatDuration(guard.timeoutMs);
  const why = failure
    ? `while check ${failure.check} fails: ${failure.reason}`
    : `until schedule ${guard.schedule} passes`;
  return `it stays drained for up to ${timeout} (-healthy-timeout) ${why}`;
}

/** The failure is that of the last repair, whichever schedule `-healthy` names. */
function describeFailedDrain({ schedule, repairs, drain, baseline }: RunEvidence): NewFailure {
  return {
    schedule: schedule.name,
    check: [...repairs.keys()].at(-1)!,
    reason: `${STAYS_DRAINED}: ${drain?.failure}`,
    summary: STAYS_DRAINED,
    // The old version would not return a fixed member to service either.
    isNew: baseline.listFixed(schedule.name).length > 0,
  };
}
