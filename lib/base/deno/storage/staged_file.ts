/**
 * Writes one of this program's own files atomically: under a temporary name first, followed by a rename.
 * @module
 */
import { dirname } from "@std/path";
import { exists } from "./exists.ts";

/** How a file is put in place. */
export interface StagingOptions {
  /** The temporary name, in the same directory. Default: the path with `.new`. */
  readonly stagedPath?: string;
  /**
   * Whether the file must not exist yet. If so, the temporary name also acts as a lock against a second
   * writer. If not, an existing temporary file is a leftover from a crash, and is removed.
   */
  readonly isNew?: boolean;
  /** A group that may read the file. Default: only the owner may. */
  readonly groupId?: number;
  /** Whether a crash may undo the commit, which saves the flush of the directory. */
  readonly mayBeLost?: boolean;
}

/** A file that has not got its name yet. Disposal removes it. The methods raise the errors of Deno. */
export class StagedFile implements Disposable {
  readonly #path: string;
  readonly #stagedPath: string;
  readonly #options: StagingOptions;
  readonly #file: Deno.FsFile;
  #isStaged = true;

  constructor(path: string, options: StagingOptions = {}) {
    const { stagedPath = `${path}.new`, isNew } = options;
    this.#path = path;
    this.#stagedPath = stagedPath;
    this.#options = options;
    // A file that is reused would keep its mode.
    if (!isNew) removeIfExists(stagedPath);
    this.#file = Deno.openSync(stagedPath, { write: true, createNew: true, mode: 0o600 });
  }

  /** Appends bytes, or a text as UTF-8. */
  write(data: Uint8Array | string): void {
    const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data;
    for (let at = 0; at < bytes.length;) at += this.#file.writeSync(bytes.subarray(at));
  }

  /** Sets the permissions. */
  setMode(mode: number): void {
    Deno.chmodSync(this.#stagedPath, mode);
  }

  /** Sets the time of the last change, in Unix milliseconds. */
  setModified(modifiedMs: number): void {
    this.#file.utimeSync(new Date(), new Date(modifiedMs));
  }

  /** Gives the file its name, and blocks until that is on the disk. */
  commitSync(): void {
    for (const file of this.#commitSteps()) file.syncSync();
  }

  /** As `commitSync`, for a running daemon: a slow disk does not hold up the event loop. */
  async commit(): Promise<void> {
    for (const file of this.#commitSteps()) await file.sync();
  }

  [Symbol.dispose](): void {
    this.#file[Symbol.dispose]();
    try {
      if (this.#isStaged) Deno.removeSync(this.#stagedPath);
    } catch {
      // The caller reports why the file was given up.
    }
    this.#isStaged = false;
  }

  /** Yields each file or directory that must be flushed before the next step. */
  *#commitSteps(): Generator<Deno.FsFile, void, undefined> {
    const { isNew, groupId, mayBeLost } = this.#options;
    if (groupId !== undefined) {
      Deno.chownSync(this.#stagedPath, null, groupId);
      Deno.chmodSync(this.#stagedPath, 0o640);
    }
    yield this.#file;
    this.#file.close();
    if (isNew && exists(this.#path)) throw new Error("it exists already");
    Deno.renameSync(this.#stagedPath, this.#path);
    this.#isStaged = false;
    const directory = mayBeLost ? undefined : openIfReadable(dirname(this.#path));
    try {
      if (directory !== undefined) yield directory;
    } finally {
      directory?.close();
    }
  }
}

/** Writes a text with mode 0600, and blocks until it is on the disk. Raises the errors of Deno. */
export function writeWholeFile(path: string, text: string, options?: StagingOptions): void {
  using file = new StagedFile(path, options);
  file.write(text);
  file.commitSync();
}

/** Removes a file, unless it is gone. Raises the errors of Deno. */
export function removeIfExists(path: string): void {
  try {
    Deno.removeSync(path);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}

/** A user may write to a directory that it cannot read, and so cannot flush. */
function openIfReadable(directory: string): Deno.FsFile | undefined {
  try {
    return Deno.openSync(directory);
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) return undefined;
    throw error;
  }
}
