/**
 * What `gcheck plan` and `gcheck deploy` print as JSON.
 * @module
 */
import type { Integer } from "./json_types.ts";
import type { DifferenceRecord, StageFailureRecord } from "./schedule_records.ts";
import type { SecretChangeRecord } from "./secret_records.ts";

/** What `gcheck deploy` would do. */
export interface PlanRecord {
  /** The schedules, in the order in which they would be deployed. */
  readonly schedules: readonly PlannedScheduleRecord[];
  /** Present if the file has the key `secrets`. */
  readonly secrets?: readonly SecretChangeRecord[];
  /** The existing schedules that the fleet file does not list. They are removed only with `-prune`. */
  readonly unlisted: readonly string[];
  /**
   * False if the members were not asked, because the token may only compare the definitions of the schedules.
   */
  readonly members_asked: boolean;
  /**
   * True if there is nothing to do: no schedule, secret or member would change, and no step has the kind
   * `impossible`.
   */
  readonly empty: boolean;
}

/** What would happen to one schedule and its members. */
export interface PlannedScheduleRecord {
  readonly schedule: string;
  /**
   * How the definition of the schedule would change. `rolled_back` means that an interrupted roll-out would
   * be rolled back.
   */
  readonly change: "added" | "replaced" | "unchanged" | "removed" | "rolled_back";
  readonly differences: readonly DifferenceRecord[];
  /** The variables that differ from those of the deployed version, if any. Only for `admin`. */
  readonly variables?: readonly VariableChangeRecord[];
  /** The values of an earlier `-var` that stay, if any. */
  readonly kept_variables?: readonly KeptVariableRecord[];
  /** The members that the schedule targets. */
  readonly targeted: readonly string[];
  /** Empty for cron schedules. A job has only steps of the kind `unknown`. */
  readonly steps: readonly PlanStepRecord[];
  readonly left_behind: readonly LeftBehindRecord[];
  /** The targeted members that are down, or have not answered. */
  readonly unreached: readonly string[];
  /** The targeted members whose repairs a silence blocks. */
  readonly silenced: readonly string[];
  /** The targeted members whose release is too old to take part in the stages. Absent if there are none. */
  readonly too_old?: readonly string[];
  /** Present if the schedule cannot repair on any member, because it is in this state. */
  readonly state?: "paused" | "halted" | "blocked";
  /** Present if `deploy` would watch its stages because of a restart, a reload or an action. */
  readonly watch?: PlannedWatchRecord;
}

/**
 * A variable that changes. Only `admin` gets its values, and only if both are short, the same on all members, and
 * not confidential.
 */
export interface VariableChangeRecord {
  readonly name: string;
  /** Also absent if the old version does not have it. */
  readonly before?: string;
  /** Also absent if the new version does not have it. */
  readonly after?: string;
}

/** A variable whose value from an earlier `-var` stays. Its values are shown as those of a change are. */
export interface KeptVariableRecord {
  readonly name: string;
  readonly value?: string;
  /** The file's own value. Also absent if the file has none. */
  readonly overrides?: string;
}

/** How long `deploy` would watch the stages of a schedule. */
export interface PlannedWatchRecord {
  readonly first_stage_ms: number;
  /** Absent if there is only one stage. */
  readonly last_stage_ms?: number;
  /** False if the watch depends on an action that may not be needed. */
  readonly certain: boolean;
}

/** What one check would do. Members on which it would do the same share one step. */
export interface PlanStepRecord {
  readonly check: string;
  /**
   * `change`: a repair that the new version requires. `drift`: a repair of a check that has not changed.
   * `impossible`: the repair cannot succeed. `silenced`: a silence blocks the repair. `failing`: a check that
   * has no repair is failing. `unknown`: the step cannot be planned yet, or the token lacks the permissions
   * to plan it.
   */
  readonly kind: "change" | "drift" | "impossible" | "silenced" | "failing" | "unknown";
  readonly nodes: readonly string[];
  /** What the repair would do, or why the check fails or cannot be planned. */
  readonly description: string;
  /** The changed lines of files, the paths of a folder, or the packages. */
  readonly details?: string;
  /** The services that would be started, restarted or reloaded. */
  readonly restarts: readonly string[];
  /** True if the check, its secret or its member is new in this version. */
  readonly introduced: boolean;
  /** True for `drift` that an upgrade has found. Its repair is held until a deploy. */
  readonly held?: boolean;
}

/** Something that a repair has created, and that no check would manage after the change. */
export interface LeftBehindRecord {
  readonly check: string;
  /** A path, or a description such as `user "bob"`. */
  readonly subject: string;
  /** Present if the item is left behind only on the members that leave the target. Lists those members. */
  readonly nodes?: readonly string[];
}

/** What `gcheck deploy` has done. */
export interface DeployRecord {
  /**
   * `refused`: nothing was deployed, because of a problem that the plan found. `incomplete`: a member or a
   * schedule had to be left out.
   */
  readonly result: "deployed" | "refused" | "failed" | "incomplete";
  /** The id for `gcheck deployments`. Absent if there was nothing to do. */
  readonly deployment?: string;
  /** The time from the start of that deployment to the end of the command. */
  readonly duration_ms?: Integer;
  /** How its rollback has ended. */
  readonly ending?: "recovered" | "not_recovered" | "changes_stay";
  /** True if the deployment has failed and stays unfinished, so that members keep its fix or an earlier version. */
  readonly stopped?: true;
  readonly plan: PlanRecord;
  readonly schedules: readonly DeployedScheduleRecord[];
  /** Present if the file has the key `secrets`. */
  readonly secrets?: readonly SecretChangeRecord[];
  /** The checks that have begun to fail without stopping the deploy. Absent if there are none. */
  readonly failed_meanwhile?: readonly OpenFailureRecord[];
}

/** A check that has failed during a deploy. */
export interface OpenFailureRecord {
  readonly schedule: string;
  readonly check: string;
  /** The members on which it was seen to fail. */
  readonly nodes: readonly string[];
  /** For how long it was seen to fail. */
  readonly duration_ms: Integer;
  /** False if it was not seen to recover. */
  readonly ended: boolean;
}

/** What `gcheck deploy` has done to one schedule. */
export interface DeployedScheduleRecord {
  readonly schedule: string;
  /** `failed`: the deploy has failed, and was not rolled back. `skipped`: the schedule was not sent. */
  readonly result: "deployed" | "unchanged" | "removed" | "rolled_back" | "failed" | "skipped";
  /** The version of the schedule after the deploy. Absent if no version was written. */
  readonly version?: Integer;
  /** The members that received the new version, in that order. The first is the canary. */
  readonly reached: readonly string[];
  /** The members that were left out because they were down, silenced or too old. */
  readonly left_out: readonly string[];
  /** Those of them whose release is too old to take part. Absent if there are none. */
  readonly too_old?: readonly string[];
  /** The members that the schedule no longer targets. They keep what it has done. Absent if there are none. */
  readonly left_target?: readonly string[];
  /** Present if the schedule cannot repair on any member, because it is in this state. */
  readonly state?: "paused" | "halted" | "blocked";
  readonly failures: readonly StageFailureRecord[];
  /**
   * The checks of a deployed schedule that fail or cannot run, and did not count, for example because they failed
   * before. Absent if there are none.
   */
  readonly not_passing?: readonly StageFailureRecord[];
  /** After a failure: the members that have the version of an earlier, unfinished deployment. Absent if none has. */
  readonly unfinished_on?: readonly string[];
  /** After a rollback: the members that are not back in the old state. */
  readonly rollback_failures?: readonly StageFailureRecord[];
  /** After a rollback: the changes that could not be rolled back. */
  readonly not_rolled_back?: readonly StageFailureRecord[];
}
