/**
 * Layout 2 to 3: known members have metadata and a state, and a run stores its whole batch, for detached
 * actions.
 * @module
 */
import { idToBytes } from "../../../model/id.ts";
import type { Store } from "../../../base/platform/runtime.ts";
import { textOf } from "../columns.ts";
import { arrayOf, pack, rewrite, unpack } from "./rows.ts";

/** Migrates layout 2 to 3. */
export function toLayout3(store: Store): void {
  store.run("ALTER TABLE known_member RENAME TO old_member");
  store.run(`CREATE TABLE known_member (
    name TEXT PRIMARY KEY, host TEXT NOT NULL, port INTEGER NOT NULL, meta BLOB NOT NULL,
    failed_wall_ms INTEGER, has_left INTEGER NOT NULL, gone_wall_ms INTEGER)`);
  // Layout 2 does not say which members had left or ran gossipcheck. They are kept as removed
  // members: addresses to rejoin through.
  store.run(`INSERT INTO known_member
    SELECT name, host, port, x'', NULL, 0, coalesce(gone_wall_ms, 0) FROM old_member ORDER BY rowid`);
  store.run("DROP TABLE old_member");

  store.run("ALTER TABLE started_action ADD COLUMN detached BLOB");
  store.run("ALTER TABLE run RENAME COLUMN body TO bytes");
  // These runs are only reported as interrupted, which needs no times and no signature.
  rewrite(store, "run", "bytes", (body, row) => {
    const [origin, target, held] = unpack(row.header);
    const [name, address] = arrayOf(origin);
    const id = idToBytes(textOf(row.id));
    const content = pack(["gossipcheck batch 2", id, name, 0, 0, target, held, body]);
    return pack([content, address, new Uint8Array(0)]);
  });
}
