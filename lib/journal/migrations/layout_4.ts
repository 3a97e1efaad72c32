/**
 * Layout 3 to 4: the position of a member in a collection is the integer key of its table.
 * @module
 */
import type { Store } from "../../runtime.ts";

/** Migrates layout 3 to 4. */
export function toLayout4(store: Store): void {
  store.run("ALTER TABLE collected RENAME TO old_collected");
  store.run(`CREATE TABLE collected (
    position INTEGER PRIMARY KEY, id TEXT NOT NULL, node TEXT NOT NULL, state TEXT NOT NULL,
    detail TEXT, passed INTEGER, report BLOB, UNIQUE (id, node))`);
  // The members of a batch were inserted in the order of their positions, which is that of its
  // stages. To sort by position would copy all reports to a temporary file.
  store.run(`INSERT INTO collected
    SELECT rowid, id, node, state, detail, passed, report FROM old_collected`);
  store.run("DROP TABLE old_collected");
}
