import { assert, assertEquals } from "@std/assert";
import { SqliteStore } from "../../base/deno/storage/store.ts";
import { StoreError } from "../../base/errors.ts";
import type { Store } from "../../base/platform/runtime.ts";
import { JOURNAL_SCHEMA } from "./schema.ts";
import { JournalTrimmer } from "./trim.ts";

/** A trimmer whose store has no rows, and how often it has trimmed. */
function make() {
  const counts = { trims: 0, fails: false };
  const store: Store = {
    run() {},
    query: () => [],
    transaction: (body) => body(),
    commit(writes) {
      counts.trims++;
      const error = counts.fails ? new StoreError("the disk is full") : undefined;
      if (error === undefined) writes.forEach((write) => write());
      return Promise.resolve(writes.map(() => error));
    },
    close: () => Promise.resolve(),
  };
  return {
    counts,
    trimmer: new JournalTrimmer({ store, runningTime: { nowMs: () => 0 } }),
  };
}

Deno.test("the tables are trimmed after 256 batches, again and again", () => {
  const { counts, trimmer } = make();
  const trims = [255, 1, 255, 1].map((batches) => {
    for (let batch = 0; batch < batches; batch++) trimmer.accepted(10);
    return counts.trims;
  });
  assertEquals(trims, [0, 1, 1, 2]);
});

Deno.test("the tables are trimmed after batches of 16 MiB", () => {
  const { counts, trimmer } = make();
  const trims = [16_777_215, 1, 16_777_215, 1].map((bytes) => {
    trimmer.accepted(bytes);
    return counts.trims;
  });
  assertEquals(trims, [0, 1, 1, 2]);
});

Deno.test("if trimming fails it is tried with the next batch", () => {
  const { counts, trimmer } = make();
  counts.fails = true;
  for (let batch = 0; batch < 258; batch++) trimmer.accepted(1);
  assertEquals(counts.trims, 3);
  counts.fails = false;
  for (let batch = 0; batch < 3; batch++) trimmer.accepted(1);
  assertEquals(counts.trims, 4);
});

Deno.test("the results of 50,000 batches are kept, and a sixteenth of them deleted for one more", async () => {
  const store = new SqliteStore({ path: ":memory:", schema: JOURNAL_SCHEMA });
  const trimmer = new JournalTrimmer({ store, runningTime: { nowMs: () => 0 } });
  store.run(`INSERT INTO collection (id, header, running_ms) SELECT 'b' || value, '', 0
    FROM (WITH RECURSIVE number(value) AS
      (SELECT 1 UNION ALL SELECT value + 1 FROM number LIMIT 50000) SELECT value FROM number)`);
  const kept = () => {
    trimmer.trim();
    return store.query("SELECT count(*) AS number FROM collection")[0]?.number;
  };
  assertEquals(kept(), 50_000);
  store.run("INSERT INTO collection (id, header, running_ms) VALUES ('next', '', 0)");
  assertEquals(kept(), 50_001 - 3_126);
  await store.close();
});

Deno.test("the oldest collected results are deleted while the database is too large", async () => {
  const store = new SqliteStore({ path: ":memory:", schema: JOURNAL_SCHEMA });
  for (let number = 0; number < 64; number++) {
    store.run("INSERT INTO collection (id, header, running_ms) VALUES (?, ?, 0)", `b${number}`, "");
    store.run(
      "INSERT INTO collected (id, node, state, report) VALUES (?, 'n1', 'done', ?)",
      `b${number}`,
      new Uint8Array(16_384),
    );
  }
  const idsOf = (table: string) => store.query(`SELECT id FROM ${table}`).map(({ id }) => id);
  const trimmer = (maxBytes?: number) =>
    new JournalTrimmer({ store, runningTime: { nowMs: () => 0 }, ...(maxBytes && { maxBytes }) });
  trimmer().trim();
  assertEquals(idsOf("collection").length, 64);
  trimmer(512 * 1_024).trim();
  const kept = idsOf("collection");
  assert(kept.length > 16 && kept.length < 32, `${kept.length} are kept`);
  assertEquals(kept.at(-1), "b63");
  assertEquals(new Set(idsOf("collected")), new Set(kept));
  await store.close();
});
