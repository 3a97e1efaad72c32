/**
 * When the runs of a schedule are due, and how long they may take.
 * @module
 */
import type { Check } from "../../model/check.ts";
import type { Guard } from "../../model/guard.ts";
import { mayChangeHost } from "../../checks/effects.ts";
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { Timing } from "../../model/views/schedule_model.ts";
import { cronTimes } from "./cron.ts";

/** The members start within this time after the time of a cron expression. */
const CRON_SPREAD_MS = 30_000;
/** By default, an alert waits for a second failing run only if that run comes within this time. */
const SECOND_RUN_MAX_MS = 10 * 60_000;
/** The longest wait for the end of a boot: a unit may hang, or wait for a repair. */
export const BOOT_WAIT_MS: number = 10 * 60_000;
/** The time needed to kill an action after its timeout. */
const KILL_MS = 10_000;

/** The times of one schedule. All are in Unix milliseconds. */
export interface Timetable {
  /** The interval between runs. For a cron expression, the time between its next two runs. */
  intervalMs(wallMs: number): number;
  /**
   * The first time after `wallMs` at which a member runs; `undefined` if there is none.
   *
   * @param phase the member's offset within the interval, as a fraction in [0, 1)
   */
  next(wallMs: number, phase: number): number | undefined;
  /** The age from which a last run is overdue, if a run takes up to `runMs`. */
  overdueAfterMs(wallMs: number, runMs: number): number;
}

/**
 * Creates the timetable of a timing. Raises `UsageError` for an invalid cron expression or time
 * zone.
 */
export function makeTimetable(timing: Timing): Timetable {
  if (timing.type === "cron") return cronTimetable(timing);
  const { everyMs } = timing;
  return {
    intervalMs: () => everyMs,
    next(wallMs, phase) {
      const offsetMs = Math.floor(phase * everyMs);
      return (Math.floor((wallMs - offsetMs) / everyMs) + 1) * everyMs + offsetMs;
    },
    overdueAfterMs: (_, runMs) => 2 * everyMs + runMs,
  };
}

/**
 * The default number of failing runs before a check alerts. It is 1 for a job, and for a schedule with a gap
 * of more than `SECOND_RUN_MAX_MS` between any two runs. Otherwise it is 2. It does not depend on the current
 * time.
 */
export function defaultAlertAfter(timing: Timing, isJob = false): number {
  if (isJob) return 1;
  if (timing.type === "every") return timing.everyMs > SECOND_RUN_MAX_MS ? 1 : 2;
  const { after } = cronTimes(timing.cron, "UTC");
  // The fields are independent, so it is enough to test each minute of an hour, each hour of a day, and each
  // day of a year.
  const times = (length: number, stepMs: number) =>
    Array.from({ length }, (_, step) => Date.UTC(2028, 0, 1) + step * stepMs);
  const hasPause = [...times(60, 60_000), ...times(24, 3_600_000), ...times(366, 86_400_000)]
    .some((timeMs) => (after(timeMs) ?? Infinity) - timeMs > SECOND_RUN_MAX_MS);
  return hasPause ? 1 : 2;
}

function cronTimetable({ cron, zone }: Timing & { type: "cron" }): Timetable {
  const { hasSeconds, after, before } = cronTimes(cron, zone);
  // Only an expression with a field for seconds runs more often than once a minute.
  const spreadMs = hasSeconds ? 1_000 : CRON_SPREAD_MS;
  return {
    intervalMs(wallMs) {
      const firstMs = after(wallMs);
      return firstMs === undefined ? Infinity : (after(firstMs) ?? Infinity) - firstMs;
    },
    next(wallMs, phase) {
      const offsetMs = Math.floor(phase * spreadMs);
      const nextMs = after(wallMs - offsetMs);
      return nextMs === undefined ? undefined : nextMs + offsetMs;
    },
    overdueAfterMs(wallMs, runMs) {
      const dueMs = before(wallMs - 2 * CRON_SPREAD_MS - runMs);
      return dueMs === undefined ? Infinity : wallMs - dueMs + CRON_SPREAD_MS;
    },
  };
}

function probeMs({ timeoutMs = CHECK_TIMEOUT_MS, retry }: Check): number {
  return (timeoutMs + (retry?.delayMs ?? 0)) * (retry?.attempts ?? 1);
}

/** The longest time from the start of a check's action to the end of its recheck; 0 without one. */
export function repairMs(check: Check): number {
  if (check.action === undefined) return 0;
  return check.actionTimeoutMs + KILL_MS + (check.recheckMs ?? 0) + probeMs(check);
}

/** The time that the slowest check may take with its repair. */
export function runMs(checks: readonly Check[]): number {
  return checks.reduce((most, check) => Math.max(most, probeMs(check) + repairMs(check)), 0);
}

/** The time that all changes of the checks may take, one after the other and with their reboots. */
export function changeMs(checks: readonly Check[]): number {
  return checks.filter(mayChangeHost)
    .reduce((sum, check) => sum + runMs([check]) + (check.detach ? BOOT_WAIT_MS : 0), 0);
}

/** The time that a drain adds to a repair: the wait before it, the health check, and the wait after it. */
export function guardMs(guard: Guard | undefined): number {
  return guard === undefined ? 0 : 2 * (guard.drainMs ?? 0) + guard.timeoutMs;
}

/** Whether a schedule repairs as soon as it is sent, unlike a job or a cron schedule. */
export function runsAtOnce(
  schedule: { readonly timing: Timing; readonly job?: boolean | undefined } | undefined,
): boolean {
  return schedule?.timing.type === "every" && !schedule.job;
}
