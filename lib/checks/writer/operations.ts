/**
 * The operations on files. A daemon sends them to the writer in an _order_: a list of steps, as JSON. After
 * an upgrade the writer may be newer than the daemon, so the meaning of a field must never change.
 * @module
 */

/** The prefix of the line with which the writer reports that `validate` has refused a file. */
export const NOT_VALID = "not written: validate exited with ";
/** The mode of a new file if its operation has none. */
export const NEW_FILE_MODE = 0o644;
/** The name prefix of staging directories, in which new files wait until they are renamed into place. */
export const STAGED_PREFIX = ".gcheck-staged.";

/** A mode and an owner. What is absent stays as it is. */
export interface Attributes {
  readonly mode?: number | undefined;
  /** A name or an id, like `group`. The account may be created by an earlier step. */
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
  /** In place of `group`: the user whose primary group it is. */
  readonly groupOf?: string | undefined;
}

/** Where an operation works. */
export interface OperationPath {
  /** Absolute. */
  readonly path: string;
  /** A directory at the start of the path, below which no link is followed at all. */
  readonly below?: string | undefined;
  /** Whether a link at the end of the path is followed. */
  readonly follow?: boolean | undefined;
  /** Whether missing parents are made, with the mode 0755 and the owner of the directory above. */
  readonly createsParents?: boolean | undefined;
}

/** The bytes of a file. */
export type FileContent =
  | { readonly base64: string }
  /** Digests of chunks in the store. */
  | { readonly pieces: readonly string[] }
  /** The path of a regular file on the host. The copy also gets its mode, owner and extended attributes. */
  | { readonly copy: string }
  /**
   * The current lines of the file, minus `dropped`, plus `added`. The strings have one character for each
   * byte.
   */
  | { readonly dropped: readonly string[]; readonly added: readonly string[] };

/** Replaces or creates a regular file atomically. */
export interface WriteOperation extends OperationPath {
  readonly kind: "write";
  readonly content: FileContent;
  readonly set?: Attributes | undefined;
  /** For a file that does not exist yet, unless `set` says otherwise. The default mode is 0644. */
  readonly ifNew?: Attributes | undefined;
  /** For an edit: the SHA-256 of the original bytes. If the file has changed since, it is not replaced. */
  readonly edited?: string | undefined;
  /** Whether the file takes the place of a symbolic link, as a new file. */
  readonly replacesLink?: boolean | undefined;
  /** A shell command that must accept the new file. */
  readonly validate?: string | undefined;
  /** Whether the output of `validate` is hidden. */
  readonly isSecret?: boolean | undefined;
  /** The line to print afterwards. */
  readonly report?: string | undefined;
}

/** A path in a folder that must be removed. */
export interface ExtraPath {
  readonly path: string;
  readonly isDirectory: boolean;
}

/** How a folder differs from a list. In the lists of paths to remove, a folder comes after its contents. */
export interface FolderChanges {
  /** The positions in the list of the entries to write, ascending. */
  readonly positions: readonly number[];
  /** The paths that must be removed before these entries can be written. */
  readonly inTheWay: readonly ExtraPath[];
  readonly extra: readonly ExtraPath[];
}

/** Makes a folder equal to a list. */
export interface FolderOperation extends OperationPath, FolderChanges {
  readonly kind: "folder";
  /** Where the path led when the folder was compared. */
  readonly realPath: string;
  /** The chunks of the list. */
  readonly parts: readonly string[];
  /** Without a mode. */
  readonly set: Attributes;
  /** Whether the top-level folder keeps its owner. It always keeps its mode. */
  readonly keepsTop: boolean;
  /** The lines to print afterwards. */
  readonly report: string;
}

/** One change of the files of a host. */
export type FileOperation =
  | WriteOperation
  | FolderOperation
  /** Leaves an existing directory alone. The default mode is 0755. */
  | OperationPath & { readonly kind: "directory"; readonly ifNew?: Attributes | undefined }
  /** Replaces an existing link atomically, and with `replacesFile` also a regular file. */
  | OperationPath & {
    readonly kind: "link";
    readonly target: string;
    readonly replacesFile?: boolean;
  }
  /** With `isRecursive`, everything below a directory also gets the owner and the group. */
  | OperationPath & {
    readonly kind: "attributes";
    readonly set: Attributes;
    readonly isRecursive?: boolean;
  }
  /**
   * Removes a file, a link or an empty directory. With `withFiles`, it removes a directory that the writer's
   * user owns, including the files in it.
   */
  | OperationPath & { readonly kind: "remove"; readonly withFiles?: boolean };

/** Saves the fingerprints of the files that a `folder` has written, at least `SETTLED_MS` ago. */
export interface FingerprintStep extends Pick<FolderOperation, "realPath" | "parts" | "positions"> {
  readonly kind: "fingerprint";
  /** When the last file was in place, by the clock of its file system, in Unix milliseconds. */
  readonly writtenMs: number;
}

/** A step of an order. The first that fails ends the order. */
export type OrderStep =
  | FileOperation
  | FingerprintStep
  | { readonly kind: "print"; readonly line: string }
  /**
   * With `undoes`, a failure of the command rolls back the changes of the order, and then runs `afterUndo`.
   */
  | {
    readonly kind: "shell";
    readonly command: string;
    readonly undoes?: boolean;
    readonly afterUndo?: string | undefined;
  }
  /** Restores or deletes everything that the orders of a `change` have saved. Both are safe to repeat. */
  | { readonly kind: "restore" | "discard" }
  /** Finds the paths of a `change` that differ, and those that another program has edited. It changes nothing. */
  | { readonly kind: "compare" }
  /** Removes what writers that were killed have left behind. */
  | { readonly kind: "sweep" };

/** Where a writer finds the files of its daemon. All are absent without a state directory. */
export interface WriterFolders {
  /** The directory of the chunks. */
  readonly store?: string | undefined;
  /** The directory of the writers' records. */
  readonly records?: string | undefined;
  /** The directory of the fingerprints of folders. */
  readonly fingerprints?: string | undefined;
}

/** Steps that one writer runs in sequence. */
export interface WriterOrder extends WriterFolders {
  readonly steps: readonly OrderStep[];
  /**
   * The id of a change that may be rolled back later. What the steps replace then stays saved after this
   * order ends.
   */
  readonly change?: string | undefined;
  /**
   * A further id under which the old files are saved, so that they outlast the change. Later orders name it as
   * their `change`.
   */
  readonly retainAs?: string | undefined;
  /** Like `retainAs`, for the files that systemd or apt may reject later in the run. */
  readonly reviewAs?: string | undefined;
  /** When the change was sent, in Unix milliseconds: the time of the written files. Default: now. */
  readonly sentAtMs?: number | undefined;
}
