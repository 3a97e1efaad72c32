/**
 * Schedules in JSON, for `gcheck schedule` and the HTTP API.
 * @module
 */
import type { Amount } from "../model/amount.ts";
import type { Target } from "../model/target.ts";
import type { ScheduledCheck, ScheduleInfo } from "./schedule_model.ts";

/** One schedule. It has `everyMs`, or `cron` and `timeZone`. */
export interface ScheduleRecord {
  readonly name: string;
  /** Rises with each `add` that changes it. */
  readonly version: number;
  /** `halted`: its checks run, and its repairs do not. */
  readonly state: "active" | "paused" | "halted";
  readonly everyMs?: number;
  readonly cron?: string;
  readonly timeZone?: string;
  readonly target: Target;
  readonly checks: readonly ScheduledCheck[];
  /** `2` or `10%`. */
  readonly maxRepairing?: string;
  readonly maxRepairs: number;
  readonly repairWindowMs: number;
  readonly maxFailures?: number;
  readonly arbiters: readonly string[];
  /** The members whose failed repairs have halted all repairs. */
  readonly haltedBy?: readonly string[];
  readonly alertAfter: number;
  /** `2` or `10%`. */
  readonly alertWhen?: string;
  /** The node through which this version was added. */
  readonly origin: string;
  readonly signer?: string;
  /** The next run on the node that answers, in ISO 8601. */
  readonly nextRunAt?: string;
}

/** One schedule with the fields of its checks, as `gcheck schedule show` prints it. */
export interface ScheduleDetailRecord extends ScheduleRecord {
  readonly checks: readonly (ScheduledCheck & {
    readonly values?: Readonly<Record<string, string>>;
  })[];
}

/** `2` or `10%`. */
export function amountText(amount: Amount): string {
  return amount.type === "count" ? String(amount.count) : `${amount.percent}%`;
}

/** The record of a schedule. */
export function scheduleRecord(schedule: ScheduleInfo): ScheduleRecord {
  const { name, timing, target, checks, haltedBy, alertAfter, alertWhen, signer } = schedule;
  const { maxRepairing, ...brakes } = schedule.brakes;
  const { nextRunAtMs } = schedule;
  return {
    name,
    version: schedule.version.counter,
    state: schedule.paused ? "paused" : haltedBy ? "halted" : "active",
    ...(timing.type === "every"
      ? { everyMs: timing.everyMs }
      : { cron: timing.cron, timeZone: timing.zone }),
    target,
    checks,
    ...(maxRepairing && { maxRepairing: amountText(maxRepairing) }),
    ...brakes,
    ...(haltedBy && { haltedBy }),
    alertAfter,
    ...(alertWhen && { alertWhen: amountText(alertWhen) }),
    origin: schedule.writer,
    ...(signer !== undefined && { signer }),
    ...(nextRunAtMs !== undefined && { nextRunAt: new Date(nextRunAtMs).toISOString() }),
  };
}

/** The record of a schedule, with the fields of each of its checks. */
export function scheduleDetailRecord(
  schedule: ScheduleInfo,
  values: readonly ReadonlyMap<string, string>[],
): ScheduleDetailRecord {
  const checks = schedule.checks.map((check, index) => ({
    ...check,
    values: Object.fromEntries(values[index] ?? []),
  }));
  return { ...scheduleRecord(schedule), checks };
}
