/**
 * The interfaces to the folders into which `gcheck fetch` and `gcheck add` write.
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

/** A temporary file without a name, which ends with the process. Each part is valid until the next is read. */
export interface Spool extends Iterable<Uint8Array> {
  write(part: Uint8Array): void;
}

/** Saves files beside a role. Its functions raise `UsageError`. */
export interface NewFiles {
  /** Creates a file and its folders, unless it exists with these bytes. */
  createFile(path: string, parts: Iterable<Uint8Array>, mode: number): void;
  openSpool(folder: string): Spool;
}
