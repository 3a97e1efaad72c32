/**
 * The measured values of a check or a member over time, as the HTTP API returns them.
 * @module
 */
import type { Integer, Time } from "./json_types.ts";

/** The values that a check has measured in a period, or all checks of one member. */
export interface GraphsRecord {
  /** When the members were asked. */
  readonly at: Time;
  /** At most 12, from `offset` on. Within a check, the current values come first, and then those with a threshold. */
  readonly graphs: readonly GraphRecord[];
  /** The number of all graphs. */
  readonly total: Integer;
  /** The members in the graphs: at most the ten that are nearest to failing. */
  readonly nodes: readonly string[];
  /** What has happened to those members in the period. */
  readonly marks: readonly GraphMarkRecord[];
  /** The number of further members that have values. */
  readonly left_out: Integer;
  /** The members on which the check has measured nothing. */
  readonly no_values: readonly string[];
  /** The members that have no room for some values of the check. */
  readonly full: readonly string[];
  /** The members that have left out a value because its label or unit is longer than 255 bytes. */
  readonly long_labels: readonly string[];
  /** The members in the graphs that do not store their values on disk, and keep them for 24 hours. */
  readonly not_stored: readonly string[];
  /** The members that are down, or did not respond. */
  readonly unanswered: readonly string[];
  /** The members whose release cannot answer this request. */
  readonly too_old: readonly string[];
  /**
   * The members in `unanswered` whose lines come from the copy that other members keep of their last hour. Absent
   * if there are none.
   */
  readonly last_known?: readonly LastKnownLinesRecord[];
}

/** A member whose lines are only its last known ones. */
export interface LastKnownLinesRecord {
  readonly node: string;
  /** When the member last added to the copy. */
  readonly at: Time;
}

/** One measured value. */
export interface GraphRecord {
  readonly schedule: string;
  readonly check: string;
  readonly label: string;
  /** Times are converted to `s`, and sizes to `B`. Empty for a plain number, and `c` for the total of a counter. */
  readonly unit: string;
  /** What the value is, if the type of the check knows that. */
  readonly description?: string;
  readonly lines: readonly GraphLineRecord[];
}

/** One measured value on one member. */
export interface GraphLineRecord {
  readonly node: string;
  /** Whether the last run has measured the value. False for a member that does not answer. */
  readonly current: boolean;
  /** True if the member does not answer, and the line is that of its last hour. */
  readonly last_known?: true;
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

/** An event on one member. */
export interface GraphMarkRecord {
  readonly node: string;
  /**
   * `failure`: the outcome of the check was `fail` or `error`. `deploy`, `rollback`: the checks of a schedule have
   * changed on the member, or a deploy has repaired one. `reboot`: the daemon has started in a new boot. `crash`: a service
   * or a container that a check names has crashed.
   */
  readonly kind: "failure" | "deploy" | "rollback" | "reboot" | "crash";
  /** In Unix time. Only a failure and a crash loop have a duration. */
  readonly from_ms: Integer;
  readonly to_ms: Integer;
  /** True for a failure that has not ended. */
  readonly ongoing?: true;
  /** Absent for a reboot. */
  readonly schedule?: string;
  /** Only for a failure or a crash. */
  readonly check?: string;
  /** The number of separate failures between the two times, if the member has had to join them, or of the crashes of a loop. */
  readonly count?: Integer;
}

/** A range of good values. */
export interface ThresholdRecord {
  readonly level: "warning" | "critical";
  readonly low?: number;
  readonly high?: number;
  /** True if the values inside the range are the bad ones. */
  readonly inverted?: boolean;
}
