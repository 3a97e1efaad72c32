/**
 * The interface to the folder into which `gcheck fetch` writes.
 * @module
 */

/** A file that is being written. It gets its name only when it is whole. Methods raise `HostError`. */
export interface Download {
  write(data: Uint8Array): void;
  /** Flushes the file to the disk and gives it its name, in place of an earlier file. */
  finish(modifiedMs: number | undefined): void;
  /** Removes what was written, unless the file is finished. Raises nothing. */
  discard(): void;
}

/** A folder with a subfolder for each member. `subfolder` has no slash, and `name` is a path in it. */
export interface DownloadFolder {
  /** Starts a file. Raises `HostError`. */
  create(subfolder: string, name: string): Download;
  /** Creates a directory, unless it is there. Raises `HostError`. */
  createDirectory(subfolder: string, name: string): void;
  /** Whether there is a file of that name. */
  has(subfolder: string, name: string): boolean;
  /** Removes the folder if it was created for this command and is empty. Raises nothing. */
  close(): void;
}
