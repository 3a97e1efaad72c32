/**
 * The durable store on SQLite (`node:sqlite`): one file, locked by one process.
 *
 * Invariants:
 * - A commit resolves only after it is on disk, unless it is lazy.
 * - Commits wait for the disk asynchronously, so a slow disk does not block the event loop.
 * - The write-ahead log is on disk before it is copied to the database, and the database is on disk before
 *   the log is emptied.
 * - After a failed flush, no commit is reported as durable any more.
 * - While the disk is full, only essential writes are made.
 * - A database with a newer layout is refused, and left unchanged.
 * @module
 */
import { basename, dirname, join } from "@std/path";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import type { CommitOptions, Store, StoreValue } from "../../platform/runtime.ts";
import { DamagedStoreError, errorText, StoreError, StoreFlushError } from "../../errors.ts";
import { statusAt } from "./exists.ts";
import { SpaceReserve } from "./space_reserve.ts";
import { WalFiles } from "./wal_files.ts";
import { startTimer } from "../runtime.ts";

/**
 * A log of this size is emptied when the store is idle, or when the disk is full. It is 1000 pages, as in
 * SQLite.
 */
const LOG_LARGE_BYTES = 4 * 1024 * 1024;
/** At this size the log is emptied at once. */
const LOG_MAX_BYTES = 16 * 1024 * 1024;
/** The pause after an attempt to empty the log that has found no room. */
const EMPTY_RETRY_MS = 5_000;
/** Default of `emptyAfterMs`. */
const EMPTY_AFTER_MS = 1_000;
/** After this many lazy commits the log is flushed, so that its size is checked. */
const LAZY_COMMITS_MAX = 100;
/** Commits that are still written after the disk has failed; the log is not emptied any more. */
const WRITES_AFTER_FAILURE_MAX = 1_000;

/**
 * SQLite's own cache of pages, by default 2 MB. Records are appended and seldom read: it needs little
 * more than the last pages of each table, and the kernel caches the others.
 */
const CACHE_KIB = 256;

/** Space for essential writes on a full disk: the records of the commands that free it, and the ends of actions. */
const RESERVE_BYTES = 4 * 1024 * 1024;

/** SQLite's errors can be distinguished only by their text. */
const DISK_FULL = /disk is full/;
const DAMAGED = /malformed|not a database/;

/** Offset of `user_version` in a database file (SQLite's "Database File Format", section 1.3). */
const USER_VERSION_OFFSET = 60;

export interface SqliteStoreOptions {
  /** Path of the database, whose directory must exist; `:memory:` for a database in memory. */
  readonly path: string;
  /** Statements that create the tables; run only in a database that has none. */
  readonly schema: readonly string[];
  /** A database with a higher `user_version` is refused and left unchanged. Default: no maximum. */
  readonly maxLayout?: number;
  /**
   * A large log is emptied after this time without a commit. While it is emptied, commits wait in memory, and
   * would be lost if the process were killed.
   */
  readonly emptyAfterMs?: number;
  /**
   * The path of a more important database on the same disk. This one then has no reserve, and takes space only
   * while the reserve of the other is whole.
   */
  readonly yieldsTo?: string;
  /** Opens the files that are flushed. Default: a `WalFiles`. */
  readonly openFiles?: (path: string) => WalFiles;
}

/** Writes of one `commit`. */
interface Commit {
  readonly writes: readonly (() => void)[];
  readonly essential: ReadonlySet<() => void>;
  readonly sparing: ReadonlySet<() => void> | undefined;
  readonly lazy: boolean;
  readonly done: (errors: readonly (StoreError | undefined)[]) => void;
}

/** A commit that is written to the log, and waits until the log is on the disk. */
interface Unsynced {
  readonly errors: readonly (StoreError | undefined)[];
  readonly done: Commit["done"];
}

/**
 * A `Store` in a SQLite file, in WAL mode. The file is locked while it is open. The kernel releases the lock
 * if the process is killed.
 *
 * After the first commit, SQLite itself never waits for the disk (`synchronous=OFF`). A commit writes to the
 * log through the page cache. An asynchronous `fdatasync` then flushes the log, which covers all earlier
 * commits. This class therefore enforces the order that keeps the database intact if the host crashes
 * (SQLite's "Write-Ahead Logging", section 3): flush the log, copy it to the database, flush the database,
 * and only then empty the log. Commits wait during that time.
 *
 * While the disk is full, only essential writes are made, in space that was reserved for them. The log may be
 * what has filled the disk, so the reserve is also used to copy the log to the database.
 */
export class SqliteStore implements Store {
  readonly #path: string;
  readonly #database: DatabaseSync;
  readonly #files: WalFiles | undefined;
  readonly #reserve: SpaceReserve | undefined;
  readonly #yieldsTo: string | undefined;
  readonly #statements = new Map<string, StatementSync>();
  #flushes = false;
  /** Commits that wait while the log is copied to the database. */
  #held: Commit[] | undefined;
  #unsynced: Unsynced[] = [];
  #unsyncedLazy = 0;
  #syncing: Promise<void> | undefined;
  /**
   * The flush error after which nothing counts as durable. It is remembered, because the system reports a
   * write error only once.
   */
  #failure: StoreError | undefined;
  #writesAfterFailure = 0;
  #logBytes = 0;
  /** Whether the last commit has found the disk full. */
  #isFull = false;
  /** The log is not emptied before this time, by `performance.now()`. */
  #emptyAtMs = 0;
  #cancelIdle = () => {};
  readonly #emptyAfterMs: number;

  /** Opens, locks and checks the database. Raises `StoreError`; the database is then closed. */
  constructor(options: SqliteStoreOptions) {
    this.#path = options.path;
    this.#yieldsTo = options.yieldsTo;
    this.#emptyAfterMs = options.emptyAfterMs ?? EMPTY_AFTER_MS;
    const isFile = options.path !== ":memory:";
    let database: DatabaseSync | undefined;
    try {
      // Check the header before SQLite opens the file, since closing a database would copy its log into it.
      if (isFile) mustBeKnown(layoutInHeader(options.path), options);
      const reason = statusAt(options.path)?.size ? undefined : this.#restoreOtherReserve();
      if (reason !== undefined) throw new Error(reason);
      // From Deno 2.9.7, SQLite opens no path that contains a symbolic link.
      const path = isFile ? resolveLinks(options.path) : options.path;
      database = new DatabaseSync(path);
      database.exec("PRAGMA locking_mode=EXCLUSIVE");
      // The log may hold a later layout than the header. This read also takes the lock.
      mustBeKnown(Number(database.prepare("PRAGMA user_version").get()?.user_version), options);
      if (isFile && options.yieldsTo === undefined) {
        this.#reserve = openReserve(options.path);
        // The writes of the start may need the space.
        this.#reserve.release();
      }
      database.exec("PRAGMA journal_mode=WAL");
      database.exec("PRAGMA synchronous=FULL");
      database.exec(`PRAGMA cache_size=-${CACHE_KIB}`);
      const check = database.prepare("PRAGMA quick_check(1)").get();
      const result = check === undefined ? "no result" : Object.values(check)[0];
      if (result !== "ok") throw new Error(`database disk image is malformed: ${result}`);
      database.exec("BEGIN IMMEDIATE");
      const isNew = database.prepare("SELECT 1 FROM sqlite_schema").get() === undefined;
      for (const statement of isNew ? options.schema : []) database.exec(statement);
      database.exec("COMMIT");
      // A checkpoint writes the layout version into the header.
      if (isNew) database.exec("PRAGMA wal_checkpoint(TRUNCATE)");
      if (isFile) {
        this.#files = (options.openFiles ?? ((path) => new WalFiles(path)))(path);
      }
    } catch (cause) {
      database?.close();
      throw storeError(options.path, { cause });
    }
    this.#database = database;
  }

  /** Runs one statement with its parameters, in the current transaction. Raises `StoreError`. */
  run(sql: string, ...parameters: readonly StoreValue[]): void {
    this.#guarded(() => this.#statement(sql).run(...parameters));
  }

  /** Runs one query and returns its rows. Raises `StoreError`. */
  query(sql: string, ...parameters: readonly StoreValue[]): Record<string, StoreValue>[] {
    return this.#guarded(() =>
      this.#statement(sql).all(...parameters) as Record<string, StoreValue>[]
    );
  }

  /**
   * Runs `body` in a transaction, which is rolled back if `body` throws. Before the first `commit` it
   * is on the disk when this call returns. Raises `StoreError`, or the error of `body`.
   */
  transaction<T>(body: () => T): T {
    this.#guarded(() => this.#database.exec("BEGIN IMMEDIATE"));
    try {
      const result = body();
      this.#guarded(() => this.#database.exec("COMMIT"));
      return result;
    } catch (error) {
      // If the disk is full SQLite has rolled back already, and ROLLBACK fails.
      try {
        this.#database.exec("ROLLBACK");
      } catch {
        // The first error is raised.
      }
      throw error;
    }
  }

  /**
   * Runs writes in one transaction or, if that fails, each in its own. Resolves with the error of
   * each, once all others are on the disk; a lazy one does not wait for the disk.
   */
  commit(
    writes: readonly (() => void)[],
    { lazy = false, essential = new Set(), sparing }: CommitOptions = {},
  ): Promise<readonly (StoreError | undefined)[]> {
    if (!this.#flushes) this.#beginFlushing();
    const { promise, resolve } = Promise.withResolvers<readonly (StoreError | undefined)[]>();
    const commit = { writes, essential, sparing, lazy, done: resolve };
    if (this.#held !== undefined) this.#held.push(commit);
    else this.#write(commit);
    return promise;
  }

  /** Waits for all commits, closes the database and releases its lock. */
  async close(): Promise<void> {
    while (this.#syncing !== undefined) await this.#syncing;
    this.#cancelIdle();
    this.#statements.clear();
    // After a failure, the log may contain data that the database lacks. Leave both for the next daemon to
    // read. A less important database takes that risk, so that this process can open it again.
    if (!this.#database.isOpen) return;
    if (this.#failure !== undefined && this.#yieldsTo === undefined) return;
    // Closing may grow the database, which must not take the space of the other's reserve.
    this.#restoreOtherReserve();
    // Closing empties the log, now in the order that SQLite itself keeps.
    this.#database.exec("PRAGMA synchronous=FULL");
    this.#database.close();
    this.#files?.close();
  }

  /** From now on the log is flushed here, and not by SQLite. */
  #beginFlushing(): void {
    this.#flushes = true;
    this.#database.exec("PRAGMA wal_autocheckpoint=0");
    this.#database.exec("PRAGMA synchronous=OFF");
  }

  #write(commit: Commit): void {
    const { lazy, done } = commit;
    const errors = this.#writeAll(commit);
    if (lazy) {
      this.#unsyncedLazy++;
      done(errors);
    } else this.#unsynced.push({ errors, done });
    if (this.#syncing !== undefined || (lazy && this.#unsyncedLazy < LAZY_COMMITS_MAX)) return;
    this.#cancelIdle();
    this.#syncing = this.#sync();
  }

  #writeAll({ writes, essential, sparing }: Commit): readonly (StoreError | undefined)[] {
    // What is written now is not durable, but the next daemon finds it unless the host crashes.
    if (this.#failure !== undefined && this.#writesAfterFailure++ >= WRITES_AFTER_FAILURE_MAX) {
      return writes.map(() => this.#failure);
    }
    const isFull = this.#fullDisk();
    const error = isFull ?? this.#attempt(() => writes.forEach((write) => write()));
    this.#isFull = error !== undefined && DISK_FULL.test(error.message);
    if (error === undefined) return writes.map(() => undefined);
    return writes.map((write) => {
      if (essential.has(write)) return this.#attemptEssential(write, sparing?.has(write));
      return isFull ?? (writes.length === 1 ? error : this.#attempt(write));
    });
  }

  /** Reserves space for essential writes. Returns an error if there is none: no other write is made then. */
  #fullDisk(): StoreError | undefined {
    const reason = this.#reserve?.take() ?? this.#restoreOtherReserve();
    if (reason === undefined) return undefined;
    const what = /no space/i.test(reason) ? "disk is full" : `cannot reserve space: ${reason}`;
    return storeError(this.#path, { cause: new Error(what) });
  }

  /** Returns why the reserve of `yieldsTo` is not whole. Its owner may have spent it since the last call. */
  #restoreOtherReserve(): string | undefined {
    return this.#yieldsTo === undefined ? undefined : openReserve(this.#yieldsTo).take();
  }

  #attemptEssential(write: () => void, isSparing = false): StoreError | undefined {
    const reserve = this.#reserve;
    if (reserve === undefined) return this.#attempt(write);
    const keepBytes = isSparing ? RESERVE_BYTES / 2 : 0;
    return catchStoreError(() => reserve.spendOn(() => this.transaction(write), keepBytes));
  }

  #attempt(body: () => void): StoreError | undefined {
    return catchStoreError(() => this.transaction(body));
  }

  /** Flushes the log until no commit waits for it. With `empties`, it then empties the log. */
  async #sync(empties = false): Promise<void> {
    while (empties || this.#unsynced.length > 0 || this.#unsyncedLazy >= LAZY_COMMITS_MAX) {
      if (empties) this.#held = [];
      this.#unsyncedLazy = 0;
      const synced = this.#unsynced.splice(0);
      await this.#files?.syncLog().catch((cause) => this.#failed(cause));
      for (const { errors, done } of synced) done(errors.map((error) => error ?? this.#failure));
      if (empties) await this.#emptyLog();
      this.#logBytes = this.#files?.logBytes() ?? 0;
      empties = this.#mayEmpty(this.#isFull ? LOG_LARGE_BYTES : LOG_MAX_BYTES);
    }
    // Clear this synchronously, so that the next commit sees that no flush is running.
    this.#syncing = undefined;
    if (!this.#mayEmpty(LOG_LARGE_BYTES)) return;
    this.#cancelIdle = startTimer(this.#emptyAfterMs, () => {
      this.#syncing ??= this.#sync(true);
    });
  }

  #mayEmpty(fromBytes: number): boolean {
    return this.#failure === undefined && this.#logBytes >= fromBytes &&
      performance.now() >= this.#emptyAtMs;
  }

  /** Copies the log, which is on the disk, to the database, and empties it; then lets commits go on. */
  async #emptyLog(): Promise<void> {
    if (this.#failure === undefined && this.#copyLog()) {
      try {
        await this.#files?.syncDatabase();
        this.#database.exec("PRAGMA wal_checkpoint(TRUNCATE)");
        this.#reserve?.take();
        await this.#files?.syncLog();
      } catch (cause) {
        // The next write would overwrite a log that the database still needs.
        this.#failed(cause);
        this.#writesAfterFailure = WRITES_AFTER_FAILURE_MAX;
      }
    }
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const commit of held) this.#write(commit);
  }

  /** Returns whether all of the log was copied; it is not if the disk is full. */
  #copyLog(): boolean {
    try {
      if (this.#isFull && this.#findGrowthBytes() <= RESERVE_BYTES) this.#reserve?.release();
      const mayGrow = this.#restoreOtherReserve() === undefined;
      const result = mayGrow ? this.query("PRAGMA wal_checkpoint(PASSIVE)")[0] : undefined;
      if (result?.busy === 0 && result.log === result.checkpointed) return true;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
    this.#reserve?.take();
    this.#emptyAtMs = performance.now() + EMPTY_RETRY_MS;
    return false;
  }

  /** By how much the file of the database grows when the log is copied to it. */
  #findGrowthBytes(): number {
    const [row] = this.query(
      "SELECT page_count * page_size AS bytes FROM pragma_page_count, pragma_page_size",
    );
    return Number(row?.bytes) - (this.#files?.databaseBytes() ?? 0);
  }

  #failed(cause: unknown): void {
    const text = errorText(cause);
    this.#failure ??= new StoreFlushError(
      `state database ${this.#path}: the disk did not store what was written (${text}): ` +
        "nothing more is recorded; restart this daemon when the disk works again",
      { cause },
    );
  }

  #statement(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (statement === undefined) {
      statement = this.#database.prepare(sql);
      this.#statements.set(sql, statement);
    }
    return statement;
  }

  #guarded<T>(operation: () => T): T {
    try {
      return operation();
    } catch (cause) {
      throw storeError(this.#path, { cause });
    }
  }
}

function openReserve(databasePath: string): SpaceReserve {
  return new SpaceReserve({ path: `${databasePath}-reserve`, bytes: RESERVE_BYTES });
}

function catchStoreError(operation: () => void): StoreError | undefined {
  try {
    operation();
    return undefined;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return error;
  }
}

/** The `user_version` in the header of a database file; 0 if there is none. */
function layoutInHeader(path: string): number {
  const header = new Uint8Array(USER_VERSION_OFFSET + 4);
  try {
    using file = Deno.openSync(path);
    file.readSync(header);
  } catch {
    // SQLite creates the file, or says why it cannot open it.
  }
  const isDatabase = new TextDecoder().decode(header).startsWith("SQLite format 3\0");
  return isDatabase ? new DataView(header.buffer).getInt32(USER_VERSION_OFFSET) : 0;
}

function mustBeKnown(layout: number, { maxLayout = Infinity }: SqliteStoreOptions): void {
  if (layout <= maxLayout) return;
  throw new Error(
    `a later version wrote it (layout ${layout}; this version reads up to ${maxLayout}); install ` +
      "that version again, or move the directory away: this node then joins as a new member",
  );
}

/** Adds advice to the known errors of SQLite. */
function storeError(path: string, options: { cause: unknown }): StoreError {
  const message = options.cause instanceof Error ? options.cause.message : String(options.cause);
  const text = message.replaceAll(/\s+/g, " ");
  const Class = DAMAGED.test(text) ? DamagedStoreError : StoreError;
  return new Class(`state database ${path}: ${text}${advice(text)}`, options);
}

function advice(text: string): string {
  if (/is locked/.test(text)) {
    return "; another daemon uses it: stop that one, or give this one another -name or -state-dir";
  }
  if (DISK_FULL.test(text)) return "; free some space on that file system";
  if (/readonly|unable to open/.test(text)) {
    return "; the directory must exist and be writable by this user, or choose another -state-dir";
  }
  if (DAMAGED.test(text)) {
    return "; restore it from a backup, or move it away: this node then joins as a new member";
  }
  return "";
}

/** A path without symbolic links, as far as it exists. */
function resolveLinks(path: string): string {
  if (statusAt(path) !== undefined) return Deno.realPathSync(path);
  return path === dirname(path) ? path : join(resolveLinks(dirname(path)), basename(path));
}
