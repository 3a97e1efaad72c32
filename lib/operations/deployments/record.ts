/**
 * The replicated record of a deployment, which `gcheck` writes and signs.
 *
 * The stages that take effect are in the entries of the schedules, and name the deployment
 * (`lib/operations/schedules/versions.ts`). A schedule stays staged until the whole deployment has ended.
 * @module
 */
import { CHECK_NAME_MAX_BYTES, PATH_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  count,
  type Decoded,
  list,
  oneOf,
  optional,
  record,
  row,
  text,
  trailing,
} from "../../base/msgpack_codec.ts";
import { AMOUNT } from "../../model/amount.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";
import { NAMED_VERSIONS } from "../../model/secret_versions.ts";
import { AUTHOR } from "../../model/sender.ts";
import { ENTRY_NAME } from "../../gossip/replication/entry.ts";
import type { DeploymentStageRecord } from "../../model/views/records/deployment_records.ts";
import { VARIABLE_CHANGES } from "../../model/views/variable_changes.ts";
import { COMMIT_END } from "./commit_end.ts";
import { ROLLBACK_END } from "./recovery.ts";
import { mayOutlastRollback, OPEN_FAILURE, type OpenFailure, spansStep } from "./open_failure.ts";
import { open, type Visibility } from "../../model/visibility.ts";

/** The collection of the records, by id. */
export const DEPLOYMENTS = "deployments";
/** A deployment is abandoned if its client has not renewed the lease for this long. */
export const DEPLOYMENT_LEASE_MS = 15_000;
/** How many deployed versions of each schedule are stored. */
export const VERSIONS_STORED = 10;
/** Maximum size of a cause. */
export const CAUSE_MAX_BYTES = 1_024;

/** A stage in a record and in replies. */
export const STAGE = row<DeploymentStageRecord, Visibility>({
  count: open(count()),
  nodes: open(list(MEMBER)),
});

/** One schedule of the deployed file. */
export type DeploymentStep = Decoded<typeof DEPLOYMENT_STEP>;
const DEPLOYMENT_STEP = row({
  schedule: SCHEDULE_NAME,
  /** The counter of its entry when the deployment began; 0 without an entry. */
  counter: count(),
  /** The `digestVersion` before the deployment; absent for a new schedule. */
  from: optional(TOKEN),
  /** The `digestVersion` after it; absent if the schedule is removed. */
  to: optional(TOKEN),
  /** Whether the deployment writes a new version, or a removal. */
  isChanged: boolean,
  /** The staged secrets that it uses. */
  secrets: list(TOKEN),
  /** The keys of its stored versions before and after the deployment (`versions.ts`). */
  oldKey: optional(ENTRY_NAME),
  newKey: optional(ENTRY_NAME),
  /** Its stages so far. Older records name only ten members of each. */
  stages: optional(list(STAGE)),
  /** Its `-batch-size`, `-stage-delay` and `-canary-watch`, if they were given. Its rollback uses them too. */
  batchSizes: optional(list(AMOUNT)),
  stageDelayMs: optional(count()),
  /** If a rollback restores a version with a later target: the key of that version with its own target. */
  restoredKey: optional(ENTRY_NAME),
  /** If it has taken over a stage whose members have no baseline: the checks that fail without that stage. */
  oldFailures: trailing(list(text({ max: CHECK_NAME_MAX_BYTES }))),
  /** The first of the checks that it adds or changes. A retry is recognized by them. Absent in older records. */
  changedChecks: trailing(list(text({ max: CHECK_NAME_MAX_BYTES }))),
  /** The number of members in its target at the start, for people. Absent in older records. */
  targeted: trailing(count()),
  canaryWatchMs: trailing(count()),
  /** The first of the variables that it changes, for people. */
  variables: trailing(VARIABLE_CHANGES),
  /** Set if `-max-failures` had halted the schedule before this deployment and those that it continues. */
  wasHalted: trailing(boolean),
  /** Set if its version replaces one that has broken a member, or has halted the repairs. */
  replacesFailure: trailing(boolean),
});

/** The members that run a schedule's checks of other hosts for a deployment, even if it does not change them. */
export type Observers = Decoded<typeof OBSERVERS>;
const OBSERVERS = row({ schedule: SCHEDULE_NAME, nodes: list(MEMBER) });

/** An abort that withdraws each of its schedules from each of its members, because the others keep a fix or an unfinished version. */
export type PartialAbort = Decoded<typeof PARTIAL_ABORT>;
const PARTIAL_ABORT = row({ schedules: list(SCHEDULE_NAME), nodes: list(MEMBER) });

/** One run of `gcheck deploy`. */
export type Deployment = Decoded<typeof DEPLOYMENT>;
/** A deployment in an entry and in replies. A map, so that fields can be added. */
export const DEPLOYMENT = record({
  id: TOKEN,
  /** Orders deployments without a clock: one more than the highest number that its client has seen. */
  number: count(),
  author: AUTHOR,
  /** The fingerprint of the key with which its author has signed. Absent up to 0.14.0. */
  key: optional(TOKEN),
  /** The git commit of `source`. */
  commit: optional(TOKEN),
  /** Whether it restores stored versions. */
  isRollback: optional(boolean),
  /** When it was committed or aborted. */
  endedAtMs: optional(count(8.64e15)),
  /** The deployed file. */
  source: text({ max: PATH_MAX_BYTES }),
  /** In the order of the file. */
  steps: list(DEPLOYMENT_STEP),
  /** The staged versions of secrets. */
  secrets: NAMED_VERSIONS,
  observers: list(OBSERVERS),
  /** The values of `-ignore`. */
  ignored: list(text({ max: 2 * CHECK_NAME_MAX_BYTES })),
  /** The schedules of the same file that are not deployed now. Their failures count too. */
  siblings: optional(list(SCHEDULE_NAME)),
  /** Whether failures in schedules outside the file count. */
  judgesAll: boolean,
  /** The abandoned deployments whose stages and baselines it has taken over. */
  continues: list(TOKEN),
  /** The index of the first step that has not passed yet. */
  turn: count(),
  /** `continued`: a later deployment has taken over all its stages. */
  state: oneOf(["running", "committed", "aborted", "continued"]),
  /** Why it was aborted. Publish it through `toPublicCause`. */
  cause: optional(text({ max: CAUSE_MAX_BYTES })),
  /** The schedules that the abort has withdrawn, or has prevented from being sent. */
  rolledBack: list(SCHEDULE_NAME),
  /** The last lines of the service that has caused the abort. Only for `admin`. */
  log: optional(list(text({ max: CAUSE_MAX_BYTES }))),
  /** The error of that service or of its `validate`, as in `CheckResult`. */
  errorLine: optional(text({ max: CAUSE_MAX_BYTES })),
  /** Present once the members have rolled back those schedules. */
  rollbackEnd: optional(ROLLBACK_END),
  /** Present if it was committed, and has left something unfinished. */
  commitEnd: optional(COMMIT_END),
  /** The first members whose failures have caused the abort. They roll back before the others. */
  failing: optional(list(MEMBER)),
  /** Absent in older records. */
  open: optional(list(OPEN_FAILURE)),
  partialAbort: optional(PARTIAL_ABORT),
  /** As `hasPartialOutage` has found at its start. Absent in older records. */
  hasOutage: optional(boolean),
  /** Says that no cause of it quotes a service. Absent in older records, which may quote one. */
  hasPlainCause: optional(boolean),
  /** When a later deploy has found that the failures of `rollbackEnd` have ended. Absent in older records. */
  recoveredAtMs: optional(count(8.64e15)),
  /** Whether it has ended before any change, because another client had begun. Its command then starts over. */
  hasGivenWay: optional(boolean),
  /** Whether the versions of `continues` work, so that a failure returns to them. Absent in older records. */
  mayReturn: optional(boolean),
  /** Whether it has stopped after such a return, and not to keep a fix. Absent in older records. */
  hasReturned: optional(boolean),
  /** Those `secrets` that an unfinished deployment has given to all members, so that they lock out none. */
  settledSecrets: optional(list(TOKEN)),
});

/** The index of a schedule's step; -1 for a schedule outside the file. */
export function findStepIndex({ steps }: Pick<Deployment, "steps">, schedule: string): number {
  return steps.findIndex((step) => step.schedule === schedule);
}

/** The id that people see: the random end of the whole one. */
export function shortenId(id: string): string {
  return id.slice(-7).toLowerCase();
}

/** Whether a deployment has ended, and has left its version of a schedule in place. */
export function isDeployed(deployment: Deployment, schedule: string): boolean {
  const { state, rolledBack } = deployment;
  return (state === "committed" || state === "aborted") && !rolledBack.includes(schedule) &&
    findStepIndex(deployment, schedule) >= 0;
}

/** Whether it changes a schedule. Otherwise it only repairs drift. */
export function hasChanges({ steps }: Pick<Deployment, "steps">): boolean {
  return steps.some(({ isChanged }) => isChanged);
}

/** Whether a member that misses a step may fail for that reason: there is a new secret, or an open failure. */
export function mayBreakAbsent({ steps, open = [] }: Deployment): boolean {
  return open.length > 0 || steps.some(({ secrets }) => secrets.length > 0);
}

/** Whether it has failed, and stays unfinished so that members keep its fix, or the version of an unfinished one. */
export function isStopped({ state, cause }: Deployment): boolean {
  return state === "running" && cause !== undefined;
}

/** Whether a partial abort has taken a deployment's version of a schedule from a member. */
export function isWithdrawnFrom(
  { partialAbort }: Deployment,
  schedule: string,
  node: string,
): boolean {
  const { schedules = [], nodes = [] } = partialAbort ?? {};
  return schedules.includes(schedule) && nodes.includes(node);
}

/** The smallest partial abort that contains both. */
export function joinAborts(one: PartialAbort | undefined, other: PartialAbort): PartialAbort {
  const join = (key: keyof PartialAbort) => [...new Set([...one?.[key] ?? [], ...other[key]])];
  return { schedules: join("schedules"), nodes: join("nodes") };
}

/** The schedules that a member rolls back, in the order of the file. */
export function listWithdrawn(deployment: Deployment | undefined, node: string): string[] {
  return (deployment?.steps ?? []).map(({ schedule }) => schedule).filter((name) =>
    deployment!.rolledBack.includes(name) || isWithdrawnFrom(deployment!, name, node)
  );
}

/** Whether a schedule is not in the deployed file. */
export function isOutside(deployment: Deployment, schedule: string): boolean {
  return findStepIndex(deployment, schedule) < 0 && !deployment.siblings?.includes(schedule);
}

/** Whether the failures of a schedule can stop a deployment. */
export function isJudged(deployment: Deployment, schedule: string): boolean {
  return deployment.judgesAll || !isOutside(deployment, schedule);
}

/**
 * Whether a step may end a failure in a schedule. A file sets up first what the later schedules need. A rollback
 * has another order, and the siblings have none. An old failure outside the file may have any cause.
 */
export function mayFix(deployment: Deployment, step: number, schedule: string): boolean {
  const index = findStepIndex(deployment, schedule);
  return index < 0 ? !isOutside(deployment, schedule) : index >= step || !!deployment.isRollback;
}

/** Whether `-ignore` exempts a check. */
export function isIgnored(
  { ignored = [] }: Partial<Pick<Deployment, "ignored">>,
  schedule: string,
  check: string,
): boolean {
  return ignored.includes(schedule) || ignored.includes(`${schedule}/${check}`);
}

/**
 * The schedules that an abort from the step `from` on rolls back, in the order of the file. They include all
 * that have not passed, and all that share a new secret or an open failure with one of them: a database and its
 * clients must end with the same password and the same port.
 */
export function listRolledBack(deployment: Deployment, from: number): string[] {
  const { steps, turn, rolledBack, partialAbort } = deployment;
  const withdrawn = [...rolledBack, ...partialAbort?.schedules ?? []];
  const affected = new Set(
    steps.filter(({ schedule }, at) => at >= Math.min(from, turn) || withdrawn.includes(schedule)),
  );
  // The loop also visits the steps that it adds.
  for (const { schedule } of affected) {
    for (const step of listTiedSteps(deployment, schedule)) affected.add(step);
  }
  return steps.filter((step) => affected.has(step)).map(({ schedule }) => schedule);
}

/** The steps that share a new secret or an open failure with that of a schedule. */
export function listTiedSteps(
  { steps, open = [] }: Deployment,
  schedule: string,
): DeploymentStep[] {
  const own = findStepIndex({ steps }, schedule);
  const spans = open.filter((span) => spansStep(span, own));
  return steps.filter((step, index) => {
    const sharesSecret = step.secrets.some((name) => steps[own]?.secrets.includes(name));
    return sharesSecret || spans.some((span) => spansStep(span, index));
  });
}

/** Whether an open failure only waits for a later step to get a new secret. */
export function isLockOut(failure: OpenFailure, { steps }: Pick<Deployment, "steps">): boolean {
  const { since, until } = failure;
  return !mayOutlastRollback(failure) && since < until &&
    steps[until]!.secrets.some((name) => steps[since]!.secrets.includes(name));
}

/** Whether the staged value of a secret becomes current when a deployment has ended. */
export function promotesSecret({ state, steps, rolledBack }: Deployment, secret: string): boolean {
  const users = steps.filter(({ secrets }) => secrets.includes(secret));
  return state === "committed" ||
    (users.length > 0 && !users.some(({ schedule }) => rolledBack.includes(schedule)));
}
