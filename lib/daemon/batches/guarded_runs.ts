/**
 * A member's part in a roll-out with `-healthy` and `-drain`. The member drains itself before its first
 * change. It reports once it has passed the health check and has been back in service for the `-drain`
 * period, or once it has failed.
 *
 * The member does all of this by itself, so it needs neither `gcheck` nor the origin. After a restart, the
 * next session continues.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { findRepair } from "../../checks/repairs/traits.ts";
import { hasChangedHost, isRunCommand } from "../../operations/drains/changes.ts";
import type { Drains } from "../../operations/drains/drains.ts";
import { GuardedChange } from "../../operations/drains/guarded_change.ts";
import type { ServiceGuard } from "../../operations/drains/service_guard.ts";
import { isUnderWay } from "../../operations/drains/states.ts";
import {
  type Check,
  type CheckResult,
  isAtMostWarning,
  type Outcome,
  resultOf,
} from "../../model/check.ts";
import type { Guard } from "../../model/guard.ts";
import type { BatchId } from "../../model/id.ts";
import type { Phase } from "../../model/progress.ts";
import { type Report, reportPassed } from "../../model/report.ts";
import type { Target } from "../../model/target.ts";
import type { Runner } from "../../checks/runner/runner.ts";
import type { Run } from "../../checks/runner/types.ts";
import { abortReason, LinkedAbort } from "../../base/platform/on_abort.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import type { Schedules } from "../../operations/schedules/schedules.ts";
import { changeMs } from "../../operations/schedules/timing.ts";
import { describeFailure } from "../../model/views/failure_text.ts";

/** Shown in place of a check's name if a member has not passed the schedule. */
const HEALTHY_LABEL = "(healthy)";
/** Shown in place of a check's name if a member is still drained. */
const DRAIN_LABEL = "(drain)";
const STOPPED_IN_DRAIN = "the daemon stopped during the drain, before the change started";
const STAYS_DRAINED: Outcome = {
  status: "warning",
  reason: 'stays drained until it passes a roll-out with -drain, or "gcheck maintenance end"',
};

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
  /** Reports this member's current phase to the origin. */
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
    options.drains.onChange((name) => name === options.self && this.failAbandonedDrain());
  }

  /** Aborts when this node stops. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Runs a batch by calling `work`, which must call `beforeAction` before each action. */
  async run(
    run: GuardedRun,
    work: (beforeAction: () => Promise<string | undefined>) => Ending,
  ): Ending {
    const { runner, schedules, service } = this.#options;
    const refusal = schedules.whyNotRun(run.guard.schedule);
    if (refusal !== undefined) return notChanged(run.checks, refusal);
    using stopping = new LinkedAbort([this.#closing.signal, run.signal]);
    if (service.holder !== undefined) run.enter("waiting");
    if (!await service.waitForLock(holderOf(run), stopping.signal)) {
      return notChanged(run.checks, `${service.holder} is changing this member`);
    }
    let drained: Promise<string | undefined> | undefined;
    const beforeAction = () => {
      drained ??= this.#takeOut(run, stopping.signal).then((failure) => {
        if (failure === undefined && !stopping.signal.aborted) run.enter("changing");
        return failure;
      });
      return drained;
    };
    return await this.#finish(run, async () => {
      // A copy is not included: the runner calls `beforeAction` for it, once it knows that the file differs.
      const alwaysChanges = (check: Check) => isRunCommand(check) && !findRepair(check);
      const commands = run.refusal === undefined ? run.checks.filter(alwaysChanges) : [];
      const allowed = await Promise.all(commands.map((check) => runner.allows(check)));
      const failure = allowed.includes(true) ? await beforeAction() : undefined;
      return failure === undefined ? await work(beforeAction) : notChanged(run.checks, failure);
    });
  }

  /** Finishes a run of an earlier session. `work` waits for the run's change, in case that has started. */
  async resume(run: GuardedRun, work: () => Ending): Ending {
    const { service } = this.#options;
    const { drain } = service;
    // The drain belongs to a schedule, so this run was still waiting for that change to end.
    if (isUnderWay(drain) && drain!.schedule !== undefined) return await work();
    if (!service.lock(holderOf(run), { isChanging: true })) return await work();
    const stopped = () => Promise.resolve(notChanged(run.checks, STOPPED_IN_DRAIN));
    return await this.#finish(run, drain?.state === "draining" ? stopped : work);
  }

  /**
   * Marks this node's drain as failed if no run is going to end it, as after the journal was lost. It then
   * alerts.
   */
  failAbandonedDrain(): void {
    const { service } = this.#options;
    const { drain, holder } = service;
    if (holder !== undefined || !isUnderWay(drain) || drain!.schedule !== undefined) return;
    void service.setDrain({ state: "failed", failure: "it has lost the record of its roll-out" });
  }

  /** Ends the drain that a failed roll-out or repair has left on this node. */
  endFailedDrain(): void {
    const { service } = this.#options;
    if (service.drain?.state === "failed") void service.setDrain(undefined);
  }

  /** Ends all waits. */
  close(): void {
    this.#closing.abort("this node is stopping");
  }

  #change({ id, guard, checks, enter }: GuardedRun, signal: AbortSignal): GuardedChange {
    const plan = { guard, owner: {}, changeMs: changeMs(checks), logFields: { batch: id } };
    const host = { ...this.#options, stopping: this.closing };
    return new GuardedChange(host, { ...plan, signal, enter });
  }

  /** Waits for the change, for the schedule, and until the load balancer has noticed the return. */
  async #finish(run: GuardedRun, work: () => Ending): Ending {
    const { service } = this.#options;
    const { signal: closing } = this.#closing;
    const report = await work();
    if (report?.type !== "checks" || closing.aborted) return undefined;
    using stopping = new LinkedAbort([closing, run.signal]);
    const change = this.#change(run, stopping.signal);
    const failure = reportPassed(report) ? await this.#verify(run, change) : undefined;
    if (closing.aborted) return undefined;
    const results = [...report.results, ...failure ? [failure] : []];
    const wasOut = service.isChanging || service.drain !== undefined;
    const outcome = await this.#endDrain(run, change, results);
    if (run.guard.drainMs && wasOut && service.drain === undefined) await change.awaitReturn();
    service.unlock(holderOf(run));
    if (outcome) results.push({ check: DRAIN_LABEL, outcome, durationMs: 0 });
    return { ...report, results };
  }

  /** Takes this node out of service. Resolves with a reason if the change must not start. */
  async #takeOut(run: GuardedRun, stopping: AbortSignal): Promise<string | undefined> {
    const { target, guard, signal, enter } = run;
    const { schedules, service } = this.#options;
    if (signal.aborted) return undefined;
    enter("waiting");
    const refusal = await service.waitToTakeOut(
      target,
      schedules.health(guard.schedule),
      stopping,
    );
    if (refusal !== undefined || guard.drainMs === undefined) return refusal;
    const change = this.#change(run, stopping);
    const failure = await change.drain();
    if (failure !== undefined) return failure;
    if (this.#closing.signal.aborted) return STOPPED_IN_DRAIN;
    return signal.aborted ? undefined : await change.start();
  }

  /** Runs the health check until it passes. If it never does, resolves with a result that says why. */
  async #verify(
    { guard: { schedule, timeoutMs }, signal }: GuardedRun,
    change: GuardedChange,
  ): Promise<CheckResult | undefined> {
    const { clock, schedules } = this.#options;
    const startMs = clock.nowMs();
    const problem = await change.verify(schedules.health(schedule));
    if (problem === undefined) return undefined;
    const when = signal.aborted
      ? `before ${abortReason(signal)}`
      : `within ${formatDuration(timeoutMs)}`;
    const reason = `schedule ${schedule} did not pass ${when}: ${problem}`;
    const durationMs = Math.round(clock.nowMs() - startMs);
    return { check: HEALTHY_LABEL, outcome: { status: "fail", reason }, durationMs };
  }

  /** Ends the drain, unless the change has failed. Resolves with an outcome if this node stays drained. */
  async #endDrain(
    { id, guard, checks }: GuardedRun,
    change: GuardedChange,
    results: readonly CheckResult[],
  ): Promise<Outcome | undefined> {
    const { drain } = this.#options.service;
    if (drain === undefined || guard.drainMs === undefined) return drain && STAYS_DRAINED;
    const at = results.findIndex(({ outcome }) => !isAtMostWarning(outcome));
    const { failure, storeError } = await change.end({
      failure: results[at] && `roll-out ${id} failed: ${describeFailure(results[at])}`,
      isChanged: checks.some((check, index) =>
        results[index] !== undefined && hasChangedHost(check, results[index])
      ),
    });
    if (storeError === undefined) return failure ? STAYS_DRAINED : undefined;
    const reason = `this node could not record the end of its drain: ${storeError}`;
    return { status: "error", reason };
  }
}

function holderOf({ id }: GuardedRun): string {
  return `roll-out ${id}`;
}

function notChanged(checks: readonly Check[], why: string): Report {
  const outcome = { status: "error", reason: `not changed: ${why}` } as const;
  const results = checks.map((check) => resultOf(check, { outcome, durationMs: 0 }));
  return { type: "checks", results };
}
