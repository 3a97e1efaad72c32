/**
 * What `repair: true` runs in place of a check's action: the type's own repair, and then that action.
 * @module
 */
import type { CheckResult } from "../model/check.ts";
import type { ShellOptions } from "../runtime/host.ts";

/** The action of a check with `repair: true` and no command: a check without an action changes nothing. */
export const NO_COMMAND = ":";

/** The repair of one check. */
export interface BuiltInRepair {
  /** How the policy and the audit log name the type's own part. */
  readonly name: string;
  /** The action that follows; undefined if there is none. */
  readonly after: string | undefined;
  /** The shell command that does both, and its inputs. */
  readonly shell: string;
  readonly inputs?: NonNullable<ShellOptions["inputs"]>;
  /** Adds to a result what the output of its action says. */
  explain(result: CheckResult): CheckResult;
}
