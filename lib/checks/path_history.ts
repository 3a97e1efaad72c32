/**
 * What a member knows of the writes of its schedules to one path.
 * @module
 */
import type { Attributes } from "./writer/operations.ts";

/** What a schedule found at a path when it began to write there, and what it has written since. */
export interface Takeover {
  /** The version number of the schedule at its first write. */
  readonly version: number;
  /** The Unix time of its last write. */
  readonly atMs: number;
  /** The state that it found, and the latest states that it has written (`repairs/takeover.ts`). */
  readonly before: string;
  readonly written: readonly string[];
  /** The path of the copy, if it found a file. */
  readonly copy?: string | undefined;
  /** Present if it found a link. */
  readonly linkTarget?: string | undefined;
  /** Present if it has changed only the mode or the owner. */
  readonly attributes?: { readonly old: Attributes; readonly set: Attributes } | undefined;
  /** The command that has tested its last write. One that uses a secret is not stored. */
  readonly validate?: string | undefined;
  readonly hasSecretValidate?: boolean | undefined;
  /** Whether one of its edits has kept lines that something else had written meanwhile. */
  readonly isEdited?: boolean | undefined;
}

/** The path of a check, as one schedule has changed it. */
export interface PathHistory {
  /** The oldest first. */
  readonly takeovers: readonly Takeover[];
  /** The checks that manage the path now. `extent` is as in `ManagedPath`. Raises `HostError`. */
  listManagers(): readonly { readonly schedule: string; readonly extent: string }[];
}
