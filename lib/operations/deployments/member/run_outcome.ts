/**
 * Reads how far a member is with one schedule: collects the facts for `judgeProgress`, and words its state for a
 * report. It changes nothing.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import type { CheckResult } from "../../../model/check.ts";
import { countsLines, type ScheduleRan } from "../../../model/views/schedule_model.ts";
import { describeStageFailure } from "../../../model/views/stage_failure.ts";
import { isUnderWay, type StoredDrain } from "../../drains/states.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { explainRepair } from "../cause.ts";
import type { NewFailure, ScheduleProgress } from "../report.ts";
import type { Inspector } from "./inspector.ts";
import { judgeProgress, type ProgressFacts, type ProgressState } from "./progress_state.ts";
import type { RunMemory, RunPhase } from "./recent_runs.ts";
import type { WatchRecord } from "./watch/record.ts";

const DRAINING = "it is drained, and lets the load balancer notice that (-drain)";
const COMPARING = "it finds out which services and containers the change has started";
const STAYS_DRAINED = "the member stays drained";

/** The part of a `ScheduleProgress` that follows from the state. */
export type RunOutcome = Pick<ScheduleProgress, "phase" | "activity" | "isLastServer" | "failures">;

/** What a member has seen of one schedule. */
export interface RunEvidence {
  readonly schedule: Schedule;
  readonly run: RunPhase;
  readonly repairs: RunMemory["repairs"];
  readonly drain: StoredDrain | undefined;
  readonly watch: Pick<WatchRecord, "change" | "steady" | "failures"> | undefined;
  /** A check of the schedule in `-healthy` that has failed in its last run. */
  readonly unhealthy: CheckResult | undefined;
  /** Leaves out the failures that do not count, such as old and ignored ones. */
  readonly baseline: Pick<Inspector, "judge" | "hasFailedBefore" | "baselines">;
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
export function readOutcome(given: RunEvidence): { state: ProgressState; outcome: RunOutcome } {
  const isComparing = given.run.phase === "finished" && given.watch?.change !== undefined;
  const run = isComparing ? { phase: "running", activity: COMPARING } as const : given.run;
  const evidence = { ...given, run };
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
    hasPassed: evidence.watch?.steady !== undefined,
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
      return { phase: "finished", failures: mergeFailures(reported, relapses) };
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

/** The failures of the watch that count. Until the version has passed, they wait for the end of its run. */
function listRelapses({ schedule, run, watch, baseline }: RunEvidence): NewFailure[] {
  if (watch === undefined || (run.phase !== "finished" && watch.steady === undefined)) return [];
  const results = watch.failures.map((
    { check, summary: reason, details = reason, ...evidence },
  ) => (
    { check, outcome: { status: "fail", reason } as const, details, evidence }
  ));
  return baseline.judge(schedule, results, { hasRepaired: true });
}

/** One failure for each check. A crash with its log says more than the check that it has caused to fail. */
function mergeFailures(
  reported: readonly NewFailure[],
  relapses: readonly NewFailure[],
): NewFailure[] {
  const all = [...relapses.filter(({ log }) => log), ...reported, ...relapses];
  return Array.from(Map.groupBy(all, ({ check }) => check).values(), ([first]) => first!);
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

function describeRecovery(
  { schedule, unhealthy }: RunEvidence,
  [failure]: readonly NewFailure[],
): string {
  const guard = schedule.definition.guard!;
  const timeout = formatDuration(guard.timeoutMs);
  const [check, reason] = failure
    ? [failure.check, failure.reason]
    : [unhealthy && `${guard.schedule}/${unhealthy.check}`, unhealthy?.outcome.reason];
  const why = check
    ? `while check ${check} fails: ${reason}`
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
    isNew: baseline.baselines.listFixed(schedule.name).length > 0,
  };
}
