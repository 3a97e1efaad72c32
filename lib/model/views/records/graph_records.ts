/**
 * The measured values of a check over time, as the HTTP API returns them.
 * @module
 */
import type { Integer, Time } from "./json_types.ts";

/** The values that a check has measured in the last 24 hours. */
export interface GraphsRecord {
  /** When the members were asked. */
  readonly at: Time;
  /** At most 12, from `offset` on. The current values come first, and then those with a threshold. */
  readonly graphs: readonly GraphRecord[];
  /** The number of all graphs. */
  readonly total: Integer;
  /** The members in the graphs: at most the ten that are nearest to failing. */
  readonly nodes: readonly string[];
  /** The number of further members that have values. */
  readonly left_out: Integer;
  /** The members on which the check has measured nothing. */
  readonly no_values: readonly string[];
  /** The members that have no room for some values of the check. */
  readonly full: readonly string[];
  /** The members that are down, or did not respond. */
  readonly unanswered: readonly string[];
  /** The members whose release keeps no values. */
  readonly too_old: readonly string[];
}

/** One measured value. */
export interface GraphRecord {
  readonly label: string;
  /** Times are converted to `s`, and sizes to `B`. Empty for a plain number. */
  readonly unit: string;
  readonly lines: readonly GraphLineRecord[];
}

/** One measured value on one member. */
export interface GraphLineRecord {
  readonly node: string;
  /** Whether the last run has measured the value. */
  readonly current: boolean;
  readonly thresholds: readonly ThresholdRecord[];
  /** The oldest first. Between two segments is a gap. */
  readonly segments: readonly GraphSegmentRecord[];
}

/** Samples without a gap. */
export interface GraphSegmentRecord {
  /** The Unix time of each value. */
  readonly times_ms: readonly Integer[];
  readonly values: readonly number[];
}

/** A range of good values. */
export interface ThresholdRecord {
  readonly level: "warning" | "critical";
  readonly low?: number;
  readonly high?: number;
  /** True if the values inside the range are the bad ones. */
  readonly inverted?: boolean;
}
