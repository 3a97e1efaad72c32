/**
 * Updates the journal of a renamed machine, so that records about its former name refer to its current name.
 * @module
 */
import { CHANGE_RECORDS, OWED_RECORDS } from "../../base/platform/records.ts";
import type { Store } from "../../base/platform/runtime.ts";
import { bytesOf, textOf } from "./columns.ts";
import { renamedHeader } from "./restore.ts";

/**
 * Renames the node in its journal: as the origin of the batches whose reports it has not delivered,
 * and among the members whose reports it collects. Raises `StoreError`, and `WireError` on rows of
 * another version.
 */
export function renameNode(store: Store, { from, to }: { from: string; to: string }): void {
  store.transaction(() => {
    for (const table of ["run", "outcome", "collection"]) {
      for (const row of store.query(`SELECT id, header FROM ${table}`)) {
        const header = renamedHeader(row.header, { from, to });
        if (header === undefined) continue;
        store.run(`UPDATE ${table} SET header = ? WHERE id = ?`, header, textOf(row.id));
      }
    }
    store.run("UPDATE OR REPLACE collected SET node = ? WHERE node = ?", to, from);
    store.run("DELETE FROM known_member WHERE name = ?", to);
  });
}

/**
 * Marks batches as seen that another node of this machine ran, and that have not expired: they do not
 * run on this machine again. Returns their number. Raises `StoreError`.
 */
export function importSeen(store: Store, other: Store): number {
  const ids = other.query("SELECT id FROM batch").map(({ id }) => textOf(id));
  store.transaction(() => {
    for (const id of ids) store.run("INSERT OR IGNORE INTO seen (id) VALUES (?)", id);
  });
  return ids.length;
}

/**
 * Takes over the unfinished work of another node of this machine. Its open changes are moved, so that only
 * one node rolls them back. Its pending actions and restarts are copied. Returns the number of moved records.
 * Raises `StoreError`.
 */
export function takeOverChanges(store: Store, other: Store, moveKeptFiles: () => void): number {
  if (other.query("SELECT 1 FROM sqlite_schema WHERE name = 'record'").length === 0) return 0;
  const copy = (collection: string) => {
    const rows = other.query("SELECT key, value FROM record WHERE collection = ?", collection);
    const sql = "INSERT OR IGNORE INTO record VALUES (?, ?, ?)";
    store.transaction(() => {
      for (const { key, value } of rows) store.run(sql, collection, textOf(key), bytesOf(value));
    });
    return rows.length;
  };
  copy(OWED_RECORDS);
  const count = copy(CHANGE_RECORDS);
  if (count === 0) return 0;
  moveKeptFiles();
  other.run("DELETE FROM record WHERE collection = ?", CHANGE_RECORDS);
  return count;
}
