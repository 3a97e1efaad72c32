/**
 * The types of a run, which is a set of checks that a node executes together, and of its journal and audit
 * log.
 * @module
 */
import type { ActionObstacle, Check, CheckResult, Outcome } from "../../model/check.ts";
import type { OriginView } from "../check_type.ts";
import type { NamedVersion } from "../../model/secret_versions.ts";
import type { RecordedService } from "./change/states.ts";
import type { Gate } from "./gate.ts";
import type { SpannedReason } from "../../model/private_span.ts";
import type { ProbeUrgency } from "./known_failures.ts";

/** What the audit log records of one check of a run. */
export type RunAuditEntry =
  & {
    readonly check: string;
    /** The complete shell command. */
    readonly command: string;
  }
  & (
    | { readonly event: "action_started" | "command_started" }
    | {
      readonly event: "action_ended" | "action_refused" | "recheck_ended";
      /**
       * For an action: `exit 0`, `signal SIGKILL`, `timed out`, `aborted`, or why it was refused. For a
       * recheck: `repaired`, or `fail` or `error` with the reason.
       */
      readonly outcome: string;
    }
  );

/** The audit log of one run. */
export interface RunAudit {
  /** Records what is about to start. Raises `HostError` if it cannot: the command must not start. */
  before(entry: RunAuditEntry): void;
  /** Records what has happened. A failure is logged. */
  after(entry: RunAuditEntry): void;
}

declare const REDACTED: unique symbol;

/** A result that may be stored and sent. Only `redaction.ts` creates one, so raw output cannot take its place. */
export type RedactedResult = CheckResult & { readonly [REDACTED]: true };

/** The durable record of one run, from which the node reports after a crash. */
export interface RunJournal {
  /**
   * Records that the action of a check starts, with what the check found. Resolves when the record
   * is durable; if it rejects, the action is refused.
   */
  actionStarting(check: Check, found: RedactedResult): Promise<void>;
  /**
   * Records that a command of `gcheck run`, or a `copy`, starts. Resolves when the record is durable, or with the
   * reason why it is not. Absent for a schedule.
   */
  commandStarting?(check: Check): Promise<string | undefined>;
  /** Records the result to report if the node goes down now. Replaces the check's earlier result. */
  keep(result: RedactedResult): void;
  /**
   * Records the end of an attached action, so that the next session can run its check again. Absent if the
   * journal does not outlive the session.
   */
  actionEnded?(check: Check, acted: RedactedResult): void;
  /**
   * Whether a stop of the daemon leaves an unrepaired check to the next session, even if its action failed.
   */
  readonly resumesAll?: boolean;
}

/** What a check has found before any repair. */
export interface Examination {
  readonly outcome: Outcome;
  /** Whether a service, a container or a process that must run does not. */
  readonly isDown?: boolean | undefined;
  /** The state that its probe has kept. */
  readonly seen?: unknown;
  /** Returns the hash of the check's filled-in form. */
  readonly fingerprint?: () => string;
}

/** The circumstances of a run. `local-check` needs none of them. */
export interface RunContext extends ProbeUrgency {
  /** `GOSSIPCHECK_BATCH` of the commands, and part of the ids of the actions. */
  readonly id?: string;
  /** The name of its schedule; absent for a batch. */
  readonly schedule?: string;
  /** The version number of that schedule, in a run that may repair. */
  readonly version?: number;
  /** The node that sent the checks, if one did. */
  readonly origin?: OriginView;
  /** When the checks were sent, in Unix milliseconds. Files that they write get this modification time. */
  readonly sentAtMs?: number | undefined;
  /** For a schedule: the versions of the secrets that it was sent with. */
  readonly secretVersions?: readonly NamedVersion[] | undefined;
  /** For a batch: its rank. If two batches write the same path, the higher rank wins. */
  readonly rank?: number;
  /** For a batch: when it was sent, by this node's monotonic clock. */
  readonly sentAtLocalMs?: number;
  /** Set if checks read their memories without changing them, so that a `log` check consumes no lines. */
  readonly isReadOnly?: boolean;
  /** Whether a check whose witness is verified passes without its first probe. */
  readonly usesWitnesses?: boolean;
  /** Whether a dry run shows the lines that would change in files. */
  readonly showsFiles?: boolean | undefined;
  /** Whether the repair of a check is part of a rollback to an earlier version of its schedule. */
  isRollback?(check: string): boolean;
  /** All checks of the same file, if the run has only some of them. */
  allChecks?(): readonly Check[];
  /** Why no action and no command of a check may start in this run, whatever the policy allows. */
  readonly refusal?: string | undefined;
  readonly audit?: RunAudit;
  readonly journal?: RunJournal;
  /**
   * If it aborts, checks that have not started are `skipped`, and running actions are killed with
   * their children and `aborted`. Its reason, if a string, is the reason in the results.
   */
  readonly signal?: AbortSignal;
  /** For a batch: is told of each wait for another run, and is passed before each change. */
  readonly gate?: Pick<Gate, "enter" | "takeSlot" | "pass" | "noteDownload">;
  /**
   * For a batch: called before each change, and before each command that must not run twice. The result resolves
   * with a reason if that step must not start.
   */
  readonly begin?: (() => Promise<string | undefined> | undefined) | undefined;
  /**
   * Called with what a check waits for on this host, such as `the change "a" of batch 01JG`, and with
   * `undefined` after the wait. `found` is the result to report if the check stopped waiting now.
   */
  onWait?(check: Check, what: string | undefined, found: RedactedResult): void;
  /** Called with the first outcome of a check, before anything is decided from it. It is not redacted. */
  onExamined?(check: string, found: Examination): void;
  /** Called with the result of a repair that systemd or apt may still reject. Its dependents run meanwhile. */
  onProvisional?(result: RedactedResult): void;
  /** Called with each result as soon as it is final. */
  onResult?(result: RedactedResult): void;
}

/** The change of a service and the checks that it subscribes to. */
export interface ChangeSubject {
  /** The name of the first service's check, which identifies the group. */
  readonly service: string;
  /** The names of the group's checks, and of the checks that depend on them. */
  readonly checks: readonly string[];
  /**
   * `differing`: the checks that the change would repair. `leftOut`: failing checks that a silence blocks.
   */
  readonly differing: readonly string[];
  readonly leftOut: readonly string[];
  /** A digest of the fingerprints of all `checks`. */
  digest(): string;
  /** Whether the last change of these files on this host had the same content, and was verified. */
  isVerified(): boolean;
}

/** What has caused the failure of a change. */
export type ChangeFault =
  /** The failure says nothing about the change. Examples are a full disk and a network partition. */
  | { readonly of: "host" }
  /** A `validate` command has refused the files, so no service has read them. */
  | { readonly of: "validate" }
  | {
    readonly of: "change";
    /** The check that caused the rollback, if that check can pass with the old files. */
    readonly check?: string | undefined;
    /** Set if that check has failed after the rollback too. */
    readonly isInconclusive?: boolean;
    /** In place of `check`, if it failed before the change too. It may need the new files, as for a new port. */
    readonly newCheck?: string | undefined;
  };

/** When a blocked change is tried again, by the result of `check` with the old files. */
export interface BlockRetry {
  readonly check: string;
  readonly ifFails: boolean;
  readonly ifPasses: boolean;
}

/** Why a change must not be tried now. */
export interface ChangeBlock {
  /** What has failed, and on which member. */
  readonly cause: SpannedReason;
  /** The reason for users, which says how the block ends. */
  readonly reason: string;
  /** Set if the change was not rolled back, because its service crashed only after the verification. */
  readonly isLate?: boolean | undefined;
  readonly retry?: BlockRetry | undefined;
}

/** A change that has passed. */
export interface ChangeSuccess {
  /** For reasons: `the change of "conf"`. */
  readonly name: string;
  /** The units that the change has restarted, and that were stable before. */
  readonly stable: readonly string[];
  /** The checks whose repairs and actions have run. A check that only lacked its restart is not among them. */
  readonly repaired: readonly string[];
  /** Whether this was the retry of a blocked change. */
  readonly isRetry: boolean;
}

/** The hooks by which a schedule limits and blocks the changes of services. The promises never reject. */
export interface ChangeLimits {
  /** Identifies the version of the schedule that this run belongs to. */
  version(): string;
  /** To be called for each check of the run before it starts, with a hash of its filled-in form. */
  noteFingerprint(check: string, hash: () => string): void;
  /**
   * Records that a check has run against files that may still be rolled back. If it passes, that does not end
   * its status as a new check.
   */
  noteTentative(check: string): void;
  /** Whether a check has ever passed on this node. */
  hasPassed(check: string): boolean;
  /** Whether a check was added or changed since it was last decided on this node. */
  isNew(check: string): boolean;
  /** Whether the operator expects the change to make a check fail (`deploy -ignore`). */
  isIgnored(check: string): boolean;
  /** Whether the last repair of a check has not helped. */
  hasFailedRepair(check: string): boolean;
  /** Returns the reason if a silence blocks the repair of a check. */
  findSilence(check: string): ActionObstacle | undefined;
  /**
   * Call this in each run. Ends the blocks that no longer apply, and returns the cause if the change has had
   * a late failure on this member.
   */
  review(change: ChangeSubject): string | undefined;
  /**
   * Call this once the lease is granted. Fetches a block that this member has missed, as during a partition.
   */
  refresh(change: ChangeSubject): Promise<void>;
  findBlock(change: ChangeSubject): ChangeBlock | undefined;
  /** Whether the present version gets an attempt of its own, although the same change has failed under `version`. */
  mayTryAgain(change: ChangeSubject, version: string | undefined): boolean;
  /** To be called with the checks whose repairs wait for the end of a block or of a rollback. */
  noteBlocked(checks: readonly string[]): void;
  /**
   * Call this before the other repair limits are asked. `retried` is the block if this attempt is its retry.
   */
  attempting(change: ChangeSubject, retried: ChangeBlock | undefined): void;
  /** To be called if the host prevents the retry of a blocked change, as with a missing disk. */
  noteHostFault(change: ChangeSubject): void;
  /** Forgets such a fault, and returns whether there was one. */
  clearHostFault(change: ChangeSubject): boolean;
  /** Lets the repair of a check run now, although the last one did not help. */
  endBackOff(check: string): void;
  succeeded(change: ChangeSubject, success: ChangeSuccess): Promise<void>;
  /** To be called when a rollback begins, before the fault is known. `check` is as in `BlockRetry`. */
  failing(
    change: ChangeSubject,
    failure: { readonly cause: string; readonly check: string },
  ): Promise<void>;
  failed(
    change: ChangeSubject,
    failure: { readonly cause: string; readonly fault: ChangeFault },
  ): Promise<void>;
}

/** A repair that is about to start. Its strings are redacted. */
export interface StartingRepair {
  readonly check: Check;
  /** Its operations on files, and those that cannot be rolled back, in words. */
  readonly writes: readonly string[];
  readonly lasting: readonly string[];
  readonly changesUnits: boolean;
  /** The services that subscribe to the check, as they are before the change. */
  readonly services: readonly RecordedService[];
  /** The folder in which the member has just saved the file, if no schedule had managed it. */
  readonly originalsFolder?: string | undefined;
  /** The time under which the history has the files that it replaces. */
  readonly recordedAtMs?: number | undefined;
  /** Set if the change of a service announces the repair again, just before its action. */
  readonly startsAction?: boolean;
  /** Set if the repair is announced again because `validate` has refused its file, so that its action has not run. */
  readonly isRefused?: boolean;
}

/** Checks to run together. */
export interface Run extends RunContext {
  readonly checks: readonly Check[];
  /**
   * - `probe` ignores actions.
   * - `dry_run` puts into each result the action that would run, or why this node refuses it.
   * - `repair` runs the actions of the checks that fail.
   */
  readonly mode: "probe" | "dry_run" | "repair";
  /** The results of an earlier session. Their checks do not run again. */
  readonly decided?: readonly CheckResult[];
  /** Whether an operator has accepted the failure of a check, so that its dependents run anyway. */
  isAccepted?(check: string): boolean;
  /** Called with the failed result of a check whose action is going to run, before it waits for its locks. */
  onRepair?(found: CheckResult): void;
  /** Called if a repair does not start because its artifact cannot be fetched. */
  onUnfetched?(check: Check): void;
  readonly limits?: ChangeLimits;
  /**
   * Called just before each repair. Resolves with the id under which its old files are retained, if they are.
   * If it rejects, the repair does not start.
   */
  readonly retain?: ((repair: StartingRepair) => Promise<string | undefined>) | undefined;
  /**
   * Called just before an action starts, or before a `copy` changes a file. If it resolves with a reason, the
   * action is `refused` with that reason, and is not audited. Must not reject.
   */
  beforeAction?(check: Check): Promise<ActionObstacle | undefined>;
}
