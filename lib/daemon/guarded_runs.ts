/**
 * A member's part in a roll-out with `-healthy` and `-drain`: it drains itself before its first change,
 * and reports only when it has passed the schedule, or its time is over. The member does all of this
 * by itself, so it needs neither `gcheck` nor the origin, and a later session continues after a restart.
 * @module
 */
import { formatDuration } from "../base/duration.ts";
import { GossipcheckError } from "../base/errors.ts";
import { type Check, type CheckResult, isSuccess, type Outcome, resultOf } from "../model/check.ts";
import type { Guard } from "../model/guard.ts";
import type { BatchId } from "../model/id.ts";
import { mayChangeHost } from "../model/precedence.ts";
import { type Report, reportPassed } from "../model/report.ts";
import type { Drains, StoredDrain } from "../silences/drains.ts";
import type { Runner } from "../run/runner.ts";
import type { Run } from "../run/types.ts";
import { backoffMs } from "../runtime/backoff.ts";
import { abortReason, LinkedAbort, onAbort, pause } from "../runtime/on_abort.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { Schedules } from "../schedules/schedules.ts";
import { BOOT_WAIT_MS } from "../schedules/boot.ts";
import { runMs } from "../schedules/timing.ts";

/** Shown in place of a check's name if a member has not passed the schedule. */
const HEALTHY_LABEL = "(healthy)";
/** The same if it is still drained. */
const DRAIN_LABEL = "(drain)";
const STOPPED_IN_DRAIN = "the daemon stopped during the drain, before the change started";
/** What a drain may take beyond the timeouts of its roll-out, such as for a restart of the daemon. */
const LIMIT_MARGIN_MS = 5 * 60_000;
const STAYS_DRAINED: Outcome = {
  status: "warning",
  reason: 'stays drained until it passes a roll-out with -drain, or "gcheck maintenance end"',
};

/** Options of `GuardedRuns`. */
export interface GuardedRunsOptions extends Runtime {
  /** The name of this node. */
  readonly self: string;
  readonly drains: Drains;
  readonly runner: Pick<Runner, "allows">;
  readonly schedules: Pick<Schedules, "whyNotRun" | "checkHealth">;
}

/** The run of a batch with a guard. */
export interface GuardedRun extends Pick<Run, "checks" | "refusal"> {
  readonly id: BatchId;
  readonly guard: Guard;
  readonly signal: AbortSignal;
}

/** `undefined` if the report is left to the next session of the daemon. */
type Ending = Promise<Report | undefined>;

/** The guarded runs of one node. */
export class GuardedRuns {
  readonly #options: GuardedRunsOptions;
  readonly #closing = new AbortController();
  readonly #running = new Set<BatchId>();

  constructor(options: GuardedRunsOptions) {
    this.#options = options;
    options.drains.onChange((name) => name === options.self && this.endOrphan());
  }

  /** Aborts when this node stops. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Whether a roll-out with a guard is at this node now. */
  get isBusy(): boolean {
    return this.#running.size > 0;
  }

  /** Runs a batch by `work`, which must ask `hold` before each action. */
  async run(run: GuardedRun, work: (hold: () => Promise<string | undefined>) => Ending): Ending {
    const { runner, schedules } = this.#options;
    const [other] = this.#running;
    const objection = other === undefined
      ? schedules.whyNotRun(run.guard.schedule)
      : `roll-out ${other} is changing this member`;
    if (objection !== undefined) return notChanged(run.checks, objection);
    let drained: Promise<string | undefined> | undefined;
    const hold = () => drained ??= this.#drain(run);
    return await this.#finish(run, async () => {
      const commands = run.refusal === undefined ? run.checks.filter(isRunCommand) : [];
      const allowed = await Promise.all(commands.map((check) => runner.allows(check)));
      const failure = allowed.includes(true) ? await hold() : undefined;
      return failure === undefined ? await work(hold) : notChanged(run.checks, failure);
    });
  }

  /** Ends a run of an earlier session. `work` waits for its change, if that may have started. */
  resume(run: GuardedRun, work: () => Ending): Ending {
    const { drains, self } = this.#options;
    if (!drains.of(self)?.isWaiting) return this.#finish(run, work);
    return this.#finish(run, () => Promise.resolve(notChanged(run.checks, STOPPED_IN_DRAIN)));
  }

  /** Lets a drain of this node alert if no run is going to end it: the journal was lost. */
  endOrphan(): void {
    const { drains, self } = this.#options;
    if (this.isBusy || !drains.of(self)?.isChanging) return;
    void this.#store({ isChanging: false, failure: "it has lost the record of its roll-out" });
  }

  /** Ends the drain that a failed roll-out has left on this node. */
  endFailed(): void {
    const { drains, self } = this.#options;
    if (drains.of(self)?.isChanging === false) void this.#store(undefined);
  }

  /** Ends all waits. */
  close(): void {
    this.#closing.abort("this node is stopping");
  }

  /** Waits for the change, and then for the schedule. */
  async #finish(run: GuardedRun, work: () => Ending): Ending {
    this.#running.add(run.id);
    const report = await work();
    if (report?.type !== "checks" || this.#closing.signal.aborted) return undefined;
    const failure = reportPassed(report) ? await this.#untilHealthy(run) : undefined;
    if (this.#closing.signal.aborted) return undefined;
    const results = [...report.results, ...failure ? [failure] : []];
    const outcome = await this.#endDrain(run, results);
    this.#running.delete(run.id);
    if (outcome) results.push({ check: DRAIN_LABEL, outcome, durationMs: 0 });
    return { ...report, results };
  }

  /** Resolves with why the change must not start, if it must not. */
  async #drain({ id, guard, checks, signal }: GuardedRun): Promise<string | undefined> {
    const { drainMs } = guard;
    const { drains, log, self, timers } = this.#options;
    if (drainMs === undefined || signal.aborted) return undefined;
    const record = async (isWaiting: boolean) => {
      const limitMs = LIMIT_MARGIN_MS + (isWaiting ? drainMs : changeMs(checks) + guard.timeoutMs);
      const error = await this.#store({ ...drains.of(self), isChanging: true, isWaiting, limitMs });
      return error && `this node could not record its drain: ${error}`;
    };
    const failure = await record(true);
    if (failure !== undefined) return failure;
    log.write("info", "drain_started", "drained this node for a roll-out", { batch: id });
    using stopping = new LinkedAbort([this.#closing.signal, signal]);
    if (!stopping.signal.aborted) await pause(drainMs, timers, stopping.signal);
    if (this.#closing.signal.aborted) return STOPPED_IN_DRAIN;
    return signal.aborted ? undefined : await record(false);
  }

  /** Runs the schedule until it passes. Resolves with a result that says why it has not. */
  async #untilHealthy({ guard, signal }: GuardedRun): Promise<CheckResult | undefined> {
    const { clock, random, schedules, timers } = this.#options;
    const { schedule, timeoutMs } = guard;
    const startMs = clock.nowMs();
    const late = new AbortController();
    const cancelTimer = timers.after(timeoutMs, () => late.abort());
    using stopping = new LinkedAbort([this.#closing.signal, signal, late.signal]);
    const stopped = new Promise<string>((resolve) => {
      onAbort(stopping.signal, () => resolve(problem ?? ""));
    });
    let problem: string | undefined = "no run has ended";
    for (let attempt = 0; !stopping.signal.aborted; attempt++) {
      problem = await Promise.race([schedules.checkHealth(schedule), stopped]);
      if (problem === undefined || stopping.signal.aborted) break;
      const delayMs = backoffMs({ attempt, firstMs: 500, maxMs: 5_000, random });
      await pause(delayMs, timers, stopping.signal);
    }
    cancelTimer();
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
    const { drains, log, self } = this.#options;
    const drain = drains.of(self);
    if (drain === undefined || guard.drainMs === undefined) return drain && STAYS_DRAINED;
    const failed = results.find(({ outcome }) => !isPassing(outcome));
    const isChanged = results.some(({ action, outcome }, index) =>
      action
        ? action.end.type !== "refused"
        : checks[index] && isRunCommand(checks[index]) && outcome.status !== "skipped"
    );
    // If nothing was changed, the node is as it was before: drained by an earlier failure, or not.
    const failure = failed &&
      (isChanged && drain.isChanging && !drain.isWaiting
        ? `roll-out ${id} failed: ${failed.outcome.reason}`
        : drain.failure);
    const error = await this.#store(failure ? { isChanging: false, failure } : undefined);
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

  /** Resolves with the reason if the drain could not be stored. */
  async #store(drain: StoredDrain | undefined): Promise<string | undefined> {
    try {
      await this.#options.drains.set(this.#options.self, drain);
      return undefined;
    } catch (error) {
      if (!(error instanceof GossipcheckError)) throw error;
      return error.message;
    }
  }
}

/** Whether a check changes the host without an action, as those of `gcheck run` and `copy` do. */
function isRunCommand(check: Check): boolean {
  return check.action === undefined && mayChangeHost(check);
}

/** The longest time of the changes of a batch, if they run one after the other. */
function changeMs(checks: readonly Check[]): number {
  return checks.filter(mayChangeHost)
    .reduce((sum, check) => sum + runMs([check]) + (check.detach ? BOOT_WAIT_MS : 0), 0);
}

function isPassing(outcome: Outcome): boolean {
  return isSuccess(outcome) || outcome.status === "warning";
}

function notChanged(checks: readonly Check[], why: string): Report {
  const outcome = { status: "error", reason: `not changed: ${why}` } as const;
  const results = checks.map((check) => resultOf(check, { outcome, durationMs: 0 }));
  return { type: "checks", results };
}
