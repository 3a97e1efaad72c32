/**
 * The interfaces to folders, and to the files that store the chunks of artifacts.
 * @module
 */
import type { FileStatus } from "./host.ts";
import type { StepEnd } from "./writer.ts";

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

/** The names and statuses of all entries of a directory. Of a subdirectory, it has only the name. */
export interface DirectorySurvey {
  /** Equal as long as no entry changes. Valid until the next survey. */
  readonly bytes: Uint8Array;
  readonly count: number;
  /** The latest ctime, in Unix milliseconds. */
  readonly changedMs: number;
}

/** Returns undefined if the path is no readable directory, or if it has a name that is not UTF-8. */
export type SurveyDirectory = (path: string) => DirectorySurvey | undefined;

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

/** Caches a string for each folder between runs. Any entry may be lost, so the methods never raise. */
export interface FolderCache {
  read(folder: string): string | undefined;
  write(folder: string, text: string): void;
}

/** An owner and a group by their ids; one that is absent stays as it is. */
export interface Ownership {
  readonly userId?: number | undefined;
  readonly groupId?: number | undefined;
}

/** What `fstat(2)` says of an open entry. */
export interface OpenStatus extends FileStatus {
  /** The number of its hard links. */
  readonly links: number;
  /** As in `EntryStatus`. */
  readonly changedMs: number;
}

/**
 * An open file, link or directory. The methods of a directory take a single name, and follow no link. They
 * therefore change only this directory, even if another process renames or links something concurrently. All
 * methods raise `HostError`.
 */
export interface OpenEntry extends Disposable {
  /** As it is now. */
  readonly status: OpenStatus;
  /** Undefined if nothing has that name. */
  open(name: string): OpenEntry | undefined;
  names(): string[];
  /** Does nothing if the name exists. No umask applies. */
  createDirectory(name: string, mode: number): void;
  /** Creates a file that only its owner can read. */
  createFile(name: string): OpenEntry;
  createLink(name: string, target: string): void;
  rename(name: string, to: OpenEntry, toName: string): void;
  /** Creates a hard link. Returns false if the file systems do not allow that. */
  addName(name: string, to: OpenEntry, toName: string): boolean;
  /** Removes a file, a link, or with `isDirectory` an empty directory, unless it is gone. */
  remove(name: string, isDirectory: boolean): void;
  /** As in `ReadableFile`, for a regular file. */
  readAt(offset: number, buffer: Uint8Array): Uint8Array;
  /** For a file that `createFile` has returned, as is `setTime`. */
  write(bytes: Uint8Array): void;
  /** Sets the time of the last change of the content, in Unix milliseconds. */
  setTime(ms: number): void;
  setOwner(owner: Ownership): void;
  setMode(mode: number): void;
  /** Its extended attributes, such as its ACL; none if the file system has none. */
  readExtended(): Map<string, Uint8Array>;
  /** Sets an extended attribute, or without a value removes it. */
  setExtended(name: string, value: Uint8Array | undefined): void;
  /** The id of its mount, which differs from its parent's also at a bind mount of the same device. */
  readMountId?(): string | undefined;
  /** Locks a file until it is closed. Returns false if another process has the lock. */
  lock(): boolean;
  /** Makes it durable, or with `isWhole` all that was written to its file system. */
  sync(isWhole?: boolean): void;
}

/** What the writer can do during one order. */
export interface WriterSystem {
  /** The directory `/`. */
  readonly root: OpenEntry;
  /** The user that it runs as. */
  readonly userId: number;
  /** Random letters and digits, at least 12, for names that nobody can guess. */
  readonly token: string;
  print(line: string): void;
  readonly survey: SurveyDirectory;
  /** The cache in a directory. */
  openCache(directory: string): FolderCache;
  /** Runs a script of `/bin/sh`, and resolves with its exit code and its stdout. */
  ask(
    script: string,
    options?: { readonly args?: readonly string[]; readonly input?: string },
  ): Promise<{ readonly status: number; readonly output: string }>;
  /** Runs a shell command with the writer's output. */
  run(command: string): Promise<StepEnd>;
}

/** Runs the work on folders in a thread, where it cannot block the event loop. */
export interface FolderThread {
  /**
   * Runs a job of `lib/operations/artifacts/folders/jobs.ts` after the others with the same key. If the signal aborts,
   * the job ends at its next step. Rejects with `HostError`.
   */
  run(
    job: unknown,
    options: {
      readonly key: string;
      /** The directory of its `FolderCache`. */
      readonly cache?: string | undefined;
      readonly signal: AbortSignal;
    },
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

/** The files of a store of chunks, by name. The methods reject with `HostError`. */
export interface ChunkFiles {
  /** An absolute path. It is created with the first chunk. */
  readonly directory: string;
  /** The size of each file. */
  list(): Promise<Map<string, number>>;
  /** Reads a file into `buffer`, and returns the filled part; undefined if there is no such file. */
  read(name: string, buffer: Uint8Array): Promise<Uint8Array | undefined>;
  /** Does not wait for the disk: a reader must verify the file after a crash. */
  write(name: string, bytes: Uint8Array): Promise<void>;
  remove(name: string): Promise<void>;
}

/** The name of `ChunkFiles.directory`. */
export const CHUNK_DIRECTORY = "content-pieces";
/** The folder of a node's state with the fingerprints of the files that it has compared. */
export const FINGERPRINT_DIRECTORY = "fingerprints";
/** The folder of a node's state in which the writer records what a crash would leave behind. */
export const WRITES_DIRECTORY = "writes";
/** The file of a node's state with the output that may quote a confidential file. */
export const PRIVATE_LOG_FILE = "private.log";
/** The folder of a node's state with the files that `purge` has removed. */
export const PURGED_DIRECTORY = "purged";
