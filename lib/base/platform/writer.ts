/**
 * The messages between a daemon and its writer, the process that changes files. Each message is one line of
 * JSON. After an upgrade the writer may be newer than the daemon, so the meaning of a field must never
 * change.
 *
 * Terms (the types are in `lib/checks/writer/operations.ts`):
 * - An _order_ is one request to the writer: a list of _steps_ that run in sequence until one fails.
 * - Most steps are _operations_ on files from the plan of a repair, such as `write`. A _shell step_ runs a
 *   command, such as the check's _action_, which follows the repair.
 * - A _change_ is a group of orders that share an id and can be rolled back together. The writer saves the
 *   old files under that id. In a later order, the step `compare` reports what differs from them, `restore`
 *   puts them back, and `discard` deletes them.
 * @module
 */

/** Why the check's `validate` command has refused a new file. */
export interface FileRefusal {
  /** The refusal, with the exit code. It quotes nothing from the file. */
  readonly reason: string;
  /** What the command wrote, which may quote any line of the file. Empty for a secret file. */
  readonly output: string;
}

/** A file that the operation `write` has put in place. */
export interface WrittenFile {
  /**
   * The file's inode, size and modification time (`stampOf`). While they stay the same, a probe can use
   * `digest` without reading the file.
   */
  readonly stamp: string | undefined;
  /** For a file of one chunk, its SHA-256. For a larger file, the SHA-256 of the digests of its chunks. */
  readonly digest: string;
}

/** The saved files that the writer could not put back when it rolled back a failed action. */
export interface UnrestoredFiles {
  /** The id of a change, by which later orders can restore or discard these files. */
  readonly id: string;
  /** Whether systemd may have read a changed unit. */
  readonly changesUnits: boolean;
}

/** The paths that differ from their state before a change. Long lists are cut; parent folders come first. */
export interface ChangedPaths {
  readonly replaced: readonly string[];
  /** The paths that did not exist before. */
  readonly added: readonly string[];
}

/** How an order has ended. */
export interface WriterAnswer {
  /** 0, the exit code of the shell step that has failed, or 1 with `error`. */
  readonly status: number;
  /** Why an operation on files has failed. */
  readonly error?: string;
  readonly refusal?: FileRefusal;
  readonly written: readonly WrittenFile[];
  /** From a `compare` step: the paths that another program has edited since the change began. */
  readonly edited?: readonly string[];
  /** From a `compare` step: the paths that a rollback would change. */
  readonly changed?: ChangedPaths;
  /** From a failed `restore` step: the paths whose saved file is missing. */
  readonly lost?: readonly string[];
  readonly unrestored?: UnrestoredFiles;
  /** Set if a shell step has failed, and the files of the order were restored for that. */
  readonly isRestored?: boolean;
  /**
   * An optional order that only speeds up later work. The daemon sends it after a delay, and ignores its
   * answer.
   */
  readonly followUp?: { readonly order: object; readonly delayMs: number };
}

/** How a shell step has ended. */
export interface StepEnd {
  readonly status: number;
  /** Whether it was cut short, by a timeout, a cancellation or a shutdown. */
  readonly isStopped: boolean;
}

/** An order, as the daemon sends it. */
export interface OrderRequest {
  /** A `WriterOrder`. This module may not import that type. */
  readonly order: object;
  /**
   * A value that the writer sets on its process during the order, and that its children inherit. The daemon
   * finds these processes by it if it must end them (`marked_processes.ts`).
   */
  readonly mark: string;
  /** Added to the environment of the programs that the writer starts. */
  readonly environment: Readonly<Record<string, string>>;
}

/**
 * What the writer sends. It begins with `ready`, and ends each order with `answer`. The daemon runs the
 * shell command of `run`, and replies with a `StepEnd`.
 */
export type WriterMessage =
  | { readonly type: "ready" }
  | { readonly type: "print"; readonly line: string }
  | { readonly type: "run"; readonly command: string }
  | { readonly type: "answer"; readonly answer: WriterAnswer };
