/**
 * The stored state of a watch. A member has at most one for each schedule.
 * @module
 */
import {
  boolean,
  type Codec,
  count,
  list,
  oneOf,
  optional,
  record,
  text,
} from "../../../../base/msgpack_codec.ts";
import {
  WORKLOAD_KINDS,
  WORKLOAD_STATES,
  type WorkloadKind,
} from "../../../../checks/probes/workloads/workload.ts";
import {
  type EarlierWorkload,
  WATCH_REASONS,
  type WatchedWorkload,
} from "../../../../checks/probes/workloads/watched.ts";
import type { FailureEvidence } from "../../cause.ts";

/** The collection of the watches, by the name of their schedule. */
export const WATCH_RECORDS = "deployments.watches";

/** A change that has not ended. */
export interface WatchedChange {
  readonly before: readonly EarlierWorkload[];
  /** The kinds that are missing in `before`, because their supervisor has not answered. */
  readonly unread: readonly WorkloadKind[];
  /** Whether another schedule has repaired meanwhile, and may have started something. */
  readonly isShared: boolean;
  /** The check of the last repair, until the workloads have been compared after it. */
  readonly uncompared?: string | undefined;
}

/** A failure or a warning that the watch has seen. It stays, whatever its check says later. */
export interface WatchFinding extends FailureEvidence {
  readonly check: string;
  /** What every token may read. */
  readonly summary: string;
  /** The reason for `admin`, if that says more. */
  readonly details?: string | undefined;
}

/** A check whose only repair is its action, and that has run it with success in the change. */
export interface PastAction {
  readonly check: string;
  /** Whether a process of the action was running afterwards, or may have been. */
  readonly hasLeftProcess: boolean;
}

/** The watch over one version of a schedule. */
export interface WatchRecord {
  /** The id of the deployment that has begun it. */
  readonly deployment: string;
  /** The `digestVersion` of the version. */
  readonly version: string;
  /** The Unix time of the first repair; absent until then. */
  readonly beganAtMs?: number | undefined;
  /** Present from a repair until the run of the schedule has finished. No end is judged meanwhile. */
  readonly change?: WatchedChange | undefined;
  readonly workloads: readonly WatchedWorkload[];
  readonly actions: readonly PastAction[];
  /** Present once the version has passed: the checks that must need no repair from then on. */
  readonly steady?: readonly string[] | undefined;
  /** At most one of each for a check. */
  readonly failures: readonly WatchFinding[];
  readonly warnings: readonly WatchFinding[];
}

const TEXT = text({ max: 1024 * 1024 });
const RUN = {
  kind: oneOf(WORKLOAD_KINDS),
  name: TEXT,
  state: oneOf(WORKLOAD_STATES),
  start: TEXT,
  restarts: count(),
};
const FINDINGS = list(record<WatchFinding>({
  check: TEXT,
  summary: TEXT,
  details: optional(TEXT),
  error: optional(TEXT),
  errorLine: optional(TEXT),
  log: optional(list(TEXT)),
}));

/** The encoding of a `WatchRecord`. */
export const WATCH_RECORD: Codec<WatchRecord> = record<WatchRecord>({
  deployment: TEXT,
  version: TEXT,
  beganAtMs: optional(count()),
  change: optional(record<WatchedChange>({
    before: list(
      record<EarlierWorkload>({
        ...RUN,
        instance: optional(TEXT),
        isLooping: boolean,
        isLasting: boolean,
        load: optional(TEXT),
        isUnhealthy: boolean,
      }),
    ),
    unread: list(oneOf(WORKLOAD_KINDS)),
    isShared: boolean,
    uncompared: optional(TEXT),
  })),
  workloads: list(record<WatchedWorkload>({
    ...RUN,
    check: TEXT,
    restartsBefore: count(),
    reason: oneOf(WATCH_REASONS),
    wasLasting: boolean,
    wasUnhealthy: boolean,
    failedProbes: optional(count()),
    mayEnd: boolean,
    isOld: optional(boolean),
    sinceMs: optional(count()),
  })),
  actions: list(record<PastAction>({ check: TEXT, hasLeftProcess: boolean })),
  steady: optional(list(TEXT)),
  failures: FINDINGS,
  warnings: FINDINGS,
});
