/**
 * What the watch of a deployment remembers of a workload. A member stores these.
 * @module
 */
import type { WorkloadName, WorkloadRun } from "./workload.ts";

/** A workload as it was before a change. */
export interface EarlierWorkload extends WorkloadName, WorkloadRun {
  readonly instance?: string | undefined;
  /** Whether it was in a crash loop. */
  readonly isLooping: boolean;
  /** Whether it ran steadily, and has no `trigger`. */
  readonly isLasting: boolean;
  /** As in `Workload`. */
  readonly load?: string | undefined;
  readonly isUnhealthy: boolean;
}

/**
 * Why a workload is watched. Only the first reason starts the watch of a stage.
 * - `started`: the change has started or reloaded it.
 * - `looping`: as in `WorkloadEffect`.
 * - `bystander`: nothing ties it to the change. An action may still have changed it, as by a signal.
 */
export const WATCH_REASONS = ["started", "looping", "bystander"] as const;

/** A workload that a change may have affected, with its state at the last reading. */
export interface WatchedWorkload extends WorkloadName, WorkloadRun {
  /** The check that names it, or else the one whose repair has started it. */
  readonly check: string;
  /** Its `restarts` before the change. */
  readonly restartsBefore: number;
  readonly reason: typeof WATCH_REASONS[number];
  /** As in `EarlierWorkload`. */
  readonly wasLasting: boolean;
  readonly wasUnhealthy: boolean;
  /** As in `Workload`. It is read only once the version has passed. */
  readonly failedProbes?: number | undefined;
  /** Whether it ran before an action, which may have asked its old process to end. */
  readonly mayEnd: boolean;
  /** Whether it still has its start from before the change. An old stored record lacks it. */
  readonly isOld?: boolean | undefined;
  /** The Unix time from which its ends count. An old stored record lacks it. */
  readonly sinceMs?: number | undefined;
}
