/**
 * The disk of a simulated node: a SQLite database in memory that outlives the node's processes.
 * @module
 */
import { SqliteStore } from "../../../lib/base/deno/storage/store.ts";
import { StoreError } from "../../../lib/base/errors.ts";
import type { Store, StoreValue, Timers } from "../../../lib/base/platform/runtime.ts";

/** One statement that is to be carried out. */
export interface DiskWrite {
  readonly sql: string;
  readonly parameters: readonly StoreValue[];
}

const TABLES = "SELECT name FROM sqlite_schema WHERE type = 'table'";

interface Commit {
  readonly writes: readonly (() => void)[];
  readonly done: (errors: readonly (StoreError | undefined)[]) => void;
}

/** Databases that no disk uses any more, by their schema: it takes long to make one. */
class SpareDatabases {
  readonly #spare = new Map<string, SqliteStore[]>();

  /** An empty database with these tables. */
  take(schema: readonly string[]): SqliteStore {
    const store = this.#spare.get(schema.join())?.pop();
    if (store === undefined) return new SqliteStore({ path: ":memory:", schema });
    const tables = store.query(TABLES);
    store.transaction(() => tables.forEach(({ name }) => store.run(`DELETE FROM ${name}`)));
    return store;
  }

  /** Keeps a database for another disk. */
  give(store: SqliteStore, schema: readonly string[]): void {
    const spare = this.#spare.get(schema.join()) ?? [];
    this.#spare.set(schema.join(), spare);
    if (spare.length < SPARE_MAX) spare.push(store);
    else void store.close();
  }
}

const SPARE_MAX = 100;
const SPARE = new SpareDatabases();

/** Whatever was durable when a process was killed is there for the next one. */
export class MemoryDisk implements Disposable {
  /** Why a write fails; `undefined` lets it through. Absent if the disk works. */
  failure: ((write: DiskWrite) => string | undefined) | undefined;
  /** Whether only the reserve has room: for the writes of a start, and for essential ones. */
  isFull = false;
  /** How long it takes until commits are durable. What is not durable is lost if the process ends. */
  commitMs = 0;
  #database: SqliteStore | undefined;
  #schema: readonly string[] = [];

  /** Opens the store, with the tables that `schema` makes. A store opened before is of no more use. */
  open(schema: readonly string[], timers: Timers): Store {
    this.#database ??= SPARE.take(schema);
    const database = this.#database;
    this.#schema = schema;
    const queue: Commit[] = [];
    let writing = false;
    const write = () => {
      if (queue.length === 0) return;
      writing = true;
      const commits = queue.splice(0);
      timers.after(this.commitMs, () => {
        writing = false;
        for (const commit of commits) void database.commit(commit.writes).then(commit.done);
        write();
      });
    };
    return {
      run: (sql, ...parameters) => {
        const why = this.failure?.({ sql, parameters });
        if (why !== undefined) throw new StoreError(why);
        database.run(sql, ...parameters);
      },
      query: (sql, ...parameters) => database.query(sql, ...parameters),
      transaction: (body) => database.transaction(body),
      commit: (asked, { essential } = {}) => {
        const writes = asked.map((each) => this.isFull && !essential?.has(each) ? noRoom : each);
        if (this.commitMs === 0 && !writing) return database.commit(writes);
        const { promise, resolve } = Promise.withResolvers<
          readonly (StoreError | undefined)[]
        >();
        queue.push({ writes, done: resolve });
        if (!writing) write();
        return promise;
      },
      close: () => Promise.resolve(),
    };
  }

  /** Runs a query on what is committed. */
  query(sql: string): Record<string, StoreValue>[] {
    return this.#database?.query(sql) ?? [];
  }

  /** Copies what is committed. Returns the function that puts the copy back, while no process runs. */
  backUp(): () => void {
    const schema = this.#schema;
    const tables = this.query(TABLES).map(({ name }) => ({
      name,
      rows: this.query(`SELECT * FROM ${name}`),
    }));
    return () => {
      this.wipe();
      const database = SPARE.take(schema);
      this.#database = database;
      for (const { name, rows } of tables) {
        for (const row of rows) {
          const places = Object.keys(row).map(() => "?").join();
          database.run(`INSERT OR REPLACE INTO ${name} VALUES (${places})`, ...Object.values(row));
        }
      }
    };
  }

  /** Loses everything. */
  wipe(): void {
    void this.#database?.close();
    this.#database = undefined;
  }

  /** Its processes must have ended, or never run again. */
  [Symbol.dispose](): void {
    if (this.#database !== undefined) SPARE.give(this.#database, this.#schema);
    this.#database = undefined;
  }
}

function noRoom(): never {
  throw new StoreError("database or disk is full");
}
