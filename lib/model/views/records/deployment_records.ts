/**
 * What `gcheck deployments` prints as JSON.
 * @module
 */
import type { Integer, Time } from "./json_types.ts";
import type { VariableChangeRecord } from "./plan_records.ts";

/** The last deployments. */
export interface DeploymentsRecord {
  /** At most 100, the newest first. */
  readonly deployments: readonly DeploymentRecord[];
}

/** The values of `ending`. */
export type DeploymentEnding = NonNullable<DeploymentRecord["ending"]>;

/** The values of `shortfall`. */
export type DeploymentShortfall = NonNullable<DeploymentRecord["shortfall"]>;

/** One run of `gcheck deploy` or `gcheck rollback`. */
export interface DeploymentRecord {
  /** The short id, which `gcheck deployments` and `rollback -to` take. */
  readonly id: string;
  readonly started_at: Time;
  /** After an abort, this is when the members had rolled back. */
  readonly ended_at?: Time;
  /** The local user who ran `gcheck`. */
  readonly user?: string;
  /** The name of the token. Absent if the daemon's own token was used. */
  readonly token?: string;
  /** The name of the trusted key that has signed it. Absent if that key was removed, or another key has ended it. */
  readonly signer?: string;
  /** The deployed file, or the command of a rollback. */
  readonly source: string;
  /** The git commit of that file, with `-dirty` if its checkout had uncommitted changes, or the checks used an untracked file of it. */
  readonly commit?: string;
  readonly comment?: string;
  /**
   * `abandoned`: it is unfinished, and has no client. `continued`: a later command has taken it over.
   * `aborted`: all or some of its schedules were rolled back.
   */
  readonly outcome: "running" | "abandoned" | "continued" | "deployed" | "aborted";
  /**
   * Refines `outcome`. An aborted deployment is `rolling_back`, and then `recovered`, `not_recovered` (checks
   * still fail) or `changes_stay` (they pass, but not all was rolled back); absent if nobody has verified that.
   * `replaced`: another command has overwritten all its stages. `interrupted`: its client has gone, at a time
   * when no schedule was in stages.
   */
  readonly ending?:
    | "rolling_back"
    | "recovered"
    | "not_recovered"
    | "changes_stay"
    | "replaced"
    | "interrupted";
  /** Why it was aborted. */
  readonly cause?: string;
  /** The first members whose failures have caused the abort. */
  readonly failed_nodes?: readonly string[];
  /** The error that the service or its `validate` has written, unless it has a confidential file. Only for `admin`. */
  readonly error_line?: string;
  /** The last lines of the service that has failed. Only in the record of a single deployment, for `admin`. */
  readonly log?: readonly string[];
  /** The first ten checks that still failed after the rollback. */
  readonly not_recovered?: readonly DeploymentRemarkRecord[];
  /** The first ten checks whose changes stay, such as a migration. */
  readonly not_rolled_back?: readonly DeploymentRemarkRecord[];
  /** True for `gcheck rollback`. If that is `aborted`, the version that it was to replace stays. */
  readonly rollback?: boolean;
  /**
   * Present if it is `deployed`, but its client has found something unfinished. `failed` and `incomplete` are
   * the results of the command. `changes_stay`: see `not_rolled_back`.
   */
  readonly shortfall?: "failed" | "incomplete" | "changes_stay";
  /** With `shortfall`: the first ten checks that still differed or failed at the end. */
  readonly failures?: readonly DeploymentRemarkRecord[];
  /** With `shortfall`: the members that were down, silenced or too old, for the first ten schedules. */
  readonly left_out?: readonly DeploymentRemarkRecord[];
  /** The schedules that it changes or repairs, in the order of the file. */
  readonly schedules: readonly DeploymentScheduleRecord[];
}

/** One schedule of a deployment. */
export interface DeploymentScheduleRecord {
  readonly schedule: string;
  readonly change: "added" | "replaced" | "removed" | "unchanged";
  /** `skipped`: the deployment has ended before the schedule's turn. */
  readonly state: "waiting" | "staged" | "deployed" | "rolled_back" | "skipped";
  /** The number of members in its target when the deployment began. Only in the record of a single deployment. */
  readonly targeted?: Integer;
  /** The first 50 stages. Only in the record of a single deployment. */
  readonly stages?: readonly DeploymentStageRecord[];
  /**
   * While its stages run: the expected sizes of those to come, up to stage 50. Members that need no change or are
   * down make them fewer. Only in the record of a single deployment.
   */
  readonly next_stages?: readonly Integer[];
  /**
   * The lines of a diff of its settings, checks and files, without confidential ones. Only in the record of a
   * single deployment, for `admin`, and while both versions are stored.
   */
  readonly diff?: readonly string[];
  /** The first ten variables that it changes. */
  readonly variables?: readonly VariableChangeRecord[];
}

/** The members that got a version together. */
export interface DeploymentStageRecord {
  readonly count: Integer;
  /** The first ten of them. */
  readonly nodes: readonly string[];
}

/** A check that still fails or whose change stays, or members that were left out. */
export interface DeploymentRemarkRecord {
  readonly schedule: string;
  /** Absent if it concerns the whole member, such as one that is down. */
  readonly check?: string;
  /** The number of its members. */
  readonly count: Integer;
  /** The first ten of them. */
  readonly nodes: readonly string[];
  /** As the first member has reported it. Only for `admin`, and if a client has seen the end. */
  readonly reason?: string;
}
