/**
 * Starts the runs of one schedule on this node at their times. A missed run is skipped (`missed_runs.ts`).
 * @module
 */
import { backoffMs } from "../../base/platform/backoff.ts";
import { weightOf } from "../../base/rendezvous.ts";
import type { HeldRepair, ScheduleRan } from "../../model/views/schedule_model.ts";
import { isStillWanted, type Schedule } from "./catalog.ts";
import { isWaiting } from "./run_progress.ts";
import { type RunOptions, Runs, type RunsHost } from "./runs.ts";
import { repairMs } from "./timing.ts";

/** A cron schedule reads the wall clock at this interval, and skips a run that is late by more than this. */
const WALL_CHECK_MS = 60_000;
/** If the clock is set back by less than this, a cron schedule does not repeat its runs. */
const REPEAT_GUARD_MS = 3 * 3_600_000;
/** How late a timer may fire. */
const TIMER_LAG_MS = 250;
/**
 * How long after a run a repair keeps waiting for a lease or a peer. A job waits for as long as other members
 * make progress.
 */
const RETRY_MAX_MS = 3_600_000;

/** The longest pause between two requests for a lease by a member that is getting a fix. */
const FIX_RETRY_MS = 4_000;

/** The dependencies of a planner on its node. */
export interface PlannerHost extends RunsHost {
  /** The time over which the members spread a run that is due at once. */
  readonly spreadMs: (schedule: Schedule) => number;
}

/**
 * Why a run is due at once.
 *
 * - `changed`: the schedule is new here, or the machine has booted. A cron schedule ignores this.
 * - `staged`: a roll-out waits for results. A cron schedule then runs its checks without actions.
 * - `undecided`: the last run left checks out.
 * - `asked`: an operator asked for a run. Only this reason starts a run while the schedule is paused.
 */
export type RunReason = "changed" | "staged" | "undecided" | "asked";

/** Plans the runs of the schedule with one name, through all its versions. */
export class Planner {
  readonly #name: string;
  readonly #host: PlannerHost;
  /** The offset of this node within the interval, as a fraction in [0, 1). */
  readonly #phase: number;
  readonly #runs: Runs;
  #isRunning = false;
  #disarm = () => {};
  /** Identifies the `#retry` loop that may still start a run. */
  #wait: symbol | undefined;
  /** Ends the pause of that loop, if it waits for a lease. Returns whether the repair is still wanted. */
  #wake: (() => boolean) | undefined;
  #due: RunReason | undefined;
  /** Whether an operator has asked for a run without repairs. */
  #isCheckAsked = false;
  #lastStartMs = -Infinity;
  #lastCronMs = -Infinity;
  #nextRunAtMs: number | undefined;
  /** Present while `runNow` waits for a run to start. */
  #runNowResult: PromiseWithResolvers<ScheduleRan | undefined> | undefined;
  /** Whether all callers of that `runNow` have set `isUrgent`. */
  #isUrgent = false;

  /** Plans the first run, and ends the repairs of an earlier session. */
  constructor(name: string, host: PlannerHost) {
    this.#name = name;
    this.#host = host;
    this.#phase = weightOf(name, host.self);
    this.#runs = new Runs(name, host, {
      undecided: (probesOnly) =>
        this.update(probesOnly && this.#due !== "undecided" ? "staged" : "undecided"),
      published: (schedule, held) => {
        const waiting = held.find(({ why }) => isWaiting(why));
        if (waiting === undefined || this.#wait !== undefined) return;
        this.#wait = Symbol();
        this.#retry(schedule, waiting, this.#wait, 0);
      },
    });
    this.update();
  }

  /** The time of the next run in Unix milliseconds; undefined if none is planned. */
  get nextRunAtMs(): number | undefined {
    return this.#nextRunAtMs;
  }

  /** Whether a run has started and is not published yet. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Resolves when the present runs have ended, with their repairs. */
  get idle(): Promise<unknown> {
    return this.#runs.idle;
  }

  /**
   * Starts a run as soon as the current run is published. Resolves with its results; with undefined if the
   * schedule no longer runs here. For a cron schedule, this run has no actions. `isUrgent` is as in `RunOptions`.
   */
  runNow({ isUrgent = false } = {}): Promise<ScheduleRan | undefined> {
    this.#isUrgent = isUrgent && (this.#isUrgent || this.#runNowResult === undefined);
    if (this.#isUrgent) this.#runs.overtake();
    this.#runNowResult ??= Promise.withResolvers();
    const { promise } = this.#runNowResult;
    this.update();
    return promise;
  }

  /** Starts an additional run without repairs, even while the schedule is paused. */
  checkOnly(): void {
    this.#isCheckAsked = true;
    this.update();
  }

  /** Whether this node could not drain itself for a repair now, because no other server is healthy. */
  async isLastServer(schedule: Schedule): Promise<boolean> {
    return !!(await this.#runs.findDrainRefusal(schedule))?.isLastServer;
  }

  /** Ends a lease that is no longer needed. */
  reviewLease(): void {
    this.#runs.reviewLease();
  }

  /** Lets a repair that waits for a lease ask for it now. Returns whether there is one. */
  noteFreeSlot(): boolean {
    return this.#wake?.() ?? false;
  }

  /** Plans the next run again. */
  update(due?: RunReason): void {
    this.#runs.reviewLease();
    if (this.#due !== "asked") this.#due = due ?? this.#due;
    const { active, clock, spreadMs } = this.#host;
    const schedule = active(this.#name);
    this.#runs.overtakeIfOutdated();
    this.#disarm();
    this.#nextRunAtMs = undefined;
    if (schedule === undefined) {
      this.#isCheckAsked = false;
      this.#runNowResult?.resolve(undefined);
      this.#due = undefined;
      this.#runNowResult = undefined;
      return this.#due;
    }
    if (this.#runNowResult !== undefined) return this.#arm(0, () => this.#startDue(schedule));
    const { timetable, definition: { timing }, control: { paused } } = schedule;
    const wallMs = clock.wallMs();
    const spreadDelayMs = () =>
      this.#phase * Math.min(spreadMs(schedule), timetable.intervalMs(wallMs));
    if (this.#isCheckAsked) return this.#arm(spreadDelayMs(), () => this.#startCheck());
    const isDue = this.#due !== undefined && (this.#due !== "changed" || timing.type === "every");
    if (this.#due === "asked" || (isDue && !paused)) {
      return this.#arm(spreadDelayMs(), () => this.#startDue(schedule));
    }
    this.#due = undefined;
    if (paused) return;
    if (timing.type === "cron") return this.#planCron(schedule, wallMs);
    // A run comes at least half an interval after the start of the last one.
    const restMs = Math.max(0, this.#lastStartMs + timing.everyMs / 2 - clock.nowMs());
    this.#arm(timetable.next(wallMs + restMs, this.#phase)! - wallMs, () => this.#start());
  }

  #planCron({ timetable }: Schedule, wallMs: number): void {
    const isRepeat = this.#lastCronMs > wallMs && this.#lastCronMs - wallMs < REPEAT_GUARD_MS;
    const dueMs = timetable.next(isRepeat ? this.#lastCronMs : wallMs, this.#phase);
    if (dueMs === undefined) return;
    this.#arm(Math.min(dueMs - wallMs, WALL_CHECK_MS), () => {
      const lateMs = this.#host.clock.wallMs() - dueMs;
      if (lateMs < 0 || lateMs > WALL_CHECK_MS) return this.update();
      this.#lastCronMs = dueMs;
      this.#start();
    });
    this.#nextRunAtMs = dueMs;
  }

  /**
   * Sets the timer for the next run. While a run is unpublished, no timer is set: its publication plans the
   * next.
   */
  #arm(delayMs: number, callback: () => void): void {
    const { clock, timers } = this.#host;
    this.#nextRunAtMs = Math.round(clock.wallMs() + delayMs);
    if (!this.#isRunning) this.#disarm = timers.after(delayMs, callback);
  }

  /** Starts the run that is due at once. A cron schedule or a job repairs only at its times, or if asked to. */
  #startDue({ definition }: Schedule): void {
    const repairs = this.#due === "asked" || this.#due === "undecided";
    const isOutOfTurn = definition.timing.type === "cron" || (!!definition.job && !this.#due);
    if (this.#due === "asked") this.#host.jobs.openAsked(this.#name);
    this.#start({ probesOnly: isOutOfTurn && !repairs, isAsked: this.#due === "asked" });
  }

  #startCheck(): void {
    const due = this.#due;
    this.#isCheckAsked = false;
    this.#start({ probesOnly: true, isAsked: true });
    this.update(due);
  }

  /** `isRetry`: whether the run is for a repair that has waited. */
  #start({ isRetry, ...options }: RunOptions & { readonly isRetry?: boolean } = {}): void {
    const { active, clock } = this.#host;
    const schedule = active(this.#name);
    if (schedule === undefined) return this.update();
    this.#due = undefined;
    // A run without actions must not cancel a waiting repair, or count as the run of a cron time.
    if (!options.probesOnly) {
      this.#wait = undefined;
      this.#host.jobs.open(this.#name);
    }
    if (!options.probesOnly && !isRetry) this.#lastStartMs = clock.nowMs();
    const startMs = clock.wallMs();
    this.#isRunning = true;
    const urgent = this.#runNowResult;
    const isUrgent = urgent !== undefined && this.#isUrgent;
    this.#runNowResult = undefined;
    void this.#runs.start(schedule, { ...options, isUrgent }).then((ran) => {
      urgent?.resolve(ran);
      if (ran && !options.probesOnly) this.#host.missed.noteRun(this.#name);
      this.#isRunning = false;
      this.update(options.probesOnly && this.#takeCronTime(startMs) ? "undecided" : undefined);
    });
    this.update();
  }

  /** Whether a time of the cron expression has passed since `sinceMs`. If so, marks that time as handled. */
  #takeCronTime(sinceMs: number): boolean {
    const { active, clock } = this.#host;
    const schedule = active(this.#name);
    const dueMs = schedule?.timetable.next(
      Math.max(sinceMs - TIMER_LAG_MS, this.#lastCronMs),
      this.#phase,
    );
    if (dueMs === undefined || dueMs > clock.wallMs() || schedule!.control.paused) return false;
    this.#lastCronMs = dueMs;
    return true;
  }

  /**
   * Waits for the lease or the peer that a repair needs, at most until the next run. Then runs the checks
   * again, because they may pass by that time.
   */
  #retry(schedule: Schedule, held: HeldRepair, wait: symbol, attempt: number): void {
    const { active, clock, externalBlock, jobs, random, timers } = this.#host;
    const isRecovering = schedule.recovering.includes(this.#host.self);
    const maxMs = isRecovering ? FIX_RETRY_MS : 30_000;
    const isWanted = () =>
      this.#wait === wait && isStillWanted(schedule, active(this.#name)) &&
      (isRecovering || active(this.#name)!.haltedBy === undefined) &&
      (clock.nowMs() - this.#lastStartMs < RETRY_MAX_MS || jobs.mayContinue(this.#name));
    let isWoken = false;
    let isAsking = false;
    // A slot that is freed during a request may have been taken when the voters answered.
    const later = () => this.#retry(schedule, held, wait, isWoken ? 0 : attempt + 1);
    const ask = async () => {
      isAsking = true;
      if (!isWanted()) return;
      if (this.#isRunning || externalBlock(schedule, held.check) !== undefined) return later();
      const { brakes: limits, guard, job } = schedule.definition;
      const needsTurn = held.why === "no_lease" && (limits.arbiters.length > 0 || !!guard);
      if (!needsTurn) return this.#start({ isRetry: true });
      const longestMs = Math.max(...schedule.definition.checks.map(repairMs));
      const lease = this.#runs.leaseUser(schedule);
      const refused = await lease.cover(longestMs) ?? await this.#runs.findDrainRefusal(schedule);
      if (!refused && isWanted() && !this.#isRunning) return this.#start({ isRetry: true, lease });
      if (refused?.isQueued && isWanted()) jobs.advance(this.#name);
      lease.end();
      // A deployment gives up on the last server, so a run must publish that this has begun or ended.
      const isOutdated = !job && !!refused?.isLastServer !== !!held.isLastServer;
      if (isOutdated && isWanted() && !this.#isRunning) return this.#start({ isRetry: true });
      later();
    };
    const cancel = timers.after(backoffMs({ attempt, firstMs: 1_000, maxMs, random }), ask);
    this.#wake = () => {
      if (held.why !== "no_lease" || !isWanted()) return false;
      isWoken = true;
      cancel();
      if (!isAsking) void ask();
      return true;
    };
  }
}

/**
 * Whether a member's next run of an `-every` schedule is due by `toMs`, if its last run began at `fromMs`.
 */
export function isRunDueSince(
  { name, timetable, definition: { timing } }: Schedule,
  member: string,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): boolean {
  if (timing.type !== "every") return false;
  return timetable.next(fromMs + timing.everyMs / 2, weightOf(name, member))! <= toMs;
}
