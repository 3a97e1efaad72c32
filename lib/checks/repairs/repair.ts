/**
 * Defines repairs: what `repair: true` runs before a check's action. A repair reads the host's state, and
 * turns it into a _plan_, which is a list of operations. A dry run prints their descriptions, and
 * `lib/checks/runner/actions/acting.ts` runs them like any action.
 *
 * Invariants:
 * - `probe` changes nothing, and `plan` does no I/O. A dry run and a real run use the same two functions.
 * - If the plan shows that a repair would do harm, `RepairRefusal` is raised before any operation runs. Only
 *   steps that revoke access still run (`revokeFirst`). The package manager's resolver and a file's
 *   `validate` command can refuse later, while their operation runs.
 * - Scripts are fixed texts. A check's values reach them only as quoted arguments or on stdin.
 * - Operations run in order, and the first failure ends the repair.
 * - `lines` depends only on the check's fields. Policies match these lines, so their form must not change.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { CheckResult } from "../../model/check.ts";
import type { StampedBytes } from "../../model/file_stamp.ts";
import type { FileOperation } from "../writer/operations.ts";
import type { FieldProblem, FieldValues, ProbeContext, ProbeOutcome } from "../probe_context.ts";
import type { Workload } from "../probes/workloads/workload.ts";
import type { ProjectSpec } from "../probes/compose/spec.ts";
import type { ArtifactPull } from "../artifact_access.ts";

/**
 * The placeholder action of a check that has `repair: true` but no `action`. It is needed because a check
 * without an action never changes anything.
 */
export const NO_COMMAND = ":";

/**
 * An effect of an operation. `removal` means that a path is absent. `tree` means a directory or a link below
 * which any path may exist.
 */
export interface Provision {
  readonly kind: "path" | "file" | "tree" | "removal" | "user" | "group" | "unit";
  readonly name: string;
}

/** Something that an operation needs, and that the host does not have yet. */
export interface Prerequisite extends Provision {
  /** Why the repair is refused if nothing before it provides that. */
  readonly refusal: string;
}

/** Runs a program. `packages` is a call of the package manager, after which anything may exist. */
export interface ProgramOperation {
  readonly kind: "run" | "packages";
  /** The program and its arguments; with `script`, only the arguments. They are quoted, never joined. */
  readonly command: readonly string[];
  /** A fixed text for `/bin/sh`, without any value of the check, and its name in the audit log. */
  readonly script?: { readonly name: string; readonly text: string };
  /** A line for the program's stdin. It appears in no command line, and not in the audit log. */
  readonly input?: string;
  /** A description of the earlier steps. If this step fails, its last line of output begins with that. */
  readonly doneBefore?: string;
  /**
   * Further arguments. If this is its plan's only operation, it can be merged with the calls of other checks.
   */
  readonly operands?: readonly string[];
}

/** One change of the host. */
export type Operation = (FileOperation | ProgramOperation) & {
  /** What it does, to follow the word "would": `install nginx 1.22`. Absent if it only prepares the next. */
  readonly words?: string;
  /** The description in the past tense: `installed nginx 1.22`. Absent if the operation prints its own. */
  readonly done?: string;
  /** The mode and the owner that a write sets, for `-dry-run -diff`: `would change: mode 644 to 600`. */
  readonly preview?: string;
  /**
   * What the operation needs and the host lacks. A file operation's directory, owner and group are implied.
   */
  readonly lacks?: readonly Prerequisite[];
  /** What the operation creates. A file operation's own path is implied. */
  readonly provides?: readonly Provision[];
  /**
   * For a directory: the first few paths that are overwritten or removed, for the record of replaced files.
   */
  readonly replaces?: readonly string[];
  /** For a write: the old content, so that the record of replaced files need not read it again. */
  readonly present?: StampedBytes;
  /** Set if it changes nothing that a service reads, as the hold of a package. No subscriber restarts for it. */
  readonly needsNoRestart?: boolean;
  /** The chunks that must be in the cache. They are fetched before the member is drained. */
  readonly pulls?: ArtifactPull;
};

/** An active socket that gets other addresses. */
export interface MovedSocket {
  readonly socket: string;
  /** The running service that has taken over its old addresses. */
  readonly service: string | undefined;
}

/** What a repair would do now. */
export interface RepairPlan {
  /** They run in order until one fails. If there are none, the action runs only if it is still pending. */
  readonly operations: readonly Operation[];
  /** The leading operations that revoke access. They run even if the others lack a prerequisite. */
  readonly revoking?: readonly Operation[];
  /** Runs if the operations time out. It stops work that outlives their processes, such as a container. */
  readonly afterTimeout?: ProgramOperation | undefined;
  /** Set if the package index must be refreshed, and the plan then made again. */
  readonly needsNewLists?: boolean;
  /** Present if the package index lacks a package. `refusal` is set if a refresh is unlikely to help. */
  readonly notInLists?: { readonly refusal?: string };
  /** What the reload of systemd after the operations restarts. */
  readonly movedSockets?: readonly MovedSocket[];
  /** Why there are no operations, and what the user can do. */
  readonly whyIdle?: string;
  /** Lines that a dry run shows beside the words of the operations. */
  readonly details?: string;
  /** The diff of the file, which a dry run shows to tokens with `admin` permissions. */
  readonly difference?: string;
}

/** The context in which a repair reads the host's state. */
export interface PlanContext extends ProbeContext {
  /** Whether the package index was refreshed for this plan. */
  readonly hasNewLists: boolean;
}

/** A file or a directory that a check manages. */
export interface ManagedPath {
  /** Absolute. */
  readonly path: string;
  /** How much of the path the check manages. */
  readonly extent: "file" | "folder" | "lines" | "attributes" | "absence";
  /** For a data file: maps each place that the check manages to its desired state. */
  readonly settings?: ReadonlyMap<string, string>;
  /** If `path` is a directory, the file has this name in it. */
  readonly nameInside?: string | undefined;
  /** Present if the path must be a symbolic link. */
  readonly link?: { readonly replacesFile: boolean };
}

/** An action that is pending after a repair, until it has succeeded. */
export interface OwedAction {
  /** The desired state that the action belongs to. */
  readonly wanted: string;
  /** Follows the subject in the reason: `was written`. */
  readonly done: string;
  /** Whether other checks manage other parts of the subject, with their own pending actions. */
  readonly isPartial?: boolean;
}

/** What a change needs to know of a service that subscribes to other checks. */
export interface ServiceTraits {
  /** The name of its unit, as the check has it, or the name of its project. */
  readonly name: string;
  /** The shell command that must accept its files before it reads them. */
  readonly validate: string | undefined;
  /** False if the check wants it stopped. */
  readonly mayRun: boolean;
  /** Whether the check wants it running. A oneshot then runs after each change. */
  readonly mustRun: boolean;
  /** Whether it exits by design, so that an automatic restart is no crash. */
  readonly allowsRestarts: boolean;
  /** Present if it is a Compose project, and not a unit of systemd. */
  readonly project?: ProjectSpec;
}

/** Which ids a new account takes: the `fixed` one of its check, or the next `free` one. */
export interface AccountIds {
  readonly uid?: "fixed" | "free";
  readonly gid?: "fixed" | "free";
  /** The users that must exist before it. */
  readonly members?: readonly string[];
}

/** What the pipeline and the reader of check files need to know of a repair. */
export interface RepairTraits {
  /** Common fields that a check gets unless it has them, such as `action_timeout`. */
  readonly defaults?: FieldValues;
  /** The fields of the type that have no effect without `repair`. */
  readonly ownFields?: readonly string[];
  /**
   * Whether the repair can be detached. By default, `detach: true` is refused. With `unasked`, an action
   * after the repair is detached automatically, because it may restart the daemon and must still run to its
   * end.
   */
  readonly detach?: "always" | "allowed" | "unasked";
  /** Whether the written files are rolled back if the action after them fails. */
  readonly undoes?: boolean;
  /** Whether it only rolls back the writes of a schedule. Those were allowed, so the policy is not asked again. */
  readonly restoresOriginal?: boolean;
  /** Whether the fields determine the whole state of the subject, so that the repair corrects any other. */
  isExact?(fields: FieldValues): boolean;
  /** Whether the recheck can be skipped if the operations succeed and no action follows. */
  readonly provesItself?: boolean;
  /** Present for a type that adds the steps validate, restart and verify to a change. */
  service?(fields: FieldValues): ServiceTraits;
  /** The lasting services or containers in what its probe has `seen`; undefined if that does not show them. */
  listWorkloads?(seen: unknown): readonly Workload[] | undefined;
  /** The files of a service that subscribes to their checks without naming them. The fields may have variables. */
  listOwnFiles?(fields: FieldValues): readonly string[];
  /** The files that such a service sees only after a restart. `read` returns the text that the role gives a path. */
  listMountedFiles?(
    fields: FieldValues,
    read: (path: string) => string,
  ): Promise<readonly string[]>;
  /** Describes the known mistakes in the files that it reads. `read` is as above. */
  listFileMistakes?(
    fields: FieldValues,
    read: (path: string) => string,
  ): Promise<readonly string[]>;
  /** The files that its program would read by default, but that `path` omits. */
  listOmittedFiles?(fields: FieldValues): readonly string[];
  /** Repairs with the same queue run one at a time on a node, and each reads the state again first. */
  readonly queue?: string;
  /** Present if it creates accounts. The fields may be invalid. */
  accountIds?(fields: FieldValues): AccountIds;
  /** Whether it waits for the lock of the package manager. */
  readonly usesPackageManager?: boolean;
  /** Whether the package index is refreshed before the check runs. A schedule does that once an hour. */
  renewsLists?(fields: FieldValues): boolean;
  /**
   * Set for the steps of `gcheck patch`, which may restart the daemon. `install` first refreshes the index.
   */
  readonly upgradeStep?: "install" | "restart";
  /** If true, `-allow-commands` decides whether the repair may run. By default, `-allow-actions` does. */
  readonly countsAsCommand?: boolean;
  /**
   * Present if the check is sent as a command. It then needs no field `repair`, and its result has no action.
   * Returns the check's outcome from the exit code and the output of the operations.
   */
  endCommand?(
    fields: FieldValues,
    end: { readonly status: number; readonly text: string },
  ): ProbeOutcome;
  /**
   * Finds the fields that are not valid with `repair`. `fields` omits values that are invalid or not filled
   * in yet; `given` has the names of all fields.
   */
  problems?(fields: FieldValues, given: ReadonlySet<string>): readonly FieldProblem[];
  /**
   * Its lines in the audit log and in a policy, which must allow all of them. The fields are valid;
   * `undefined` if they allow no repair. Default: `builtin:TYPE FIELD=VALUE …`.
   */
  lines?(fields: FieldValues): readonly string[] | undefined;
  /**
   * What the repair changes, as the subject of a sentence: `user "app"`. It is equal for checks of the same
   * thing.
   */
  subject(fields: FieldValues): string;
  /**
   * The path that it may write; undefined if it manages none. The path is locked before the check runs,
   * so the fields may be invalid.
   */
  manages(fields: FieldValues): ManagedPath | undefined;
  /**
   * Describes the action that stays pending after a repair until it has succeeded. The check fails in the
   * meantime. Default: `OWES_AFTER_CHANGE`. With `false`, no action is ever pending.
   */
  readonly owes?: false | ((fields: FieldValues) => OwedAction);
  /** Adds details from the action's output to the result. In `written`, only secrets are redacted. */
  explain?(result: CheckResult, written: string): CheckResult;
  /** Whether the output of a recheck that leaves nothing to repair is appended to that of the result. */
  readonly addsNotes?: boolean;
}

/** The repair of one check type. */
export interface RepairType<Seen = unknown> extends RepairTraits {
  /**
   * Reads what the plan needs, and changes nothing. The fields are valid, and the check has just failed.
   * Rejects with `RepairRefusal`, or with `HostError` if the host cannot be read or is not supported.
   */
  probe(fields: FieldValues, context: PlanContext): Promise<Seen>;
  /**
   * The operations that lead from what was seen to what is wanted. It is pure, and raises as `probe` does.
   */
  plan(fields: FieldValues, seen: Seen): RepairPlan;
}

/** A repair would do harm, or cannot help: the check fails, and its action is refused. */
export class RepairRefusal extends HostError {}

/** Whether an operation runs a program, and so is not one of the writer. */
export function isProgram(operation: Operation): operation is Operation & ProgramOperation {
  return operation.kind === "run" || operation.kind === "packages";
}

/** Whether the services that subscribe to a check can stay as they are after these operations. */
export function needsNoRestart(operations: readonly Operation[]): boolean {
  return operations.length > 0 && operations.every((each) => each.needsNoRestart);
}

/** The only operation of a plan, if it can share its call with those of other checks. */
export function findSharedCall(
  plan: RepairPlan | undefined,
): (Operation & ProgramOperation) | undefined {
  const [first, second] = plan?.operations ?? [];
  return first && !second && isProgram(first) && first.operands ? first : undefined;
}
