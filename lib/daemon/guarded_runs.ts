/**
 * A member's part in a roll-out with `-healthy` and `-drain`: it drains itself before its first change,
 * and reports only when it has passed the schedule and been back for the time of the drain, or has
 * failed. The member does all of this
 * by itself, so it needs neither `gcheck` nor the origin, and a later session continues after a restart.
 * @module
 */
import { formatDuration } from "../base/duration.ts";
import { NOT_VALID, VALIDATING_COPY_SCRIPT } from "../checks/copy_script.ts";
import { writesFile } from "../checks/file_repair.ts";
import { type Check, type CheckResult, isSuccess, type Outcome, resultOf } from "../model/check.ts";
import type { Guard } from "../model/guard.ts";
import type { BatchId } from "../model/id.ts";
import { mayChangeHost } from "../model/precedence.ts";
import type { Phase } from "../model/progress.ts";
import { type Report, reportPassed } from "../model/report.ts";
import type { Target } from "../model/target.ts";
import type { Drains } from "../silences/drains.ts";
import type { Runner } from "../run/runner.ts";
import type { Run } from "../run/types.ts";
import { abortReason, LinkedAbort, pause } from "../runtime/on_abort.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { drainLimitMs } from "../schedules/repair_drain.ts";
import type { Schedules } from "../schedules/schedules.ts";
import { untilHealthy } from "../schedules/until_healthy.ts";
import type { ServiceGuard } from "./service_guard.ts";

/** Shown in place of a check's name if a member has not passed the schedule. */
const HEALTHY_LABEL = "(healthy)";
/** Shown in place of a check's name if a member is still drained. */
const DRAIN_LABEL = "(drain)";
const STOPPED_IN_DRAIN = "the daemon stopped during the drain, before the change started";
const STAYS_DRAINED: Outcome = {
  status: "warning",
  reason: 'stays drained until it passes a roll-out with -drain, or "gcheck maintenance end"',
};

/** Options of `GuardedRuns`. */
export interface GuardedRunsOptions extends Runtime {
  /** The name of this node. */
  readonly self: string;
  readonly drains: Pick<Drains, "onChange">;
  readonly service: ServiceGuard;
  readonly runner: Pick<Runner, "allows">;
  readonly schedules: Pick<Schedules, "whyNotRun" | "health">;
}

/** The run of a batch with a guard. */
export interface GuardedRun extends Pick<Run, "checks" | "refusal"> {
  readonly id: BatchId;
  readonly target: Target;
  readonly guard: Guard;
  readonly signal: AbortSignal;
  /** Tells the origin what this member does now. */
  readonly enter: (phase: Phase) => void;
}

/** `undefined` if the report is left to the next session of the daemon. */
type Ending = Promise<Report | undefined>;

/** The guarded runs of one node. */
export class GuardedRuns {
  readonly #options: GuardedRunsOptions;
  readonly #closing = new AbortController();

  constructor(options: GuardedRunsOptions) {
    this.#options = options;
    options.drains.onChange((name) => name === options.self && this.endOrphan());
  }

  /** Aborts when this node stops. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Runs a batch by `work`, which must ask `hold` before each action. */
  async run(run: GuardedRun, work: (hold: () => Promise<string | undefined>) => Ending): Ending {
    const { runner, schedules, service } = this.#options;
    const objection = schedules.whyNotRun(run.guard.schedule);
    if (objection !== undefined) return notChanged(run.checks, objection);
    using stopping = new LinkedAbort([this.#closing.signal, run.signal]);
    if (service.holder !== undefined) run.enter("waiting");
    if (!await service.waitForLock(holderOf(run), stopping.signal)) {
      return notChanged(run.checks, `${service.holder} is changing this member`);
    }
    let drained: Promise<string | undefined> | undefined;
    const hold = () =>
      drained ??= this.#takeOut(run, stopping.signal).then((failure) => {
        if (failure === undefined && !stopping.signal.aborted) run.enter("changing");
        return failure;
      });
    return await this.#finish(run, async () => {
      const commands = run.refusal === undefined ? run.checks.filter(isRunCommand) : [];
      const allowed = await Promise.all(commands.map((check) => runner.allows(check)));
      const failure = allowed.includes(true) ? await hold() : undefined;
      return failure === undefined ? await work(hold) : notChanged(run.checks, failure);
    });
  }

  /** Ends a run of an earlier session. `work` waits for its change, if that may have started. */
  async resume(run: GuardedRun, work: () => Ending): Ending {
    const { service } = this.#options;
    const { isChanging, isWaiting, schedule } = service.drain ?? {};
    // It was still waiting for the end of another change.
    if (isChanging && schedule !== undefined) return await work();
    if (!service.lock(holderOf(run), { isChanging: true })) return await work();
    const stopped = () => Promise.resolve(notChanged(run.checks, STOPPED_IN_DRAIN));
    return await this.#finish(run, isWaiting ? stopped : work);
  }

  /** Lets a drain of this node alert if no run is going to end it: the journal was lost. */
  endOrphan(): void {
    const { service } = this.#options;
    const { isChanging, schedule } = service.drain ?? {};
    if (service.holder !== undefined || !isChanging || schedule !== undefined) return;
    void service.setDrain({ isChanging: false, failure: "it has lost the record of its roll-out" });
  }

  /** Ends the drain that a failed roll-out or repair has left on this node. */
  endFailed(): void {
    const { service } = this.#options;
    if (service.drain?.isChanging === false) void service.setDrain(undefined);
  }

  /** Ends all waits. */
  close(): void {
    this.#closing.abort("this node is stopping");
  }

  /** Waits for the change, for the schedule, and until the load balancer has noticed the return. */
  async #finish(run: GuardedRun, work: () => Ending): Ending {
    const { service, timers } = this.#options;
    const { signal: closing } = this.#closing;
    const report = await work();
    if (report?.type !== "checks" || closing.aborted) return undefined;
    const failure = reportPassed(report) ? await this.#untilHealthy(run) : undefined;
    if (closing.aborted) return undefined;
    const results = [...report.results, ...failure ? [failure] : []];
    const wasOut = service.isChanging || service.drain !== undefined;
    const outcome = await this.#endDrain(run, results);
    using stopping = new LinkedAbort([closing, run.signal]);
    const { drainMs } = run.guard;
    if (drainMs && wasOut && service.drain === undefined && !stopping.signal.aborted) {
      run.enter("returning");
      await pause(drainMs, timers, stopping.signal);
    }
    service.unlock(holderOf(run));
    if (outcome) results.push({ check: DRAIN_LABEL, outcome, durationMs: 0 });
    return { ...report, results };
  }

  /** Takes this node out of service. Resolves with why the change must not start, if it must not. */
  async #takeOut(run: GuardedRun, stopping: AbortSignal): Promise<string | undefined> {
    const { id, target, guard, checks, signal, enter } = run;
    const { log, schedules, service, timers } = this.#options;
    if (signal.aborted) return undefined;
    enter("waiting");
    const objection = await service.waitToTakeOut(
      target,
      schedules.health(guard.schedule),
      stopping,
    );
    if (objection !== undefined || guard.drainMs === undefined) return objection;
    const record = async (isWaiting: boolean) => {
      const [limitMs, failure] = [drainLimitMs(guard, checks, isWaiting), service.drain?.failure];
      const error = await service.setDrain({ isChanging: true, failure, isWaiting, limitMs });
      return error && `this node could not record its drain: ${error}`;
    };
    const failure = await record(true);
    if (failure !== undefined) return failure;
    log.write("info", "drain_started", "drained this node for a roll-out", { batch: id });
    enter("draining");
    if (!stopping.aborted) await pause(guard.drainMs, timers, stopping);
    if (this.#closing.signal.aborted) return STOPPED_IN_DRAIN;
    return signal.aborted ? undefined : await record(false);
  }

  /** Runs the schedule until it passes. Resolves with a result that says why it has not. */
  async #untilHealthy({ guard, signal, enter }: GuardedRun): Promise<CheckResult | undefined> {
    const { clock, schedules } = this.#options;
    const { schedule, timeoutMs } = guard;
    const startMs = clock.nowMs();
    using stopping = new LinkedAbort([this.#closing.signal, signal]);
    enter("verifying");
    const { check } = schedules.health(schedule);
    const problem = await untilHealthy(
      check,
      { timeoutMs, signal: stopping.signal },
      this.#options,
    );
    if (problem === undefined) return undefined;
    const when = signal.aborted
      ? `before ${abortReason(signal)}`
      : `within ${formatDuration(timeoutMs)}`;
    const reason = `schedule ${schedule} did not pass ${when}: ${problem}`;
    const durationMs = Math.round(clock.nowMs() - startMs);
    return { check: HEALTHY_LABEL, outcome: { status: "fail", reason }, durationMs };
  }

  /** Ends the drain, unless the change has failed. Resolves with why this node stays drained. */
  async #endDrain(
    { id, guard, checks }: GuardedRun,
    results: readonly CheckResult[],
  ): Promise<Outcome | undefined> {
    const { log, service } = this.#options;
    const { drain } = service;
    if (drain === undefined || guard.drainMs === undefined) return drain && STAYS_DRAINED;
    const failed = results.find(({ outcome }) => !isPassing(outcome));
    const isChanged = results.some((result, index) => {
      const [{ action, outcome }, check] = [result, checks[index]];
      if (check && isRefusedFile(check, result)) return false;
      return action
        ? action.end.type !== "refused"
        : check && isRunCommand(check) && outcome.status !== "skipped";
    });
    // If nothing was changed, the node is as it was before: drained by an earlier failure, or not.
    const failure = failed &&
      (isChanged && drain.isChanging && !drain.isWaiting
        ? `roll-out ${id} failed: ${failed.outcome.reason}`
        : drain.failure);
    const error = await service.setDrain(failure ? { isChanging: false, failure } : undefined);
    if (failure) log.write("warn", "drain_kept", `this node stays drained: ${failure}`);
    else log.write("info", "drain_ended", "this node is no longer drained", { batch: id });
    if (error !== undefined) {
      return {
        status: "error",
        reason: `this node could not record the end of its drain: ${error}`,
      };
    }
    return failure ? STAYS_DRAINED : undefined;
  }
}

function holderOf({ id }: GuardedRun): string {
  return `roll-out ${id}`;
}

/** Whether a check changes the host without an action, as those of `gcheck run` and `copy` do. */
function isRunCommand(check: Check): boolean {
  return check.action === undefined && mayChangeHost(check);
}

/** Whether `validate` has refused the file of a `copy` or a `file_equals`, so that nothing was written. */
function isRefusedFile(check: Check, { outcome, action }: CheckResult): boolean {
  if (isSuccess(outcome)) return false;
  return check.fields.script === VALIDATING_COPY_SCRIPT
    ? outcome.reason?.includes(NOT_VALID) === true
    : writesFile(check) && action?.output.startsWith(NOT_VALID) === true;
}

function isPassing(outcome: Outcome): boolean {
  return isSuccess(outcome) || outcome.status === "warning";
}

function notChanged(checks: readonly Check[], why: string): Report {
  const outcome = { status: "error", reason: `not changed: ${why}` } as const;
  const results = checks.map((check) => resultOf(check, { outcome, durationMs: 0 }));
  return { type: "checks", results };
}
