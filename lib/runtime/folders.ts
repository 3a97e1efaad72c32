/**
 * The interfaces to folders, and to the files that hold the pieces of contents.
 * @module
 */
import type { FileStatus } from "./host.ts";

/** What `lstat(2)` says of an entry of a folder. */
export interface EntryStatus extends FileStatus {
  readonly device: number;
  /** When its content or its attributes were last changed, in Unix milliseconds. */
  readonly changedMs: number;
}

/** A file that is open for reading. */
export interface ReadableFile extends Disposable {
  /** Fills `buffer` from `offset` on, and returns the filled part: less only at the end of the file. */
  readAt(offset: number, buffer: Uint8Array): Uint8Array;
}

/** Reads folders. The calls block, so a daemon makes them in a thread. All raise `HostError`. */
export interface FolderReader {
  /** Does not follow a link at the end of the path; undefined if nothing is there. */
  status(path: string): EntryStatus | undefined;
  /** The names in a directory, in no order. */
  names(path: string): string[];
  open(path: string): ReadableFile;
  /** The path without links; undefined if nothing is there. */
  realPath(path: string): string | undefined;
}

/** An owner and a group by their ids; one that is absent stays as it is. */
export interface Ownership {
  readonly userId?: number | undefined;
  readonly groupId?: number | undefined;
}

/** A new file. */
export interface WritableFile extends Disposable {
  write(bytes: Uint8Array): void;
  setAttributes(owner: Ownership, mode: number): void;
  sync(): void;
}

/**
 * An open directory. Its methods take one name, and follow no link: whatever another process renames or
 * links meanwhile, they change only this directory. All raise `HostError`.
 */
export interface OpenDirectory extends Disposable {
  enter(name: string): OpenDirectory;
  /** Creates a directory that only its owner can enter. */
  createDirectory(name: string): void;
  /** Creates a file that only its owner can read. */
  createFile(name: string): WritableFile;
  createLink(name: string, target: string, owner: Ownership): void;
  rename(from: string, to: string): void;
  /** Removes a file, a link, or with `isDirectory` an empty directory, unless it is gone. */
  remove(name: string, isDirectory: boolean): void;
  setAttributes(owner: Ownership, mode: number | undefined): void;
  /** Makes its names durable, or with `isWhole` all that was written to its file system. */
  sync(isWhole: boolean): void;
}

/** Runs the work on folders where it cannot hold up the event loop. */
export interface FolderThread {
  /**
   * Runs a job of `lib/content/folders/jobs.ts` after the others with the same key. If the signal aborts,
   * the job ends at its next step. Rejects with `HostError`.
   */
  run(
    job: unknown,
    options: { readonly key: string; readonly signal: AbortSignal },
  ): Promise<unknown>;
}

/** A regular file by its path without links, and as it was listed. */
export interface SmallFile {
  readonly path: string;
  readonly status: FileStatus;
}

/**
 * Reads files, each whole. A file that has changed since it was listed, or cannot be read
 * in this way, has no bytes in the result. Never rejects.
 */
export type ReadSmallFiles = (
  files: readonly SmallFile[],
  signal: AbortSignal | undefined,
) => Promise<readonly (Uint8Array | undefined)[]>;

/** The files of a store of pieces, by name. The methods reject with `HostError`. */
export interface PieceFiles {
  /** An absolute path. It is created with the first piece. */
  readonly directory: string;
  /** The size of each file. */
  list(): Promise<Map<string, number>>;
  /** Reads a file into `buffer`, and returns the filled part; undefined if there is no such file. */
  read(name: string, buffer: Uint8Array): Promise<Uint8Array | undefined>;
  /** Does not wait for the disk: a reader must verify the file after a crash. */
  write(name: string, bytes: Uint8Array): Promise<void>;
  remove(name: string): Promise<void>;
}

/** The name of `PieceFiles.directory`. */
export const PIECE_DIRECTORY = "content-pieces";
