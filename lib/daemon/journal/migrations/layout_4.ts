/**
 * Layout 3 to 4: the position of a member in a collection is the integer key of its table.
 * @module
 */
import type { Store } from "../../../base/platform/runtime.ts";

/** Migrates layout 3 to 4. */
export function toLayout4(store: Store): void {
  store.run("ALTER TABLE collected RENAME TO old_collected");
  store.run(`CREATE TABLE collected (
    position INTEGER PRIMARY KEY, id TEXT NOT NULL, node TEXT NOT NULL, state TEXT NOT NULL,
    detail TEXT, passed INTEGER, report BLOB, UNIQUE (id, node))`);
  // The members of a batch were inserted in the order of their positions, which is that of its
  // stages. Rows are moved a few at a time, so that the new table takes the pages of the old one.
  while (store.query("SELECT 1 FROM old_collected LIMIT 1").length > 0) {
    store.run(`INSERT INTO collected SELECT rowid, id, node, state, detail, passed, report
      FROM old_collected ORDER BY rowid LIMIT 16`);
    store.run("DELETE FROM old_collected WHERE rowid <= (SELECT max(position) FROM collected)");
  }
  store.run("DROP TABLE old_collected");
}
