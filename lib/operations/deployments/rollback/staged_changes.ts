/**
 * What a member reports of the changes that it has made under the staged version of a schedule.
 * @module
 */
import type { SavedOriginals, StageRollback } from "../report.ts";
import type { ServicePorts } from "./log.ts";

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
