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
  type Codec,
  count,
  list,
  oneOf,
  optional,
  record,
  row,
  text,
  trailing,
} from "../../base/msgpack_codec.ts";
import { AMOUNT, type Amount } from "../../model/amount.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";
import { NAMED_VERSIONS, type NamedVersion } from "../../model/secret_versions.ts";
import { AUTHOR, type Author } from "../../model/sender.ts";
import { ENTRY_NAME } from "../../gossip/replication/entry.ts";
import type { DeploymentStageRecord } from "../../model/views/records/deployment_records.ts";
import { VARIABLE_CHANGES } from "../../model/views/variable_changes.ts";
import type { VariableChangeRecord } from "../../model/views/records/plan_records.ts";
import { COMMIT_END, type CommitEnd } from "./commit_end.ts";
import { ROLLBACK_END, type RollbackEnd } from "./recovery.ts";
import { mayOutlastRollback, OPEN_FAILURE, type OpenFailure, spansStep } from "./open_failure.ts";

/** The collection of the records, by id. */
export const DEPLOYMENTS = "deployments";
/** A deployment is abandoned if its client has not renewed the lease for this long. */
export const DEPLOYMENT_LEASE_MS = 15_000;
/** How many deployed versions of each schedule are stored. */
export const VERSIONS_STORED = 10;
/** Maximum size of a cause. */
export const CAUSE_MAX_BYTES = 1_024;

/** One schedule of the deployed file. */
export interface DeploymentStep {
  readonly schedule: string;
  /** The counter of its entry when the deployment began; 0 without an entry. */
  readonly counter: number;
  /** The `digestVersion` before the deployment; absent for a new schedule. */
  readonly from?: string | undefined;
  /** The `digestVersion` after it; absent if the schedule is removed. */
  readonly to?: string | undefined;
  /** Whether the deployment writes a new version, or a removal. */
  readonly isChanged: boolean;
  /** The staged secrets that it uses. */
  readonly secrets: readonly string[];
  /** The keys of its stored versions before and after the deployment (`versions.ts`). */
  readonly oldKey?: string | undefined;
  readonly newKey?: string | undefined;
  /** Its stages so far. Older records name only ten members of each. */
  readonly stages?: readonly DeploymentStageRecord[] | undefined;
  /** Its `-batch-size`, `-stage-delay` and `-canary-watch`, if they were given. Its rollback uses them too. */
  readonly batchSizes?: readonly Amount[] | undefined;
  readonly stageDelayMs?: number | undefined;
  readonly canaryWatchMs?: number | undefined;
  /** If a rollback restores a version with a later target: the key of that version with its own target. */
  readonly restoredKey?: string | undefined;
  /** If it has taken over a stage whose members have no baseline: the checks that fail without that stage. */
  readonly oldFailures?: readonly string[] | undefined;
  /** The first of the checks that it adds or changes. A retry is recognized by them. Absent in older records. */
  readonly changedChecks?: readonly string[] | undefined;
  /** The number of members in its target at the start, for people. Absent in older records. */
  readonly targeted?: number | undefined;
  /** The first of the variables that it changes, for people. */
  readonly variables?: readonly VariableChangeRecord[] | undefined;
}

/** The members that run a schedule's checks of other hosts for a deployment, even if it does not change them. */
export interface Observers {
  readonly schedule: string;
  readonly nodes: readonly string[];
}

/** An abort that withdraws each of its schedules from each of its members, because the others keep a fix or an unfinished version. */
export interface PartialAbort {
  readonly schedules: readonly string[];
  readonly nodes: readonly string[];
}

/** One run of `gcheck deploy`. */
export interface Deployment {
  readonly id: string;
  /** Orders deployments without a clock: one more than the highest number that its client has seen. */
  readonly number: number;
  readonly author: Author;
  /** The deployed file. */
  readonly source: string;
  /** Its git commit. */
  readonly commit?: string | undefined;
  /** Whether it restores stored versions. */
  readonly isRollback?: boolean | undefined;
  /** When it was committed or aborted. */
  readonly endedAtMs?: number | undefined;
  /** In the order of the file. */
  readonly steps: readonly DeploymentStep[];
  /** The staged versions of secrets. */
  readonly secrets: readonly NamedVersion[];
  /** Those of them that an unfinished deployment has given to all members, so that they lock out none. */
  readonly settledSecrets?: readonly string[] | undefined;
  readonly observers: readonly Observers[];
  /** The values of `-ignore`. */
  readonly ignored: readonly string[];
  /** The schedules of the same file that are not deployed now. Their failures count too. */
  readonly siblings?: readonly string[] | undefined;
  /** Whether failures in schedules outside the file count. */
  readonly judgesAll: boolean;
  /** The abandoned deployments whose stages and baselines it has taken over. */
  readonly continues: readonly string[];
  /** Whether their versions work, so that a failure returns to them. Absent in older records. */
  readonly mayReturn?: boolean | undefined;
  /** Whether it has stopped after such a return, and not to keep a fix. Absent in older records. */
  readonly hasReturned?: boolean | undefined;
  /** The index of the first step that has not passed yet. */
  readonly turn: number;
  /** Absent in older records. */
  readonly open?: readonly OpenFailure[] | undefined;
  /** As `hasPartialOutage` has found at its start. Absent in older records. */
  readonly hasOutage?: boolean | undefined;
  /** `continued`: a later deployment has taken over all its stages. */
  readonly state: "running" | "committed" | "aborted" | "continued";
  /** Why it was aborted. Publish it through `toPublicCause`. */
  readonly cause?: string | undefined;
  /** Says that no cause of it quotes a service. Absent in older records, which may quote one. */
  readonly hasPlainCause?: boolean | undefined;
  /** The schedules that the abort has withdrawn, or has prevented from being sent. */
  readonly rolledBack: readonly string[];
  readonly partialAbort?: PartialAbort | undefined;
  /** The first members whose failures have caused the abort. They roll back before the others. */
  readonly failing?: readonly string[] | undefined;
  /** The last lines of the service that has caused the abort. Only for `admin`. */
  readonly log?: readonly string[] | undefined;
  /** The error of that service or of its `validate`, as in `CheckResult`. */
  readonly errorLine?: string | undefined;
  /** Present once the members have rolled back those schedules. */
  readonly rollbackEnd?: RollbackEnd | undefined;
  /** When a later deploy has found that the failures of `rollbackEnd` have ended. Absent in older records. */
  readonly recoveredAtMs?: number | undefined;
  /** Whether it has ended before any change, because another client had begun. Its command then starts over. */
  readonly hasGivenWay?: boolean | undefined;
  /** Present if it was committed, and has left something unfinished. */
  readonly commitEnd?: CommitEnd | undefined;
}

/** A stage in a record and in replies. */
export const STAGE: Codec<DeploymentStageRecord> = row<DeploymentStageRecord>({
  count: count(),
  nodes: list(MEMBER),
});

/** A deployment in an entry and in replies. A map, so that fields can be added. */
export const DEPLOYMENT: Codec<Deployment> = record<Deployment>({
  id: TOKEN,
  number: count(),
  author: AUTHOR,
  commit: optional(TOKEN),
  isRollback: optional(boolean),
  endedAtMs: optional(count(8.64e15)),
  source: text({ max: PATH_MAX_BYTES }),
  steps: list(row<DeploymentStep>({
    schedule: SCHEDULE_NAME,
    counter: count(),
    from: optional(TOKEN),
    to: optional(TOKEN),
    isChanged: boolean,
    secrets: list(TOKEN),
    oldKey: optional(ENTRY_NAME),
    newKey: optional(ENTRY_NAME),
    stages: optional(list(STAGE)),
    batchSizes: optional(list(AMOUNT)),
    stageDelayMs: optional(count()),
    restoredKey: optional(ENTRY_NAME),
    oldFailures: trailing(list(text({ max: CHECK_NAME_MAX_BYTES }))),
    changedChecks: trailing(list(text({ max: CHECK_NAME_MAX_BYTES }))),
    targeted: trailing(count()),
    canaryWatchMs: trailing(count()),
    variables: trailing(VARIABLE_CHANGES),
  })),
  secrets: NAMED_VERSIONS,
  observers: list(row<Observers>({ schedule: SCHEDULE_NAME, nodes: list(MEMBER) })),
  ignored: list(text({ max: 2 * CHECK_NAME_MAX_BYTES })),
  siblings: optional(list(SCHEDULE_NAME)),
  judgesAll: boolean,
  continues: list(TOKEN),
  turn: count(),
  state: oneOf(["running", "committed", "aborted", "continued"]),
  cause: optional(text({ max: CAUSE_MAX_BYTES })),
  rolledBack: list(SCHEDULE_NAME),
  log: optional(list(text({ max: CAUSE_MAX_BYTES }))),
  errorLine: optional(text({ max: CAUSE_MAX_BYTES })),
  rollbackEnd: optional(ROLLBACK_END),
  commitEnd: optional(COMMIT_END),
  failing: optional(list(MEMBER)),
  open: optional(list(OPEN_FAILURE)),
  partialAbort: optional(
    row<PartialAbort>({ schedules: list(SCHEDULE_NAME), nodes: list(MEMBER) }),
  ),
  hasOutage: optional(boolean),
  hasPlainCause: optional(boolean),
  recoveredAtMs: optional(count(8.64e15)),
  hasGivenWay: optional(boolean),
  mayReturn: optional(boolean),
  hasReturned: optional(boolean),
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
