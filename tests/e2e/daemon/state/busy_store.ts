/**
 * `busy_store.ts FOLDER`: replaces one record of a store without a pause, 80 MB in all. Prints a dot for
 * each commit that has worked, and an x for each that has failed.
 */
import { SqliteStore } from "../../../../lib/base/deno/storage/store.ts";
import { print } from "../../../../scripts/print.ts";

const store = new SqliteStore({
  path: `${Deno.args[0]}/state.db`,
  schema: ["CREATE TABLE thing (id INTEGER PRIMARY KEY, bytes BLOB)"],
  emptyAfterMs: 1_000_000,
});
const errors = [];
for (let count = 0; count < 160; count++) {
  const bytes = new Uint8Array(500_000).fill(count);
  errors.push(...await store.commit([() => store.run("REPLACE INTO thing VALUES (1, ?)", bytes)]));
}
await store.close();
print(errors.map((error) => error ? "x" : ".").join(""));
