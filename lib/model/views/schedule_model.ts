/**
 * Schedules as clients, the status of the fleet and notifications see them.
 * @module
 */
import { type CheckResult, isAtMostWarning, type Severity } from "../check.ts";
import { type RepairLimits, SCHEDULE_NAME, type Timing, TOKEN } from "../schedule_codec.ts";
import { SETTINGS_FIELDS } from "../schedule_settings.ts";
import { type Same, SAME_PATH_MAX_BYTES } from "../same.ts";
import { AUTHOR } from "../sender.ts";
import type { TargetedMember } from "../target.ts";
import { embedReason } from "../private_span.ts";
import {
  boolean,
  checked,
  count,
  type Decoded,
  list,
  oneOf,
  optional,
  record,
  row,
  text,
  trailing,
  type Values,
} from "../../base/msgpack_codec.ts";
import { admin, open, type Visibility } from "../visibility.ts";
import {
  CHECK_NAME_MAX_BYTES,
  CHECK_TYPE_MAX_BYTES,
  DESCRIPTION_MAX_BYTES,
  PATH_MAX_BYTES,
  TITLE_MAX_BYTES,
} from "../../base/limits.ts";
import { FREE_TEXT, NODE_NAME } from "../value_codecs.ts";

export type { RepairLimits, Timing };

/** The file that a schedule was last deployed from. */
export type ScheduleOrigin = Decoded<typeof ORIGIN>;
/** An origin in an entry and in replies. */
export const ORIGIN = record({
  /** As in the schedule's entry. */
  removals: open(count()),
  path: open(text({ max: PATH_MAX_BYTES })),
  /** The `name` of its fleet file. */
  fleet: open(optional(SCHEDULE_NAME)),
  /** The names of the variables that it was given. */
  variables: open(list(text({ max: PATH_MAX_BYTES }))),
  /** Those that came from `-var`, if any. Their values are in the definition, unless an earlier release wrote it. */
  overridden: open(optional(list(text({ max: PATH_MAX_BYTES })))),
  /** `fleet` or `role`; absent in older records. */
  kind: open(optional(text({ max: 16 }))),
  /** Set for a fleet file that found the schedules of another one under its path: its first schedule at that time. */
  lineage: open(optional(SCHEDULE_NAME)),
});

/** Pausing and resuming keep the version; `add` makes a new one. */
export type ScheduleVersion = Values<typeof VERSION_FIELDS>;
/** A version is a map in a schedule's reply, and a row in the state of a run. */
export const VERSION_FIELDS = {
  counter: open(count()),
  /** Distinguishes concurrent versions that have the same counter. */
  hash: admin(TOKEN, "digest"),
  /**
   * Set while a deployment derives this version from the entry: the version of its stage, one that members keep
   * from an earlier stage, or the committed one. Each also has a hash of its own.
   */
  phase: open(trailing(oneOf(["staged", "kept", "committed"]))),
};

/** For decoders: a version with its phase. Up to 0.14.0, only the end of the hash says it. */
export function withPhase(version: ScheduleVersion): ScheduleVersion {
  const ends = [["++", "kept"], ["+", "staged"], ["=", "committed"]] as const;
  const phase = version.phase ?? ends.find(([end]) => version.hash.endsWith(end))?.[1];
  return phase ? { ...version, phase } : version;
}

/** One check of a schedule, in short. */
export type ScheduledCheck = Decoded<typeof SCHEDULED_CHECK>;
const SCHEDULED_CHECK = row({
  name: open(text({ min: 1, max: CHECK_NAME_MAX_BYTES })),
  type: open(text({ min: 1, max: CHECK_TYPE_MAX_BYTES })),
  title: open(optional(text({ max: TITLE_MAX_BYTES }))),
  severity: open(oneOf<Severity>(["warning", "critical"])),
  hasAction: open(boolean),
  description: open(optional(text({ max: DESCRIPTION_MAX_BYTES }))),
  /** Present if it is compared across members. */
  same: optional(row<Same, Visibility>({
    tag: open(optional(text({ max: CHECK_NAME_MAX_BYTES }))),
    path: open(optional(text({ max: SAME_PATH_MAX_BYTES }))),
  })),
  /** Set if its failures name parts, such as disks. */
  hasParts: open(trailing(boolean)),
});

const SCHEDULED_CHECKS = list(SCHEDULED_CHECK);

/** The checks of a version, and the members that run them. */
export type AssignedChecks = Decoded<typeof ASSIGNED_CHECKS>;
const ASSIGNED_CHECKS = record({
  nodes: open(list(NODE_NAME)),
  checks: SCHEDULED_CHECKS,
});

/** The new version of a roll-out. */
export type ScheduleStage = Decoded<typeof SCHEDULE_STAGE>;
const SCHEDULE_STAGE = record({
  nodes: open(list(NODE_NAME)),
  checks: SCHEDULED_CHECKS,
  /** The earlier fixes that some of its members keep until their turn. */
  kept: optional(list(ASSIGNED_CHECKS)),
});

/** Why a deployment needs an operator, and the members that it concerns. */
export type DeploymentWarning = Decoded<typeof DEPLOYMENT_WARNING>;
const DEPLOYMENT_WARNING = record({
  nodes: open(list(NODE_NAME)),
  reason: admin(text({ max: 4 * PATH_MAX_BYTES }), "file_content"),
});

/** A schedule as one node knows it. `brakes.arbiters` lists the current voters. */
export type ScheduleInfo = Decoded<typeof SCHEDULE_INFO>;
/** A schedule's settings and state, and the names of its checks. */
export const SCHEDULE_INFO = record({
  ...SETTINGS_FIELDS,
  name: open(SCHEDULE_NAME),
  version: checked(record(VERSION_FIELDS), withPhase),
  /** The node through which this version was added. */
  writer: open(NODE_NAME),
  /** The name of the trusted key that signed it. */
  signer: open(optional(FREE_TEXT)),
  /** Absent in older entries. */
  author: optional(AUTHOR),
  /** Who last paused, resumed or ran it. */
  controlAuthor: optional(AUTHOR),
  checks: SCHEDULED_CHECKS,
  /** A new version that only some members run so far. */
  stage: optional(SCHEDULE_STAGE),
  origin: optional(ORIGIN),
  deployWarning: optional(DEPLOYMENT_WARNING),
  paused: open(boolean),
  /** The members whose failed repairs have halted all repairs; absent if they are not halted. */
  haltedBy: open(optional(list(NODE_NAME))),
  /** Whether an operator chose the voters, so that they are not replaced automatically. */
  arbitersNamed: open(optional(boolean)),
  /** The voters that are down or have lost their state. Absent if there are none. */
  missingArbiters: open(optional(list(NODE_NAME))),
  /**
   * In Unix milliseconds, by this node's clock. Absent if the schedule is paused. Also absent if it does not
   * target this node, except for a job.
   */
  nextRunAtMs: open(optional(count())),
  /** Whether this node has booted and not run it since. */
  awaitsRun: open(optional(boolean)),
  /** Whether a rollback has restored this version. */
  isRollback: open(optional(boolean)),
  /** Whether the cluster has no receiver at all. The fields `unmatched…` are absent then. */
  lacksReceiver: open(optional(boolean)),
  /** Whether no receiver matches any part of the schedule. The next two fields are absent then. */
  unmatched: open(optional(boolean)),
  /** The checks that no receiver matches on any member. */
  unmatchedChecks: open(optional(list(FREE_TEXT))),
  /** The members on which no receiver matches some check that is matched elsewhere. */
  unmatchedNodes: open(optional(list(NODE_NAME))),
});

/** The parts of a schedule that no receiver matches. The API adds these fields. */
export type UnmatchedAlerts = Pick<
  ScheduleInfo,
  "lacksReceiver" | "unmatched" | "unmatchedChecks" | "unmatchedNodes"
>;

/** The outcome of a deployment, for a notification. */
export interface DeploymentEnd {
  readonly atMs: number;
  /** Its first canary. */
  readonly node: string;
  readonly reason: string;
  /** Present if it has failed: the words with which its notification begins. */
  readonly headline?: string | undefined;
  /** The part of `reason` that a shortened notification keeps. */
  readonly brief: string;
  /** Whether it has succeeded, and has left nothing to do. */
  readonly isRoutine: boolean;
  /** As in `CheckResult`. */
  readonly errorLine?: string | undefined;
}

/**
 * The version that members in a stage report in their runs. Its hash differs, so that no release confuses it
 * with the old version. `keptIndex` selects one of the stage's `kept` versions.
 */
export function stagedVersion({ counter, hash }: ScheduleVersion, keptIndex = -1): ScheduleVersion {
  return {
    counter,
    hash: hash + "+".repeat(keptIndex + 2),
    phase: keptIndex < 0 ? "staged" : "kept",
  };
}

/** The index of the `kept` version that a member runs; -1 if there is none. */
export function findKeptIndex(
  { kept = [] }: { readonly kept?: readonly Pick<AssignedChecks, "nodes">[] | undefined },
  node: string,
): number {
  return kept.findIndex(({ nodes }) => nodes.includes(node));
}

/** The version that all members run from the commit of a stage until the entry that follows it. */
export function committedVersion({ counter, hash }: ScheduleVersion): ScheduleVersion {
  return { counter, hash: `${hash}=`, phase: "committed" };
}

/** Whether a version is a `committedVersion`. */
export function isCommittedVersion({ phase }: ScheduleVersion): boolean {
  return phase === "committed";
}

/** Whether a run was of a version that was being rolled out. */
export function isStagedVersion({ phase }: ScheduleVersion): boolean {
  return phase === "staged" || phase === "kept";
}

/** A schedule with the version and the checks that a member runs. */
export function scheduleOn(info: ScheduleInfo, node: string): ScheduleInfo {
  return info.stage?.nodes.includes(node) ? staged(info, findKeptIndex(info.stage, node)) : info;
}

/**
 * The schedule as it is in a given version. Undefined if that version is neither current nor being rolled
 * out.
 */
export function scheduleOfVersion(
  info: ScheduleInfo | undefined,
  { hash }: ScheduleVersion,
): ScheduleInfo | undefined {
  if (info?.version.hash === hash) return info;
  if (info?.stage === undefined) return undefined;
  const index = [-1, ...info.stage.kept?.keys() ?? []]
    .find((each) => stagedVersion(info.version, each).hash === hash);
  return index === undefined ? undefined : staged(info, index);
}

function staged({ stage, ...info }: ScheduleInfo, keptIndex: number): ScheduleInfo {
  const { checks } = stage!.kept?.[keptIndex] ?? stage!;
  return { ...info, version: stagedVersion(info.version, keptIndex), checks };
}

/**
 * The checks that any member runs: the checks of the current version, plus the new checks of a version that
 * is being rolled out.
 */
export function allChecks({ checks, stage }: ScheduleInfo): readonly ScheduledCheck[] {
  if (stage === undefined) return checks;
  const all = [checks, stage.checks, ...stage.kept?.map((each) => each.checks) ?? []].flat();
  return Array.from(Map.groupBy(all, ({ name }) => name).values(), ([first]) => first!);
}

/**
 * Whether a check counts log lines. Log lines are events, so such a check never flaps, and each new line is
 * notified.
 */
export function countsLines(check: { readonly type: string } | undefined): boolean {
  return check?.type === "log";
}

/** Whether a schedule's voters have no quorum, so that no member can get a lease. */
export function lacksMajority({ brakes: limits, missingArbiters = [] }: ScheduleInfo): boolean {
  return missingArbiters.length > 0 && 2 * missingArbiters.length >= limits.arbiters.length;
}

const CHECKS_BY_NAME = new WeakMap<object, ReadonlyMap<string, ScheduledCheck>>();

/** A check of one of the schedules; after the first call, in constant time. */
export function checkOf(
  schedules: readonly ScheduleInfo[],
  schedule: string | undefined,
  check: string | undefined,
): ScheduledCheck | undefined {
  const info = schedules.find(({ name }) => name === schedule);
  if (info === undefined || check === undefined) return undefined;
  const { checks } = info;
  const byName = CHECKS_BY_NAME.get(checks) ??
    new Map(allChecks(info).map((each) => [each.name, each]));
  CHECKS_BY_NAME.set(checks, byName);
  return byName.get(check);
}

/**
 * Describes the first result that makes a member unhealthy, or returns undefined if it is healthy. Warnings
 * do not count. Neither do checks with the severity `warning`, even if their outcome is `error`. `isExempt`
 * is as in `ScheduleView`.
 */
export function healthProblem(
  results: Iterable<CheckResult>,
  checks: readonly { readonly name: string; readonly severity?: Severity }[],
  isExempt: (check: string) => boolean = () => false,
): string | undefined {
  const counted = Iterator.from(results).filter(({ check }) => !isExempt(check));
  const bad = findUnhealthy(counted, checks);
  return bad && `${bad.check}: ${embedReason(bad.outcome)}`;
}

/** The result that `healthProblem` describes. */
export function findUnhealthy(
  results: Iterable<CheckResult>,
  checks: readonly { readonly name: string; readonly severity?: Severity }[],
): CheckResult | undefined {
  const minor = new Set(
    checks.filter((each) => each.severity === "warning").map(({ name }) => name),
  );
  return Iterator.from(results).find(({ check, outcome }) =>
    !isAtMostWarning(outcome) && !minor.has(check)
  );
}

/** Why the action of a failing check was not started. */
export const HOLD_REASONS = [
  "silence",
  "no_lease",
  "back_off",
  "max_repairs",
  "halted",
  "not_synced",
] as const;

/** One of `HOLD_REASONS`. */
export type HoldReason = typeof HOLD_REASONS[number];

/** A repair that a run did not start. The check's result has a `refused` action that explains it. */
export interface HeldRepair {
  readonly check: string;
  /**
   * `booting`, `postponed` and `upgrade` are never sent to other nodes. `postponed` means that a job waits for
   * another change.
   */
  readonly why: HoldReason | "booting" | "postponed" | "upgrade";
  /** Whether the member cannot be drained, because no other server is healthy or is about to be. */
  readonly isLastServer?: boolean | undefined;
}

/** A run of a schedule on this node has results. If its repairs are slow, they follow in further events. */
export interface ScheduleRan {
  readonly type: "schedule_ran";
  readonly schedule: string;
  readonly version: ScheduleVersion;
  /** Its start, in Unix milliseconds. */
  readonly atMs: number;
  readonly durationMs: number;
  /** One for each check, in their order. */
  readonly results: readonly CheckResult[];
  readonly held: readonly HeldRepair[];
  /** The checks that wait for a repair or the boot to finish. Their results do not count as a run. */
  readonly pending?: ReadonlySet<string>;
  /**
   * Other checks whose results do not count as a run, and so start no alert. These are new checks whose
   * repair is only queued, and all checks of a failed change except the first.
   */
  readonly uncounted?: ReadonlySet<string>;
  /** For a job: the checks whose repairs are running or queued, and the checks that depend on them. */
  readonly due?: ReadonlySet<string>;
  /** As `due`, in the stage of a deployment. */
  readonly deploying?: ReadonlySet<string>;
  /** The checks whose results were already published in an earlier event. */
  readonly repeated?: ReadonlySet<string>;
  /** For each check that waited for the repair of a dependency: the Unix time at which the wait ended. */
  readonly resumedAtMs?: ReadonlyMap<string, number>;
  /**
   * Set if newer results will follow: a check is pending, or a repair during a stage may have made the
   * results outdated.
   */
  readonly provisional?: boolean;
  /** Set if a failing check has run without its repair, which another run is going to make. */
  readonly awaitsRepair?: boolean;
}

/** Some checks of a schedule have run for a deployment. Their results do not count as a run. */
export interface ScheduleProbed
  extends Pick<ScheduleRan, "schedule" | "version" | "atMs" | "results"> {
  /** By check that the deployment had broken: the number of scheduled runs since the deployment began. */
  readonly disturbedRuns: ReadonlyMap<string, number>;
}

/**
 * An action starts (`result` is what the check found), or has ended and was rechecked. After a crash,
 * the next session publishes the end.
 */
export interface RepairEvent {
  readonly type: "repair_started" | "repair_ended";
  readonly schedule: string;
  readonly check: string;
  readonly result: CheckResult;
  /** At its start: whether the member is in the stage of a deployment. */
  readonly isDeployed?: boolean | undefined;
  /** At its end: the short id of the deployment that has asked for the repair. */
  readonly deployment?: string | undefined;
}

/** An edit of a schedule that was made through this node was overridden by a concurrent edit. */
export interface EditLost {
  readonly type: "edit_lost";
  readonly schedule: string;
  readonly reason: string;
}

/** What schedules publish. `schedules_changed`: `list` or `applies` may answer differently. */
export type ScheduleEvent = ScheduleRan | RepairEvent | EditLost | {
  readonly type: "schedules_changed";
};

/** The last run of a schedule on this node, if another version of the daemon has made it. */
export interface RunBeforeUpgrade {
  readonly schedule: string;
  readonly version: ScheduleVersion;
  readonly results: readonly CheckResult[];
  /** The checks that have corrected drift in the time that the history covers. */
  readonly drifting: ReadonlySet<string>;
}

/** Read access to the schedules that a node knows. */
export interface ScheduleView {
  /** In the order of their names. */
  list(): ScheduleInfo[];
  /** Whether a schedule exists and its target names a member; it may be paused. */
  applies(name: string, member: TargetedMember): boolean;
  /**
   * How old a member's last run may be before the member is overdue. Returns `Infinity` if the schedule is
   * paused or unknown. For a cron schedule, the result depends on the current time. `lastRunMs` is the
   * duration of the last run.
   */
  overdueAfterMs(name: string, lastRunMs?: number): number;
  /**
   * Whether an `-every` schedule should have run again on this node since the run that began at `atMs`. Cron
   * schedules do not need this test, because they are overdue as soon as they miss one run.
   */
  hasMissedRun(name: string, atMs: number): boolean;
  /**
   * Whether a check's failure leaves this node healthy, because it is accepted or is only a pending change.
   */
  isExempt(name: string, check: string): boolean;
  /**
   * Whether this node was healthy according to its last results, even if a rollback has since discarded them.
   */
  wasHealthy(name: string): boolean;
  /** Whether a run of a job or a cron schedule was due on this node, and has not happened. */
  isRunMissed(name: string): boolean;
  /** Whether the schedule's `alertAfter` is the default, and was not set by an operator. */
  hasDefaultAlertAfter(name: string): boolean;
  /** The Unix time at which the run of a job began on this node; undefined if none is under way. */
  findJobStartMs(name: string): number | undefined;
}
