/**
 * The stored state of a watch. A member has at most one for each schedule.
 * @module
 */
import {
  boolean,
  count,
  type Decoded,
  list,
  oneOf,
  optional,
  record,
  text,
} from "../../../../base/msgpack_codec.ts";
import { WORKLOAD_KINDS, WORKLOAD_STATES } from "../../../../checks/probes/workloads/workload.ts";
import {
  type EarlierWorkload,
  WATCH_REASONS,
  type WatchedWorkload,
} from "../../../../checks/probes/workloads/watched.ts";
import type { FailureEvidence } from "../../cause.ts";

/** The collection of the watches, by the name of their schedule. */
export const WATCH_RECORDS = "deployments.watches";

/** A failure or a warning that the watch has seen. It stays, whatever its check says later. */
export interface WatchFinding extends FailureEvidence {
  readonly check: string;
  /** What every token may read. */
  readonly summary: string;
  /** The reason for `admin`, if that says more. */
  readonly details?: string | undefined;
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

/** A change that has not ended. */
export type WatchedChange = Decoded<typeof WATCHED_CHANGE>;
const WATCHED_CHANGE = record({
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
  /** The kinds that are missing in `before`, because their supervisor has not answered. */
  unread: list(oneOf(WORKLOAD_KINDS)),
  /** Whether another schedule has repaired meanwhile, and may have started something. */
  isShared: boolean,
  /** The check of the last repair, until the workloads have been compared after it. */
  uncompared: optional(TEXT),
});

/** A check whose only repair is its action, and that has run it with success in the change. */
export type PastAction = Decoded<typeof PAST_ACTION>;
const PAST_ACTION = record({
  check: TEXT,
  /** Whether a process of the action was running afterwards, or may have been. */
  hasLeftProcess: boolean,
});

/** The watch over one version of a schedule. */
export type WatchRecord = Decoded<typeof WATCH_RECORD>;
/** The encoding of a `WatchRecord`. */
export const WATCH_RECORD = record({
  /** The id of the deployment that has begun it. */
  deployment: TEXT,
  /** The `digestVersion` of the version. */
  version: TEXT,
  /** The Unix time of the first repair; absent until then. */
  beganAtMs: optional(count()),
  /** Present from a repair until the run of the schedule has finished. No end is judged meanwhile. */
  change: optional(WATCHED_CHANGE),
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
  actions: list(PAST_ACTION),
  /** Present once the version has passed: the checks that must need no repair from then on. */
  steady: optional(list(TEXT)),
  /** At most one of each for a check. */
  failures: FINDINGS,
  warnings: FINDINGS,
});
