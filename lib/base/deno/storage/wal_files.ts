/**
 * The files of a SQLite database in WAL mode, and when they are written to the disk.
 * @module
 */
import { dirname, resolve } from "@std/path";
import { runHelper } from "../host/helper.ts";
import { recordLockedFile } from "../host/locked_files.ts";
import { statusAt } from "./exists.ts";

/** Flushes the file `$1`: `fsync` covers what other processes have written to it as well. */
const FLUSH_SCRIPT = 'dd if=/dev/null of="$1" count=0 conv=notrunc,fsync';

/**
 * Flushes a database and its write-ahead log without blocking the event loop. A flush covers everything that
 * SQLite has written to the same file.
 *
 * SQLite locks the database with fcntl(2), and that lock is released when this process closes any descriptor
 * of the file. Every asynchronous call on a `Deno.FsFile` duplicates the descriptor and closes the copy, so
 * no such call is made on the database.
 */
export class WalFiles {
  readonly #path: string;
  readonly #database: Deno.FsFile;
  readonly #log: Deno.FsFile;
  /** The inode of each of them, by its path. */
  readonly #inodes: ReadonlyMap<string, number | null>;
  readonly #forgetLock: () => void;
  #logBytes = 0;

  /**
   * Opens the files of the open database at `path`, and makes their directory entries durable. The
   * database must stay open until `close`. Raises the errors of Deno.
   */
  constructor(path: string) {
    this.#path = resolve(path);
    this.#database = Deno.openSync(path, { write: true });
    this.#log = Deno.openSync(`${path}-wal`, { write: true });
    this.#inodes = new Map([
      [this.#path, this.#database.statSync().ino],
      [`${this.#path}-wal`, this.#log.statSync().ino],
    ]);
    using directory = Deno.openSync(dirname(path), { read: true });
    directory.syncSync();
    this.#forgetLock = recordLockedFile(this.#database.statSync());
  }

  /** Flushes the log. Rejects if the log or the database is no longer at its path. */
  async syncLog(): Promise<void> {
    await this.#log.syncData();
    this.#mustBeInPlace();
  }

  /** Flushes the database in a helper process or, if none can do it, in the event loop. */
  async syncDatabase(): Promise<void> {
    const flushed = await runHelper(FLUSH_SCRIPT, { args: [this.#path], outputLimitBytes: 0 })
      .then(({ code }) => code === 0, () => false);
    if (!flushed) this.#database.syncDataSync();
  }

  /** Size of the log in bytes when it was flushed last. */
  logBytes(): number {
    return this.#logBytes;
  }

  /** Size of the database's file in bytes. */
  databaseBytes(): number {
    return statusAt(this.#path)?.size ?? 0;
  }

  /**
   * Verifies that the files are still at their paths. Data written to a removed or replaced file is lost when
   * this process exits. The check blocks the event loop, as SQLite's own writes do, since asynchronous calls
   * cost many times as much.
   */
  #mustBeInPlace(): void {
    for (const [path, inode] of this.#inodes) {
      const found = statusAt(path);
      if (found?.ino !== inode) throw new Error(`${path} was removed or replaced`);
      // The log is the last one.
      this.#logBytes = found.size;
    }
  }

  /** Closes the files. To be called after the database is closed. */
  close(): void {
    this.#log.close();
    this.#database.close();
    this.#forgetLock();
  }
}
