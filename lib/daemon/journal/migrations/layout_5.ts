/**
 * Layout 4 to 5: rows age by the node's running time, not by the wall clock. The running time starts at 0, so
 * the retention period of all existing rows starts again.
 * @module
 */
import type { Store } from "../../../base/platform/runtime.ts";

/** Migrates layout 4 to 5. */
export function toLayout5(store: Store): void {
  // 0.1.0 created this table in a database that it then refused.
  store.run("CREATE TABLE IF NOT EXISTS node_time (id INTEGER PRIMARY KEY, ms INTEGER NOT NULL)");
  for (const table of ["batch", "outcome", "collection"]) {
    store.run(`ALTER TABLE ${table} ADD COLUMN running_ms INTEGER NOT NULL DEFAULT 0`);
  }
  const times = { failed_wall_ms: "failed_ms", gone_wall_ms: "removed_ms" };
  for (const [before, after] of Object.entries(times)) {
    store.run(`ALTER TABLE known_member RENAME COLUMN ${before} TO ${after}`);
    store.run(`UPDATE known_member SET ${after} = 0 WHERE ${after} IS NOT NULL`);
  }
}
