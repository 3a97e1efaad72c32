import { assertEquals, assertThrows } from "@std/assert";
import { readBody } from "../../../model/body.ts";
import { idToBytes } from "../../../model/id.ts";
import { decodeReport } from "../../../model/report.ts";
import { matchesTarget } from "../../../model/target.ts";
import { SqliteStore } from "../../../base/deno/storage/store.ts";
import { StoreError, WireError } from "../../../base/errors.ts";
import type { ValueType } from "../../../base/msgpack_codec.ts";
import type { Store } from "../../../base/platform/runtime.ts";
import { restoredState } from "../restore.ts";
import { JOURNAL_SCHEMA, LAYOUT_VERSION } from "../schema.ts";
import { migrate } from "./migrate.ts";
import { pack } from "./rows.ts";

const LAYOUT_1 = [
  "CREATE TABLE seen (sequence INTEGER PRIMARY KEY, id TEXT UNIQUE NOT NULL)",
  `CREATE TABLE batch (id TEXT PRIMARY KEY, bytes BLOB NOT NULL, accepted_wall_ms INTEGER NOT NULL,
     age_ms INTEGER NOT NULL, cancelled INTEGER NOT NULL, released INTEGER NOT NULL)`,
  "CREATE TABLE run (id TEXT PRIMARY KEY, header BLOB NOT NULL, body BLOB NOT NULL)",
  `CREATE TABLE started_action (id TEXT NOT NULL, check_name TEXT NOT NULL,
     PRIMARY KEY (id, check_name))`,
  `CREATE TABLE ended_check (id TEXT NOT NULL, check_name TEXT NOT NULL, result BLOB NOT NULL,
     PRIMARY KEY (id, check_name))`,
  `CREATE TABLE outcome (id TEXT PRIMARY KEY, header BLOB NOT NULL, passed INTEGER NOT NULL,
     body BLOB NOT NULL, settled INTEGER NOT NULL)`,
  `CREATE TABLE collection (id TEXT PRIMARY KEY, header BLOB NOT NULL, stage_size INTEGER,
     max_failures INTEGER)`,
  `CREATE TABLE collected (id TEXT NOT NULL, position INTEGER NOT NULL, node TEXT NOT NULL,
     state TEXT NOT NULL, detail TEXT, passed INTEGER, body BLOB, PRIMARY KEY (id, node))`,
  "CREATE TABLE synced (place INTEGER PRIMARY KEY, syncs INTEGER NOT NULL)",
  `CREATE TABLE known_member (name TEXT PRIMARY KEY, host TEXT NOT NULL, port INTEGER NOT NULL,
     gone_wall_ms INTEGER)`,
  "PRAGMA user_version = 1",
];

const ID = "01M87TTH1KRSWHYDHYA51ZA34N";
const CHECKS = pack([["motd", "file_exists", { path: "/etc/motd" }, null, 1_000]]);
const NOW = { wallMs: 2_000, runningMs: 0 };

function storeOf(schema: readonly string[]): Store & AsyncDisposable {
  const store = new SqliteStore({ path: ":memory:", schema });
  return Object.assign(store, { [Symbol.asyncDispose]: () => store.close() });
}

/** Adds a batch of layout 1, with its collection. */
function addBatch(store: Store, { tags = [] as ValueType[], body = CHECKS } = {}): void {
  const origin = ["a", new Uint8Array([127, 0, 0, 1]), 3505];
  const bytes = pack([idToBytes(ID), origin, 1_000, 0, tags, [], true, body, new Uint8Array(0)]);
  store.run("INSERT INTO batch VALUES (?, ?, 1000, 0, 0, 0)", ID, bytes);
  store.run("INSERT INTO collection VALUES (?, ?, 1, 0)", ID, bytes);
}

function columnsOf(store: Store): unknown[] {
  return store.query(`SELECT t.name AS of, c.name, c.type, c."notnull", c.pk
    FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table' ORDER BY t.name, c.cid`);
}

Deno.test("the steps lead from the first layout to the tables of a new journal", async () => {
  await using fresh = storeOf(JOURNAL_SCHEMA);
  const refusedBy010 = "CREATE TABLE node_time (id INTEGER PRIMARY KEY, ms INTEGER NOT NULL)";
  for (const schema of [LAYOUT_1, [...LAYOUT_1, refusedBy010], LAYOUT_1.slice(0, -1)]) {
    await using store = storeOf(schema);
    assertEquals([migrate(store), migrate(store)], [1, LAYOUT_VERSION]);
    assertEquals(columnsOf(store), columnsOf(fresh));
  }
});

Deno.test("a migration keeps remembered ids, and the order of the members of a roll-out", async () => {
  await using store = storeOf(LAYOUT_1);
  addBatch(store);
  store.run("INSERT INTO seen VALUES (7, 'Z'), (8, 'A')");
  for (const [position, node] of ["c", "a", "b"].entries()) {
    store.run(
      "INSERT INTO collected VALUES (?, ?, ?, 'pending', NULL, NULL, NULL)",
      ID,
      position,
      node,
    );
  }
  migrate(store);
  const { seen, collections } = restoredState(store, NOW);
  assertEquals([...seen], ["Z", "A"]);
  assertEquals([...[...collections][0]!.members.keys()], ["c", "a", "b"]);
});

Deno.test("migrated conditions on tags select the same nodes, or none", async () => {
  const cases = [
    ["role", "web", "role=web"],
    ["role", "", "role="],
    ["role", "web or db", 'role="web or db"'],
    ["role", "(web", 'role="(web"'],
    ["role", '"web"', `role='"web"'`],
    ["my role", "~web", '"my role"=~web'],
    ["not a", "b", '"not a"=b'],
  ] as const;
  for (const [name, value, where] of [...cases, ["role", `"'`, "gossipcheck=none"] as const]) {
    await using store = storeOf(LAYOUT_1);
    addBatch(store, { tags: [[name, true, value], ["zone", false, "b"]] });
    migrate(store);
    const { target } = restoredState(store, NOW).batches[0]!.batch;
    assertEquals(target, { where: `${where},zone!=b` });
    const selects = (text: string) =>
      matchesTarget(target, { name: "a", tags: new Map([[name, text]]) });
    assertEquals([selects(value), selects("other")], [where !== "gossipcheck=none", false]);
  }
});

Deno.test("a body or a report that another node had garbled does not stop a migration", async () => {
  await using store = storeOf(LAYOUT_1);
  addBatch(store, { body: new Uint8Array([0xc1]) });
  store.run("INSERT INTO collected VALUES (?, 0, 'b', 'done', NULL, 0, ?)", ID, pack([1]));
  migrate(store);
  assertEquals(readBody(restoredState(store, NOW).batches[0]!.batch.body).type, "unreadable");
  const [row] = store.query("SELECT report FROM collected");
  assertThrows(() => decodeReport(row!.report as Uint8Array), WireError);
});

Deno.test("a migration that fails midway leaves the store as it was", async () => {
  await using store = storeOf(LAYOUT_1);
  addBatch(store);
  const content = () => [columnsOf(store), store.query("SELECT * FROM batch, pragma_user_version")];
  const before = content();
  let left = 0;
  const failing: Store = {
    run: (sql, ...parameters) => {
      if (left-- === 0) throw new StoreError("disk is full");
      store.run(sql, ...parameters);
    },
    query: (sql, ...parameters) => store.query(sql, ...parameters),
    transaction: (body) => store.transaction(body),
    commit: (writes) => store.commit(writes),
    close: () => store.close(),
  };
  for (let statements = 0; statements < 25; statements++) {
    left = statements;
    assertThrows(() => migrate(failing), StoreError, "left it as it was: disk is full");
    assertEquals(content(), before);
  }
  assertEquals(migrate(store), 1);
});

Deno.test("a migration marks no known member as failed", async () => {
  await using store = storeOf(LAYOUT_1);
  store.run("INSERT INTO known_member VALUES ('a', '::1', 1, NULL)");
  migrate(store);
  const members = store.query("SELECT name FROM known_member WHERE failed_ms IS NULL");
  assertEquals(members.map(({ name }) => name), ["a"]);
});
