/**
 * Layout 6 to 7 (release 0.2.0): the table of records.
 * @module
 */
import type { Store } from "../../../base/platform/runtime.ts";

/** Migrates layout 6 to 7. */
export function toLayout7(store: Store): void {
  store.run(`CREATE TABLE record (
     collection TEXT NOT NULL, key TEXT NOT NULL, value BLOB NOT NULL,
     PRIMARY KEY (collection, key))`);
}
