/**
 * The types `Task`, which is one check in the pipeline, and `RunnerParts`, which all tasks of a node share.
 * @module
 */
import type { StartPhase } from "../../model/start_phase.ts";
import type { BoundedMap } from "../../base/bounded_map.ts";
import { HostError } from "../../base/errors.ts";
import type { CheckType } from "../check_type.ts";
import type { ArtifactAccess } from "../artifact_access.ts";
import { isChangingCommand } from "../effects.ts";
import { digestFields } from "../fields/digest.ts";
import type { Probe, Prober, ProberOptions } from "../probe.ts";
import { sha256Of } from "../probes/command_input.ts";
import type { DockerSession } from "../probes/docker/session.ts";
import { findType } from "../registry.ts";
import type { Projection } from "../repairs/projection.ts";
import type { Operation } from "../repairs/repair.ts";
import type { Revealed, Secrets } from "../secrets/secrets.ts";
import type { Slots } from "../slots.ts";
import type { Witnesses } from "../witnesses/witnesses.ts";
import {
  type Check,
  type CheckResult,
  type Failure,
  isFailure,
  isSettled,
} from "../../model/check.ts";
import type { TargetedMember } from "../../model/target.ts";
import type { DetachedActions, ReadSecrets } from "../../base/platform/host.ts";
import {
  findPurgeScope,
  listPathManagers,
  listScheduledPaths,
  type PurgeAccess,
} from "../purge_scope.ts";
import type { Records } from "../../base/platform/records.ts";
import type { WrittenFile } from "../../base/platform/writer.ts";
import type { ActionPolicy } from "./authorize.ts";
import type { UnendedChanges, UnendedChangesOptions } from "./change/changes.ts";
import type { RecordedService } from "./change/states.ts";
import type { Units } from "./change/units.ts";
import type { RepairPlan } from "../repairs/repair.ts";
import type { CheckMemories } from "./check_memories.ts";
import type { KnownFailures } from "./known_failures.ts";
import type { TaskLocks } from "./locks.ts";
import type { DetachedRunner } from "./actions/detached.ts";
import type { ListMembers } from "./file_templates.ts";
import type { Owed } from "./actions/owed.ts";
import type { PathMarks } from "./path_marks.ts";
import type { PrivateLog } from "./private_log.ts";
import type { RunRedactor } from "./redaction.ts";
import type { ReplacedFiles } from "./replaced_files.ts";
import { findRequiredPackages } from "./required_packages.ts";
import type { CallShare } from "./shared_calls.ts";
import type { Run, RunContext } from "./types.ts";
import type { PathHistory } from "../path_history.ts";
import { findManagedPath } from "../repairs/traits.ts";
import type { Originals } from "./originals.ts";

/** Asks other members to open a connection to this one. */
export interface PeerReach {
  listAlive(): readonly string[];
  /** Never rejects. */
  connectsBack(member: string): Promise<boolean>;
}

export interface RunnerOptions extends Omit<UnendedChangesOptions, "closing" | "units" | "owed"> {
  /** Maximum number of concurrent checks over all runs, and separately of concurrent actions. At least 1. */
  readonly maxParallel: number;
  /** Runs detached actions; without it they are refused. */
  readonly detached?: DetachedActions | undefined;
  /**
   * Stores the actions that are owed after repairs. This field and the next six are absent without a daemon.
   */
  readonly owedActions?: Records;
  readonly pathOrder?: Records;
  readonly peers?: PeerReach;
  readonly memories?: CheckMemories;
  readonly replaced?: ReplacedFiles;
  readonly marks?: PathMarks;
  readonly privateLog?: PrivateLog | undefined;
  /** Reads the files of `{{secrets.NAME}}`, and never rejects. Default: there are none. */
  readonly readSecrets?: ReadSecrets | undefined;
  /** Absent without a daemon. */
  readonly listMembers?: ListMembers;
  readonly purge?: PurgeAccess;
  readonly startPhase?: StartPhase;
  readonly originals?: Originals;
  /** Default: all check types and actions are allowed. */
  readonly policy?: ActionPolicy;
  /** This node as targets see it; absent without a daemon. */
  readonly self?: () => TargetedMember;
  readonly artifacts?: ArtifactAccess | undefined;
  /** As in `ProberOptions`. */
  readonly ownPaths?: (() => readonly string[]) | undefined;
  readonly stalls?: ProberOptions["stalls"];
}

/** What all tasks of a node share. */
export interface RunnerParts extends Omit<RunnerOptions, "detached"> {
  readonly prober: Prober;
  readonly failures: KnownFailures;
  readonly witnesses: Witnesses;
  readonly secrets: Secrets;
  /** Checks have their own concurrency limit, so that hanging actions cannot delay them. */
  readonly checkSlots: Slots;
  readonly owed: Owed;
  readonly changes: UnendedChanges;
  readonly units: Units;
  readonly docker: DockerSession;
  /** By the digest of a change that has cut this member off: the members that could connect before it. */
  readonly lostPeers: BoundedMap<string, readonly string[]>;
  readonly detached: DetachedRunner;
  /** Aborts when the runner is closed. */
  readonly closing: AbortSignal;
}

/** A repair that is about to start, as its review needs it. */
export interface StartedWrite {
  readonly operations: readonly Operation[];
  /** The services that subscribe to it, as they are before the change. */
  readonly services: readonly RecordedService[];
  /** Its steps that cannot be rolled back, in words. */
  readonly lasting: readonly string[];
}

/** One check of one run. */
export interface Task {
  readonly pipeline: RunnerParts;
  readonly run:
    & RunContext
    & Pick<Run, "retain" | "beforeAction" | "onRepair" | "onUnfetched" | "limits" | "isAccepted">;
  /** The check with placeholders for its secrets. */
  readonly check: Check;
  readonly revealed: Revealed;
  /**
   * The redactor of the run. Results and audit entries are redacted automatically. Call it yourself before
   * you truncate or store a string.
   */
  readonly redactor: RunRedactor;
  /** The position of the check in its run, from 0. */
  readonly index: number;
  readonly locks: TaskLocks;
  /** Aborts if the run is cancelled or the runner is closed. */
  readonly stopping: AbortSignal;
  /** As in `ProbeContext`. */
  readonly precedesRestart?: boolean;
  readonly isBulk?: boolean;
  /** Whether needrestart must not restart any service after the action. */
  readonly leavesRestarts?: boolean;
  readonly managedPaths?: () => readonly string[];
  /** All checks of the check file, including those that are not in this run. */
  readonly allChecks?: () => readonly Check[];
  /** In a dry run: what its services would do after its repair, such as `, then reload nginx`. */
  readonly describeServiceSteps?: (plan: RepairPlan | undefined) => Promise<string>;
  /** In a dry run: whether a check that it subscribes to would be repaired. */
  followsChange?: boolean;
  /** Whether its action was started in an earlier boot. */
  readonly hasRebooted?: boolean;
  /** In a dry run: what the earlier checks would have changed. After planning, it includes this check. */
  projection?: Projection;
  /** Its part in the calls that the repairs of its run share. */
  share?: CallShare | undefined;
  /** Returns the name of a check that must be repaired before this check can be expected to pass, if any. */
  findAwaited?: () => string | undefined;
  /** Whether the check has started a command. */
  hasRunCommand?: boolean;
  /** Whether the check has found a service in the middle of its start. */
  isStarting?: boolean;
  /** As in `Examination`. */
  isDown?: boolean;
  /** What the check has passed to the environment of its action. */
  variables?: Readonly<Record<string, string>>;
  /** What the last probe has observed, as input for the plan. */
  seen?: unknown;
  /** As `listWritten` in `ProbeContext`. */
  written?: readonly WrittenFile[] | undefined;
  /** The `ReviewedWrites` of its run. */
  readonly reviews?: { announce(task: Task, started: StartedWrite): Promise<string | undefined> };
  /** Called after the review of its write, with the redacted cause if that was rolled back. Must not reject. */
  onReviewed?: (cause: string | undefined) => Promise<void> | undefined;
  /** As in `WriterOrder`. */
  retainAs?: string | undefined;
  reviewAs?: string | undefined;
}

/** The result of a check that needs its repair or its action. */
export type FailedResult = CheckResult & { readonly outcome: Failure };

/** Whether a check needs its repair or its action. */
export function hasFailed(result: CheckResult): result is FailedResult {
  return isFailure(result.outcome) && !isSettled(result.outcome);
}

/** Hashes the filled-in fields of a check, including its secrets. The hash does not reveal the secrets. */
export function hashFingerprint({ revealed }: Pick<Task, "revealed">): string {
  const { fingerprint } = revealed;
  if (fingerprint === revealed.check.fields) return digestFields(revealed.check.fields);
  return sha256Of(JSON.stringify(fingerprint));
}

/** Whether the runner was closed, and the run was not cancelled before that. */
export function isClosed({ pipeline: { closing }, stopping }: Task): boolean {
  return closing.aborted && stopping.reason === closing.reason;
}

/** Builds the prober's input for a task. The check must have no `checkProblem`. */
export function makeProbe(
  task: Task,
  slot: Probe["slot"],
  unguarded: CheckType = findType(task.check)!,
): Probe {
  const { pipeline: { self, memories, owed, boot, purge }, run, check, revealed, stopping } = task;
  const options = {
    node: self?.().name ?? "",
    batchId: run.id ?? "",
    origin: run.origin,
    memory: memories?.forCheck(run.schedule, check.name, run.isReadOnly),
    revealed,
    beforeCommand(command: string) {
      if (run.refusal !== undefined) throw new HostError(run.refusal);
      run.audit?.before({ event: "command_started", check: check.name, command });
      task.hasRunCommand = true;
    },
    onStarting: () => {
      task.isStarting = true;
    },
    onDown: () => {
      task.isDown = true;
    },
    precedesRestart: task.precedesRestart,
    isBulk: task.isBulk,
    managedPaths: task.managedPaths,
    scheduledPaths: purge &&
      (() => listScheduledPaths(run.schedule ?? check.previews, purge)),
    hasRebooted: boot?.id === undefined ? undefined : !!task.hasRebooted,
    findPurgeScope: purge && (() => findPurgeScope(check, task.allChecks?.() ?? [], purge)),
    findRequiredPackages: purge && self && (() => findRequiredPackages(purge, self())),
    findPathHistory: purge && ((schedule: string) => findPathHistory(task, schedule, purge)),
    passToAction: (variables: Task["variables"]) => {
      task.variables = variables;
    },
    keepSeen: (seen: unknown) => {
      task.seen = seen;
    },
    listWritten: () => task.written ?? [],
  };
  const type = owed.guard(check, unguarded);
  // A failure is confirmed only if it can cause a repair or an alert.
  const mayRepeat = (check.action ?? run.schedule) !== undefined && !isChangingCommand(check);
  return { check, type, stopping, slot, options, mayRepeat };
}

function findPathHistory(task: Task, name: string, access: PurgeAccess): PathHistory {
  const { path } = findManagedPath(task.check)!;
  return {
    takeovers: task.pipeline.originals?.list(name, path) ?? [],
    listManagers: () => listPathManagers(path, { name, checks: task.allChecks?.() ?? [] }, access),
  };
}
