/**
 * Availability: how long schedules and checks were healthy during each step of a period.
 * @module
 */
import type { Target } from "../target.ts";
import type { Integer, Time } from "./records/json_types.ts";
import { isoTime } from "./text/times.ts";

const HOUR_MS = 3_600_000;

/**
 * The steps of each period. Each step starts at a multiple of its length. The last step is still in progress.
 */
export const PERIODS = {
  hour: { stepMs: HOUR_MS / 30, steps: 30 },
  day: { stepMs: HOUR_MS, steps: 24 },
  week: { stepMs: 6 * HOUR_MS, steps: 28 },
  month: { stepMs: 24 * HOUR_MS, steps: 30 },
} as const;

/** A key of `PERIODS`. */
export type Period = keyof typeof PERIODS;

/** Maximum number of checks of a schedule in one response. */
export const AVAILABILITY_CHECKS_MAX = 500;

/**
 * For each step, oldest first: the seconds spent as `[ok, warning, failing, unknown]`, summed over all
 * members.
 */
export type Bar = readonly (readonly Integer[])[];

/** Without `schedule`, selects all schedules and no checks. */
export interface AvailabilityQuery {
  readonly period: Period;
  readonly schedule?: string;
  readonly check?: string;
  /** Default: all members. */
  readonly target?: Target;
}

/** The timeline of a check. If `check` is absent, the timeline of the whole schedule. */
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

/** The availability of a schedule or a check, and its timeline. */
export interface FiguresRecord {
  /**
   * The time in the states ok and warning divided by the time in all four states, from 0 to 1. Null if `bar`
   * has no data.
   */
  readonly availability: number | null;
  /**
   * For each step of the period: the seconds spent as `[ok, warning, failing, unknown]`, summed over all
   * members.
   */
  readonly bar: Bar;
}

/** The availability of one check. */
export interface CheckAvailabilityRecord extends FiguresRecord {
  readonly check: string;
}

/** The availability of a schedule. At any moment, a member counts with the state of its worst check. */
export interface ScheduleAvailabilityRecord extends FiguresRecord {
  readonly schedule: string;
  /**
   * Present if the request has the parameter `schedule`. Lists the first 500 checks of that schedule, or only
   * the check in the parameter `check`.
   */
  readonly checks?: readonly CheckAvailabilityRecord[];
}

/** The availability of the schedules in a period. */
export interface AvailabilityRecord {
  readonly period: "hour" | "day" | "week" | "month";
  /** The start of the first step. */
  readonly from: Time;
  readonly step_ms: Integer;
  /**
   * The members that did not return their history. For a failed member, the time since its failure counts as
   * unknown.
   */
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

/** Rounds the availability down, so that it is 1 only if the period had no failure at all. */
function figuresOf(bar: Bar): FiguresRecord {
  const sum = (kinds: number) => bar.flatMap((step) => step.slice(0, kinds)).reduce(add, 0);
  return { availability: sum(4) === 0 ? null : Math.floor(sum(2) * 1e6 / sum(4)) / 1e6, bar };
}

function add(a: number, b: number): number {
  return a + b;
}
