import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { join } from "@std/path";
import { DatabaseSync } from "node:sqlite";
import { StoreError } from "../../errors.ts";
import { SqliteStore } from "./store.ts";
import { WalFiles } from "./wal_files.ts";

const SCHEMA = ["CREATE TABLE IF NOT EXISTS thing (id TEXT PRIMARY KEY, bytes BLOB)"];

async function inFolder(body: (path: string) => void | Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  try {
    await body(join(folder, "state.db"));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Writes one thing, with no bytes or some. */
function thing(store: SqliteStore, named: string | { id: string; bytes: Uint8Array }): () => void {
  const { id, bytes } = typeof named === "string" ? { id: named, bytes: null } : named;
  return () => store.run("INSERT INTO thing VALUES (?, ?)", id, bytes);
}

function ids(store: SqliteStore): unknown[] {
  return store.query("SELECT id FROM thing ORDER BY rowid").map(({ id }) => id);
}

/** Replaces the flush of all files; `flush` gets the real one. */
function withFlush(flush: (real: () => Promise<void>) => Promise<void>): Disposable {
  const { syncData } = Deno.FsFile.prototype;
  Deno.FsFile.prototype.syncData = function (this: Deno.FsFile) {
    return flush(() => syncData.call(this));
  };
  return {
    [Symbol.dispose]: () => {
      Deno.FsFile.prototype.syncData = syncData;
    },
  };
}

/** Opens files whose database `flush` flushes; it gets the real flush. */
function flushingDatabase(flush: (real: () => Promise<void>) => Promise<void>) {
  return (path: string) => {
    const files = new WalFiles(path);
    const real = files.syncDatabase.bind(files);
    files.syncDatabase = () => flush(real);
    return files;
  };
}

/** Whether this process holds a lock on a file, as other processes see it. */
async function isLocked(path: string): Promise<boolean> {
  const args = ["-c", 'grep -q ":$1 " /proc/locks', "test", String(Deno.statSync(path).ino)];
  return (await new Deno.Command("/bin/sh", { args }).output()).code === 0;
}

Deno.test("stored rows are read after the database was closed and opened", () =>
  inFolder(async (path) => {
    const first = new SqliteStore({ path, schema: SCHEMA });
    assertEquals(await first.commit([thing(first, { id: "a", bytes: new Uint8Array([1, 2]) })]), [
      undefined,
    ]);
    await first.close();
    const second = new SqliteStore({ path, schema: SCHEMA });
    assertEquals(second.query("SELECT id, bytes FROM thing").map((row) => ({ ...row })), [
      { id: "a", bytes: new Uint8Array([1, 2]) },
    ]);
    await second.close();
  }));

Deno.test("a database opens behind a symbolic link to its folder", () =>
  inFolder(async (place) => {
    const args = ["-c", 'mkdir "$1.disk" && ln -s "$1.disk" "$1"', "link", place];
    await new Deno.Command("/bin/sh", { args }).output();
    for (const id of ["a", "b"]) {
      const store = new SqliteStore({ path: join(place, "state.db"), schema: SCHEMA });
      await store.commit([thing(store, id)]);
      assertEquals(ids(store), id === "a" ? ["a"] : ["a", "b"]);
      await store.close();
    }
  }));

Deno.test("a transaction that throws is rolled back", () =>
  inFolder(async (path) => {
    const store = new SqliteStore({ path, schema: SCHEMA });
    assertThrows(
      () =>
        store.transaction(() => {
          thing(store, "a")();
          throw new RangeError("stop");
        }),
      RangeError,
    );
    assertEquals(ids(store), []);
    store.transaction(thing(store, "b"));
    assertEquals(ids(store), ["b"]);
    await store.close();
  }));

Deno.test("a write that fails does not fail the others of its commit", () =>
  inFolder(async (path) => {
    const store = new SqliteStore({ path, schema: SCHEMA });
    const errors = await store.commit([thing(store, "a"), thing(store, "a"), thing(store, "b")]);
    assertEquals(errors.map((error) => error instanceof StoreError), [false, true, false]);
    assertMatch(String(errors[1]?.message), /^state database .*: UNIQUE constraint failed/);
    assertEquals(ids(store), ["a", "b"]);
    await store.close();
  }));

Deno.test("a commit waits for the disk, and nothing else does; those that wait share a flush", () =>
  inFolder(async (path) => {
    const gate = Promise.withResolvers<void>();
    let flushes = 0;
    using _ = withFlush(async (real) => {
      flushes++;
      await gate.promise;
      await real();
    });
    const store = new SqliteStore({ path, schema: SCHEMA });
    const answered: string[] = [];
    const commit = (id: string, options = {}) =>
      store.commit([thing(store, id)], options).then(() => answered.push(id));
    const commits = [commit("a"), commit("b"), commit("c")];
    await commit("lazy", { lazy: true });
    assertEquals([answered, flushes], [["lazy"], 1]);
    assertEquals(ids(store), ["a", "b", "c", "lazy"], "written, but not flushed");
    gate.resolve();
    await Promise.all(commits);
    assertEquals([answered, flushes], [["lazy", "a", "b", "c"], 2]);
    await store.close();
  }));

Deno.test("closing waits for the commits", () =>
  inFolder(async (path) => {
    using _ = withFlush(async (real) => {
      await new Promise((resolve) => setTimeout(resolve, 10));
      await real();
    });
    const store = new SqliteStore({ path, schema: SCHEMA });
    let done = false;
    void store.commit([thing(store, "a")]).then(() => {
      done = true;
    });
    await store.close();
    assertEquals(done, true);
  }));

Deno.test("after a flush has failed nothing counts as durable any more, and the next daemon finds what was written", () =>
  inFolder(async (path) => {
    let broken = true;
    using _ = withFlush((real) => broken ? Promise.reject(new Error("EIO: i/o error")) : real());
    const store = new SqliteStore({ path, schema: SCHEMA });
    const [first] = await store.commit([thing(store, "a")]);
    assertMatch(String(first?.message), /the disk did not store .*EIO.*restart this daemon/);
    broken = false;
    const [second] = await store.commit([thing(store, "b")]);
    assertEquals(second?.message, first?.message);
    await store.close();
    assertEquals(committed(path), ["a", "b"]);
  }));

Deno.test("a large log is emptied after it and the database were flushed; commits wait meanwhile", () =>
  inFolder(async (path) => {
    const [gate, reached] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let flushes = 0;
    using _ = withFlush((real) => {
      flushes++;
      return real();
    });
    const openFiles = flushingDatabase(async (real) => {
      // That of the commit, that of the log before it is copied.
      assertEquals(flushes, 2);
      reached.resolve();
      await gate.promise;
      await real();
    });
    const store = new SqliteStore({ path, schema: SCHEMA, emptyAfterMs: 0, openFiles });
    const log = () => Deno.statSync(`${path}-wal`).size;
    await store.commit([thing(store, { id: "large", bytes: new Uint8Array(5 * 1024 * 1024) })]);
    await reached.promise;
    const later = store.commit([thing(store, "later")]);
    assertEquals(ids(store), ["large"]);
    assert(log() > 5 * 1024 * 1024, "the log is kept until the database is on the disk");
    assertEquals(committed(path), ["large"]);
    gate.resolve();
    assertEquals(await later, [undefined]);
    assert(log() < 100_000, `${log()} bytes`);
    assertEquals(committed(path), ["large", "later"]);
    await store.close();
  }));

Deno.test("the log is not emptied while there are commits, unless it is very large", () =>
  inFolder(async (path) => {
    const store = new SqliteStore({ path, schema: SCHEMA, emptyAfterMs: 1_000_000 });
    let [largest, size] = [0, 0];
    for (let number = 0; size >= largest && number < 100; number++) {
      await store.commit([thing(store, { id: `${number}`, bytes: new Uint8Array(3_000_000) })]);
      largest = size;
      size = Deno.statSync(`${path}-wal`).size;
    }
    assert(
      largest > 14_000_000 && largest < 20_000_000 && size < 10_000_000,
      `${largest}, then ${size} bytes`,
    );
    await store.close();
  }));

Deno.test("lazy commits alone also empty a large log", () =>
  inFolder(async (path) => {
    const store = new SqliteStore({ path, schema: SCHEMA, emptyAfterMs: 0 });
    let [largest, size] = [0, 0];
    for (let number = 0; size >= largest && number < 100_000; number++) {
      const bytes = new Uint8Array(30_000);
      await store.commit([thing(store, { id: `${number}`, bytes })], { lazy: true });
      await new Promise((resolve) => setTimeout(resolve, 0));
      largest = Math.max(largest, size);
      size = Deno.statSync(`${path}-wal`).size;
    }
    assert(largest > 4 * 1024 * 1024 && size < 1024 * 1024, `${largest}, then ${size} bytes`);
    await store.close();
  }));

Deno.test("a database that failed to reach the disk is not written to any more, and the log is kept", () =>
  inFolder(async (path) => {
    const failed = Promise.withResolvers<void>();
    const openFiles = flushingDatabase(() => {
      failed.resolve();
      return Promise.reject(new Error("EIO: i/o error"));
    });
    const store = new SqliteStore({ path, schema: SCHEMA, emptyAfterMs: 0, openFiles });
    await store.commit([thing(store, { id: "large", bytes: new Uint8Array(5 * 1024 * 1024) })]);
    await failed.promise;
    const [error] = await store.commit([thing(store, "later")]);
    assertMatch(String(error?.message), /the disk did not store .*EIO.*restart this daemon/);
    await store.close();
    assert(Deno.statSync(`${path}-wal`).size > 5 * 1024 * 1024);
    assertEquals(committed(path), ["large"]);
  }));

Deno.test(
  "the lock of the database is held after the log was emptied, by a helper or without one",
  { ignore: Deno.build.os !== "linux" },
  () =>
    inFolder(async (path) => {
      for (const name of ["helper", "without"]) {
        const emptied = Promise.withResolvers<void>();
        const openFiles = flushingDatabase(async (real) => {
          // Without a shell, the flush is made in this process.
          using _ = name === "without" ? withoutShell() : undefined;
          await real();
          emptied.resolve();
        });
        const store = new SqliteStore({
          path: `${path}-${name}`,
          schema: SCHEMA,
          emptyAfterMs: 0,
          openFiles,
        });
        await store.commit([thing(store, { id: "large", bytes: new Uint8Array(5 * 1024 * 1024) })]);
        await emptied.promise;
        await store.commit([thing(store, "later")]);
        assert(await isLocked(`${path}-${name}`), name);
        await store.close();
        assertEquals(await isLocked(`${path}-${name}`), false);
      }
    }),
);

/** Makes each start of a program fail. */
function withoutShell(): Disposable {
  const { Command } = Deno;
  Object.assign(Deno, {
    Command: class {
      constructor() {
        throw new Deno.errors.NotCapable("no program may run");
      }
    },
  });
  return { [Symbol.dispose]: () => void Object.assign(Deno, { Command }) };
}

/** The ids in a copy of the files: what the next daemon finds if this process is killed now. */
function committed(path: string): unknown[] {
  const copy = `${path}-copy`;
  for (const end of ["", "-wal"]) Deno.copyFileSync(`${path}${end}`, `${copy}${end}`);
  using database = new DatabaseSync(copy);
  return database.prepare("SELECT id FROM thing ORDER BY rowid").all().map(({ id }) => id);
}

Deno.test("a database that is open cannot be opened by another daemon", () =>
  inFolder(async (path) => {
    const first = new SqliteStore({ path, schema: SCHEMA });
    const error = assertThrows(() => new SqliteStore({ path, schema: SCHEMA }), StoreError);
    assertMatch(error.message, /another daemon uses it/);
    await first.close();
    await new SqliteStore({ path, schema: SCHEMA }).close();
  }));

Deno.test("a file that is not a database is an error with advice", () =>
  inFolder((path) => {
    Deno.writeTextFileSync(path, "this is not a database, it is a long line of text\n".repeat(100));
    const error = assertThrows(() => new SqliteStore({ path, schema: SCHEMA }), StoreError);
    assertMatch(error.message, /state\.db: .*not a database; restore it/);
  }));

Deno.test("a missing directory is an error with advice", () =>
  inFolder((path) => {
    const error = assertThrows(
      () => new SqliteStore({ path: join(path, "no", "such"), schema: SCHEMA }),
      StoreError,
    );
    assertMatch(error.message, /must exist and be writable/);
  }));

Deno.test("a corrupt page is an error with advice", () =>
  inFolder(async (path) => {
    const store = new SqliteStore({ path, schema: SCHEMA });
    const rows = Array.from({ length: 500 }, (_, row) => `id ${row}`);
    await store.commit(rows.map((id) => thing(store, { id, bytes: new Uint8Array(100) })));
    await store.close();
    const bytes = Deno.readFileSync(path);
    bytes.fill(0x5a, 4096, bytes.length - 4096);
    Deno.writeFileSync(path, bytes);
    const error = assertThrows(() => new SqliteStore({ path, schema: SCHEMA }), StoreError);
    assertMatch(error.message, /malformed.*; restore it/);
  }));

Deno.test("if the database, its log or its directory was removed or replaced, nothing counts as recorded", async () => {
  for (const removed of ["state.db", "state.db-wal", "", "replaced"]) {
    await inFolder(async (file) => {
      const [folder, away] = [join(file, "..", "node"), join(file, "..", "away")];
      Deno.mkdirSync(folder);
      const path = join(folder, "state.db");
      const store = new SqliteStore({ path, schema: SCHEMA });
      assertEquals(await store.commit([thing(store, "a")]), [undefined]);
      if (removed === "replaced") {
        Deno.renameSync(path, away);
        Deno.copyFileSync(away, path);
      } else Deno.removeSync(join(folder, removed), { recursive: true });
      const [error] = await store.commit([thing(store, "b")]);
      assertMatch(String(error?.message), /was removed or replaced.*restart this daemon/, removed);
      await store.close();
    });
  }
});

Deno.test("space is reserved from the first commit on, and freed for the next start", () =>
  inFolder(async (path) => {
    const reserved = () => Deno.statSync(`${path}-reserve`).size;
    const first = new SqliteStore({ path, schema: SCHEMA });
    await first.commit([thing(first, "a")]);
    assertEquals(reserved(), 4 * 1024 * 1024);
    await first.close();
    const second = new SqliteStore({ path, schema: SCHEMA });
    assertThrows(reserved, Deno.errors.NotFound);
    await second.close();
  }));

Deno.test("a sparing write leaves half of the reserve, and another essential one may use all", () =>
  inFolder(async (path) => {
    const store = new SqliteStore({ path, schema: SCHEMA });
    const fail = () => {
      throw new StoreError("database or disk is full");
    };
    const essential = new Set([fail]);
    for (const [sparing, leftBytes] of [[essential, 2 * 1024 * 1024], [undefined, 0]] as const) {
      await store.commit([fail], { essential, sparing });
      assertEquals(Deno.statSync(`${path}-reserve`).size, leftBytes);
    }
    await store.close();
  }));

Deno.test("a later layout is refused also while only the log holds it", () =>
  inFolder(async (path) => {
    const copy = `${path}.copy`;
    const store = new SqliteStore({ path, schema: SCHEMA });
    store.transaction(() => store.run("PRAGMA user_version = 7"));
    for (const end of ["", "-wal"]) Deno.copyFileSync(path + end, copy + end);
    await store.close();
    const open = () => new SqliteStore({ path: copy, schema: SCHEMA, maxLayout: 6 });
    assertThrows(
      open,
      StoreError,
      "a later version wrote it (layout 7; this version reads up to 6)",
    );
  }));

Deno.test("a store that is refused because of the lock leaves the reserve of the first one", () =>
  inFolder(async (path) => {
    const store = new SqliteStore({ path, schema: SCHEMA });
    await store.commit([() => {}]);
    assertThrows(() => new SqliteStore({ path, schema: SCHEMA }), StoreError, "locked");
    assertEquals(Deno.statSync(`${path}-reserve`).isFile, true);
    await store.close();
  }));
