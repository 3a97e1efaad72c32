/**
 * Availability: for how long schedules and checks were good, in the steps of a period.
 * @module
 */
import type { Integer, Time } from "./records/json_types.ts";
import { isoTime } from "./text/times.ts";

const HOUR_MS = 3_600_000;

/** The steps of each period. They begin at multiples of their length, and the last is under way. */
export const PERIODS = {
  hour: { stepMs: HOUR_MS / 30, steps: 30 },
  day: { stepMs: HOUR_MS, steps: 24 },
  week: { stepMs: 6 * HOUR_MS, steps: 28 },
  month: { stepMs: 24 * HOUR_MS, steps: 30 },
} as const;

/** A key of `PERIODS`. */
export type Period = keyof typeof PERIODS;

/** The checks of a schedule that one answer has. */
export const AVAILABILITY_CHECKS_MAX = 500;

/** For each step, the oldest first, the seconds `[ok, warning, failing, unknown]` of all members. */
export type Bar = readonly (readonly Integer[])[];

/** Without `schedule`, selects all schedules and no checks. */
export interface AvailabilityQuery {
  readonly period: Period;
  readonly schedule?: string;
  readonly check?: string;
}

/** The bar of a check; without `check`, that of a schedule as a whole. */
export interface AvailabilityRow {
  readonly schedule: string;
  readonly check?: string;
  readonly bar: Bar;
}

/** The answer to an `AvailabilityQuery`. */
export interface Availability {
  /** The start of the first step, in Unix milliseconds. */
  readonly fromMs: number;
  readonly rows: readonly AvailabilityRow[];
  readonly unanswered: readonly string[];
}

/** For how long something was good. */
export interface FiguresRecord {
  /** The share of `ok` and `warning` in all four, from 0 to 1; null if the bar is empty. */
  readonly availability: number | null;
  /** For each step, the seconds `[ok, warning, failing, unknown]`, summed over the members. */
  readonly bar: Bar;
}

/** The availability of one check. */
export interface CheckAvailabilityRecord extends FiguresRecord {
  readonly check: string;
}

/** The availability of a schedule. At each time, a member counts with its worst check. */
export interface ScheduleAvailabilityRecord extends FiguresRecord {
  readonly schedule: string;
  /** Only if the request names the schedule: its first 500 checks, or the one that is named. */
  readonly checks?: readonly CheckAvailabilityRecord[];
}

/** The availability of the schedules in a period. */
export interface AvailabilityRecord {
  readonly period: "hour" | "day" | "week" | "month";
  /** The start of the first step. */
  readonly from: Time;
  readonly step_ms: Integer;
  /** The members whose past is missing. The time since one of them failed counts as unknown. */
  readonly unanswered: readonly string[];
  readonly schedules: readonly ScheduleAvailabilityRecord[];
}

/** The document of an availability. */
export function availabilityRecord(
  period: Period,
  { fromMs, rows, unanswered }: Availability,
): AvailabilityRecord {
  const checks = rows.flatMap(({ check, bar }) => check ? [{ check, ...figuresOf(bar) }] : []);
  const schedules = rows.filter(({ check }) => !check).map(({ schedule, bar }) => (
    { schedule, ...figuresOf(bar), checks: checks.length > 0 ? checks : undefined }
  ));
  return { period, from: isoTime(fromMs), step_ms: PERIODS[period].stepMs, unanswered, schedules };
}

/** Rounds down, so that only a period without any failure is 1. */
function figuresOf(bar: Bar): FiguresRecord {
  const sum = (kinds: number) => bar.flatMap((step) => step.slice(0, kinds)).reduce(add, 0);
  return { availability: sum(4) === 0 ? null : Math.floor(sum(2) * 1e6 / sum(4)) / 1e6, bar };
}

function add(a: number, b: number): number {
  return a + b;
}
