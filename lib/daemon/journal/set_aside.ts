/**
 * Sets the state of one cluster aside in the journal, and restores it. The state is stored in collections of
 * records that nothing else reads: `aside/NAME/record/COLLECTION`, and `aside/NAME/TABLE` with one record for
 * each row.
 *
 * Two things are not set aside. The ids of seen batches stay, so that no batch runs twice. The records of the
 * host stay, so that a rollback continues even in another cluster.
 * @module
 */
import { encode } from "@std/msgpack";
import { CHANGE_RECORDS, OWED_RECORDS } from "../../base/platform/records.ts";
import type { Store, StoreValue } from "../../base/platform/runtime.ts";
import { decode } from "../../base/npm/msgpack_decode.ts";
import { bytesOf, numberOf, textOf } from "./columns.ts";

/** The tables whose rows belong to a cluster, besides `record`. */
const TABLES = [
  "known_member",
  "batch",
  "run",
  "started_action",
  "ended_check",
  "outcome",
  "collection",
  "collected",
] as const;
/** Lists what was set aside: the key is a number that rises, the value the id of the cluster. */
const INDEX = "aside/";
const IS_ASIDE = "collection GLOB 'aside/*'";
const IN_USE = `NOT ${IS_ASIDE} AND collection NOT IN ('${CHANGE_RECORDS}', '${OWED_RECORDS}')`;
const ROWS_PER_QUERY = 100;

/** Whether the store contains any state of a cluster. Raises `StoreError`. */
export function isInUse(store: Store): boolean {
  return [...TABLES, `record WHERE ${IN_USE}`]
    .some((rows) => store.query(`SELECT 1 FROM ${rows} LIMIT 1`).length > 0);
}

/** Sets all state aside as that of the cluster `id`. To be called in a transaction. */
export function setAside(store: Store, id: string): void {
  const name = keyOf(Number(listAside(store).at(-1)?.name ?? 0) + 1);
  const prefix = `${INDEX}${name}/`;
  const put = (collection: string, key: string, value: Uint8Array) =>
    store.run("INSERT INTO record VALUES (?, ?, ?)", collection, key, value);
  put(INDEX, name, Uint8Array.fromHex(id));
  store.run(`UPDATE record SET collection = ? || collection WHERE ${IN_USE}`, `${prefix}record/`);
  for (const table of TABLES) {
    let count = 0;
    for (const row of rowsOf(store, `SELECT * FROM ${table}`)) {
      put(prefix + table, keyOf(count++), encode(row));
    }
    store.run(`DELETE FROM ${table}`);
  }
}

/** What is set aside, the oldest first. Raises `StoreError`. */
export function listAside(store: Store): { readonly name: string; readonly id: string }[] {
  return store.query("SELECT key, value FROM record WHERE collection = ? ORDER BY key", INDEX)
    .map(({ key, value }) => ({ name: textOf(key), id: bytesOf(value).toHex() }));
}

/** The size of all values that are set aside. Raises `StoreError`. */
export function bytesAside(store: Store): number {
  const [row] = store.query(`SELECT total(length(value)) AS bytes FROM record WHERE ${IS_ASIDE}`);
  return numberOf(row?.bytes);
}

/** Brings back what `listAside` names, into a store that is not in use. To be called in a transaction. */
export function bringBack(store: Store, name: string): void {
  const prefix = `${INDEX}${name}/`;
  for (const table of TABLES) {
    const sql = "SELECT value FROM record WHERE collection = ? ORDER BY key";
    for (const { value } of rowsOf(store, sql, prefix + table)) {
      const row = decode(bytesOf(value)) as Record<string, StoreValue>;
      const columns = Object.keys(row);
      const places = columns.map(() => "?");
      store.run(`INSERT INTO ${table} (${columns}) VALUES (${places})`, ...Object.values(row));
    }
    store.run("DELETE FROM record WHERE collection = ?", prefix + table);
  }
  const renamed =
    "UPDATE OR REPLACE record SET collection = substr(collection, ?) WHERE collection GLOB ?";
  store.run(renamed, `${prefix}record/`.length + 1, `${prefix}record/*`);
  store.run("DELETE FROM record WHERE collection = ? AND key = ?", INDEX, name);
}

function keyOf(count: number): string {
  return String(count).padStart(9, "0");
}

/** The rows of a query, a few at a time: they may be larger than the memory that a node should take. */
function* rowsOf(
  store: Store,
  sql: string,
  ...parameters: StoreValue[]
): Generator<Record<string, StoreValue>> {
  for (let offset = 0;; offset += ROWS_PER_QUERY) {
    const rows = store.query(`${sql} LIMIT ? OFFSET ?`, ...parameters, ROWS_PER_QUERY, offset);
    yield* rows;
    if (rows.length < ROWS_PER_QUERY) return;
  }
}
