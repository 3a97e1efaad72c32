/**
 * Defines repairs: what `repair: true` runs before a check's action.
 *
 * A repair looks at the host and returns the steps from there to what the check wants. A dry run prints
 * their words. `lib/run/repair_steps.ts` runs their programs, as the pipeline runs any action.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { CheckResult } from "../../model/check.ts";
import type { ShellOptions } from "../../runtime/host.ts";
import type { FieldValues, ProbeContext } from "../check_type.ts";
import type { FieldProblem } from "../fields.ts";

/** The action of a check with `repair: true` and no command: a check without an action changes nothing. */
export const NO_COMMAND = ":";

/** One change of the host. */
export interface RepairStep {
  /** What it does, to follow the word "would": `install nginx 1.22`. */
  readonly words: string;
  /** What results say after it: `installed nginx 1.22`. Absent if the program says that itself. */
  readonly done?: string;
  /** The program and its arguments; with `script`, only the arguments. They are quoted, never joined. */
  readonly command: readonly string[];
  /** A fixed text for `/bin/sh`, without any value of the check, and its name in the audit log. */
  readonly script?: { readonly name: string; readonly text: string };
  /**
   * Further arguments. If this is the only step of its plan, it shares one call with the steps of its
   * run that differ only in these.
   */
  readonly operands?: readonly string[];
}

/** What a repair would do now. */
export interface RepairPlan {
  /** In order; the first that fails ends the repair. Without any, the action runs only if it is owed. */
  readonly steps: readonly RepairStep[];
  /** What the steps can read, by descriptor. */
  readonly inputs?: NonNullable<ShellOptions["inputs"]>;
  /** Shell text to undo the steps: `save` runs before them, and `restore` if the action has failed. */
  readonly undo?: { readonly save: string; readonly restore: string };
  /** Set if the plan is to be made again after the lists of packages were renewed. */
  readonly needsNewLists?: boolean;
  /** Gets what the steps need, before the member drains or counts as changing. Rejects with `HostError`. */
  readonly prepare?: (signal: AbortSignal) => Promise<unknown>;
  /** Lines that a dry run shows beside the words of the steps. */
  readonly details?: string;
}

/** What a repair gets to make its plan. */
export interface PlanContext extends ProbeContext {
  /** Whether the lists of packages were renewed for this plan. */
  readonly hasNewLists: boolean;
}

/** A file or a folder that is written. */
export interface WrittenPath {
  /** Absolute. */
  readonly path: string;
  readonly isFolder: boolean;
}

/** The repair of one check type. To add one: a field `repair` in the type, and a line in `registry.ts`. */
export interface RepairType {
  /** The name of the check type. */
  readonly type: string;
  /** Common fields that a check gets unless it has them, such as `action_timeout`. */
  readonly defaults?: FieldValues;
  /** Default: `detach: true` is refused. */
  readonly detach?: "always" | "allowed";
  /** Repairs with the same queue run one after another on a node, each with a new look. */
  readonly queue?: string;
  /** Whether it waits for the lock of the package manager. */
  readonly usesPackageManager?: boolean;
  /** Whether `-allow-commands` decides about it; default: `-allow-actions`. */
  readonly countsAsCommand?: boolean;
  /**
   * The fields that cannot stand with `repair`. A value that is not filled in yet, or not valid, is
   * left out of `fields`; `given` has all names.
   */
  problems?(fields: FieldValues, given: ReadonlySet<string>): readonly FieldProblem[];
  /**
   * Its lines in the audit log and in a policy, which must allow all of them. The fields are valid;
   * `undefined` if they allow no repair. Default: `builtin:TYPE FIELD=VALUE …`.
   */
  lines?(fields: FieldValues): readonly string[] | undefined;
  /** What it changes, to begin a sentence: `user "app"`. Checks of the same thing have the same. */
  subject(fields: FieldValues): string;
  /** What it writes, for `lib/run/path_locks.ts`. The fields are valid. */
  writes?(fields: FieldValues): WrittenPath;
  /**
   * Present if the action is owed from before the steps until it has succeeded. `wanted` is the state
   * to which the debt belongs, and `done` follows the subject in the reason: `was written`.
   */
  owes?(fields: FieldValues): { readonly wanted: string; readonly done: string };
  /**
   * Looks at the host, changes nothing, and returns the steps. The fields are valid, and the check has
   * just failed. Raises `RepairRefusal`, or `HostError` if the host cannot be read or is not supported.
   */
  plan(fields: FieldValues, context: PlanContext): RepairPlan | Promise<RepairPlan>;
  /** Adds to a result what the output of its action says. Of `written`, only secrets are redacted. */
  explain?(result: CheckResult, written: string): CheckResult;
  /** Whether the output of a recheck that leaves nothing to repair is appended to that of the result. */
  readonly addsNotes?: boolean;
}

/** A repair would do harm, or cannot help: the check fails, and its action is refused. */
export class RepairRefusal extends HostError {}
