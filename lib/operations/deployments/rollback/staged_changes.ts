/**
 * What a member reports of the changes that it has made under the staged version of a schedule.
 * @module
 */

/** A remark on one check, or on the whole schedule. */
export interface CheckRemark {
  readonly check?: string | undefined;
  readonly reason: string;
}

/** A member's rollback of a staged version. */
export interface StageRollback {
  /** After `failed`, the member keeps the saved files and tries again. */
  readonly state: "pending" | "done" | "failed";
  /** The paths that have their old content or attributes again. */
  readonly restored: readonly string[];
  /** The paths that the staged version had added. */
  readonly removed: readonly string[];
  /** The changes that stay, such as a package or the effect of an action. */
  readonly lasting: readonly CheckRemark[];
  /** What could not be restored so far. */
  readonly failures: readonly CheckRemark[];
  /** Warnings about the restored files that somebody had edited meanwhile, or that other schedules manage. */
  readonly edited?: readonly string[] | undefined;
}

/** The copies of the files that no schedule had managed before. */
export interface SavedOriginals {
  readonly folder: string;
  /** The path of the first of them. */
  readonly first: string;
  readonly count: number;
}

/** The ports on which other hosts could reach a service before its first restart, such as `443/tcp`. */
export interface ServicePorts {
  readonly unit: string;
  readonly ports: readonly string[];
}

/** The changes of one member under one staged schedule. */
export interface StagedChanges {
  /** The id of the deployment. */
  readonly deployment: string;
  /** The checks whose repairs or actions have started. */
  readonly checks: readonly string[];
  readonly listeners?: readonly ServicePorts[] | undefined;
  readonly originals?: SavedOriginals | undefined;
  /** Present once the stage has been withdrawn. */
  readonly rollback?: StageRollback | undefined;
}
