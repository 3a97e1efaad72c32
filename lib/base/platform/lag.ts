/**
 * The meter of a daemon's own lag. It notices when the process does not run, because it is stopped,
 * suspended, swapped out, throttled or busy.
 *
 * Each timer that the meter watches gives two values when it fires:
 * - The _gap_ since the process last ran shows a single interruption. What happened during a gap is in
 *   doubt: the result of a check (`measure`), the age of a message (`waitedMs`), and what the daemon knows
 *   of the cluster (`lastFreezeEndMs`).
 * - The _delay_ of the timer shows a lack of CPU time, if it recurs. Such a process reads its answers late.
 *   With its normal timeouts it would blame its peers, and spend the little time that it has on retries. So
 *   it lengthens them (`factor`), puts off optional work (`isSlow`), and reports its state (`report`).
 * @module
 */
import type { Clock, Runtime, Timers } from "./runtime.ts";
import { SuspendClock } from "./suspend_clock.ts";

/** During a measurement, a timer fires this often. */
const TICK_MS = 250;
/** During a measurement, the part of a gap beyond this is a stall. A healthy host may be 100 ms late. */
const NORMAL_GAP_MS = TICK_MS + 100;
/** A gap of this length is a pause. */
const PAUSE_MIN_MS = 2_000;
/** A pause of this length is a freeze. */
const FREEZE_MIN_MS = 10_000;
/** For how long after a pause messages from before it may still come. */
const BACKLOG_MS = 10_000;

/** The lag is the delay that `late` of the last `window` timers had at least. */
const LAG_TIMERS = { late: 4, window: 50 };
/** Above this lag, timeouts grow in proportion to it. */
const NORMAL_LAG_MS = 150;
const FACTOR_MAX = 6;
/** A process that has saved work may look healthy for a while, although it has no more CPU time. */
const RECOVERY_MS = 120_000;

/** Time between two reports. */
const REPORT_MS = 5_000;
/** A process is reported as slow when it has been slow for this long. */
const LASTING_MS = 60_000;
/** A report is late if its timer is delayed by this much. One freeze of any length delays only one report. */
const LATE_REPORT_MS = 1_000;
/** A process keeps stalling from `late` of the last `window` reports, until `punctual` ones in a row. */
const STALLING_REPORTS = { late: 8, window: 12, punctual: 3 };

/** What users should know of the lag. */
export interface LagReport {
  /** Whether the process has acted as a slow one for a minute, and still does. */
  readonly staysSlow: boolean;
  /** Whether its timers are a second late most of the time. */
  readonly keepsStalling: boolean;
}

/** The lag of one process. */
export class Lag {
  readonly #clock: Clock;
  readonly #timers: Timers;

  // Gaps, by the clock that includes suspends.
  #isStarted = false;
  #lastRanMs: number;
  #pause = { ms: 0, endMs: -Infinity };
  #freezeEndMs = -Infinity;
  #measurements = 0;
  /** The sum of all stalls during measurements. */
  #stalledMs = 0;
  #cancelTick = () => {};

  // Delays, by the clock of the timers.
  readonly #delaysMs: number[] = [];
  #sampledMs = -Infinity;
  #factor = 1;
  /** The factors that no later one has reached, the highest first. */
  #peaks: { readonly factor: number; readonly untilMs: number }[] = [];
  /** Meaningful only while `isSlow`. */
  #slowSinceMs = 0;
  /** Whether each of the last reports was late, the oldest first. */
  #lateReports: boolean[] = [];
  #keepsStalling = false;

  /** A monotonic clock that includes the suspends of the machine. */
  readonly suspendClock: Clock;

  /** Sets no timer. */
  constructor({ clock, timers }: Pick<Runtime, "clock" | "timers">) {
    this.#clock = clock;
    this.suspendClock = new SuspendClock(clock);
    this.#timers = timers;
    this.#lastRanMs = this.suspendClock.nowMs();
  }

  /** By how much to multiply a timeout: 1 on a healthy host, also after one freeze of any length. */
  get factor(): number {
    return this.#factor;
  }

  /** The highest factor within `RECOVERY_MS`. */
  get recentFactor(): number {
    return this.#peaks.find(({ untilMs }) => this.#clock.nowMs() < untilMs)?.factor ?? 1;
  }

  /** Whether the factor has been above 1 lately, so that optional work should wait. */
  get isSlow(): boolean {
    return this.recentFactor > 1;
  }

  /** Returns timers that feed the meter. They exist anyway, so an idle daemon wakes no more often. */
  watch(timers: Timers): Timers {
    return {
      after: (delayMs, callback) =>
        this.#setTimer(timers, delayMs, (dueMs) => {
          this.#updateFactor(dueMs);
          callback();
        }),
    };
  }

  /** Starts to detect pauses. From now on, a watched timer must be due at least once a second. */
  start(): void {
    this.#noteRunning();
    this.#isStarted = true;
  }

  /** Calls back every five seconds, until the timers are closed. A meter has only one such listener. */
  report(timers: Timers, listener: (report: LagReport) => void): void {
    this.#setTimer(timers, REPORT_MS, (dueMs) => {
      const nowMs = this.#clock.nowMs();
      this.#updateStalling(nowMs - dueMs >= LATE_REPORT_MS);
      const staysSlow = this.isSlow && nowMs - this.#slowSinceMs >= LASTING_MS;
      listener({ staysSlow, keepsStalling: this.#keepsStalling });
      this.report(timers, listener);
    });
  }

  /** Runs `work`. Resolves with its result, and with the time for which the process stalled meanwhile. */
  async measure<T>(work: () => Promise<T>): Promise<{ result: T; stalledMs: number }> {
    this.#noteRunning();
    const beforeMs = this.#stalledMs;
    if (this.#measurements === 0) this.#tickLater();
    this.#measurements++;
    try {
      const result = await work();
      // After a stall, the work may end before any timer fires.
      this.#noteRunning();
      return { result, stalledMs: this.#stalledMs - beforeMs };
    } finally {
      this.#measurements--;
      if (this.#measurements === 0) this.#cancelTick();
    }
  }

  /** How long a message that is read now may have waited: the last pause, if that has just ended. */
  waitedMs(): number {
    this.#noteRunning();
    return this.#recentPauseMs();
  }

  /** When the last freeze ended, by `suspendClock`; `-Infinity` if there was none. */
  lastFreezeEndMs(): number {
    this.#noteRunning();
    return this.#freezeEndMs;
  }

  #setTimer(timers: Timers, delayMs: number, callback: (dueMs: number) => void): () => void {
    const dueMs = this.#clock.nowMs() + delayMs;
    return timers.after(delayMs, () => {
      this.#noteRunning();
      callback(dueMs);
    });
  }

  #tickLater(): void {
    this.#cancelTick = this.#setTimer(this.#timers, TICK_MS, () => this.#tickLater());
  }

  /** Ends the current gap. */
  #noteRunning(): void {
    const nowMs = this.suspendClock.nowMs();
    const gapMs = nowMs - this.#lastRanMs;
    if (this.#measurements > 0) this.#stalledMs += Math.max(0, gapMs - NORMAL_GAP_MS);
    if (this.#isStarted && gapMs >= PAUSE_MIN_MS) {
      // Add the previous pause: a message that waited during it may have waited during this pause too.
      this.#pause = { ms: this.#recentPauseMs() + gapMs, endMs: nowMs };
      if (gapMs >= FREEZE_MIN_MS) this.#freezeEndMs = nowMs;
    }
    this.#lastRanMs = nowMs;
  }

  #recentPauseMs(): number {
    const { ms, endMs } = this.#pause;
    return this.#lastRanMs - endMs < BACKLOG_MS ? ms : 0;
  }

  #updateFactor(dueMs: number): void {
    // All timers that one stall has delayed count once.
    if (dueMs <= this.#sampledMs) return;
    const nowMs = this.#clock.nowMs();
    const delayMs = nowMs - dueMs;
    this.#sampledMs = nowMs;
    this.#delaysMs.push(delayMs);
    if (this.#delaysMs.length > LAG_TIMERS.window) this.#delaysMs.shift();
    if (this.#factor === 1 && delayMs <= NORMAL_LAG_MS) return;

    if (!this.isSlow) this.#slowSinceMs = nowMs;
    const lagMs = this.#delaysMs.toSorted((a, b) => b - a)[LAG_TIMERS.late - 1] ?? 0;
    this.#factor = Math.min(FACTOR_MAX, Math.max(1, lagMs / NORMAL_LAG_MS));
    this.#peaks = this.#peaks.filter((it) => it.factor > this.#factor && it.untilMs > nowMs);
    this.#peaks.push({ factor: this.#factor, untilMs: nowMs + RECOVERY_MS });
  }

  #updateStalling(isLate: boolean): void {
    const { late, window, punctual } = STALLING_REPORTS;
    this.#lateReports = [...this.#lateReports, isLate].slice(-window);
    if (!this.#keepsStalling) {
      this.#keepsStalling = this.#lateReports.filter(Boolean).length >= late;
    } else if (!this.#lateReports.slice(-punctual).includes(true)) {
      this.#lateReports = [];
      this.#keepsStalling = false;
    }
  }
}
