/**
 * The interface to files that a Unix group can read.
 * @module
 */

/** Both methods block, so they are only for startup. They raise `UsageError`. */
export interface GroupFiles {
  /** The id of a group, by its name or its id. */
  idOf(group: string): number;
  /** Replaces the file of the node `name`, which only that group can read. Returns its path. */
  write(file: { readonly name: string; readonly groupId: number; readonly text: string }): string;
}
